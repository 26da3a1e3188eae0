// The databases as wholes: how they are filled at a start, emptied and counted, and what is to be
// seen of their keys without a command.
//
// Flushing deletes no rows: it frees all memory of a database at once, and live.db puts its rows
// aside (storage/disk/dead-rows.ts).
//
// Keys in slots that are on their way here are hidden (keyspace/group-state/slot-moves.ts). They
// are not counted.

import assert from 'node:assert/strict';
import type { Buffer } from 'node:buffer';
import { databaseCount } from '../base/command-codec.js';
import type { DrawnNumbers } from '../base/drawn-numbers.js';
import { firstSingleShardDatabase, singleShardSlot, slotCount } from '../base/slot.js';
import { stringType } from '../base/type-codes.js';
import type { AccessClock } from '../memory/access-clock.js';
import { isPageableName } from '../memory/key-paging.js';
import type { KeyListeners } from '../memory/keys.js';
import { type ChangeLog, Keys, type KeysOptions } from '../memory/keys.js';
import type { NameHash } from '../memory/name-hash.js';
import type { Undo } from '../memory/undo.js';
import type { ChangeCounter } from '../storage/change-counter.js';
import { isOfElements } from '../storage/disk/row-codec.js';
import { unpackRows } from '../storage/disk/row-unpacker.js';
import { firstSpaceOf } from '../storage/schema.js';
import { CollectionLoader } from './containers/collection-loader.js';
import type { Collections } from './containers/collections.js';
import type { SlotMoves } from './group-state/slot-moves.js';

/** The type of a key's value, and the number of its elements. */
export interface KeyContents {
  /** As TYPE prints it. */
  readonly type: string;
  readonly count: number;
}

/** Brings changes to live.db, including FLUSHALL. */
export interface DatabaseChanges extends ChangeLog {
  readonly counter?: ChangeCounter;
  /** Returns a function that undoes it. */
  onFlushAll(generation: number): () => void;
}

export interface DatabasesOptions {
  readonly hash: NameHash;
  readonly undo: Undo;
  readonly changes: DatabaseChanges;
  readonly listeners: KeyListeners;
  readonly accesses: AccessClock;
  readonly numbers: DrawnNumbers;
  readonly collections: Collections;
  readonly slotMoves: SlotMoves;
  /** There are other objects in `all`. */
  readonly onReplace: () => void;
  /** The database was emptied or swapped. It may yet be undone. */
  readonly onFlush: (db: number) => void;
}

export class Databases {
  /** By number. Others only read it. */
  all: readonly Keys[];
  readonly #options: DatabasesOptions;
  #loader: CollectionLoader;
  /** Those that were told of names last. */
  #prefetched: Keys | undefined;

  constructor(options: DatabasesOptions) {
    this.#options = options;
    this.#loader = new CollectionLoader(options.collections);
    this.all = Array.from({ length: databaseCount }, (_, db) =>
      this.#makeKeys(db, firstSpaceOf(db)),
    );
  }

  /** @internal Whether the names of keys or of elements have left memory. */
  get hasColdNames(): boolean {
    return this.all.some(({ paging, large }) => paging.cold.count > 0 || large.pagedCount > 0);
  }

  // ---------------------------------------------------------------------------- a start

  /** Begins anew, without keys. */
  load(spaces: readonly number[]): void {
    this.all = spaces.map((space, db) => this.#makeKeys(db, space));
    this.#options.onReplace();
  }

  /** Keys from the file, by rising id, or the elements of keys that have come before. */
  loadRows(rows: Buffer, isMemoryFull = false): void {
    if (isOfElements(rows)) return this.#loader.loadElements(rows, isMemoryFull);
    unpackRows(rows, (row) => {
      const keys = this.all.find(({ space }) => space === row.space);
      assert(keys !== undefined, 'A row that was loaded is of no database');
      const { name, value, valueLength, type, expiry, version, id } = row;
      // Once the first keys have left memory, there is no room for later ones.
      const staysCold = keys.paging.cold.count > 0 && isPageableName(name.length);
      if (staysCold && type === stringType) return keys.loadCold(row);
      const entry = keys.load(name, value, valueLength, type, expiry, version, id);
      if (type !== stringType) this.#loader.add(keys, entry);
    });
  }

  /** @internal Whether more of its elements may follow those that were loaded. */
  isBeingLoaded(keys: Keys, entry: number): boolean {
    return this.#loader.isLast(keys, entry);
  }

  /** Behind the last `loadRows`. */
  endLoad(): void {
    this.#loader = new CollectionLoader(this.#options.collections);
  }

  /**
   * Reads or writes that name these keys follow: at most `prefetchedMax`, as the same objects. It
   * saves time and changes nothing else. The names are kept until others follow, or none.
   */
  prefetch(db: number, names: readonly Uint8Array[]): void {
    const keys = this.#at(db);
    if (this.#prefetched !== keys) this.#prefetched?.prefetch.load([]);
    // Not kept when it is done: a snapshot that replaces all keys would double the memory.
    this.#prefetched = names.length > 0 ? keys : undefined;
    keys.prefetch.load(names);
  }

  // ---------------------------------------------------------------------------- flushing

  flushAll(): void {
    if (this.all.every(({ orders }) => orders.count === 0)) return this.#flushNothing();
    const { changes, numbers, slotMoves, onFlush } = this.#options;
    slotMoves.abortAll();
    const undoChange = changes.onFlushAll(numbers.draw());
    this.#replace(
      this.all.map(({ space }, db) => this.#makeKeys(db, space)),
      undoChange,
    );
    for (const db of this.all.keys()) onFlush(db);
  }

  flush(db: number): void {
    if (this.#at(db).orders.count === 0) return this.#flushNothing();
    const { numbers, slotMoves, onFlush } = this.#options;
    slotMoves.abortAll();
    // It is above all first spaces (`firstSpaceOf`).
    const space = firstSingleShardDatabase + numbers.draw();
    this.#replace(this.all.with(db, this.#makeKeys(db, space)), () => {});
    onFlush(db);
  }

  /** No row changes: the keys keep their space. */
  swap(first: number, second: number): void {
    const { slotMoves, onFlush } = this.#options;
    slotMoves.abortAll();
    this.#replace(this.all.with(first, this.#at(second)).with(second, this.#at(first)), () => {});
    onFlush(first);
    onFlush(second);
  }

  /** The state stays as it is, but as in Redis, clients with caches are told of the flush. */
  #flushNothing(): void {
    this.#options.undo.push({ describe: () => 'all', undo: () => {}, settle: () => {} });
  }

  #replace(databases: readonly Keys[], undoMore: () => void): void {
    const before = this.all;
    for (const keys of before) {
      if (databases.includes(keys)) continue;
      this.#options.changes.counter?.onFlush(keys.orders.count);
      keys.dropUnsavedElements();
    }
    const use = (chosen: readonly Keys[]): void => {
      this.all = chosen;
      this.#options.onReplace();
    };
    this.#options.undo.push({
      describe: () => 'all',
      undo: () => {
        use(before);
        undoMore();
      },
      settle: () => {},
    });
    use(databases);
  }

  // ---------------------------------------------------------------------------- counts

  /** How many keys there are. A key that is due but not yet deleted counts, as it does in Redis. */
  count(db: number): number {
    let { count } = this.#at(db).orders;
    const { slotMoves } = this.#options;
    if (count === 0 || !slotMoves.hasHidden) return count;
    for (let slot = 0; slot < slotCount; slot++) {
      if (slotMoves.isHidden(slot)) count -= this.#at(db).countInSlot(slot);
    }
    return count;
  }

  /** Keys that have an expiry, due or not. Nobody knows how many hidden keys have an expiry. */
  volatileCount(db: number): number {
    return Math.min(this.#at(db).orders.volatileCount, this.count(db));
  }

  /** As `volatileCount`, for hashes that have a field with an expiry. */
  volatileHashCount(db: number): number {
    return Math.min(this.#at(db).orders.volatileHashCount, this.count(db));
  }

  averageExpiryMs(db: number): number {
    return this.#at(db).orders.averageExpiryMs;
  }

  countInSlot(db: number, slot: number): number {
    return this.#options.slotMoves.isHidden(slot) ? 0 : this.#at(db).countInSlot(slot);
  }

  // ---------------------------------------------------------------------------- keys, due or not

  /** The length of a string; 0 when there is no such key. */
  lengthIn(db: number, name: Buffer): number {
    const keys = this.#at(db);
    const entry = keys.find(name);
    return entry < 0 ? 0 : keys.entries.valueLength(entry);
  }

  /** @internal At least `lengthIn`, without reading a cold key. */
  lengthBoundIn(db: number, name: Buffer): number {
    const keys = this.#at(db);
    const entry = keys.findInMemory(name);
    return entry < 0 ? keys.paging.lengthMax : keys.entries.valueLength(entry);
  }

  /** A string is one element. */
  contentsIn(db: number, name: Buffer): KeyContents | undefined {
    const { collections, slotMoves } = this.#options;
    const keys = this.#at(db);
    const entry = keys.find(name);
    if (entry < 0 || slotMoves.isHidden(keys.slot(entry))) return undefined;
    const type = keys.type(entry);
    if (type === stringType) return { type: 'string', count: 1 };
    return { type: collections.typeOf(type).name, count: collections.at(keys, entry).count };
  }

  readNamesInSlot(db: number, slot: number, limit: number): Buffer[] {
    const keys = this.#at(db);
    const names: Buffer[] = [];
    if (limit <= 0 || this.#options.slotMoves.isHidden(slot)) return names;
    keys.walkSlot(slot, (entry) => names.push(keys.blocks.name(entry)) < limit, limit);
    return names;
  }

  /** All keys count as used now, and once. */
  forgetUses(): void {
    const { ofNewKey } = this.#options.accesses;
    for (const { entries, paging } of this.all) {
      entries.setAllAccesses(ofNewKey);
      paging.cold.setAllAccesses(ofNewKey);
    }
  }

  #at(db: number): Keys {
    return this.all[db] as Keys;
  }

  #makeKeys(db: number, space: number): Keys {
    const { hash, undo, changes, listeners, accesses, collections } = this.#options;
    const keepCollection: KeysOptions['keepCollection'] = (keys, entry, rows) => {
      // The rows of a flushed database may be gone.
      if (this.all.includes(keys)) collections.cold.keepRows(keys, entry, rows);
    };
    const evictCollection: KeysOptions['evictCollection'] = (keys, entry) => {
      if (this.all.includes(keys)) collections.cold.evict(keys, entry);
    };
    const slot = singleShardSlot(db);
    return new Keys({
      space,
      slot,
      hash,
      undo,
      changes,
      listeners,
      accesses,
      keepCollection,
      evictCollection,
      isLive: (keys) => this.all.includes(keys),
      headOfCollection: (keys, entry) => collections.cold.headOf(keys, entry),
      loadCollection: (keys, entry, rows) => collections.cold.loadPacked(keys, entry, rows),
    });
  }
}
