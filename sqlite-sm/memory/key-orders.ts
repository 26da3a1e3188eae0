// The orders in which the keys of a database are visited.
//
//   by id        SCAN
//   expiries     by time and id: the keys that are due
//   elementsDue  the same for keys whose elements expire one by one
//
// Cold keys have orders of their own (cold-keys.ts), which are merged with those of the entries, so
// that no result depends on which keys are in memory. A method that gives an entry loads a cold key
// first, and may throw `ColdMiss`. One that gives a `KeyRef` or an id reads nothing.

import { lowerBound } from '../base/lower-bound.js';
import type { ColdKeys } from './cold-keys.js';
import { type Entries, type Expiry, slotMask } from './entries.js';
import type { KeyPaging } from './key-paging.js';
import { SortedEntries } from './sorted-entries.js';

/** A key that may be cold. */
export interface KeyRef {
  readonly id: number;
  readonly slot: number;
  /** -1 if the key was cold. */
  readonly entry: number;
}

export interface ExpiringKeyRef extends KeyRef {
  readonly expiresMs: number;
}

const expiriesSampled = 16;
const longListMin = 100_000;
/** A merged walk takes keys in batches. They begin small, because most walks stop early. */
const batchMin = 16;
const batchMax = 1024;
/** So many cold keys are loaded at once, at most. */
const loadedMax = 4096;

export class KeyOrders {
  readonly #entries: Entries;
  readonly #paging: KeyPaging;
  readonly #cold: ColdKeys;
  readonly #byId: SortedEntries;
  readonly #expiries: SortedEntries;
  readonly #elementsDue: SortedEntries;
  /** Counts the expiries that were put before others in a long list, which takes a search. */
  expirySearches = 0;

  constructor(entries: Entries, paging: KeyPaging) {
    this.#entries = entries;
    this.#paging = paging;
    this.#cold = paging.cold;
    const byId = (a: number, b: number): number => entries.id(a) - entries.id(b);
    this.#byId = new SortedEntries(byId);
    this.#expiries = new SortedEntries(byId, (entry) => entries.expiryMs(entry));
    this.#elementsDue = new SortedEntries(
      (a, b) =>
        entries.elementsDueMs(a) - entries.elementsDueMs(b) || entries.id(a) - entries.id(b),
    );
  }

  // ---------------------------------------------------------------------------- changes

  add(entry: number): void {
    this.#byId.add(entry);
    if (this.#entries.expiryMs(entry) !== 0) this.#addExpiry(entry);
    if (this.#entries.elementsDueMs(entry) !== 0) this.#elementsDue.add(entry);
  }

  /** For a key from live.db. Only this replica loads it, so no script may pay for the search. */
  addLoaded(entry: number): void {
    this.#byId.add(entry);
    if (this.#entries.expiryMs(entry) !== 0) this.#expiries.add(entry);
  }

  remove(entry: number): void {
    this.#byId.remove(entry);
    if (this.#entries.expiryMs(entry) !== 0) this.#expiries.remove(entry);
    if (this.#entries.elementsDueMs(entry) !== 0) this.#elementsDue.remove(entry);
  }

  /** For a key that was added before. */
  setExpiry(entry: number, expiry: Expiry): void {
    if (this.#entries.expiryMs(entry) !== 0) this.#expiries.remove(entry);
    this.#entries.setExpiry(entry, expiry);
    if (expiry !== null) this.#addExpiry(entry);
  }

  #addExpiry(entry: number): void {
    const expiries = this.#expiries;
    expiries.add(entry);
    if (this.volatileCount < longListMin) return;
    const entries = this.#entries;
    const lastColdMs = this.#cold.byExpiry.last?.[0] ?? Number.NEGATIVE_INFINITY;
    const lastMs = Math.max(entries.expiryMs(expiries.last as number), lastColdMs);
    if (entries.expiryMs(entry) < lastMs) this.expirySearches++;
  }

  /**
   * When the first element of the value is due; 0: none ever is. To be called after the change that
   * made it so, and with that it is undone.
   */
  setElementsDueMs(entry: number, dueMs: number): void {
    const before = this.#entries.elementsDueMs(entry);
    if (dueMs === before) return;
    if (before !== 0) this.#elementsDue.remove(entry);
    this.#entries.setElementsDueMs(entry, dueMs);
    if (dueMs !== 0) this.#elementsDue.add(entry);
  }

  // ---------------------------------------------------------------------------- counts

  get count(): number {
    return this.#byId.length + this.#cold.count;
  }

  /** Keys that have an expiry, due or not. */
  get volatileCount(): number {
    return this.#expiries.length + this.#cold.byExpiry.length;
  }

  /** Keys with elements that expire one by one. */
  get volatileHashCount(): number {
    return this.#elementsDue.length;
  }

  /** When keys with an expiry expire on average, of some of them; 0 when there are none. */
  get averageExpiryMs(): number {
    const { length } = this.#expiries;
    const count = Math.min(this.volatileCount, expiriesSampled);
    let sum = 0;
    for (let i = 0; i < count; i++) {
      const rank = Math.floor(((i + 0.5) * this.volatileCount) / count);
      sum +=
        rank < length
          ? this.#entries.expiryMs(this.#expiries.at(rank))
          : this.#cold.byExpiry.at(rank - length)[0]!;
    }
    return count === 0 ? 0 : sum / count;
  }

  // ---------------------------------------------------------------------------- by id

  /**
   * All keys by id. An entry is valid until the next one is taken. Nothing may change meanwhile.
   */
  *byId(): IterableIterator<number> {
    if (this.#cold.count === 0) return yield* this.#byId;
    for (let afterId = 0, count = batchMax; count === batchMax;) {
      const entries: number[] = [];
      this.#paging.relieveMemory();
      this.walkById(afterId, (entry) => entries.push(entry) < batchMax, batchMax);
      count = entries.length;
      if (count > 0) afterId = this.#entries.id(entries.at(-1)!);
      yield* entries;
    }
  }

  /**
   * Keys by id, from the first above `afterId`, until the callback returns false. `expected`: about
   * so many are going to be visited.
   */
  walkById(afterId: number, onEntry: (entry: number) => boolean, expected = 128): void {
    if (this.#cold.count === 0) return this.walkInMemory(afterId, onEntry);
    let left = expected;
    for (const key of this.refsById(afterId)) {
      if (this.entryInMemory(key) < 0) {
        const count = left > 0 ? left : expected;
        this.#paging.load(this.coldIds(key.id - 1, Math.min(count, loadedMax)), 'adjacent');
      }
      left -= 1;
      const entry = this.entryInMemory(key);
      // The keys of a database that was flushed cannot be loaded any more.
      if (entry < 0 || !onEntry(entry)) return;
    }
  }

  /** As `walkById`, but it may leave out strings. */
  walkCollections(afterId: number, onEntry: (entry: number) => boolean): void {
    if (this.#cold.collectionCount === 0) this.walkInMemory(afterId, onEntry);
    else this.walkById(afterId, onEntry);
  }

  /** As `walkById`, without the cold keys. The callback must not load any. */
  walkInMemory(afterId: number, onEntry: (entry: number) => boolean): void {
    this.#byId.walk((entry) => this.#entries.id(entry) <= afterId, onEntry);
  }

  /** Keys by id, from the first above `afterId`. They may be loaded meanwhile, but not changed. */
  refsById(afterId: number): Iterable<KeyRef> {
    return inBatches<KeyRef>((last, limit) => {
      const lastId = last?.id ?? afterId;
      const inMemory: KeyRef[] = [];
      this.walkInMemory(lastId, (entry) => inMemory.push(this.#refOf(entry)) < limit);
      const cold = this.#cold.after(lastId, limit).map(({ id, slot }) => ({ id, slot, entry: -1 }));
      return cold.length === 0 ? inMemory : [...inMemory, ...cold].sort((a, b) => a.id - b.id);
    });
  }

  /** The next cold keys. */
  coldIds(afterId: number, limit: number): number[] {
    return this.#cold.after(afterId, limit).map(({ id }) => id);
  }

  /** The id of the key with this number, from 0, in the order of ids. */
  idAt(rank: number): number {
    const cold = this.#cold;
    const idInMemory = (at: number): number =>
      at < this.#byId.length ? this.#entries.id(this.#byId.at(at)) : Number.POSITIVE_INFINITY;
    // So many of the keys before it are cold.
    const before = lowerBound(
      Math.min(rank, cold.count),
      (count) => cold.at(count).id < idInMemory(rank - count - 1),
    );
    const coldId = before < cold.count ? cold.at(before).id : Number.POSITIVE_INFINITY;
    return Math.min(coldId, idInMemory(rank - before));
  }

  /** The key with this number, from 0, in the order of ids. */
  at(rank: number): number {
    return this.#cold.count === 0 ? this.#byId.at(rank) : this.findId(this.idAt(rank));
  }

  /** -1 when there is no such key. */
  findId(id: number): number {
    const entry = this.findIdInMemory(id);
    if (entry >= 0 || !this.isCold(id)) return entry;
    this.#paging.load([id], 'scattered');
    return this.findIdInMemory(id);
  }

  /** -1 also for a cold key. */
  findIdInMemory(id: number): number {
    let found = -1;
    this.walkInMemory(id - 1, (entry) => {
      if (this.#entries.id(entry) === id) found = entry;
      return false;
    });
    return found;
  }

  isCold(id: number): boolean {
    return this.#cold.find(id) !== undefined;
  }

  /** The present entry of a key, however long ago it had `entry`. -1 if it is cold or gone. */
  entryInMemory({ id, entry }: Omit<KeyRef, 'slot'>): number {
    const entries = this.#entries;
    const isSame = entry >= 0 && entries.id(entry) === id && entries.info(entry) !== 0;
    return isSame ? entry : this.findIdInMemory(id);
  }

  /** As `entryInMemory`, but it loads a cold key. */
  entryOf(key: Omit<KeyRef, 'slot'>): number {
    const entry = this.entryInMemory(key);
    return entry >= 0 ? entry : this.findId(key.id);
  }

  // ---------------------------------------------------------------------------- by expiry

  /** Infinity if no key has an expiry. */
  get firstExpiryMs(): number {
    const { first } = this.#expiries;
    const { byExpiry } = this.#cold;
    const coldMs = byExpiry.length > 0 ? byExpiry.at(0)[0]! : Number.POSITIVE_INFINITY;
    return first === undefined ? coldMs : Math.min(coldMs, this.#entries.expiryMs(first));
  }

  /** Keys with an expiry, the first to expire first. Otherwise as `refsById`. */
  refsByExpiry(): Iterable<ExpiringKeyRef> {
    const entries = this.#entries;
    return inBatches<ExpiringKeyRef>((last, limit) => {
      const { expiresMs: lastMs = Number.NEGATIVE_INFINITY, id: lastId = 0 } = last ?? {};
      const found: ExpiringKeyRef[] = [];
      this.#expiries.walk(
        (entry) => (entries.expiryMs(entry) - lastMs || entries.id(entry) - lastId) <= 0,
        (entry) =>
          found.push({ ...this.#refOf(entry), expiresMs: entries.expiryMs(entry) }) < limit,
      );
      const end = found.length + limit;
      this.#cold.byExpiry.walk(lastMs, lastId + 1, (row) => {
        const { id, slot } = this.#cold.find(row[1]!)!;
        return found.push({ id, slot, entry: -1, expiresMs: row[0]! }) < end;
      });
      return found.sort((a, b) => a.expiresMs - b.expiresMs || a.id - b.id);
    });
  }

  /** The key whose elements are due first. */
  get firstWithElementsDue(): number | undefined {
    return this.#elementsDue.first;
  }

  /** Keys with elements that are due at `nowMs`, until the callback returns false. */
  walkElementsDue(nowMs: number, onEntry: (entry: number) => boolean): void {
    const isDue = (entry: number): boolean => this.#entries.elementsDueMs(entry) <= nowMs;
    this.#elementsDue.walk(
      () => false,
      (entry) => isDue(entry) && onEntry(entry),
    );
  }

  // ---------------------------------------------------------------------------- for samples

  /**
   * One of all keys, or of those with an expiry, by a number below their count. The numbers differ
   * between replicas.
   */
  pick(number: number, isVolatile: boolean): KeyRef & { readonly access: number } {
    const inMemory = isVolatile ? this.#expiries : this.#byId;
    if (number < inMemory.length) {
      const entry = inMemory.at(number);
      const { id, slot } = this.#refOf(entry);
      return { id, slot, entry, access: this.#entries.access(entry) };
    }
    const cold = this.#cold;
    const rank = number - inMemory.length;
    const { id, slot, access } = isVolatile
      ? cold.find(cold.byExpiry.at(rank)[1]!)!
      : cold.at(rank);
    return { id, slot, entry: -1, access };
  }

  #refOf(entry: number): KeyRef {
    return { id: this.#entries.id(entry), slot: this.#entries.info(entry) & slotMask, entry };
  }
}

/**
 * `next` returns the keys after `last`, in order. Only the first `limit` of them are taken, because
 * it may have left out some behind those.
 */
function* inBatches<Key>(next: (last: Key | undefined, limit: number) => Key[]): Iterable<Key> {
  let last: Key | undefined;
  for (let limit = batchMin; ; limit = Math.min(batchMax, 2 * limit)) {
    const batch = next(last, limit).slice(0, limit);
    yield* batch;
    if (batch.length < limit) return;
    last = batch.at(-1);
  }
}
