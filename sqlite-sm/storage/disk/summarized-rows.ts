// The elements for a start from a file that has cold ranges: by collection and number, with each
// range in the place of its elements, whose pages are not read.

import type { Buffer } from 'node:buffer';
import type { MachineFile } from '../../base/effects.js';
import { stringType } from '../../base/type-codes.js';
import type { Database } from '../database.js';
import { type ElementTable, elementTableOf } from '../element-schema.js';
import { packRange, rangeByteLength, type StoredRange } from './cold-range-rows.js';
import { readColdRanges } from './cold-range-table.js';
import { ElementRows } from './element-rows.js';
import { noValueFlag, rowByteLength, rowHeadBytes } from './row-codec.js';
import type { RowPacker } from './row-packer.js';
import type { PageRows } from './row-reader.js';

type Row = StoredRange | ElementRows;

/** The collections that have their elements in one table. */
interface Source {
  readonly elements: ElementRows;
  readonly collections: number[];
}

export class SummarizedRows implements PageRows {
  readonly #sources = new Map<ElementTable | undefined, Source>();
  readonly #rows: Iterator<Row, undefined>;
  #row: Row | undefined;

  constructor(database: Database, file: MachineFile, tables: readonly ElementTable[]) {
    for (const table of tables) {
      const elements = new ElementRows(database, file, [table]);
      this.#sources.set(table, { elements, collections: [] });
    }
    this.#rows = this.#merge(readColdRanges(database));
  }

  /** Notes the collections of packed keys. All keys come before the first call of `next`. */
  addKeys(rows: Buffer): void {
    for (let at = 0; at < rows.length; ) {
      const type = rows[at + 1]!;
      const nameLength = rows.readUInt32LE(at + 4);
      const valueLength = rows[at + 12]! & noValueFlag ? 0 : rows.readUInt32LE(at + 8);
      if (type !== stringType && valueLength >= 8) {
        const collection = rows.readDoubleLE(at + rowHeadBytes + nameLength);
        this.#sources.get(elementTableOf(type))?.collections.push(collection);
      }
      at += rowByteLength(nameLength, valueLength);
    }
  }

  next(): boolean {
    this.#row = this.#rows.next().value;
    return this.#row !== undefined;
  }

  pack(slice: RowPacker): number {
    const row = this.#row!;
    if (row instanceof ElementRows) return row.pack(slice);
    if (!slice.hasRoom(rangeByteLength(row))) return rangeByteLength(row);
    packRange(slice, row);
    return 0;
  }

  *#merge(ranges: Iterator<StoredRange, undefined>): Generator<Row, undefined> {
    const sources = [...this.#sources.values()];
    for (const { collections } of sources) collections.sort((a, b) => b - a);
    const nextOf = ({ collections }: Source) => collections.at(-1) ?? Infinity;
    let range = ranges.next().value;
    for (;;) {
      const { elements, collections } = sources.reduce((a, b) => (nextOf(a) < nextOf(b) ? a : b));
      const collection = collections.pop();
      if (collection === undefined) return;
      // These are of dead collections.
      while (range !== undefined && range.collection < collection) range = ranges.next().value;
      let from = -Infinity;
      for (; range?.collection === collection; range = ranges.next().value) {
        if (from < range.from) yield* elements.between(collection, from, range.from);
        yield range;
        from = range.to;
      }
      if (from < Infinity) yield* elements.between(collection, from, Infinity);
    }
  }
}
