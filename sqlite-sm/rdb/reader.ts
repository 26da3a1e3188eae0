// Reads the parts of which RDB files and the payloads of DUMP consist: lengths, numbers, strings.
//
// Nothing is believed that the bytes say. A length is compared with what there is before anything
// is allocated, so a payload cannot take more memory than its own size, and that of its compressed
// strings up to a limit.

import { Buffer } from 'node:buffer';
import { ByteCursor } from '../base/byte-cursor.js';
import { formatInteger, type Integer, narrow } from '../base/integers.js';
import { decompress } from './lzf.js';
import { MalformedRdbError, TooLargeRdbError, valueBytesMax } from './rdb-errors.js';

/** The two high bits of the first byte of a length; the others belong to the length. */
const length14 = 1;
const encodedString = 3;
/** The whole first byte, for longer lengths. */
const length32 = 0x80;
const length64 = 0x81;

/** The lower bits of an encoded string. */
const asInt8 = 0;
const asInt16 = 1;
const asInt32 = 2;
const asLzf = 3;

/** The first byte of a double that is text: others are its length. */
const doubleNan = 253;
const doubleInfinity = 254;
const doubleMinusInfinity = 255;

/** More bytes may make it whole. */
export class EndOfRdbError extends MalformedRdbError {
  constructor() {
    super('It ends too early');
  }
}

/** A byte of a compressed string becomes at most so many. */
const expansionMax = 88;

const endError = () => new EndOfRdbError();

export class RdbReader extends ByteCursor {
  /** The length of all compressed strings after their expansion. */
  #expandedBytes = 0;

  readonly #onExpand: ((byteLength: number) => void) | undefined;

  /** `onExpand` is called before a compressed string becomes so long. */
  constructor(bytes: Buffer, at = 0, onExpand?: (byteLength: number) => void) {
    super(bytes, at, endError);
    this.#onExpand = onExpand;
  }

  /** The bytes that were read since `at`, as a view. */
  since(at: number): Buffer {
    return this.bytes.subarray(at, this.at);
  }

  /** All bytes from `at` on, as a view. */
  from(at: number): Buffer {
    return this.bytes.subarray(at);
  }

  /** An unsigned number of 64 bits, a bigint where a number would be rounded. */
  unsigned(): number | bigint {
    const first = this.byte();
    const kind = first >> 6;
    if (kind === 0) return first;
    if (kind === length14) return ((first & 0x3f) << 8) | this.byte();
    if (first === length32) return this.take(4).readUInt32BE();
    if (first === length64) return unsignedAt(this.take(8), 0);
    throw new MalformedRdbError('There is no such length');
  }

  /** The number of things that follow, each of which takes a byte at least. */
  count(): number {
    const count = this.unsigned();
    if (count > this.bytes.length - this.at) throw new EndOfRdbError();
    return Number(count);
  }

  /** A view where the bytes have it as it is. */
  string(): Buffer {
    const first = this.bytes[this.at];
    if (first === undefined || first >> 6 !== encodedString) return this.take(this.count());
    this.at++;
    switch (first & 0x3f) {
      case asInt8:
        return formatInteger(this.take(1).readInt8());
      case asInt16:
        return formatInteger(this.take(2).readInt16LE());
      case asInt32:
        return formatInteger(this.take(4).readInt32LE());
      case asLzf:
        return this.#compressed();
      default:
        throw new MalformedRdbError('There is no such encoding of a string');
    }
  }

  /** Undefined, and nothing is read, if its encoding has more bytes. */
  shortString(bytesMax: number): Buffer | undefined {
    const start = this.at;
    this.skipString();
    const isShort = this.at - start <= bytesMax;
    this.at = start;
    return isShort ? this.string() : undefined;
  }

  skipString(): void {
    const first = this.bytes[this.at];
    if (first === undefined || first >> 6 !== encodedString) {
      const length = this.count();
      this.at += length;
      return;
    }
    this.at++;
    const encoding = first & 0x3f;
    if (encoding > asLzf) throw new MalformedRdbError('There is no such encoding of a string');
    if (encoding < asLzf) {
      this.take(2 ** encoding);
      return;
    }
    const byteLength = this.unsigned();
    this.unsigned();
    this.take(Number(byteLength));
  }

  #compressed(): Buffer {
    const compressedLength = Number(this.unsigned());
    const byteLength = Number(this.unsigned());
    const compressed = this.take(compressedLength);
    this.#expandedBytes += byteLength;
    if (this.#expandedBytes > valueBytesMax) throw new TooLargeRdbError();
    this.#onExpand?.(Math.min(byteLength, expansionMax * compressedLength));
    return decompress(compressed, byteLength);
  }

  double(): number {
    return this.take(8).readDoubleLE();
  }

  /** As old versions have it. The text is not checked. */
  doubleText(): Buffer {
    const byteLength = this.byte();
    if (byteLength === doubleNan) return Buffer.from('nan');
    if (byteLength === doubleInfinity) return Buffer.from('inf');
    if (byteLength === doubleMinusInfinity) return Buffer.from('-inf');
    return this.take(byteLength);
  }

  /** A time, or -1. */
  milliseconds(): number {
    const milliseconds = Number(this.take(8).readBigInt64LE());
    if (Number.isSafeInteger(milliseconds)) return milliseconds;
    throw new MalformedRdbError('There is no such time');
  }

  /** The highest numbers of 64 bits stand for negative numbers. */
  signed(): Integer {
    const value = this.unsigned();
    return typeof value === 'number' ? value : (narrow(BigInt.asIntN(64, value)) as Integer);
  }
}

export function unsignedAt(bytes: Buffer, at: number): number | bigint {
  const high = bytes.readUInt32BE(at);
  // Up to 2^53.
  if (high < 2 ** 21) return high * 2 ** 32 + bytes.readUInt32BE(at + 4);
  return bytes.readBigUInt64BE(at);
}
