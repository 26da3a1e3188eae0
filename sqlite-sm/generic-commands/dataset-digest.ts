// The digest of all keys as of one entry, made in slices while later entries change them.
//
//   keys by id ─────────────┬─▶ digest of the key ─▶ sum of its database
//   keys that are about to  │
//   change, before they do ─┘
//
// A large value is not read at once but kept, which is cheap: it shares its memory with the key
// until one of them changes (`Large.copy`). A cold value is fetched, or frozen if its key changes.

import type { ColdData } from '../base/cold-data.js';
import { stringType } from '../base/type-codes.js';
import { FrozenValue } from '../keyspace/frozen-value.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import type { KeyObserver, Keys } from '../memory/keys.js';
import { Slabs } from '../memory/slabs.js';
import { SortedRows } from '../memory/sorted-rows.js';
import { DatabaseSums, type DigestedKey, KeyDigest } from './redis-digest.js';

/** Steps of a slice: some milliseconds. */
const stepsOfSlice = 2000;
/** Longer strings are read in slices. */
const promptBytesMax = 64 * 1024;
/** After so many changes without a slice the client has left, and the digest is given up. */
const changesMax = 1_000_000;
/** Of reading the keys that change between two slices. Beyond it the digest begins anew. */
const changeStepsMax = 10 * stepsOfSlice;
/** The same for the cold values of such keys that are not digested yet. */
const frozenBytesMax = 128 * 1024 * 1024;

/** The value as it is now, whatever changes later; a small one is valid until the next change. */
function presentValue({ collections }: Keyspace, keys: Keys, entry: number): DigestedKey['value'] {
  if (keys.type(entry) !== stringType) {
    const present = collections.at(keys, entry);
    return present.data.large === undefined ? present : collections.keep(keys, entry);
  }
  const large = keys.blocks.largeMemory(entry);
  if (large !== undefined) large.isShown = true;
  return keys.blocks.peekValue(entry);
}

/** Whether the value changes with its key, and has to be read at once. */
function isPrompt({ value }: DigestedKey): boolean {
  if (Buffer.isBuffer(value)) return value.length <= promptBytesMax;
  return value.data.large === undefined;
}

export class DatasetDigest implements KeyObserver {
  readonly #keyspace: Keyspace;
  readonly #databases: readonly Keys[];
  readonly #stampMs: number;
  /** Keys with higher ids came later. */
  readonly #lastId: number;
  readonly #isHidden: (slot: number) => boolean;
  /** The ids of the keys that were read before their turn. */
  readonly #readEarly = new SortedRows(new Slabs(), 1);
  readonly #sums = new DatabaseSums();
  /** Large values that are still to be read. */
  readonly #kept: { readonly db: number; readonly digest: KeyDigest }[] = [];
  /** In the order in which they become ready. */
  readonly #frozen: { db: number; key: Omit<DigestedKey, 'value'>; value: FrozenValue }[] = [];
  #frozenBytes = 0;
  #db = 0;
  #afterId = 0;
  #changes = 0;
  #changeSteps = 0;

  /** As of the last entry applied. */
  constructor(keyspace: Keyspace) {
    this.#keyspace = keyspace;
    this.#databases = keyspace.databases.all;
    this.#stampMs = keyspace.stampMs;
    this.#lastId = keyspace.numbers.last;
    this.#isHidden = keyspace.slotMoves.hiddenNow;
    keyspace.changes.observers.add(this);
  }

  /** All keys were flushed or replaced, or there were too many changes: it has to begin anew. */
  get isLost(): boolean {
    const isReplaced = this.#keyspace.databases.all !== this.#databases;
    return isReplaced || !this.#keyspace.changes.observers.has(this);
  }

  /** Undefined: there is more to do. It can be called again after a `ColdMiss`. */
  step(): DatabaseSums | undefined {
    this.#changes = 0;
    this.#changeSteps = 0;
    for (let steps = 0; steps < stepsOfSlice;) {
      const kept = this.#kept.at(-1);
      if (kept !== undefined) {
        steps += kept.digest.add(stepsOfSlice - steps);
        if (!kept.digest.isDone) continue;
        this.#kept.pop();
        this.#add(kept.db, kept.digest);
        continue;
      }
      if (this.#frozen[0]?.value.isReady === true) {
        const { db, key, value } = this.#frozen.shift()!;
        this.#frozenBytes -= value.byteLength;
        this.#kept.push({ db, digest: new KeyDigest({ ...key, value: value.open() }) });
        continue;
      }
      const keys = this.#databases[this.#db];
      if (keys === undefined) {
        if (this.#frozen.length > 0) return undefined;
        this.end();
        return this.#sums;
      }
      steps += this.#visit(this.#db, keys, stepsOfSlice - steps);
    }
    return undefined;
  }

  /** After a `ColdMiss`: the cold values of the keys after the one that it was for. */
  following(): ColdData[] {
    const keys = this.#databases[this.#db];
    const found: ColdData[] = [];
    if (keys === undefined || this.#kept.length > 0) return found;
    let steps = 0;
    keys.orders.walkInMemory(this.#afterId, (entry) => {
      const data =
        steps > 0 && this.#isWanted(this.#db, keys, entry) && keys.blocks.coldData(entry);
      if (data) found.push(data);
      steps += 2 + keys.entries.valueLength(entry) / 1024;
      return steps < stepsOfSlice;
    });
    return found;
  }

  end(): void {
    this.#keyspace.changes.observers.delete(this);
  }

  onChange(keys: Keys, entry: number): void {
    const db = this.#databases.indexOf(keys);
    // Only this replica makes the digest, so the command that changes the key must not pay for it.
    this.#keyspace.budget.free(() => {
      if (db >= 0) this.#changeSteps += this.#readOnce(db, keys, entry, true);
    });
    this.#changes += 1;
    if (this.#changes > changesMax || this.#changeSteps > changeStepsMax) this.end();
  }

  onEdit(keys: Keys, entry: number): void {
    this.onChange(keys, entry);
  }

  // ---------------------------------------------------------------------------- inside

  /** Reads keys up to a large one. */
  #visit(db: number, keys: Keys, stepsMax: number): number {
    let steps = 1;
    let isDone = true;
    keys.orders.walkById(
      this.#afterId,
      (entry) => {
        const id = keys.entries.id(entry);
        if (id > this.#lastId) return false;
        steps += 1 + this.#readOnce(db, keys, entry, false);
        this.#afterId = id;
        isDone = steps < stepsMax && this.#kept.length === 0;
        return isDone;
      },
      stepsOfSlice / 2,
    );
    if (isDone) {
      this.#db += 1;
      this.#afterId = 0;
    }
    return steps;
  }

  #isWanted(db: number, keys: Keys, entry: number): boolean {
    if (!this.#isUnread(db, keys.entries.id(entry))) return false;
    const expiresMs = keys.expiresMs(entry);
    return (expiresMs === null || expiresMs > this.#stampMs) && !this.#isHidden(keys.slot(entry));
  }

  #isUnread(db: number, id: number): boolean {
    const isAhead = db > this.#db || (db === this.#db && id > this.#afterId);
    return isAhead && id <= this.#lastId && this.#readEarly.find(id) === undefined;
  }

  /** These return the steps that they took. */
  #readOnce(db: number, keys: Keys, entry: number, isChanging: boolean): number {
    const id = keys.entries.id(entry);
    if (!this.#isUnread(db, id)) return 0;
    let steps = 0;
    if (this.#isWanted(db, keys, entry)) {
      const mustFreeze = isChanging && keys.blocks.isCold(entry) && this.#keyspace.cold.canFetch;
      steps = mustFreeze ? this.#freeze(db, keys, entry) : this.#readKey(db, keys, entry);
    }
    if (isChanging) this.#readEarly.add(id);
    return steps;
  }

  #freeze(db: number, keys: Keys, entry: number): number {
    if (this.#frozenBytes > frozenBytesMax) return Number.POSITIVE_INFINITY;
    const hasExpiry = keys.expiresMs(entry) !== null;
    const key = { name: keys.blocks.name(entry), hasExpiry, stampMs: this.#stampMs };
    const value = new FrozenValue(this.#keyspace, keys, entry);
    this.#frozen.push({ db, key, value });
    this.#frozenBytes += value.byteLength;
    return 2;
  }

  #readKey(db: number, keys: Keys, entry: number): number {
    const name = keys.blocks.name(entry);
    const hasExpiry = keys.expiresMs(entry) !== null;
    const value = presentValue(this.#keyspace, keys, entry);
    const key = { name, hasExpiry, value, stampMs: this.#stampMs };
    const digest = new KeyDigest(key);
    if (!isPrompt(key)) {
      this.#kept.push({ db, digest });
      return 1;
    }
    const steps = digest.add(Number.POSITIVE_INFINITY);
    this.#add(db, digest);
    return steps;
  }

  #add(db: number, { bytes }: KeyDigest): void {
    if (bytes !== undefined) this.#sums.addKey(db, bytes);
  }
}
