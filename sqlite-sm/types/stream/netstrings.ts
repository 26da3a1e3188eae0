// Texts one behind the other, each as `5:hello,`, which are readable in a snapshot, too.
// https://cr.yp.to/proto/netstrings.txt

import { Buffer } from 'node:buffer';
import { putBytes } from '../../base/bytes.js';

const zero = 0x30;
const colon = 0x3a;
const comma = 0x2c;

export function packTexts(texts: readonly Uint8Array[]): Buffer {
  let byteLength = 0;
  for (const text of texts) byteLength += packedLength(text);
  const packed = Buffer.allocUnsafe(byteLength);
  let at = 0;
  for (const text of texts) at = putText(packed, at, text);
  return packed;
}

export function packedLength({ length }: Uint8Array): number {
  return digitCount(length) + length + 2;
}

/** Returns the offset after it. */
export function putText(target: Buffer, start: number, text: Uint8Array): number {
  const colonAt = start + digitCount(text.length);
  for (let at = colonAt - 1, left = text.length; at >= start; at--, left = (left / 10) >>> 0) {
    target[at] = zero + (left % 10);
  }
  target[colonAt] = colon;
  putBytes(target, colonAt + 1, text);
  target[colonAt + 1 + text.length] = comma;
  return colonAt + text.length + 2;
}

function digitCount(length: number): number {
  let count = 1;
  for (let limit = 10; length >= limit; limit *= 10) count++;
  return count;
}

/** Views of the bytes. */
export function unpackTexts(packed: Buffer, from = 0, end = packed.length): Buffer[] {
  const texts: Buffer[] = [];
  for (let at = from; at < end;) {
    let length = 0;
    for (; packed[at] !== colon; at++) length = 10 * length + (packed[at] as number) - zero;
    const start = at + 1;
    texts.push(packed.subarray(start, start + length));
    at = start + length + 1;
  }
  return texts;
}
