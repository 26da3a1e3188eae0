// Writes the parts that `RdbReader` reads. Throws `TooLargeRdbError` beyond `valueBytesMax`.

import { Buffer } from 'node:buffer';
import { parseInteger } from '../base/integers.js';
import { TooLargeRdbError, valueBytesMax } from './rdb-errors.js';

/** The text of longer integers is as short as they are. */
const integerTextMax = 11;

export class RdbWriter {
  #bytes = Buffer.allocUnsafe(256);
  #length = 0;
  readonly #budget: { write(byteLength: number): void } | undefined;

  constructor(budget?: { write(byteLength: number): void }) {
    this.#budget = budget;
  }

  /** All that was written, as a view. */
  get written(): Buffer {
    return this.#bytes.subarray(0, this.#length);
  }

  get byteLength(): number {
    return this.#length;
  }

  /** Returns a copy of all that was written, and begins anew. */
  take(): Buffer {
    const bytes = Buffer.from(this.written);
    this.#length = 0;
    return bytes;
  }

  byte(value: number): void {
    const at = this.#reserve(1);
    this.#bytes[at] = value;
  }

  /** A length, or any other number without sign. */
  unsigned(value: number | bigint): void {
    if (value < 2 ** 6) return this.byte(Number(value));
    if (value < 2 ** 14) {
      const at = this.#reserve(2);
      this.#bytes.writeUInt16BE(0x4000 | Number(value), at);
    } else if (value < 2 ** 32) {
      this.byte(0x80);
      const at = this.#reserve(4);
      this.#bytes.writeUInt32BE(Number(value), at);
    } else {
      this.byte(0x81);
      const at = this.#reserve(8);
      this.#bytes.writeBigUInt64BE(BigInt(value), at);
    }
  }

  raw(bytes: Uint8Array): void {
    const at = this.#reserve(bytes.length);
    this.#bytes.set(bytes, at);
  }

  string(text: Uint8Array): void {
    const integer = text.length > integerTextMax ? undefined : parseInteger(text);
    if (integer !== undefined && Number(integer) === (Number(integer) | 0)) {
      return this.#integer(Number(integer));
    }
    this.unsigned(text.length);
    this.raw(text);
  }

  /** @internal Writes a string in UTF-8. */
  text(text: string): void {
    const byteLength = Buffer.byteLength(text);
    this.unsigned(byteLength);
    const at = this.#reserve(byteLength);
    const bytes = this.#bytes;
    // For short ASCII, a loop is faster than the call into Node.js.
    if (byteLength !== text.length || byteLength > 32) bytes.write(text, at);
    else for (let each = 0; each < byteLength; each++) bytes[at + each] = text.charCodeAt(each);
  }

  /** Writes an integer in the place of the string that has its digits. */
  #integer(value: number): void {
    if (value >= -(2 ** 7) && value < 2 ** 7) {
      this.byte(0xc0);
      const at = this.#reserve(1);
      this.#bytes.writeInt8(value, at);
    } else if (value >= -(2 ** 15) && value < 2 ** 15) {
      this.byte(0xc1);
      const at = this.#reserve(2);
      this.#bytes.writeInt16LE(value, at);
    } else {
      this.byte(0xc2);
      const at = this.#reserve(4);
      this.#bytes.writeInt32LE(value, at);
    }
  }

  double(value: number): void {
    const at = this.#reserve(8);
    this.#bytes.writeDoubleLE(value, at);
  }

  milliseconds(value: number | bigint): void {
    const at = this.#reserve(8);
    this.#bytes.writeBigInt64LE(BigInt(value), at);
  }

  /** Returns where the reserved bytes begin. `#bytes` may be another buffer afterwards. */
  #reserve(byteLength: number): number {
    const start = this.#length;
    const end = start + byteLength;
    if (end > this.#bytes.length) {
      if (end > valueBytesMax) throw new TooLargeRdbError();
      const largerLength = Math.min(valueBytesMax, Math.max(end, 2 * start));
      this.#budget?.write(largerLength - this.#bytes.length);
      const larger = Buffer.allocUnsafe(largerLength);
      larger.set(this.written);
      this.#bytes = larger;
    }
    this.#length = end;
    return start;
  }
}
