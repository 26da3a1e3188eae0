// The head of a row as it is stored in a page (https://sqlite.org/fileformat2.html#record_format):
//
//   | length of this head | a type for each column | the columns, as short as possible |
//
// One object is reused for all rows of a table, because a start reads millions of them.

import type { Buffer } from 'node:buffer';
import { damaged } from './page-file.js';

const nullType = 0;
const int64Type = 6;
const realType = 7;
const oneType = 9;
/** From this number on, the type contains the length. Types of text are odd. */
const blobType = 12;
/** For the types up to `oneType`. */
const byteLengths = [0, 1, 2, 3, 4, 6, 8, 8, 0, 0];

export class RecordHead {
  readonly #columnCount: number;
  readonly #requiredCount: number;
  readonly #types: Float64Array;
  /** The position of each column in the record, and of its end. */
  readonly #starts: Float64Array;
  /** The position after the last varint. */
  #end = 0;

  /** Columns from `requiredCount` on were added to the table, and are NULL in older rows. */
  constructor(columnCount: number, requiredCount = columnCount) {
    this.#requiredCount = requiredCount;
    this.#columnCount = columnCount;
    this.#types = new Float64Array(columnCount);
    this.#starts = new Float64Array(columnCount + 1);
  }

  /** Reads the head of the record that begins at `start`. */
  locate(bytes: Buffer, start: number): void {
    const columnCount = this.#columnCount;
    let offset = this.readVarint(bytes, start);
    const headEnd = start + offset;
    for (let column = 0; column < columnCount; column++) {
      const isAbsent = this.#end === headEnd && column >= this.#requiredCount;
      const type = isAbsent ? nullType : this.readVarint(bytes, this.#end);
      const isLong = type >= blobType;
      const byteLength = isLong ? Math.floor((type - blobType) / 2) : byteLengths[type];
      if (byteLength === undefined) throw damaged(`type ${type}`);
      this.#types[column] = type;
      this.#starts[column] = offset;
      offset += byteLength;
    }
    this.#starts[columnCount] = offset;
    if (this.#end !== headEnd) throw damaged('a row has other columns');
  }

  get byteLength(): number {
    return this.#starts[this.#columnCount] as number;
  }

  startOf(column: number): number {
    return this.#starts[column] as number;
  }

  lengthOf(column: number): number {
    return this.startOf(column + 1) - this.startOf(column);
  }

  isNull(column: number): boolean {
    return this.#types[column] === nullType;
  }

  isInteger(column: number): boolean {
    const type = this.#types[column] as number;
    return type > nullType && type <= oneType && type !== realType;
  }

  /** Exact up to 2^53. */
  readInteger(bytes: Buffer, start: number, column: number): number {
    const type = this.#types[column] as number;
    const at = start + this.startOf(column);
    if (type === 1) return bytes.readInt8(at);
    if (type === 2) return bytes.readInt16BE(at);
    if (type === int64Type) return bytes.readInt32BE(at) * 2 ** 32 + bytes.readUInt32BE(at + 4);
    if (type > nullType && type < int64Type) return bytes.readIntBE(at, this.lengthOf(column));
    if (type > realType && type <= oneType) return type - oneType + 1;
    throw damaged('a number is none');
  }

  /** SQLite stores a real without a fraction as an integer where that is shorter. */
  readNumber(bytes: Buffer, start: number, column: number): number {
    if (this.#types[column] !== realType) return this.readInteger(bytes, start, column);
    return bytes.readDoubleBE(start + this.startOf(column));
  }

  /** A bigint only beyond 2^53. */
  readExactInteger(bytes: Buffer, start: number, column: number): number | bigint {
    const value = this.readInteger(bytes, start, column);
    if (value <= Number.MAX_SAFE_INTEGER) return value;
    return bytes.readBigInt64BE(start + this.startOf(column));
  }

  /** `end` is where the next number begins. */
  readVarint(bytes: Buffer, start: number): number {
    let value = 0;
    for (let at = start; at < start + 8; at++) {
      const byte = bytes.readUInt8(at);
      value = value * 128 + (byte & 127);
      if (byte < 128) {
        this.#end = at + 1;
        return value;
      }
    }
    // The ninth byte has eight bits of the number, which is larger than any that is stored.
    throw damaged('a number is too long');
  }

  get end(): number {
    return this.#end;
  }
}
