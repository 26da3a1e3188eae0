// Reads the value of one string and verifies its checksum. Every thread does so through this class.

import type { Buffer } from 'node:buffer';
import type { Database, RowStatement } from '../database.js';
import { wholeValue } from '../string-schema.js';
import { verifyValue } from './value-checksum.js';

export class ValueReader {
  readonly #database: Database;
  readonly #unchecked: RowStatement<[value: Buffer | null, hasChecksums: number]>;
  #checked: RowStatement<[value: Buffer | null, checksum: number | null]> | undefined;

  constructor(database: Database) {
    this.#database = database;
    // Another connection can add the checksums at any time.
    this.#unchecked = database.prepareRow(
      `SELECT value, EXISTS (SELECT 1 FROM sqlite_schema WHERE name = 'key_rows')
       FROM keys WHERE id = ?`,
    );
  }

  /**
   * Undefined if there is no such row. The row may have become that of a collection. Throws an
   * error like SQLite's when the value is damaged.
   */
  read(id: number): Buffer | null | undefined {
    if (this.#checked === undefined) {
      const row = this.#unchecked.get(id);
      if (row?.[1] !== 1) return row?.[0];
      this.#checked = this.#database.prepareRow(
        `SELECT ${wholeValue}, checksum FROM key_rows WHERE id = ?`,
      );
    }
    const row = this.#checked.get(id);
    if (row === undefined) return undefined;
    const [value, checksum] = row;
    if (checksum !== null) verifyValue(id, value, checksum);
    return value;
  }
}
