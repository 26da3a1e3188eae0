// Reads the elements of one collection from live.db, for a command that waits for them.

import { Buffer } from 'node:buffer';
import type { ElementRange } from '../../base/cold-data.js';
import { type Element, makeElement } from '../../base/element.js';
import type { Database, RowStatement } from '../database.js';
import { detailColumnIn, elementTableOf, lacksDetail } from '../element-schema.js';
import { packElements } from './element-pack.js';
import { EntryReader } from './entry-reader.js';
import { damaged } from './page-file.js';

type Row = readonly [number: number, name: unknown, value: unknown, detail: number | null];

/** Fewer rows of a segment are long, and joining would copy them several times. */
const joinedRowsMin = 32;

export class ElementReader {
  readonly #database: Database;
  /** By the code of the table. Prepared at the first use, because older files lack the tables. */
  readonly #statements: RowStatement<Row>[] = [];
  #entries: EntryReader | undefined;

  constructor(database: Database) {
    this.#database = database;
  }

  read(typeCode: number, collection: number): Element[] {
    return this.#statementOf(typeCode)
      .all(collection, -Infinity, Infinity)
      .map(decoderOf(typeCode, collection));
  }

  /** @internal For `unpackElements`. Of a part of a stream, it may leave out all but entries. */
  readRange(range: ElementRange): Buffer {
    const { typeCode, collection, from, to } = range;
    const isSegment = elementTableOf(typeCode)!.table === 'stream_entries' && to - from < Infinity;
    if (isSegment && to - from >= joinedRowsMin) {
      this.#entries ??= new EntryReader(this.#database);
      return this.#entries.read(range);
    }
    const rows = this.#statementOf(typeCode).all(collection, from, to);
    return packElements(rows.map(decoderOf(typeCode, collection)));
  }

  /** @internal As `read`, without having all rows in memory. `to` is excluded. */
  *iterate(
    typeCode: number,
    collection: number,
    from = -Infinity,
    to = Infinity,
  ): Generator<Element, void, void> {
    const decode = decoderOf(typeCode, collection);
    for (const row of this.#statementOf(typeCode).iterate(collection, from, to)) yield decode(row);
  }

  #statementOf(typeCode: number): RowStatement<Row> {
    const elements = elementTableOf(typeCode)!;
    const known = this.#statements[elements.code];
    if (known !== undefined) return known;
    const database = this.#database;
    // Asked first: the writer may add the column at any moment, and then it has to be read.
    const isFinal = !lacksDetail(database, elements);
    const { table, collection, name, value = 'NULL' } = elements;
    const statement = database.prepareRow<Row>(
      `SELECT number, ${name}, ${value}, ${detailColumnIn(database, elements)} FROM ${table}
       WHERE ${collection} = ? AND number >= ? AND number < ? ORDER BY number`,
    );
    if (isFinal) this.#statements[elements.code] = statement;
    return statement;
  }
}

function decoderOf(typeCode: number, collection: number): (row: Row) => Element {
  const hasValues = elementTableOf(typeCode)!.value !== undefined;
  const bytesOf = (column: unknown): Buffer => {
    if (Buffer.isBuffer(column)) return column;
    throw damaged(`an element of collection ${collection} is not a blob`);
  };
  return ([number, name, value, detail]) =>
    makeElement(number, bytesOf(name), hasValues ? bytesOf(value) : undefined, detail ?? undefined);
}
