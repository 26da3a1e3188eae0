// The rows of a result outside of V8's heap, with their values as the client will get them.
//
//   first chunk   the number of rows in each other chunk, in 4 bytes
//   row           its length in 4 bytes, and count item…: names and values in turn
//   item          `array` count item…  |  `text` text  |  `null`

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import type { Work } from '../../base/work.js';
import { type Cell, JsonMatches, List, numberText, type Value } from '../expressions/values.js';
import type { Columns } from './columns.js';
import { Packer } from './packing.js';
import type { Row } from './rows.js';

export const itemTags = { array: 0, text: 1, null: 2 } as const;
export const rowLengthBytes = 4;
export const itemsPerSlice = 256;

export class PackedRows {
  readonly count: number;
  /** For `from`, which needs them all, divided as they are. */
  readonly chunks: readonly Buffer[];
  readonly #counts: readonly number[];

  private constructor(rowChunks: readonly Buffer[], counts: readonly number[]) {
    const header = Buffer.alloc(4 * counts.length);
    for (const [at, count] of counts.entries()) header.writeUInt32LE(count, 4 * at);
    this.chunks = [header, ...rowChunks];
    this.#counts = counts;
    this.count = counts.reduce((sum, count) => sum + count, 0);
  }

  static from([header, ...rowChunks]: readonly Buffer[]): PackedRows {
    assert(header?.length === 4 * rowChunks.length, 'The chunks are divided as they were packed');
    const counts = rowChunks.map((_, at) => header.readUInt32LE(4 * at));
    return new PackedRows(rowChunks, counts);
  }

  static of(packer: Packer): PackedRows {
    return new PackedRows(packer.finish(), packer.recordCounts);
  }

  /** The chunks that have the rows. */
  get rowChunks(): readonly Buffer[] {
    return this.chunks.slice(1);
  }

  /** The rows from `start` up to `end`, as far as they exist. It shares their memory. */
  slice(start: number, end: number): PackedRows {
    const chunks: Buffer[] = [];
    const counts: number[] = [];
    let first = 0;
    for (const [at, chunk] of this.rowChunks.entries()) {
      const count = this.#counts[at]!;
      const [from, to] = [Math.max(start - first, 0), Math.min(end - first, count)];
      first += count;
      if (from >= to) continue;
      chunks.push(
        chunk.subarray(offsetOf(chunk, from), to < count ? offsetOf(chunk, to) : undefined),
      );
      counts.push(to - from);
    }
    return new PackedRows(chunks, counts);
  }
}

function offsetOf(chunk: Buffer, row: number): number {
  let offset = 0;
  for (let at = 0; at < row; at++) offset += chunk.readUInt32LE(offset);
  return offset;
}

type Item = NonNullable<Cell> | null;

/** Longer texts are a slice of work by themselves. */
const shortTextBytesMax = 4096;

export class RowPacker {
  readonly #columns: Columns;
  readonly #packer = new Packer();

  constructor(columns: Columns) {
    this.#columns = columns;
  }

  get byteLength(): number {
    return this.#packer.byteLength;
  }

  *add({ cells }: Row): Work {
    this.#packer.beginSizedRecord();
    yield* this.#array(this.#itemsOf(cells));
    this.#packer.endSizedRecord();
  }

  finish(): PackedRows {
    return PackedRows.of(this.#packer);
  }

  /** The fields of `LOAD *` come last, unless a column has their name. */
  #itemsOf(cells: readonly Cell[]): Item[] {
    const { names } = this.#columns;
    const items: Item[] = [];
    let fields: readonly Value[] = [];
    for (let at = 0; at < names.length; at++) {
      const [name, cell] = [names[at]!, cells[at]];
      if (name === null) fields = (cell as List).items;
      else if (cell !== undefined) items.push(name, cell);
    }
    for (let at = 0; at < fields.length; at += 2) {
      const name = fields[at] as string;
      if (!this.#columns.has(name)) items.push(name, fields[at + 1]!);
    }
    return items;
  }

  *#array(items: readonly Item[]): Work {
    const packer = this.#packer;
    packer.count(items.length);
    for (let at = 0; at < items.length; at++) {
      const item = items[at] as Item;
      if (item === null) packer.count(itemTags.null);
      else if (item instanceof List) {
        packer.count(itemTags.array);
        yield* this.#array(item.items);
        yield;
      } else {
        const text =
          typeof item === 'number'
            ? numberText(item)
            : item instanceof JsonMatches
              ? item.text
              : item;
        packer.count(itemTags.text);
        packer.text(text);
        if (text.length > shortTextBytesMax) yield;
      }
      if ((at + 1) % itemsPerSlice === 0) yield;
    }
  }
}
