import type { Bytes } from '../base/bytes.js';

/** At most so many bytes from the start, without a part of a character at the end. */
export function cut(bytes: Bytes, lengthMax: number): Bytes {
  if (bytes.length <= lengthMax) return bytes;
  let end = lengthMax;
  while (end > lengthMax - 3 && isContinuation(bytes.charCodeAt(end))) end--;
  return bytes.slice(0, end);
}

/** Whether a byte of UTF-8 is not the first of its character. */
export function isContinuation(byte: number): boolean {
  return (byte & 0xc0) === 0x80;
}

/** Returns the position behind it. */
export function writeCodePoint(target: Uint8Array, at: number, code: number): number {
  const restLength = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
  target[at++] = restLength === 0 ? code : (0xff80 >> restLength) | (code >> (6 * restLength));
  for (let left = restLength - 1; left >= 0; left--) {
    target[at++] = 0x80 | ((code >> (6 * left)) & 0x3f);
  }
  return at;
}

/** Whether each character has as many bytes as its first one says. */
export function hasWholeCharacters(bytes: Uint8Array, length: number): boolean {
  let missing = 0;
  for (let at = 0; at < length; at++) {
    const byte = bytes[at]!;
    if (isContinuation(byte) !== missing > 0 || byte >= 0xf8) return false;
    missing = byte < 0x80 ? 0 : byte < 0xc0 ? missing - 1 : byte < 0xe0 ? 1 : byte < 0xf0 ? 2 : 3;
  }
  return missing === 0;
}
