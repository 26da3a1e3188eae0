// The elements of chosen collections, for a start: by collection and number, with each cold range
// in the place of its elements, whose pages are not read. A range without a summary has only a
// checksum. It comes before its elements and again behind them.

import type { MachineFile } from '../../base/effects.js';
import type { Database } from '../database.js';
import { type ElementTable, elementTableOf } from '../element-schema.js';
import { hasTable } from '../schema.js';
import { packRange, rangeByteLength, type StoredRange } from './cold-range-rows.js';
import { readColdRanges } from './cold-range-table.js';
import { ElementRows } from './element-rows.js';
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
  readonly #ranges: Iterator<StoredRange, undefined>;
  #range: StoredRange | undefined;
  #rows: Iterator<Row, undefined> | undefined;
  #row: Row | undefined;

  constructor(database: Database, file: MachineFile, tables: readonly ElementTable[]) {
    for (const table of tables) {
      const elements = new ElementRows(database, file, [table]);
      this.#sources.set(table, { elements, collections: [] });
    }
    this.#ranges = hasTable(database, 'cold_ranges') ? readColdRanges(database) : [].values();
    this.#range = this.#ranges.next().value;
  }

  /**
   * Its elements are to be read. To be called when `next` has nothing more, with a number above
   * those that were read before.
   */
  add(type: number, collection: number): void {
    this.#sources.get(elementTableOf(type))?.collections.push(collection);
  }

  next(): boolean {
    this.#rows ??= this.#merge();
    this.#row = this.#rows.next().value;
    if (this.#row === undefined) this.#rows = undefined;
    return this.#row !== undefined;
  }

  pack(slice: RowPacker): number {
    const row = this.#row!;
    if (row instanceof ElementRows) return row.pack(slice);
    if (!slice.hasRoom(rangeByteLength(row))) return rangeByteLength(row);
    packRange(slice, row);
    return 0;
  }

  *#merge(): Generator<Row, undefined> {
    const sources = [...this.#sources.values()].filter(({ collections }) => collections.length > 0);
    for (const { collections } of sources) collections.sort((a, b) => b - a);
    const nextOf = ({ collections }: Source) => collections.at(-1) ?? Infinity;
    while (sources.length > 0) {
      const { elements, collections } = sources.reduce((a, b) => (nextOf(a) < nextOf(b) ? a : b));
      const collection = collections.pop();
      if (collection === undefined) return;
      // These are of collections that are dead, or are read at another time.
      while (this.#range !== undefined && this.#range.collection < collection) this.#nextRange();
      let from = -Infinity;
      for (let range = this.#range; range?.collection === collection; range = this.#nextRange()) {
        if (from < range.from) yield* elements.between(collection, from, range.from);
        yield range;
        if (range.summary.length === 0) {
          yield* elements.between(collection, range.from, range.to);
          yield range;
        }
        from = range.to;
      }
      if (from < Infinity) yield* elements.between(collection, from, Infinity);
    }
  }

  #nextRange(): StoredRange | undefined {
    this.#range = this.#ranges.next().value;
    return this.#range;
  }
}
