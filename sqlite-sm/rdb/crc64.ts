// The checksum of RDB files and of DUMP: CRC-64 with Jones' polynomial, bits reflected, no
// inversion.
//
// A number of 64 bits is two halves, because integers of JavaScript end at 53 bits. Eight bytes are
// taken at a time ("slicing by 8"): a table for each of them says what it has become when the last
// one is in.

import { Buffer } from 'node:buffer';
import { uint32At } from '../../resp/internal.js';

/** 0xad93d23594c935a9, bits reflected. */
const polynomialLow = 0xac4bc9b5 | 0;
const polynomialHigh = 0x95ac9329 | 0;

/** `table * 256 + byte`: what a byte has become when as many more as its table's number are in. */
const lows = new Int32Array(8 * 256);
const highs = new Int32Array(8 * 256);

for (let byte = 0; byte < 256; byte++) {
  let low = byte;
  let high = 0;
  for (let bit = 0; bit < 8; bit++) {
    const isOdd = (low & 1) === 1;
    low = (low >>> 1) | (high << 31);
    high >>>= 1;
    if (!isOdd) continue;
    low ^= polynomialLow;
    high ^= polynomialHigh;
  }
  lows[byte] = low;
  highs[byte] = high;
}
for (let at = 256; at < lows.length; at++) {
  const low = lows[at - 256] as number;
  const high = highs[at - 256] as number;
  lows[at] = (low >>> 8) ^ (high << 24) ^ (lows[low & 255] as number);
  highs[at] = (high >>> 8) ^ (highs[low & 255] as number);
}

export class Crc64 {
  #low = 0;
  #high = 0;

  add(bytes: Uint8Array): this {
    let low = this.#low;
    let high = this.#high;
    const { length } = bytes;
    let at = 0;
    for (; at + 8 <= length; at += 8) {
      const a = low ^ uint32At(bytes, at);
      const b = high ^ uint32At(bytes, at + 4);
      const a0 = 1792 + (a & 255);
      const a1 = 1536 + ((a >>> 8) & 255);
      const a2 = 1280 + ((a >>> 16) & 255);
      const a3 = 1024 + (a >>> 24);
      const b0 = 768 + (b & 255);
      const b1 = 512 + ((b >>> 8) & 255);
      const b2 = 256 + ((b >>> 16) & 255);
      const b3 = b >>> 24;
      low =
        (lows[a0] as number) ^
        (lows[a1] as number) ^
        (lows[a2] as number) ^
        (lows[a3] as number) ^
        (lows[b0] as number) ^
        (lows[b1] as number) ^
        (lows[b2] as number) ^
        (lows[b3] as number);
      high =
        (highs[a0] as number) ^
        (highs[a1] as number) ^
        (highs[a2] as number) ^
        (highs[a3] as number) ^
        (highs[b0] as number) ^
        (highs[b1] as number) ^
        (highs[b2] as number) ^
        (highs[b3] as number);
    }
    for (; at < length; at++) {
      const index = (low ^ (bytes[at] as number)) & 255;
      low = ((low >>> 8) | (high << 24)) ^ (lows[index] as number);
      high = (high >>> 8) ^ (highs[index] as number);
    }
    this.#low = low;
    this.#high = high;
    return this;
  }

  /** Eight bytes, the lowest first, as files have them. */
  get bytes(): Buffer {
    const bytes = Buffer.allocUnsafe(8);
    bytes.writeInt32LE(this.#low, 0);
    bytes.writeInt32LE(this.#high, 4);
    return bytes;
  }
}
