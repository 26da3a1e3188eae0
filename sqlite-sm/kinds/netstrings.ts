// Texts one behind the other, each as `5:hello,`, which are readable in a snapshot, too.
// https://cr.yp.to/proto/netstrings.txt

import { Buffer } from 'node:buffer';
import { putBytes } from '../memory/name-hash.js';

const zero = 0x30;
const colon = 0x3a;
const comma = 0x2c;

/** `prefix` is short and in ASCII, and stands before the first text. */
export function packTexts(texts: readonly Uint8Array[], prefix = ''): Buffer {
  let byteLength = prefix.length;
  for (const { length } of texts) byteLength += String(length).length + length + 2;
  const packed = Buffer.allocUnsafe(byteLength);
  let at = putAscii(packed, 0, prefix);
  for (const text of texts) {
    at = putAscii(packed, at, String(text.length));
    packed[at++] = colon;
    putBytes(packed, at, text);
    at += text.length;
    packed[at] = comma;
    at++;
  }
  return packed;
}

/** Returns the offset after it. For a few characters, this is much faster than `Buffer.write`. */
function putAscii(target: Buffer, start: number, text: string): number {
  for (let at = 0; at < text.length; at++) target[start + at] = text.charCodeAt(at);
  return start + text.length;
}

/** Views of the bytes. */
export function unpackTexts(packed: Buffer, from = 0, end = packed.length): Buffer[] {
  const texts: Buffer[] = [];
  for (let at = from; at < end; ) {
    let length = 0;
    for (; packed[at] !== colon; at++) length = 10 * length + (packed[at] as number) - zero;
    const start = at + 1;
    texts.push(packed.subarray(start, start + length));
    at = start + length + 1;
  }
  return texts;
}
