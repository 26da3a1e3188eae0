// Encodes records into the open entry of a log, or into the output of a link.
//
// The record of a script carries its user's permissions, which may be longer than the rest. Most
// scripts of an entry have the same few users, so later records refer to the first copy.
//
//   entry   EVALSHA … [permissions] │ SET … │ EVALSHA … [place] │ EVALSHA … [place]
//                           ▲───────────────────────────┴──────────────────┘

import {
  addPermissions,
  type Command,
  commandByteLength,
  encodeCommand,
  readKind,
  type Shortage,
  setShortage,
  sharedPermissionsBytes,
  sharePermissions,
  writeKind,
} from '../../sqlite-sm/index.js';
import type { OutgoingRecord } from './command-log.js';
import type { PendingCommand } from './pending-command.js';

/** The open entry of a log, or the output of a link. */
export interface RecordBuffer {
  /** Returns the offset in `batchBuffer`. */
  reserve(byteLength: number, context: PendingCommand): number;
  readonly batchBuffer: Buffer;
  /** As in `RaftNode`. Omitted: records do not stay together, so none can refer to another. */
  offsetOfNext?(byteLength: number): number | undefined;
}

/** Users that are remembered. */
const placesMax = 16;

/** Bytes in the buffer of an entry. */
interface Place {
  readonly start: number;
  readonly end: number;
}

export class RecordWriter {
  readonly #log: RecordBuffer;
  /** Where permissions were written, the last first. */
  #places: readonly Place[] = [];

  constructor(log: RecordBuffer) {
    this.#log = log;
  }

  writeCommand(
    pending: PendingCommand,
    command: Command,
    args: readonly Buffer[],
    permissions: Buffer | undefined,
    shortage: Shortage,
  ): void {
    const byteLength = commandByteLength(args);
    if (permissions === undefined) {
      this.#encode(this.#log.reserve(byteLength, pending), pending, command, args, shortage);
      return;
    }
    this.writeWithPermissions(byteLength, permissions, pending, (offset) =>
      this.#encode(offset, pending, command, args, shortage),
    );
  }

  #encode(
    offset: number,
    { database }: PendingCommand,
    command: Command,
    args: readonly Buffer[],
    shortage: Shortage,
  ): void {
    const { batchBuffer } = this.#log;
    encodeCommand(batchBuffer, offset, command.isWrite ? writeKind : readKind, database, args);
    if (command.isLogged) setShortage(batchBuffer, offset, shortage);
  }

  writeRecord(pending: PendingCommand, record: OutgoingRecord, shortage: Shortage): void {
    const { byteLength, permissions } = record;
    if (permissions === undefined) {
      const offset = this.#log.reserve(byteLength, pending);
      return record.write(this.#log.batchBuffer, offset, shortage);
    }
    this.writeWithPermissions(byteLength, permissions, pending, (offset) =>
      record.write(this.#log.batchBuffer, offset, shortage),
    );
  }

  /** `write` writes the record at an offset, without the permissions. */
  writeWithPermissions(
    recordBytes: number,
    permissions: Buffer,
    pending: PendingCommand,
    write: (offset: number) => void,
  ): void {
    const log = this.#log;
    const place = this.#find(permissions, recordBytes);
    const addedBytes = place === undefined ? permissions.length : sharedPermissionsBytes;
    const offset = log.reserve(recordBytes + addedBytes, pending);
    write(offset);
    if (place !== undefined) {
      sharePermissions(log.batchBuffer, offset, place.start, permissions.length);
      return;
    }
    const end = addPermissions(log.batchBuffer, offset, permissions);
    this.#places = [
      { start: end - permissions.length, end },
      ...this.#places.slice(0, placesMax - 1),
    ];
  }

  /** Where the entry has them in which the record will be. */
  #find(permissions: Buffer, recordBytes: number): Place | undefined {
    const log = this.#log;
    if (this.#places.length === 0) return undefined;
    const offset = log.offsetOfNext?.(recordBytes + sharedPermissionsBytes);
    if (offset === undefined) return undefined;
    const { batchBuffer } = log;
    // The places may be those of earlier entries. What the buffer has there now is what counts.
    return this.#places.find(
      ({ start, end }) =>
        end <= offset &&
        end - start === permissions.length &&
        permissions.compare(batchBuffer, start, end) === 0,
    );
  }
}
