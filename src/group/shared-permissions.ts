// Writes the permissions of scripts into the open entry.
//
// The record of a script carries its user's permissions, which may be longer than the rest. Most
// scripts of an entry have the same few users, so later records refer to the first copy.
//
//   entry   EVALSHA … [permissions] │ SET … │ EVALSHA … [place] │ EVALSHA … [place]
//                           ▲───────────────────────────┴──────────────────┘

import {
  addPermissions,
  sharedPermissionsBytes,
  sharePermissions,
} from '../../sqlite-sm/internal.js';
import type { PendingCommand } from '../link/index.js';

/** The open entry of the Raft log. */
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

export class SharedPermissions {
  readonly #log: RecordBuffer;
  /** Where permissions were written, the last first. */
  #places: readonly Place[] = [];

  constructor(log: RecordBuffer) {
    this.#log = log;
  }

  /** `write` writes the record at an offset, without the permissions. Returns that offset. */
  append(
    recordBytes: number,
    permissions: Buffer,
    pending: PendingCommand,
    write: (offset: number) => void,
  ): number {
    const log = this.#log;
    const place = this.#find(permissions, recordBytes);
    const addedBytes = place === undefined ? permissions.length : sharedPermissionsBytes;
    const offset = log.reserve(recordBytes + addedBytes, pending);
    write(offset);
    if (place !== undefined) {
      sharePermissions(log.batchBuffer, offset, place.start, permissions.length);
      return offset;
    }
    const end = addPermissions(log.batchBuffer, offset, permissions);
    this.#places = [
      { start: end - permissions.length, end },
      ...this.#places.slice(0, placesMax - 1),
    ];
    return offset;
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
