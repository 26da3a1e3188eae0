// The bits of strings. Bit 0 is the highest one of the first byte, as SETBIT counts them.

import { bitCount } from '../../base/bit-count.js';

/** How many bits of a byte are set. */
const setBits = new Uint8Array(256);
for (let byte = 1; byte < 256; byte++) {
  setBits[byte] = (setBits[byte >> 1] as number) + (byte & 1);
}

/** Below this, to look at single bytes is as quick. */
const wordsLengthMin = 64;
const noWords = new Int32Array(0);

/** The aligned words from `first` to `end`, so that long strings need a quarter of the steps. */
function wordsBetween(
  bytes: Uint8Array,
  first: number,
  end: number,
): { readonly start: number; readonly words: Int32Array } {
  if (end - first < wordsLengthMin) return { start: first, words: noWords };
  const start = first + (-(bytes.byteOffset + first) & 3);
  const words = new Int32Array(bytes.buffer, bytes.byteOffset + start, (end - start) >>> 2);
  return { start, words };
}

function countInBytes(bytes: Uint8Array, first: number, end: number): number {
  let count = 0;
  for (let at = first; at < end; at++) count += setBits[bytes[at] as number] as number;
  return count;
}

/** The number of set bits from `first` to `end`, which is excluded. */
export function countSetBits(bytes: Uint8Array, first: number, end: number): number {
  if (first >= end) return 0;
  const firstByte = first >>> 3;
  const lastByte = (end - 1) >>> 3;
  const { start, words } = wordsBetween(bytes, firstByte, lastByte + 1);
  let count = countInBytes(bytes, firstByte, start);
  for (let at = 0; at < words.length; at++) count += bitCount(words[at] as number);
  count += countInBytes(bytes, start + 4 * words.length, lastByte + 1);
  const before = (bytes[firstByte] as number) >>> (8 - (first & 7));
  const behind = (bytes[lastByte] as number) & (0xff >>> (((end - 1) & 7) + 1));
  return count - (setBits[before] as number) - (setBits[behind] as number);
}

/** The first such bit from `first` to `end`, which is excluded; -1 when there is none. */
export function findBit(bytes: Uint8Array, isSet: boolean, first: number, end: number): number {
  if (first >= end) return -1;
  const skipped = isSet ? 0 : 0xff;
  const endByte = ((end - 1) >>> 3) + 1;
  let at = first >>> 3;
  let found = ((bytes[at] as number) ^ skipped) & (0xff >>> (first & 7));
  if (found === 0) {
    at = skipBytes(bytes, skipped, at + 1, endByte);
    if (at === endByte) return -1;
    found = (bytes[at] as number) ^ skipped;
  }
  const position = 8 * at + Math.clz32(found) - 24;
  return position < end ? position : -1;
}

/** The position of the first byte that differs from `skipped`; `end` when there is none. */
function skipBytes(bytes: Uint8Array, skipped: number, first: number, end: number): number {
  const { start, words } = wordsBetween(bytes, first, end);
  let at = first;
  while (at < start && bytes[at] === skipped) at++;
  if (at === start) {
    const skippedWord = skipped === 0 ? 0 : -1;
    let index = 0;
    while (index < words.length && words[index] === skippedWord) index++;
    at += 4 * index;
  }
  while (at < end && bytes[at] === skipped) at++;
  return at;
}

/** A copy, with zeros behind it. */
export function wordsOf(bytes: Uint8Array): Int32Array {
  const words = new Int32Array(Math.ceil(bytes.length / 4));
  new Uint8Array(words.buffer).set(bytes);
  return words;
}

export type Combine = (a: Int32Array, b: Int32Array) => Int32Array;

/** Both may be changed. The shorter one counts as followed by zeros. */
export const combinations: Readonly<Record<'and' | 'andNot' | 'or' | 'xor', Combine>> = {
  and: (a, b) => {
    const [long, short] = byLength(a, b);
    for (let at = 0; at < short.length; at++) long[at]! &= short[at]!;
    return long.fill(0, short.length);
  },
  andNot: (a, b) => {
    const [long, short] = byLength(a, b);
    for (let at = 0; at < short.length; at++) long[at] = a[at]! & ~b[at]!;
    return long.fill(0, a.length);
  },
  or: (a, b) => {
    const [long, short] = byLength(a, b);
    for (let at = 0; at < short.length; at++) long[at]! |= short[at]!;
    return long;
  },
  xor: (a, b) => {
    const [long, short] = byLength(a, b);
    for (let at = 0; at < short.length; at++) long[at]! ^= short[at]!;
    return long;
  },
};

function byLength(a: Int32Array, b: Int32Array): readonly [Int32Array, Int32Array] {
  return a.length >= b.length ? [a, b] : [b, a];
}

export function invert(words: Int32Array): Int32Array {
  for (let at = 0; at < words.length; at++) words[at] = ~(words[at] as number);
  return words;
}
