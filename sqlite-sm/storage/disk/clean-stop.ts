// The marker of a replica's live.db after a clean stop. Unlike the others (marker.ts), it stays
// valid after a reboot and in another place, so it identifies the contents instead of the file.
//
//   stop    1. a random nonce into the header   2. sync   3. the marker, with the nonce
//   start   1. replace the marker   2. clear the nonce   3. sync   4. any other write
//
// So a file has the nonce only while it is closed. No marker fits a copy that was begun while the
// file was open, and an old marker does not fit a file that has been opened since. Older releases
// take this marker for a damaged one, remove it, and rebuild the file.
//
// The nonce is written through a connection of its own, because the sync that follows would drop
// the locks of an open one.

import { Buffer } from 'node:buffer';
import type { MachineFileStat, MachineFiles } from '../../base/effects.js';
import { Database, type DatabaseOptions, sqliteErrorCode, withDatabase } from '../database.js';
import { readMeta } from '../schema.js';

const cleanStopFormat = 'holt live database marker 2, synced';
/** Of `user_version` in SQLite's header, where it can be read without opening the database. */
const nonceOffset = 60;

const fields = ['replica', 'entry', 'nonce', 'bytes', 'file', 'modified'] as const;
export type CleanStop = Readonly<Record<(typeof fields)[number], string>>;

/** Who opens or closes a database. */
export interface DatabaseOwner {
  readonly files: MachineFiles;
  readonly bootId: string;
  readonly replicaId?: string | undefined;
}

export function cleanStopLines(stop: CleanStop): string[] {
  return [cleanStopFormat, ...fields.map((field) => `${field} ${stop[field]}`)];
}

/** Undefined for a marker of another kind, and for an incomplete one. */
export function parseCleanStop(marker: Buffer | undefined): CleanStop | undefined {
  const lines = fields.map((field) => `${field} (?<${field}>.+)\n`).join('');
  const match = marker?.toString('latin1').match(`^${cleanStopFormat}\n${lines}$`);
  return match?.groups as CleanStop | undefined;
}

/** The first step of a stop. Throws when the database is incomplete, in use, or not writable. */
export function setNonce(path: string, owner: DatabaseOwner, replica: string): CleanStop {
  const written = withDatabase(Database.open(path), (database) => {
    const entry = lastEntryOf(database);
    const nonce = database.prepareColumn<number>('SELECT max(1, random() & 0x7fffffff)').get();
    writeNonce(database, nonce!);
    return { entry, nonce: String(nonce) };
  });
  return { replica, ...written, ...describeFile(owner.files.stat(path)!, owner.bootId) };
}

/** The second step of a start. Returns false if the database has another entry than the marker. */
export function clearNonce(path: string, stop: CleanStop, options: DatabaseOptions): boolean {
  return withDatabase(Database.open(path, options), (database) => {
    if (lastEntryOf(database) !== stop.entry) return false;
    try {
      writeNonce(database, 0);
    } catch (error) {
      // A server must start on a full disk. The marker with this nonce is gone already.
      if (sqliteErrorCode(error) !== 'SQLITE_FULL') throw error;
    }
    return true;
  });
}

/** Why the existing file at `path` is not the one that was closed. Changes nothing. */
export function findMismatch(
  path: string,
  stop: CleanStop,
  { files, bootId, replicaId = stop.replica }: DatabaseOwner,
): string | undefined {
  if (stop.replica !== replicaId) return 'the marker is of another replica';
  const { bytes, file, modified } = describeFile(files.stat(path)!, bootId);
  const isChanged =
    bytes !== stop.bytes ||
    String(readNonce(files, path)) !== stop.nonce ||
    // Times can only be compared in the same place and boot.
    (file === stop.file && modified !== stop.modified) ||
    ['-wal', '-journal'].some((suffix) => files.stat(path + suffix)?.byteLength);
  return isChanged ? 'the database was changed after it was closed' : undefined;
}

function describeFile(stat: MachineFileStat, bootId: string) {
  return {
    bytes: String(stat.byteLength),
    file: `${bootId} ${stat.device} ${stat.inode} ${stat.birthMs}`,
    modified: String(stat.modifiedNs),
  };
}

function lastEntryOf(database: Database): string {
  const { appliedIndex, appliedTerm } = readMeta(database);
  return `${appliedIndex} of term ${appliedTerm}`;
}

function writeNonce(database: Database, nonce: number): void {
  database.execute(`PRAGMA user_version = ${nonce}`);
  database.emptyWal();
}

function readNonce(files: MachineFiles, path: string): number {
  const bytes = Buffer.alloc(4);
  const file = files.open(path, 'read');
  try {
    file.readSync(bytes, nonceOffset);
    return bytes.readUInt32BE();
  } finally {
    file.closeSync();
  }
}
