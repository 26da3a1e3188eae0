// The statements that change the rows of one table of elements, and their tails.

import { viewOf } from '../../../resp/internal.js';
import type { Database, RowStatement, SqlValue, WriteStatement } from '../database.js';
import { type ElementTable, elementColumns } from '../element-schema.js';
import { ElementTails, rowTableOf, tailLengthOf } from './element-tails.js';
import { rowHeadBytes } from './row-codec.js';

/** Elements that one statement puts. Running a statement costs more than the row that it writes. */
const putAtOnce = 32;

/** An element as in row-codec.ts. */
export interface PackedElement {
  /** The rows around it, with what a `Buffer` is slow to give for each of them. */
  readonly slice: {
    readonly memory: ArrayBufferLike;
    readonly byteOffset: number;
    readonly fields: DataView;
  };
  readonly offset: number;
  readonly collection: number;
  readonly number: number;
}

export function needsTail({ slice: { fields }, offset }: PackedElement): boolean {
  return tailLengthOf(fields.getUint32(offset + 4, true), fields.getUint32(offset + 8, true)) > 0;
}

export class ElementWriter {
  readonly #elements: ElementTable;
  readonly #hasDetail: boolean;
  readonly #tails: ElementTails | undefined;
  readonly #put: WriteStatement;
  readonly #putSeries: WriteStatement;
  readonly #removeOne: WriteStatement;
  readonly #removeRange: WriteStatement;
  readonly #numberAt: RowStatement<number>;
  readonly #copy: WriteStatement;

  constructor(database: Database, elements: ElementTable) {
    this.#elements = elements;
    this.#tails = ElementTails.open(database, elements);
    const table = rowTableOf(database, elements);
    const columns = [...elementColumns(database, elements), ...(this.hasTails ? ['tail'] : [])];
    this.#hasDetail = columns.some((column) => column === elements.detail);
    const contents = columns.slice(2);
    const into = `INTO ${table} (${columns})`;
    const from = `FROM ${table} WHERE ${elements.collection} = ?`;
    const rows = Array.from({ length: putAtOnce }, (_, i) => `(${i}, ${contents.map(() => '?')})`);
    this.#putSeries = database.prepareWrite(
      `INSERT OR REPLACE ${into}
       SELECT ?, ? + column1, ${contents.map((_, i) => `column${i + 2}`)} FROM (VALUES ${rows})`,
    );
    this.#put = database.prepareWrite(
      `INSERT OR REPLACE ${into} VALUES (${columns.map(() => '?')})`,
    );
    this.#removeOne = database.prepareWrite(`DELETE ${from} AND number = ?`);
    this.#removeRange = database.prepareWrite(`DELETE ${from} AND number >= ? AND number < ?`);
    this.#numberAt = database.prepareColumn(
      `SELECT number ${from} ORDER BY number LIMIT 1 OFFSET ?`,
    );
    this.#copy = database.prepareWrite(`INSERT ${into} SELECT ?, ${columns.slice(1)} ${from}`);
  }

  get hasTails(): boolean {
    return this.#tails !== undefined;
  }

  /** From `start` up to `end`, the elements are of one collection and have consecutive numbers. */
  put(elements: readonly PackedElement[], start: number, end: number): void {
    const { collection, number } = elements[start]!;
    const tailIds = this.#tails?.keepReplaced(collection, number, number + (end - start), (each) =>
      needsTail(elements[start + (each - number)]!),
    );
    for (let at = start; at < end;) {
      const count = end - at >= putAtOnce ? putAtOnce : 1;
      const values: SqlValue[] = [collection, number + (at - start)];
      for (let i = 0; i < count; i++) {
        const element = elements[at++]!;
        this.#addContents(values, element, tailIds?.get(element.number));
      }
      (count === 1 ? this.#put : this.#putSeries).run(...values);
    }
  }

  /** `to` is excluded. */
  remove(collection: number, from: number, to: number): void {
    this.#tails?.remove(collection, from, to);
    if (to - from === 1) this.#removeOne.run(collection, from);
    else this.#removeRange.run(collection, from, to);
  }

  /** Removes up to `count` elements. Returns whether there were fewer. */
  removeFirst(collection: number, count: number): boolean {
    const last = this.#numberAt.get(collection, count - 1);
    this.remove(collection, -Infinity, (last ?? Infinity) + 1);
    return last === undefined;
  }

  copy(collection: number, source: number): void {
    if (this.#tails === undefined) this.#copy.run(collection, source);
    else this.#tails.copy(collection, source);
  }

  /** Adds the columns behind collection and number, and writes the tail. */
  #addContents(
    values: SqlValue[],
    { slice, offset }: PackedElement,
    tailId: number | undefined,
  ): void {
    const { memory, byteOffset, fields } = slice;
    const tails = this.#tails;
    const start = byteOffset + offset + rowHeadBytes;
    const nameLength = fields.getUint32(offset + 4, true);
    const valueLength = fields.getUint32(offset + 8, true);
    const tailLength = tails === undefined ? 0 : tailLengthOf(nameLength, valueLength);
    const end = start + nameLength + valueLength - tailLength;
    const nameEnd = Math.min(start + nameLength, end);
    values.push(viewOf(memory, start, nameEnd - start));
    if (this.#elements.value !== undefined) values.push(viewOf(memory, nameEnd, end - nameEnd));
    if (this.#hasDetail) {
      const detail = fields.getFloat64(offset + 40, true);
      values.push(Number.isNaN(detail) ? null : detail);
    }
    if (tails === undefined) return;
    values.push(tailLength === 0 ? null : tails.put(viewOf(memory, end, tailLength), tailId));
  }
}
