// Copies of names and values.

import { Buffer } from 'node:buffer';
import { type Reply, viewOf } from '../../resp/internal.js';
import type { Memory } from './slabs.js';

/**
 * Copies from one memory to another. For names of normal length a loop is faster than a native
 * call.
 */
export function copyBytes(
  source: Buffer,
  start: number,
  target: Buffer,
  targetStart: number,
  length: number,
): void {
  if (length > 32) source.copy(target, targetStart, start, start + length);
  else for (let i = 0; i < length; i++) target[targetStart + i] = source[start + i] as number;
}

/**
 * Copies are cut from pieces of memory like this one, as Node does below 4 KiB: allocating separate
 * memory for a value of 4 KiB costs more than copying it. A copy keeps its piece, at most 64 KiB,
 * in memory.
 */
const pieceBytes = 64 * 1024;
const cutBytesMax = 8 * 1024;
/** Up to here a loop over words is faster than a native call. */
const loopBytesMax = 256;
let piece: ArrayBufferLike = new ArrayBuffer(0);
let pieceWords = new Uint32Array(piece);
/** In words. */
let pieceEnd = 0;
/** The copy that was cut last, and its first word. */
let lastCopy: Buffer | undefined;
let lastAt = 0;

export function copyOf({ bytes, words }: Memory, start: number, length: number): Buffer {
  if (length > cutBytesMax) {
    const copy = Buffer.allocUnsafeSlow(length);
    bytes.copy(copy, 0, start, start + length);
    return copy;
  }
  // Whole words are copied, so the copy begins as far into its first word as the original.
  const first = start >>> 2;
  const count = ((start + length + 3) >>> 2) - first;
  const at = cut(count);
  const copy = viewOf(piece, 4 * at + (start & 3), length);
  const target = pieceWords;
  if (length > loopBytesMax) bytes.copy(copy, 0, start, start + length);
  else for (let i = 0; i < count; i++) target[at + i] = words[first + i] as number;
  lastCopy = copy;
  lastAt = at;
  return copy;
}

/** Memory for a reply that the caller writes. `releaseReply` treats it as a copy. */
export function allocateReply(length: number): Buffer {
  if (length > cutBytesMax) return Buffer.allocUnsafeSlow(length);
  lastAt = cut((length + 3) >>> 2);
  lastCopy = viewOf(piece, 4 * lastAt, length);
  return lastCopy;
}

/**
 * The caller has encoded the reply to a read and keeps no reference to it. If it is the latest
 * copy of a value, the next copy reuses its memory, which is in the processor's cache.
 */
export function releaseReply(reply: Reply): void {
  if (reply !== lastCopy) return;
  lastCopy = undefined;
  pieceEnd = lastAt;
}

/** Returns the first of `count` unused words of `piece`. */
function cut(count: number): number {
  if (pieceEnd + count > pieceWords.length) {
    piece = Buffer.allocUnsafeSlow(pieceBytes).buffer;
    pieceWords = new Uint32Array(piece);
    pieceEnd = 0;
  }
  pieceEnd += count;
  return pieceEnd - count;
}
