// The state machine's file in a snapshot: a database like live.db.
//
// It is in rollback mode, while live.db is in WAL mode. The difference is two bytes in its header.
// It means that a program which opens the file for reading creates no other files next to it and
// needs no right to write. When it is opened as live.db it returns to WAL mode.

import { Buffer } from 'node:buffer';
import { Database, withDatabase } from '../database.js';
import { readMeta } from '../schema.js';

/** The last entry that a snapshot includes. */
export interface SnapshotEnd {
  readonly index: number;
  readonly term: number;
  /** Milliseconds since the epoch. */
  readonly stamp: number;
}

/** Size and checksum of a file, by which it can be verified later. */
export interface FileSum {
  readonly byteLength: number;
  readonly crc32: number;
}

export interface WrittenSnapshot extends SnapshotEnd {
  /** By file name. Computed from what was written, not from the disk. */
  readonly sums: ReadonlyMap<string, FileSum>;
}

export const snapshotFileName = 'data.db';

export function snapshotPath(directory: string): string {
  return `${directory}/${snapshotFileName}`;
}

/**
 * Checks that this program can continue from the snapshot. Throws `FatalMachineError` when a newer
 * program wrote it, or one that is too old, and SQLite's error when it is not a database. Changes
 * nothing.
 */
export function checkSnapshot(path: string): void {
  withDatabase(Database.openReadOnly(path), (database) => readMeta(database, 'the snapshot'));
}

/** File format versions for writing and for reading: 1 is a rollback journal, 2 a WAL. */
const rollbackMode = Buffer.from([1, 1]);
const modeOffset = 18;

/**
 * `begin` is at least the first page of a complete copy of a database in WAL mode, with an empty
 * WAL. Changes it to rollback mode.
 */
export function leaveWalMode(begin: Buffer): void {
  rollbackMode.copy(begin, modeOffset);
}
