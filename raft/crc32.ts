// The CRC-32 of payloads. Every replica computes it over every byte that is written.
//
// Node's zlib uses tables for it on x86. The optional package `@node-rs/crc32` uses the processor's
// carry-less multiplication, which is several times as fast. Both give the same sums.

import { createRequire } from 'node:module';
import { crc32 as zlibCrc32 } from 'node:zlib';

type Crc32 = (bytes: Uint8Array, before?: number) => number;

/** For less it saves little, and a process without such payloads never loads the package. */
const nativeBytesMin = 1024;
let native: Crc32 | undefined;

function loadNative(): Crc32 {
  try {
    return (createRequire(import.meta.url)('@node-rs/crc32') as { crc32: Crc32 }).crc32;
  } catch {
    // It is not installed, or has no binary for this platform.
    return zlibCrc32;
  }
}

/** `before`: the sum of the bytes that precede these. */
export function crc32(bytes: Uint8Array, before = 0): number {
  if (bytes.length < nativeBytesMin) return zlibCrc32(bytes, before);
  native ??= loadNative();
  return native(bytes, before);
}
