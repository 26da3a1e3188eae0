// Reads the elements of one collection from live.db, for a command that waits for them.

import { Buffer } from 'node:buffer';
import { type Element, makeElement } from '../../base/element.js';
import type { Database, RowStatement } from '../database.js';
import { elementTableOf } from '../element-schema.js';
import { damaged } from './page-file.js';

type Row = readonly [number: number, name: unknown, value: unknown, detail: number | null];

export class ElementReader {
  readonly #database: Database;
  /** By the code of the table. Prepared at the first use, because older files lack the tables. */
  readonly #statements: RowStatement<Row>[] = [];

  constructor(database: Database) {
    this.#database = database;
  }

  read(typeCode: number, collection: number): Element[] {
    const elements = elementTableOf(typeCode)!;
    const statement =
      this.#statements[elements.code] ??
      this.#database.prepareRow<Row>(
        `SELECT number, ${elements.name}, ${elements.value ?? 'NULL'}, ${elements.detail ?? 'NULL'}
       FROM ${elements.table} WHERE ${elements.collection} = ? ORDER BY number`,
      );
    this.#statements[elements.code] = statement;
    const bytesOf = (column: unknown): Buffer => {
      if (Buffer.isBuffer(column)) return column;
      throw damaged(`an element of collection ${collection} is not a blob`);
    };
    return statement
      .all(collection)
      .map(([number, name, value, detail]) =>
        makeElement(
          number,
          bytesOf(name),
          elements.value === undefined ? undefined : bytesOf(value),
          detail ?? undefined,
        ),
      );
  }
}
