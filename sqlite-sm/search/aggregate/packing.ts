// Values as bytes, outside of V8's heap. Nothing of it is stored.
//
// A chunk has whole records, so it is larger than usual if its last record is.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import type { Bytes } from '../base/bytes.js';
import { SearchError } from '../base/errors.js';
import { type Cell, JsonMatches, List, type Scalar, type Value } from '../expressions/values.js';
import { packedBytesMax, packedRowBytesMax } from './limits.js';

const chunkBytes = 64 * 1024;
const firstBufferBytes = 2048;
/** Longer strings are copied by a native call. */
const loopedLengthMax = 32;
const countBytesMax = 8;

const tags = { missing: 0, null: 1, number: 2, text: 3, list: 4, jsonMatches: 5 } as const;

export class Packer {
  readonly #chunks: Buffer[] = [];
  /** The number of records in each chunk. */
  readonly recordCounts: number[] = [];
  #chunkedBytes = 0;
  #buffer = Buffer.allocUnsafe(firstBufferBytes);
  #end = 0;
  #recordStart = 0;
  #recordCount = 0;

  /** Of the finished chunks. */
  get byteLength(): number {
    return this.#chunkedBytes;
  }

  /** A safe integer that is not negative, in seven bits a byte. */
  count(value: number): void {
    assert(Number.isSafeInteger(value) && value >= 0, 'A count is a natural number');
    this.#reserve(countBytesMax);
    for (; value >= 0x80; value = Math.floor(value / 0x80)) {
      this.#buffer[this.#end++] = 0x80 + (value % 0x80);
    }
    this.#buffer[this.#end++] = value;
  }

  text(text: Bytes): void {
    const { length } = text;
    this.count(length);
    this.#reserve(length);
    const buffer = this.#buffer;
    const start = this.#end;
    if (length > loopedLengthMax) buffer.write(text, start, 'latin1');
    else for (let at = 0; at < length; at++) buffer[start + at] = text.charCodeAt(at);
    this.#end += length;
  }

  /** Read as one text. */
  bytes(pieces: readonly Buffer[]): void {
    const length = pieces.reduce((sum, piece) => sum + piece.length, 0);
    this.count(length);
    this.#reserve(length);
    for (const piece of pieces) {
      this.#buffer.set(piece, this.#end);
      this.#end += piece.length;
    }
  }

  cells(cells: readonly Cell[]): void {
    this.count(cells.length);
    for (const cell of cells) this.cell(cell);
  }

  cell(cell: Cell): void {
    if (typeof cell === 'string') {
      this.count(tags.text);
      this.text(cell);
    } else if (typeof cell === 'number') {
      this.count(tags.number);
      this.#reserve(8);
      this.#end = this.#buffer.writeDoubleLE(cell, this.#end);
    } else if (cell instanceof List) {
      this.count(tags.list);
      this.cells(cell.items);
    } else if (cell instanceof JsonMatches) {
      this.count(tags.jsonMatches);
      this.text(cell.text);
      this.cell(cell.first);
    } else this.count(cell === null ? tags.null : tags.missing);
  }

  /** Leaves room for the length of the record, which `endSizedRecord` fills in. */
  beginSizedRecord(): void {
    this.#reserve(4);
    this.#end += 4;
  }

  endSizedRecord(): void {
    this.#buffer.writeUInt32LE(this.#end - this.#recordStart, this.#recordStart);
    this.endRecord();
  }

  endRecord(): void {
    if (this.#chunkedBytes + this.#end > packedBytesMax) {
      throw new SearchError(
        `The hits or rows may have at most ${packedBytesMax} bytes. Use a smaller LIMIT`,
      );
    }
    this.#recordCount++;
    if (this.#end >= chunkBytes) this.#endChunk();
    this.#recordStart = this.#end;
  }

  finish(): Buffer[] {
    if (this.#end > 0) this.#endChunk();
    return this.#chunks;
  }

  #endChunk(): void {
    this.#chunks.push(Buffer.from(this.#buffer.subarray(0, this.#end)));
    this.recordCounts.push(this.#recordCount);
    this.#chunkedBytes += this.#end;
    this.#end = 0;
    this.#recordCount = 0;
  }

  #reserve(bytes: number): void {
    const end = this.#end + bytes;
    if (end - this.#recordStart > packedRowBytesMax) {
      throw new SearchError(`A hit or row may have at most ${packedRowBytesMax} bytes`);
    }
    if (end <= this.#buffer.length) return;
    const larger = Buffer.allocUnsafe(2 * end);
    this.#buffer.copy(larger, 0, 0, this.#end);
    this.#buffer = larger;
  }
}

/** Reads one chunk, by the same calls that have made it. */
export class Unpacker {
  readonly chunk: Buffer;
  at = 0;

  constructor(chunk: Buffer) {
    this.chunk = chunk;
  }

  get isAtEnd(): boolean {
    return this.at >= this.chunk.length;
  }

  count(): number {
    let value = 0;
    for (let weight = 1; ; weight *= 0x80) {
      const byte = this.chunk.readUInt8(this.at++);
      value += (byte & 0x7f) * weight;
      if (byte < 0x80) return value;
    }
  }

  /** Passes over a text, and returns where its bytes start. They end at `at`. */
  #skipText(): number {
    const length = this.count();
    this.at += length;
    return this.at - length;
  }

  text(): Bytes {
    return this.chunk.toString('latin1', this.#skipText(), this.at);
  }

  /** A text, as a view of the chunk. */
  bytes(): Buffer {
    return this.chunk.subarray(this.#skipText(), this.at);
  }

  cells(): Cell[] {
    // An array that grows by `push` has room for 16 more items.
    const cells = new Array<Cell>(this.count());
    for (let at = 0; at < cells.length; at++) cells[at] = this.cell();
    return cells;
  }

  cell(): Cell {
    switch (this.count()) {
      case tags.text:
        return this.text();
      case tags.number:
        this.at += 8;
        return this.chunk.readDoubleLE(this.at - 8);
      case tags.list:
        return new List(this.cells() as Value[]);
      case tags.jsonMatches:
        return new JsonMatches(this.text(), this.cell() as Scalar);
      case tags.null:
        return null;
      default:
        return undefined;
    }
  }
}
