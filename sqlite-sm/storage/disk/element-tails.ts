// Keeps most bytes of long elements in a rowid table (docs/decisions/storage.md#long-elements). For
// streams:
//
//   stream_entries_rows   the table of ../element-schema.ts, renamed, with the column `tail`
//   stream_entries_tails  the bytes that follow a row's value, or its name if the value is empty
//   stream_entries        a view that joins both, with the columns of the former table
//
// A table gets this form with its first long element. Its existing rows stay valid as they are.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import type { Database, RowStatement, WriteStatement } from '../database.js';
import { type ElementTable, elementColumns } from '../element-schema.js';
import { hasTable } from '../schema.js';
import { damaged } from './page-file.js';

/** A shorter element fits into a page of a table WITHOUT ROWID, with its other columns. */
const splitBytesMin = 976;
/** A longer one wastes little of its overflow pages, and joining its parts would copy it. */
const splitBytesMax = 64 * 1024;
/** One, two, three or four tails of these sizes fill a page. */
const fillingLengths = [4057, 2031, 1349, 1009];
const inlineBytesMax = 512;

/** How many of an element's last bytes belong into a tail. The row keeps at least one. */
export function tailLengthOf(nameLength: number, valueLength: number): number {
  const length = valueLength || nameLength;
  if (nameLength + valueLength < splitBytesMin) return 0;
  if (length <= inlineBytesMax || length > splitBytesMax) return 0;
  const filling = fillingLengths.find((each) => each < length) ?? 0;
  return length - filling <= inlineBytesMax ? filling : length - 1;
}

export function hasTails(database: Database, { table }: ElementTable): boolean {
  return hasTable(database, `${table}_tails`);
}

/** The name of the table that has a row for each element. */
export function rowTableOf(database: Database, elements: ElementTable): string {
  return hasTails(database, elements) ? `${elements.table}_rows` : elements.table;
}

/** Changes no row, so it takes the same time for any number of elements. */
export function addTails(database: Database, elements: ElementTable): void {
  const { table } = elements;
  const view = viewDefinition(elements, elementColumns(database, elements));
  database.execute(`
ALTER TABLE ${table} RENAME TO ${table}_rows;
ALTER TABLE ${table}_rows ADD tail /* its tail_id, if the element is long */ INTEGER;
CREATE TABLE ${table}_tails ( -- the view ${table} has the whole elements
  tail_id INTEGER PRIMARY KEY,
  bytes BLOB NOT NULL -- the end of an element
);
${view}`);
}

/** Adds the `addedDetail` of a table in either form. It changes no row either. */
export function addDetail(database: Database, elements: ElementTable): void {
  const { table, detail, addedDetail } = elements;
  assert(detail !== undefined && addedDetail !== undefined, `${table} has no column to add`);
  const columns = [...elementColumns(database, elements), detail];
  database.execute(`ALTER TABLE ${rowTableOf(database, elements)} ADD ${addedDetail}`);
  if (!hasTails(database, elements)) return;
  database.execute(`DROP VIEW ${table}; ${viewDefinition(elements, columns)}`);
}

function viewDefinition({ table, name, value }: ElementTable, columns: readonly string[]): string {
  const whole = (column: string, condition = ''): string =>
    `CASE WHEN tail IS NULL${condition} THEN ${column}
    ELSE CAST(${column} || ${tailOf(table)} AS BLOB) END AS ${column}`;
  const selected = columns.map((column) => {
    if (column === value) return whole(value, ` OR ${value} = x''`);
    return column === name ? whole(name, value && ` OR ${value} != x''`) : column;
  });
  return `CREATE VIEW ${table} AS SELECT
  ${selected.join(',\n  ')}
FROM ${table}_rows`;
}

function tailOf(table: string): string {
  return `(SELECT bytes FROM ${table}_tails WHERE tail_id = tail)`;
}

/** Throws if a row lacks its tail. A start could not load such a file. */
export function verifyTails(database: Database, elements: ElementTable): void {
  if (!hasTails(database, elements)) return;
  const { table } = elements;
  const missing = database.prepareColumn<number>(
    `SELECT tail FROM ${table}_rows WHERE tail IS NOT NULL AND typeof(${tailOf(table)}) != 'blob'`,
  );
  const id = missing.get();
  if (id !== undefined) throw missingTail(id);
}

function missingTail(id: number): Error {
  return damaged(`tail ${id} of an element is missing`);
}

export class ElementTails {
  readonly #put: WriteStatement;
  readonly #ids: RowStatement<readonly [number: number, id: number]>;
  readonly #removeOne: WriteStatement;
  readonly #select: RowStatement<unknown>;
  readonly #remove: WriteStatement;
  readonly #lastId: RowStatement<number | null>;
  readonly #copyTails: WriteStatement;
  readonly #copyRows: WriteStatement;

  /** Undefined while the table has its first form. */
  static open(database: Database, elements: ElementTable): ElementTails | undefined {
    return hasTails(database, elements) ? new ElementTails(database, elements) : undefined;
  }

  private constructor(database: Database, elements: ElementTable) {
    const { table, collection } = elements;
    const tails = `${table}_tails`;
    const rows = `FROM ${table}_rows WHERE ${collection} = ?`;
    const inRange = 'number >= ? AND number < ? AND tail IS NOT NULL';
    this.#put = database.prepareWrite(`INSERT OR REPLACE INTO ${tails} VALUES (?, ?)`);
    this.#ids = database.prepareRow(`SELECT number, tail ${rows} AND ${inRange}`);
    this.#removeOne = database.prepareWrite(`DELETE FROM ${tails} WHERE tail_id = ?`);
    this.#select = database.prepareColumn(`SELECT bytes FROM ${tails} WHERE tail_id = ?`);
    this.#remove = database.prepareWrite(
      `DELETE FROM ${tails} WHERE tail_id IN (SELECT tail ${rows} AND ${inRange})`,
    );
    this.#lastId = database.prepareColumn(`SELECT max(tail_id) FROM ${tails}`);
    // A missing tail is left out, so that the copy is reported as damaged too.
    const newId = '? + count(tail) OVER (ORDER BY number)';
    this.#copyTails = database.prepareWrite(
      `INSERT INTO ${tails} SELECT new_id, bytes
       FROM (SELECT tail, ${newId} AS new_id ${rows}) CROSS JOIN ${tails} ON tail_id = tail`,
    );
    const columns = elementColumns(database, elements);
    this.#copyRows = database.prepareWrite(
      `INSERT INTO ${table}_rows (${columns}, tail)
       SELECT ?, ${columns.slice(1)}, iif(tail IS NULL, NULL, ${newId}) ${rows}`,
    );
  }

  /** Returns its id, which is a new one unless it replaces the tail `id`. */
  put(bytes: Uint8Array, id: number | undefined): number | bigint {
    return this.#put.run(id ?? null, bytes).lastInsertRowid;
  }

  /**
   * To be called before the rows with these numbers are replaced. `to` is excluded. Returns by
   * number the ids of the tails that are to be replaced too, and removes the others.
   *
   * A tail with a new id would go to the end of the table, and leave a gap in its page that no
   * other tail fills. Scattered overwrites would make the table grow by about half.
   */
  keepReplaced(
    collection: number,
    from: number,
    to: number,
    getsTail: (number: number) => boolean,
  ): ReadonlyMap<number, number> {
    const kept = new Map<number, number>();
    for (const [number, id] of this.#ids.all(collection, from, to)) {
      if (getsTail(number)) kept.set(number, id);
      else this.#removeOne.run(id);
    }
    return kept;
  }

  read(id: number): Buffer {
    const bytes = this.#select.get(id);
    if (!Buffer.isBuffer(bytes)) throw missingTail(id);
    return bytes;
  }

  /** To be called before the rows with these numbers are deleted. `to` is excluded. */
  remove(collection: number, from: number, to: number): void {
    this.#remove.run(collection, from, to);
  }

  /** Copies the rows of a collection with their tails. */
  copy(collection: number, source: number): void {
    const lastId = this.#lastId.get() ?? 0;
    this.#copyTails.run(lastId, source);
    this.#copyRows.run(collection, lastId, source);
  }
}
