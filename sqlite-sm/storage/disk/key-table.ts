// Inserts, updates and deletes single keys, in either layout of their table.

import { valueInFileBytesMin } from '../../memory/entries.js';
import type { Database, WriteStatement } from '../database.js';
import { hasStringTails, inlineLength } from '../string-schema.js';
import { damaged } from './page-file.js';
import { valueChecksum } from './value-checksum.js';

export interface KeyRow {
  readonly id: number;
  readonly type: number;
  readonly expiresMs: number | bigint | null;
  readonly version: number;
  /** A whole string, or the number of a collection. */
  readonly value: Uint8Array | bigint | null;
}

/** A row that is updated or removed must exist. */
export interface KeyTable {
  /** To be called for each string that is inserted or updated, in the same transaction. */
  putTail?(id: number, value: Uint8Array): void;
  insert(row: KeyRow, space: number, slot: number, name: Uint8Array): void;
  update(row: KeyRow): void;
  /** Leaves the value as it is. */
  updateHead(row: KeyRow): void;
  remove(id: number): void;
}

export function openKeyTable(database: Database): KeyTable {
  return hasStringTails(database) ? new SplitTable(database) : new PlainTable(database);
}

/** The table of schema.ts, which all releases can use. */
class PlainTable implements KeyTable {
  readonly #insert: WriteStatement;
  readonly #updatePersistent: WriteStatement;
  readonly #update: WriteStatement;
  readonly #updateHead: WriteStatement;
  readonly #remove: WriteStatement;

  /** `isPlain`: the condition for a row without a checksum. */
  constructor(database: Database, table = 'keys', isPlain = 'TRUE') {
    const where = `WHERE id = ? AND ${isPlain}`;
    this.#insert = database.prepareWrite(
      `INSERT INTO ${table} (id, space, slot, name, type, expires_ms, version, value)
       VALUES (?, ?, ?, ?, ?, ?, ?, ?)`,
    );
    this.#updatePersistent = database.prepareWrite(
      `UPDATE ${table} SET type = ?, version = ?, value = ? ${where} AND expires_ms IS NULL`,
    );
    this.#update = database.prepareWrite(
      `UPDATE ${table} SET type = ?, expires_ms = ?, version = ?, value = ? ${where}`,
    );
    this.#updateHead = database.prepareWrite(
      `UPDATE ${table} SET type = ?, expires_ms = ?, version = ? WHERE id = ?`,
    );
    this.#remove = database.prepareWrite(`DELETE FROM ${table} ${where}`);
  }

  insert(row: KeyRow, space: number, slot: number, name: Uint8Array): void {
    this.#insert.run(row.id, space, slot, name, row.type, row.expiresMs, row.version, row.value);
  }

  update(row: KeyRow): void {
    if (!this.updatePlain(row)) throw missing(row.id);
  }

  /** Also for a row with a checksum. */
  updateHead({ id, type, expiresMs, version }: KeyRow): void {
    if (this.#updateHead.run(type, expiresMs, version, id).changes !== 1) throw missing(id);
  }

  remove(id: number): void {
    if (!this.removePlain(id)) throw missing(id);
  }

  /** Returns whether it has found a row without a checksum. */
  protected updatePlain({ id, type, expiresMs, version, value }: KeyRow): boolean {
    // An UPDATE that names an indexed column changes the index even when the value is the same.
    return (
      (expiresMs === null && this.#updatePersistent.run(type, version, value, id).changes === 1) ||
      this.#update.run(type, expiresMs, version, value, id).changes === 1
    );
  }

  /** As `updatePlain`. */
  protected removePlain(id: number): boolean {
    return this.#remove.run(id).changes === 1;
  }
}

/** The tables of string-schema.ts. A short value takes one statement here, too. */
class SplitTable extends PlainTable {
  readonly #insert: WriteStatement;
  readonly #update: WriteStatement;
  readonly #remove: WriteStatement;
  readonly #putTail: WriteStatement;
  readonly #removeTail: WriteStatement;

  constructor(database: Database) {
    super(database, 'key_rows', 'checksum IS NULL');
    this.#insert = database.prepareWrite(
      'INSERT INTO key_rows VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)',
    );
    this.#update = database.prepareWrite(
      `UPDATE key_rows
       SET type = ?, expires_ms = ?, version = ?, value = ?, checksum = ?, tail_bytes = ?
       WHERE id = ? AND (? OR tail_bytes IS NULL)`,
    );
    this.#remove = database.prepareWrite('DELETE FROM key_rows WHERE id = ?');
    this.#putTail = database.prepareWrite('INSERT OR REPLACE INTO string_tails VALUES (?, ?)');
    this.#removeTail = database.prepareWrite('DELETE FROM string_tails WHERE id = ?');
  }

  putTail(id: number, value: Uint8Array): void {
    const start = inlineLength(value.length);
    if (start < value.length) this.#putTail.run(id, value.subarray(start));
  }

  override insert(row: KeyRow, space: number, slot: number, name: Uint8Array): void {
    const { id, type, expiresMs, version, value } = row;
    if (!needsChecksum(value)) return super.insert(row, space, slot, name);
    this.#insert.run(id, space, slot, name, type, expiresMs, version, ...valueColumns(value));
  }

  override update(row: KeyRow): void {
    const { id, type, expiresMs, version, value } = row;
    if (!needsChecksum(value) && this.updatePlain(row)) return;
    const [inline, checksum, tailBytes] = valueColumns(value);
    const update = (mayHaveTail: 0 | 1): boolean =>
      this.#update.run(type, expiresMs, version, inline, checksum, tailBytes, id, mayHaveTail)
        .changes === 1;
    if (tailBytes === null) {
      if (update(0)) return;
      this.#removeTail.run(id);
    }
    if (!update(1)) throw missing(id);
  }

  override remove(id: number): void {
    if (this.removePlain(id)) return;
    if (this.#remove.run(id).changes !== 1) throw missing(id);
    this.#removeTail.run(id);
  }
}

function needsChecksum(value: KeyRow['value']): boolean {
  return value instanceof Uint8Array && value.length >= valueInFileBytesMin;
}

/** The last three columns of `key_rows`. */
export function valueColumns(
  value: KeyRow['value'],
): [inline: KeyRow['value'], checksum: number | null, tailBytes: number | null] {
  if (!(value instanceof Uint8Array && needsChecksum(value))) return [value, null, null];
  const checksum = valueChecksum(value);
  const length = inlineLength(value.length);
  if (length === value.length) return [value, checksum, null];
  return [value.subarray(0, length), checksum, value.length - length];
}

function missing(id: number): Error {
  return damaged(`Row ${id} is not in live.db`);
}
