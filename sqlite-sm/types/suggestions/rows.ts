// A suggestion as an element:
//
//   name     │ case-folded string │ 0 │ original string, if it differs │
//   value    the payload; empty for none
//   detail   characters × 2^32 + the bits of the weight as a 32-bit float
//
// So the matches of a prefix are a range of names, and their details are enough to rank them.

import { Buffer, isUtf8 } from 'node:buffer';
import { foldCase } from './case-folding.js';

/** RediSearch drops longer strings. */
export const charactersMax = 254;
export const textBytesMax = 510;
export const textRule =
  `A suggestion must be UTF-8 without zero bytes, and have 1 to ${charactersMax} characters ` +
  `and at most ${textBytesMax} bytes`;

const lengthUnit = 2 ** 32;
const float = new Float32Array(1);
const floatBits = new Uint32Array(float.buffer);

export function isValidText(text: Buffer): boolean {
  if (text.length === 0 || text.length > textBytesMax) return false;
  return !text.includes(0) && isUtf8(text) && characterCount(text) <= charactersMax;
}

function characterCount(text: Buffer): number {
  let count = 0;
  for (let at = 0; at < text.length; at++) if ((text[at]! & 0xc0) !== 0x80) count++;
  return count;
}

export function nameOf(text: Buffer): Buffer {
  const original = text.toString();
  const folded = foldCase(original);
  return Buffer.from(`${folded}\0${folded === original ? '' : original}`);
}

/** A view of the name. */
export function textOf(name: Uint8Array): Uint8Array {
  const end = name.indexOf(0);
  return end === name.length - 1 ? name.subarray(0, end) : name.subarray(end + 1);
}

export function detailOf(text: Buffer, weight: number): number {
  // The sum turns a negative zero into zero.
  float[0] = Math.fround(weight) + 0;
  return characterCount(text) * lengthUnit + floatBits[0]!;
}

export function weightOf(detail: number): number {
  floatBits[0] = detail;
  return float[0]!;
}

export function lengthOf(detail: number): number {
  return (detail / lengthUnit) | 0;
}
