// Rows that are in live.db but no longer part of the state, and their deletion.
//
// After FLUSHALL the whole table is put aside. After FLUSHDB the database has a new space, and the
// rows of the old one remain. Both cost the same for ten keys and for ten million. The old rows are
// deleted in slices between write-backs. The elements of a dead collection are deleted before its
// row, because only this row has their number.
//
// The file records them, so a restart finds them again.

import assert from 'node:assert/strict';
import { stringType } from '../../base/type-codes.js';
import type { Database } from '../database.js';
import { createKeysTable } from '../schema.js';
import { hasStringTails, keyTableOf } from '../string-schema.js';
import type { ElementTables } from './element-tables.js';
import { openKeyTable } from './key-table.js';

/**
 * A slice ends when it has deleted values of this size, because their pages are freed one by one.
 */
const sliceBytesMax = 1024 * 1024;
const sliceRowsMax = 500;
const tailsSuffix = '_tails';

/** A row of `keys`, or of a table that was put aside. */
type DeadRow = readonly [
  id: number,
  type: number,
  length: number | null,
  collection: number | null,
];

function deadColumns(table: string): string {
  if (table.endsWith(tailsSuffix)) return `id, ${stringType}, length(tail), NULL`;
  const length = table === 'key_rows' ? 'coalesce(tail_bytes, length(value))' : 'length(value)';
  return `id, type, ${length}, iif(type = ${stringType}, NULL, value)`;
}

export class DeadRows {
  readonly #database: Database;
  readonly #elements: ElementTables;
  /** Tables put aside, oldest first. */
  readonly #tables: string[];
  /** Spaces of `keys` that no database has, oldest first. */
  #spaces: number[];

  /** Reads from the file what has to be deleted. */
  constructor(database: Database, elements: ElementTables) {
    this.#database = database;
    this.#elements = elements;
    this.#tables = database
      .prepareColumn<string>(
        `SELECT name FROM sqlite_schema
         WHERE type = 'table' AND name GLOB 'dead_[0-9]*' ORDER BY name`,
      )
      .all();
    this.#spaces = database
      .prepareColumn<number>('SELECT space FROM dead_spaces ORDER BY space')
      .all();
  }

  get isEmpty(): boolean {
    return !this.hasTables && this.#spaces.length === 0 && !this.#elements.hasDead;
  }

  get hasTables(): boolean {
    return this.#tables.length > 0;
  }

  /** Puts all of `keys` aside, including dead spaces, and creates an empty table in its place. */
  putTableAside(generation: number): void {
    const table = `dead_${generation}`;
    const keys = keyTableOf(this.#database);
    if (hasStringTails(this.#database)) {
      this.#database.execute(`DROP VIEW keys; DROP TABLE IF EXISTS migration;
        ALTER TABLE string_tails RENAME TO ${table}${tailsSuffix}`);
      this.#tables.push(table + tailsSuffix);
    }
    this.#database.execute(`ALTER TABLE ${keys} RENAME TO ${table}; DELETE FROM dead_spaces`);
    createKeysTable(this.#database, generation);
    this.#tables.push(table);
    this.#spaces = [];
  }

  abandonSpace(space: number): void {
    this.#database.prepareWrite('INSERT INTO dead_spaces VALUES (?)').run(space);
    this.#spaces.push(space);
  }

  /** Deletes a slice of the dead rows. */
  reclaim(): void {
    assert(this.#database.inTransaction, 'Dead rows are deleted in a transaction');
    const table = this.#tables[0];
    const space = this.#spaces[0];
    if (table !== undefined) {
      if (!this.#deleteFromTable(table)) return;
      // The table is empty now, so dropping it frees one page instead of the whole table.
      this.#database.execute(`DROP TABLE ${table}`);
      this.#tables.shift();
    } else if (space !== undefined) {
      if (!this.#deleteFromSpace(space)) return;
      this.#database.prepareWrite('DELETE FROM dead_spaces WHERE space = ?').run(space);
      this.#spaces.shift();
    } else {
      this.#elements.reclaim();
    }
  }

  /** Whether no row is left. */
  #deleteFromTable(table: string): boolean {
    // Deleting a row costs a twentieth without the indexes.
    for (const index of this.#indexesOf(table)) this.#database.execute(`DROP INDEX ${index}`);
    const rows = this.#nextRows(table, 'TRUE ORDER BY id');
    const ids = this.#withoutElements(rows);
    this.#database.prepareWrite(`DELETE FROM ${table} WHERE id <= ?`).run(ids.at(-1) ?? 0);
    return rows.length === 0;
  }

  #deleteFromSpace(space: number): boolean {
    const rows = this.#nextRows(keyTableOf(this.#database), `space = ${space}`);
    const keys = openKeyTable(this.#database);
    for (const id of this.#withoutElements(rows)) keys.remove(id);
    return rows.length === 0;
  }

  /** Rows until their values have the size of a slice, but at least one row. */
  #nextRows(table: string, condition: string): readonly DeadRow[] {
    // The length is in the head of a row, so the pages of a long value are not read for it.
    const rows = this.#database
      .prepareRow<DeadRow>(
        `SELECT ${deadColumns(table)} FROM ${table} WHERE ${condition} LIMIT ${sliceRowsMax}`,
      )
      .all();
    let bytes = 0;
    const end = rows.findIndex(([, , length]) => {
      bytes += length ?? 0;
      return bytes >= sliceBytesMax;
    });
    return end === -1 ? rows : rows.slice(0, end + 1);
  }

  /** Ids of the rows up to the first that still has elements, after some work on these. */
  #withoutElements(rows: readonly DeadRow[]): number[] {
    const end = rows.findIndex(([, type, , collection]) => {
      return collection !== null && !this.#elements.removeSome(type, collection);
    });
    return (end === -1 ? rows : rows.slice(0, end)).map(([id]) => id);
  }

  #indexesOf(table: string): string[] {
    return this.#database
      .prepareColumn<string>(
        `SELECT name FROM sqlite_schema WHERE type = 'index' AND tbl_name = '${table}'`,
      )
      .all();
  }
}
