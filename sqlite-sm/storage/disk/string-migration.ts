// Gives the strings of an older release their checksums and tails (string-schema.ts), in slices
// between write-backs.
//
// Each slice is a transaction that also records the progress, and readers accept rows of both
// forms. So the migration can be interrupted at any time, and a snapshot can be taken meanwhile.
// The tails reuse the pages that their rows have freed.

import type { MachineTimers } from '../../base/effects.js';
import { valueInFileBytesMin } from '../../memory/entries.js';
import { type Database, type SqlValue, sqliteErrorCode } from '../database.js';
import { hasTable } from '../schema.js';
import { openKeyTable, valueColumns } from './key-table.js';

/** At most 25 MiB a second, which leaves most of an ordinary disk to the log. */
const sliceBytesMax = 1024 * 1024;
const sliceRowsMax = 1000;
const pauseMs = 40;
/** Otherwise the kernel would write hundreds of megabytes at once, and the log would wait. */
const unsyncedBytesMax = 8 * 1024 * 1024;
const retryMs = 10_000;

export interface StringMigrationOptions {
  readonly timers: MachineTimers;
  readonly database: Database;
  /** When it is not idle, `start` is called as soon as it is. */
  readonly isIdle: () => boolean;
  /** Runs `work`, and handles its errors like those of the disk's other operations. */
  readonly attempt: (work: () => void) => void;
  /** Syncs the main file, which is not idle meanwhile. */
  readonly sync: () => void;
}

export class StringMigration {
  readonly #options: StringMigrationOptions;
  #cancel: (() => void) | undefined;
  /** The file was not idle when a slice was due. Write-backs may follow each other at once. */
  #isLate = false;
  #unsyncedBytes = 0;

  constructor(options: StringMigrationOptions) {
    this.#options = options;
  }

  /** To be called whenever the file becomes idle. */
  start(): void {
    if (this.#cancel !== undefined) return;
    if (this.#isLate) this.#run();
    else if (hasTable(this.#options.database, 'migration')) this.#runAfter(pauseMs);
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }

  #runAfter(milliseconds: number): void {
    this.#cancel = this.#options.timers.after(milliseconds, () => {
      this.#cancel = undefined;
      this.#run();
    });
  }

  #run(): void {
    const { isIdle, attempt } = this.#options;
    this.#isLate = !isIdle();
    if (!this.#isLate) attempt(() => this.#work());
  }

  #work(): void {
    const { database, sync } = this.#options;
    // A flush ends the migration.
    if (!hasTable(database, 'migration')) return;
    try {
      // An automatic checkpoint hides a full disk, and the WAL would take the last free space.
      database.restartWal();
      database.execute('BEGIN IMMEDIATE');
      this.#unsyncedBytes += migrateSlice(database);
      database.execute('COMMIT');
    } catch (error) {
      if (sqliteErrorCode(error) !== 'SQLITE_FULL') throw error;
      if (database.inTransaction) database.execute('ROLLBACK');
      return this.#runAfter(retryMs);
    }
    this.start();
    if (this.#unsyncedBytes < unsyncedBytesMax) return;
    this.#unsyncedBytes = 0;
    sync();
  }
}

/** Returns the size of the values in the slice. */
function migrateSlice(database: Database): number {
  const lengths = database.prepareRow<[id: number, length: number | null]>(
    `SELECT id, length(value) FROM key_rows
     WHERE id BETWEEN (SELECT first_id FROM migration) AND (SELECT last_id FROM migration)
     ORDER BY id LIMIT ${sliceRowsMax}`,
  );
  const ids: number[] = [];
  let byteLength = 0;
  for (const [id, length] of lengths.iterate()) {
    ids.push(id);
    byteLength += length ?? 0;
    if (byteLength >= sliceBytesMax) break;
  }
  const lastId = ids.at(-1);
  if (lastId === undefined) database.execute('DROP TABLE migration');
  else {
    rewriteRows(database, ids[0]!, lastId);
    database.prepareWrite('UPDATE migration SET first_id = ?').run(lastId + 1);
  }
  return byteLength;
}

/**
 * The rows are deleted and inserted, because SQLite does not merge pages whose rows have shrunk.
 * That includes rows which a write-back has converted already.
 */
function rewriteRows(database: Database, firstId: number, lastId: number): void {
  const from = `FROM key_rows WHERE id BETWEEN ? AND ?
    AND (length(value) >= ${valueInFileBytesMin} OR tail_bytes IS NOT NULL)`;
  const rows = database.prepareExactRow<SqlValue[]>(`SELECT * ${from}`).all(firstId, lastId);
  if (rows.length === 0) return;
  database.prepareWrite(`DELETE ${from}`).run(firstId, lastId);
  const table = openKeyTable(database);
  for (const row of rows) {
    const [value, checksum] = row.slice(-3);
    if (checksum !== null || !(value instanceof Uint8Array)) continue;
    table.putTail!(Number(row[0]), value);
    row.splice(-3, 3, ...valueColumns(value));
  }
  const insert = database.prepareWrite(
    'INSERT INTO key_rows VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)',
  );
  for (const row of rows) insert.run(...row);
}
