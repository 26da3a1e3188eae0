// Reads the value of one string from live.db. Every thread does so through this class.

import type { Buffer } from 'node:buffer';
import type { Database, RowStatement } from '../database.js';

export class ValueReader {
  readonly #value: RowStatement<Buffer | null>;

  constructor(database: Database) {
    this.#value = database.prepareColumn('SELECT value FROM keys WHERE id = ?');
  }

  /** Undefined if there is no such row. The row may have become that of a collection. */
  read(id: number): Buffer | null | undefined {
    return this.#value.get(id);
  }
}
