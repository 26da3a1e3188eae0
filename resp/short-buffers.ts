// Memory for short buffers that may be kept for a long time.
//
// Each slice of Node's pool keeps the whole pool alive, and memory of its own takes a microsecond
// to get. These buffers are cut from small chunks instead.

import { Buffer } from 'node:buffer';
import { viewOf } from './views.js';

const chunkBytes = 8 * 1024;
const shortBytesMax = 1024;

let chunk = new ArrayBuffer(0);
let usedBytes = chunkBytes;

/** As `Buffer.allocUnsafe`, but it keeps at most 8 KiB of other memory alive. */
export function allocateKept(length: number): Buffer {
  if (length > shortBytesMax) return Buffer.allocUnsafeSlow(length);
  if (usedBytes + length >= chunkBytes) {
    chunk = new ArrayBuffer(chunkBytes);
    usedBytes = 0;
  }
  usedBytes += length;
  return viewOf(chunk, usedBytes - length, length);
}
