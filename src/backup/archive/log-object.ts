// The contents of a log object, before compression.
//
//   ┌───────────────┬────────────────┬─────────────────┬────────────────────────────┐
//   │ header length │ header as JSON │ a row per entry │ payloads, one after another│
//   │ u32           │                │ `raft/entry.ts` │                            │
//   └───────────────┴────────────────┴─────────────────┴────────────────────────────┘

import assert from 'node:assert/strict';
import {
  crc32,
  type Entry,
  entryRowBytes,
  readEntryRow,
  writeEntryRow,
} from '../../../raft/internal.js';
import type { QuickSample } from '../../../sqlite-sm/internal.js';

export interface LogObject {
  /** Consecutive, and not empty. */
  readonly entries: readonly Entry[];
  /** Of a replica's state after the last entry. */
  readonly sample?: QuickSample | undefined;
}

export function encodeLogObject({ entries, sample }: LogObject): Buffer {
  const header = JSON.stringify({ entryCount: entries.length, sample });
  const rowsOffset = 4 + header.length;
  const head = Buffer.allocUnsafe(rowsOffset + entries.length * entryRowBytes);
  head.writeUInt32LE(header.length);
  head.write(header, 4, 'latin1');
  for (const [at, entry] of entries.entries()) {
    writeEntryRow(head, rowsOffset + at * entryRowBytes, entry);
  }
  return Buffer.concat([head, ...entries.map(({ payload }) => payload)]);
}

/** `bytes` come from an object that matches its checksum. */
export function decodeLogObject(bytes: Buffer): LogObject {
  const rowsOffset = 4 + bytes.readUInt32LE(0);
  const { entryCount, sample } = JSON.parse(bytes.toString('latin1', 4, rowsOffset));
  let offset = rowsOffset + entryCount * entryRowBytes;
  const entries = Array.from({ length: entryCount }, (_, at) => {
    const row = readEntryRow(bytes, rowsOffset + at * entryRowBytes);
    assert(row !== undefined, 'The archive has an entry of an unknown kind');
    const payload = bytes.subarray(offset, offset + row.byteLength);
    assert(crc32(payload) === row.checksum, `Entry ${row.index} of the archive is damaged`);
    offset += row.byteLength;
    return { ...row, payload };
  });
  return { entries, sample };
}
