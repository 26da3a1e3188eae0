// Reads the keys of a snapshot one by one, for a client that writes them into a running cluster.
// Only the value that is asked for is in memory.

import { Buffer } from 'node:buffer';
import { type SlotRange, slotsIn } from '../../base/slot-ranges.js';
import { formOf, stringType } from '../../base/type-codes.js';
import { applyVersionMax } from '../../base/versions.js';
import type { Collection } from '../../keyspace/containers/collection-type.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import { TooLargeRdbError } from '../../rdb/rdb-errors.js';
import { Database, type RowStatement } from '../../storage/database.js';
import type { LibraryRow } from '../../storage/disk/disk.js';
import { ElementReader } from '../../storage/disk/element-reader.js';
import { readLibraries } from '../../storage/disk/library-table.js';
import { snapshotPath } from '../../storage/disk/snapshot.js';
import { readSpaces } from '../../storage/disk/stored-state.js';
import { detailColumnIn, type ElementTable, elementTableOf } from '../../storage/element-schema.js';
import { readMeta } from '../../storage/schema.js';
import { dumpValue } from '../../types/dump-value.js';
import { collectionDefinitionOf } from '../../types/registry.js';
import { scratchKeyspace } from '../../types/scratch-keyspace.js';
import { elementBytes, pieceBytes, type Rebuild } from '../../types/shared/rebuild.js';

export interface SnapshotKey {
  readonly id: number;
  readonly name: Buffer;
  /** When the key or its last element expires, in milliseconds since the epoch, or infinity. */
  readonly endMs: number;
}

export interface SnapshotValue {
  readonly name: Buffer;
  /** In digits, because it may exceed 2^53. */
  readonly expiresMs: string | undefined;
  /** The value of a string. */
  readonly text: Buffer | undefined;
  /** Its bytes, and some more for each element. */
  readonly size: number;
  /** False if only `rebuild` gives the same value. */
  readonly isDumpExact: boolean;
  /** As from DUMP. Undefined if the value is too large for that. */
  dump(): Buffer | undefined;
  rebuild(): Rebuild;
}

type KeyRow = [
  id: number,
  slot: number,
  name: Buffer,
  type: number,
  expiresMs: number | null,
  collection: number | null,
];
type ValueRow = [name: Buffer, type: number, expiresMs: string | null, value: Buffer | number];

const never = Number.POSITIVE_INFINITY;

/** Its methods throw SQLite's errors. */
export class SnapshotKeys {
  readonly #database: Database;
  readonly #isOwned: Uint8Array;
  readonly #spaces: readonly number[];
  readonly #values: RowStatement<ValueRow>;
  readonly #names: RowStatement<Buffer>;
  readonly #elements: ElementReader;
  readonly #keyspace: Keyspace;
  /** By type. Prepared at the first use, because a file may lack the tables of elements. */
  readonly #lastExpiries: RowStatement<number | null>[] = [];

  /** Keys outside `slots` are ignored. Throws as `checkSnapshot`. */
  constructor(directory: string, slots: readonly SlotRange[], random: () => number) {
    this.#database = Database.openReadOnly(snapshotPath(directory));
    try {
      readMeta(this.#database, 'the snapshot');
      this.#spaces = readSpaces(this.#database);
      this.#values = this.#database.prepareRow(
        'SELECT name, type, CAST(expires_ms AS TEXT), value FROM keys WHERE id = ?',
      );
      this.#names = this.#database.prepareColumn('SELECT name FROM keys WHERE id = ?');
      // Otherwise each statement would lock the file again.
      this.#database.execute('BEGIN');
    } catch (error) {
      this.#database.close();
      throw error;
    }
    this.#isOwned = slotsIn(slots);
    this.#elements = new ElementReader(this.#database);
    this.#keyspace = scratchKeyspace(random);
    this.#keyspace.applyVersion = applyVersionMax;
    // At time 0, no element has expired.
    this.#keyspace.enter(0, 0, 0);
  }

  /** Every generator of `keys` must have ended. */
  close(): void {
    this.#database.close();
  }

  libraries(): readonly LibraryRow[] {
    return readLibraries(this.#database);
  }

  /** An upper bound for the number of `keys`. */
  count(db: number): number {
    const query = 'SELECT count(*) FROM keys WHERE space = ?';
    return this.#database.prepareColumn<number>(query).get(this.#spaces[db]!)!;
  }

  /** With those that have expired. */
  *keys(db: number): Generator<SnapshotKey, void, void> {
    const rows = this.#database.prepareRow<KeyRow>(
      `SELECT id, slot, name, type, expires_ms, CASE WHEN type != ${stringType} THEN value END
       FROM keys WHERE space = ?`,
    );
    for (const [id, slot, name, type, expiresMs, collection] of rows.iterate(this.#spaces[db]!)) {
      if (this.#isOwned[slot] !== 1) continue;
      const elementsEndMs = collection === null ? never : this.#lastExpiry(type, collection);
      yield { id, name, endMs: Math.min(expiresMs ?? never, elementsEndMs) };
    }
  }

  name(id: number): Buffer {
    return this.#names.get(id)!;
  }

  value(id: number): SnapshotValue {
    const [name, type, expiry, stored] = this.#values.get(id)!;
    const expiresMs = expiry ?? undefined;
    if (Buffer.isBuffer(stored)) {
      return {
        name,
        expiresMs,
        text: stored,
        size: stored.length,
        isDumpExact: true,
        dump: () => dumpIfPossible(stored),
        rebuild: () => rebuildString(stored),
      };
    }
    const definition = collectionDefinitionOf(type);
    const { collection, size } = this.#load(type, stored);
    // `rebuild` may change the value that it gets.
    const unused = [collection];
    const take = (): Collection => unused.pop() ?? this.#load(type, stored).collection;
    return {
      name,
      expiresMs,
      text: undefined,
      size,
      isDumpExact: definition.isDumpExact?.(collection) ?? true,
      dump: () => dumpIfPossible(take()),
      rebuild: () => definition.rebuild(take),
    };
  }

  #load(storedType: number, number: number): { collection: Collection; size: number } {
    const { type } = collectionDefinitionOf(storedType);
    const loading = this.#keyspace.collections.create(type, Buffer.alloc(0));
    loading.data.form = formOf(storedType);
    let size = 0;
    for (const element of this.#elements.iterate(storedType, number)) {
      loading.load(element);
      size += elementBytes + element.name.length + (element.value?.length ?? 0);
    }
    this.#keyspace.settle();
    return { collection: type.open(loading.data), size };
  }

  #lastExpiry(type: number, number: number): number {
    const elements = elementTableOf(type)!;
    if (elements.detail !== 'expires_ms') return never;
    this.#lastExpiries[type] ??= this.#prepareLastExpiry(elements);
    return this.#lastExpiries[type].get(number, number) ?? never;
  }

  #prepareLastExpiry(elements: ElementTable): RowStatement<number | null> {
    const time = detailColumnIn(this.#database, elements);
    const from = `FROM ${elements.table} WHERE ${elements.collection} = ?`;
    return this.#database.prepareColumn(
      `SELECT CASE WHEN NOT EXISTS (SELECT 1 ${from} AND ${time} IS NULL)
       THEN (SELECT max(${time}) ${from}) END`,
    );
  }
}

function dumpIfPossible(value: Buffer | Collection): Buffer | undefined {
  try {
    return dumpValue(value);
  } catch (error) {
    if (error instanceof TooLargeRdbError) return undefined;
    throw error;
  }
}

function rebuildString(text: Buffer): Rebuild {
  return {
    lengthCommand: 'STRLEN',
    length: text.length,
    *elements(key) {
      for (let at = 0; at === 0 || at < text.length; at += pieceBytes) {
        yield [['APPEND', key, text.subarray(at, at + pieceBytes)]];
      }
    },
    fieldTimes: () => [],
  };
}
