// The keys that an undo will write. They are kept in a file, because there may be any number.

import { Database, type WriteStatement } from '../../../sqlite-sm/internal.js';
import type { Fingerprint } from './present-keys.js';

/** Restores a key of the past, or with `seen` replaces it. */
export interface Put {
  /** The id of the key's row in the snapshot. */
  readonly id: number;
  /** As in `SnapshotKey`, but left out for infinity, which JSON cannot represent. */
  readonly endMs?: number | undefined;
  readonly seen?: Fingerprint | undefined;
}

export interface Deletion {
  /** In latin1. */
  readonly name: string;
  readonly seen: Fingerprint;
}

export type Batch =
  | { readonly db: number; readonly snapshot: number; readonly puts: readonly Put[] }
  | { readonly db: number; readonly deletions: readonly Deletion[] };

export class KeyPlan {
  keyCount = 0;
  readonly #database: Database;
  readonly #addBatch: WriteStatement;
  readonly #addName: WriteStatement;

  constructor(path: string) {
    this.#database = Database.open(path);
    // Only this connection ever reads the file, so the transaction is never committed.
    this.#database.execute(`
      PRAGMA journal_mode = MEMORY;
      BEGIN;
      CREATE TABLE batches (batch TEXT);
      CREATE TABLE names (db INTEGER, name BLOB, PRIMARY KEY (db, name)) WITHOUT ROWID;
    `);
    this.#addBatch = this.#database.prepareWrite('INSERT INTO batches VALUES (?)');
    this.#addName = this.#database.prepareWrite('INSERT OR IGNORE INTO names VALUES (?, ?)');
  }

  add(batch: Batch): void {
    const { length } = 'puts' in batch ? batch.puts : batch.deletions;
    if (length > 0) this.#addBatch.run(JSON.stringify(batch));
    this.keyCount += length;
  }

  /**
   * Records the name, and returns false if it was recorded before. A snapshot has no index of
   * names, so this is how --delete finds out whether a present key existed in the past.
   */
  visit(db: number, name: Buffer): boolean {
    return this.#addName.run(db, name).changes > 0;
  }

  /** In the order of `add`. */
  *batches(): Generator<Batch, void, void> {
    const rows = this.#database.prepareColumn<string>('SELECT batch FROM batches ORDER BY rowid');
    for (const text of rows.iterate()) yield JSON.parse(text) as Batch;
  }

  close(): void {
    this.#database.close();
  }
}
