// The open live.db and its prepared statements. `replace` makes another one.

import type { Buffer } from 'node:buffer';
import type { MachineFiles } from '../../base/effects.js';
import { stringType } from '../../base/type-codes.js';
import { featuresAt } from '../../base/versions.js';
import { type DatabaseOptions, pageBytes, type WriteStatement } from '../database.js';
import { setIncomplete } from '../schema.js';
import { addStringTails, hasStringTails } from '../string-schema.js';
import { DeadRows } from './dead-rows.js';
import type { StateHead, StoredState, WriteBackHead } from './disk.js';
import { ElementReader } from './element-reader.js';
import { ElementRows } from './element-rows.js';
import { ElementTables } from './element-tables.js';
import { interleavedRows } from './interleaved-rows.js';
import { replaceOldIndexes } from './key-indexes.js';
import { KeyReader } from './key-reader.js';
import { KeyRows } from './key-rows.js';
import { LiveDatabase } from './live-database.js';
import { insertKind, isOfElements, rowByteLength } from './row-codec.js';
import { RowPacker } from './row-packer.js';
import { RowReader } from './row-reader.js';
import { RowWriter } from './row-writer.js';
import { readState, StateTables } from './stored-state.js';
import { SummarizedRows } from './summarized-rows.js';
import { ValueReader } from './value-reader.js';

/**
 * A write-back changes pages all over the index of names of an old file. Pages that do not fit into
 * the cache are written several times. Rows themselves come in order and need little of it.
 */
const cacheBytesDefault = 32 * 1024 * 1024;

/** The names in a smaller file are too few to fill the memory before their elements come. */
const interleavedBytesMin = 16 * 1024 * 1024;

/** The head of a row that brings only the value of a key. */
const valueHead = {
  kind: insertKind,
  type: stringType,
  slot: 0,
  version: 0,
  expiry: 0,
  space: 0,
  nameLength: 0,
  isValueApart: false,
};

/** Gives out slices of packed rows; `undefined` behind the last. */
export interface StoredRows {
  next(): Buffer | undefined;
}

export class Store {
  readonly live: LiveDatabase;
  #rows: RowWriter;
  readonly #elements: ElementTables;
  readonly dead: DeadRows;
  readonly elementReader: ElementReader;
  /** @internal */
  readonly keyReader: KeyReader;
  readonly #tables: StateTables;
  readonly #begin: WriteStatement;
  readonly #commit: WriteStatement;
  readonly #values: ValueReader;
  #isIncomplete = false;

  /** The file must exist. Throws the errors of files, SQLite and `readMeta`. */
  static open(
    files: MachineFiles,
    path: string,
    options: DatabaseOptions,
  ): { readonly store: Store; readonly state: StoredState } {
    const live = LiveDatabase.open(files, path, { cacheBytes: cacheBytesDefault, ...options });
    try {
      // Read before statements are prepared, because the tables of another version may differ.
      const state = readState(live.database);
      return { store: new Store(live, state), state };
    } catch (error) {
      live.close();
      throw error;
    }
  }

  private constructor(live: LiveDatabase, found: StateHead) {
    const { database } = live;
    this.live = live;
    this.#tables = new StateTables(database, found);
    this.#elements = new ElementTables(database, found.applyVersion);
    this.dead = new DeadRows(database, this.#elements);
    this.#rows = new RowWriter(database);
    this.#begin = database.prepareWrite('BEGIN IMMEDIATE');
    this.#commit = database.prepareWrite('COMMIT');
    this.elementReader = new ElementReader(live.database);
    this.keyReader = new KeyReader(live.database);
    this.#values = new ValueReader(database);
  }

  begin(): void {
    this.#begin.run();
  }

  /** Rows that are new or changed, in the open transaction. */
  write(rows: Buffer): void {
    if (isOfElements(rows)) this.#elements.write(rows);
    else this.#rows.write(rows);
  }

  writeLong(row: Buffer, value: Uint8Array): void {
    this.#rows.writeLong(row, value);
  }

  /** Ends a write-back. */
  commit(): void {
    this.#rows.flush();
    this.#elements.flush();
    this.#commitAs(false);
  }

  /** Rows that are being gathered stay for a later transaction. */
  commitPart(): void {
    this.#commitAs(true);
  }

  #commitAs(isIncomplete: boolean): void {
    if (isIncomplete !== this.#isIncomplete) setIncomplete(this.live.database, isIncomplete);
    this.#isIncomplete = isIncomplete;
    this.#commit.run();
    this.live.database.finishCheckpoint();
  }

  /** Writes everything but new and changed rows. */
  writeHead(head: WriteBackHead): void {
    this.#writeHead(head);
    const { database } = this.live;
    const features = featuresAt(head.applyVersion);
    if (features.collections) replaceOldIndexes(database);
    if (!features.coldStorage || hasStringTails(database)) return;
    addStringTails(database);
    this.#rows = new RowWriter(database);
  }

  #writeHead(head: WriteBackHead): void {
    if (head.generation !== undefined) this.dead.putTableAside(head.generation);
    this.#rows.remove(head.deleted);
    this.#elements.useVersion(head.applyVersion);
    const abandoned = this.#tables.save(head);
    // A table that was put aside includes their rows.
    if (head.generation !== undefined || abandoned.length === 0) return;
    // There are no other rows, and putting the whole table aside is much faster. The number is as
    // new as that of FLUSHALL.
    if (!this.#hasRows(head.spaces)) this.dead.putTableAside(head.counter);
    else for (const space of abandoned) this.dead.abandonSpace(space);
  }

  #hasRows(spaces: readonly number[]): boolean {
    const first = this.live.database.prepareColumn('SELECT 1 FROM keys WHERE space = ? LIMIT 1');
    return spaces.some((space) => first.get(space) !== undefined);
  }

  /**
   * Keys, and elements some time after their keys. Nothing may be written until the last one is
   * read.
   */
  readRows(valueBytesMax: number): StoredRows {
    const { database, file } = this.live;
    database.emptyWal();
    const keys = new RowReader(new KeyRows(database, file, valueBytesMax));
    const { tables, mayHaveColdRanges } = this.#elements;
    if (mayHaveColdRanges || database.pageCount * pageBytes > interleavedBytesMin) {
      const rows = interleavedRows(keys, () => new SummarizedRows(database, file, tables));
      return { next: () => rows.next().value };
    }
    const elements = new RowReader(new ElementRows(database, file, tables));
    return { next: () => keys.next() ?? elements.next() };
  }

  readValue(id: number): Buffer | null | undefined {
    return this.#values.read(id);
  }

  /** As packed rows, without those that the file does not have any more. */
  readValues(ids: Float64Array): Buffer {
    const found: [id: number, value: Buffer][] = [];
    for (const id of ids) {
      const value = this.#values.read(id);
      if (value instanceof Uint8Array) found.push([id, value]);
    }
    const rows = new RowPacker(
      found.reduce((sum, [, { length }]) => sum + rowByteLength(0, length), 0),
    );
    for (const [id, value] of found) {
      rows.add({ ...valueHead, id, valueLength: value.length });
      rows.addBytes(value);
    }
    return rows.take();
  }
}
