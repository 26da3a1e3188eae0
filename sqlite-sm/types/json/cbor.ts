// Turns the CBOR (RFC 8949) in which Redis 8.8 stores a document into JSON text.
//
// Redis writes an array of numbers of one type as a typed array (RFC 8746), in little-endian order.
// It takes a short format of floats if that holds the numbers exactly, or if FPHA has asked to
// round them. The file does not say which, so the digits decide: see `looksExact`.

import { Buffer } from 'node:buffer';
import type { Budget } from '../../base/budget.js';
import { ByteCursor } from '../../base/byte-cursor.js';
import { jsonPrices } from '../../base/prices/types.js';
import { depthMax, documentBytesMax, JsonError, tooDeepText, tooLargeText } from './errors.js';
import { type FloatFormat, floatFormats, inFormat, textOfFloat } from './text/numbers.js';
import { Output } from './text/output.js';

type TypedArray = readonly [
  width: number,
  read: (bytes: Buffer, at: number) => number | bigint,
  FloatFormat?,
];

/** By tag. */
const typedArrays = new Map<number, TypedArray>([
  [64, [1, (bytes, at) => bytes.readUInt8(at)]],
  [69, [2, (bytes, at) => bytes.readUInt16LE(at)]],
  [70, [4, (bytes, at) => bytes.readUInt32LE(at)]],
  [71, [8, (bytes, at) => bytes.readBigUInt64LE(at)]],
  [72, [1, (bytes, at) => bytes.readInt8(at)]],
  [77, [2, (bytes, at) => bytes.readInt16LE(at)]],
  [78, [4, (bytes, at) => bytes.readInt32LE(at)]],
  [79, [8, (bytes, at) => bytes.readBigInt64LE(at)]],
  [84, [2, (bytes, at) => halfOf(bytes.readUInt16LE(at)), floatFormats.fp16]],
  [85, [4, (bytes, at) => bytes.readFloatLE(at), floatFormats.fp32]],
  [86, [8, (bytes, at) => bytes.readDoubleLE(at), floatFormats.fp64]],
  // A private tag, for the upper half of a float of 32 bits.
  [
    65_536,
    [
      2,
      (bytes, at) => Buffer.of(0, 0, bytes[at]!, bytes[at + 1]!).readFloatLE(),
      floatFormats.bf16,
    ],
  ],
]);

const majorTypes = { unsigned: 0, negative: 1, bytes: 2, text: 3, array: 4, map: 5, tag: 6 };
const simpleValues = new Map([
  [20, 'false'],
  [21, 'true'],
  [22, 'null'],
]);

/** Throws `JsonError`. The result is not canonical yet. */
export function jsonOfCbor(bytes: Buffer, budget: Budget): Buffer {
  return new Decoder(bytes, budget).decode();
}

class Decoder extends ByteCursor {
  readonly #budget: Budget;
  readonly #output: Output;

  constructor(bytes: Buffer, budget: Budget) {
    super(bytes, 0, invalid);
    this.#budget = budget;
    this.#output = new Output(budget);
  }

  decode(): Buffer {
    this.#item(0);
    check(this.isAtEnd);
    return this.#output.written;
  }

  #item(level: number): void {
    const head = this.byte();
    const [major, info] = [head >>> 5, head & 31];
    if (major > majorTypes.tag) return this.#write(this.#simpleValue(info));
    const argument = this.#argument(info);
    if (major === majorTypes.unsigned) return this.#write(String(argument));
    if (major === majorTypes.negative) return this.#write(String(-1n - argument));
    if (major === majorTypes.text) return this.#string(this.take(Number(argument)));
    if (level === depthMax) throw new JsonError(tooDeepText);
    if (major === majorTypes.tag) return this.#typedArray(typedArrays.get(Number(argument)));
    check(major !== majorTypes.bytes);
    const isMap = major === majorTypes.map;
    this.#write(isMap ? '{' : '[');
    for (let at = 0; at < argument; at++) {
      if (at > 0) this.#write(',');
      this.#item(level + 1);
      if (!isMap) continue;
      this.#write(':');
      this.#item(level + 1);
    }
    this.#write(isMap ? '}' : ']');
  }

  #simpleValue(info: number): string {
    if (info === 25) return floatText(halfOf(this.take(2).readUInt16BE()));
    if (info === 26) return floatText(this.take(4).readFloatBE());
    if (info === 27) return floatText(this.take(8).readDoubleBE());
    check(simpleValues.has(info));
    return simpleValues.get(info)!;
  }

  /** Redis writes no item of indefinite length. */
  #argument(info: number): bigint {
    if (info < 24) return BigInt(info);
    check(info < 28);
    const bytes = this.take(1 << (info - 24));
    return info === 27 ? bytes.readBigUInt64BE() : BigInt(bytes.readUIntBE(0, bytes.length));
  }

  #string(bytes: Buffer): void {
    if (bytes.length > documentBytesMax) throw new JsonError(tooLargeText);
    this.#budget.spend(bytes.length);
    // The parser checks the bytes beyond ASCII, which this leaves as they are.
    this.#write(JSON.stringify(bytes.toString('latin1')));
  }

  #typedArray(type: TypedArray | undefined): void {
    const head = this.byte();
    check(type !== undefined && head >>> 5 === majorTypes.bytes);
    const [width, read, format] = type;
    const bytes = this.take(Number(this.#argument(head & 31)));
    check(bytes.length % width === 0);
    if (format !== undefined)
      this.#budget.spend((jsonPrices.roundedCborNumber * bytes.length) / width);
    const keepsExact = this.#budget.features.exactJsonNumbers;
    let isExact = keepsExact && format !== undefined;
    for (let at = 0; isExact && at < bytes.length; at += width) {
      isExact = looksExact(Number(read(bytes, at)));
    }
    this.#write('[');
    for (let at = 0; at < bytes.length; at += width) {
      const value = read(bytes, at);
      const float =
        format && !isExact ? inFormat(Number(value), format, keepsExact) : Number(value);
      this.#write(`${at > 0 ? ',' : ''}${format ? floatText(float) : value}`);
    }
    this.#write(']');
  }

  #write(text: string): void {
    if (this.#output.length + text.length > documentBytesMax) throw new JsonError(tooLargeText);
    this.#budget.spend(jsonPrices.cborItem);
    this.#output.add(Buffer.from(text, 'latin1'));
  }
}

const invalid = () => new JsonError('ERR invalid CBOR');

function check(isValid: boolean): asserts isValid {
  if (!isValid) throw invalid();
}

/** 300.25 was written like that, but 0.0999755859375 is what rounding has made of 0.1. */
function looksExact(value: number): boolean {
  return Number.isInteger(value) || Number(value.toPrecision(11)) === value;
}

function floatText(value: number | undefined): string {
  check(Number.isFinite(value));
  return textOfFloat(value!);
}

/** A float of 16 bits. */
function halfOf(bits: number): number {
  const [exponent, fraction] = [(bits >>> 10) & 31, bits & 1023];
  if (exponent === 31) return Number.NaN;
  const steps = exponent === 0 ? fraction : (1024 + fraction) * (1 << (exponent - 1));
  return (bits & 0x8000 ? -1 : 1) * steps * floatFormats.fp16.stepMin;
}
