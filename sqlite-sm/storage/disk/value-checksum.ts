// The checksum of a string that can leave memory. SQLite has none of its own.

import { createRequire } from 'node:module';
import { crc32 } from 'node:zlib';
import { damaged } from './page-file.js';

type Crc32 = (bytes: Uint8Array, before?: number) => number;

/** From this size on, the optional package is several times as fast as zlib. */
const nativeBytesMin = 1024;
let native: Crc32 | undefined;

function loadNative(): Crc32 {
  try {
    return (createRequire(import.meta.url)('@node-rs/crc32') as { crc32: Crc32 }).crc32;
  } catch {
    return crc32;
  }
}

/** As zlib's `crc32`. */
export function fastCrc32(bytes: Uint8Array, before = 0): number {
  if (bytes.length < nativeBytesMin) return crc32(bytes, before);
  native ??= loadNative();
  return native(bytes, before);
}

/** Signed, so that SQLite stores it in four bytes and an update does not lengthen the row. */
export function valueChecksum(value: Uint8Array): number {
  return fastCrc32(value) | 0;
}

/** Throws when the row is damaged. Such a row may have anything in a column. */
export function verifyValue(id: number, value: unknown, checksum: unknown): void {
  if (value instanceof Uint8Array && valueChecksum(value) === checksum) return;
  throw checksumMismatch(id);
}

export function checksumMismatch(id: number): Error {
  return damaged(`the value of key ${id} does not match its checksum`);
}
