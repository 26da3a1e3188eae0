// Reads keys as they were at one moment, while writes go on: just before a key changes, what its
// reader needs of it is copied. A document that is not in memory is frozen whole instead.
//
// That happens while an entry is applied, so all readers share a small budget for each entry. Once
// it is spent, keys change without being copied, and a reader fails if it asks for one of them.

import assert from 'node:assert/strict';
import type { ColdData } from '../../base/cold-data.js';
import { stringType } from '../../base/type-codes.js';
import type { FrozenValue } from '../../keyspace/frozen-value.js';
import type { KeyObserver, Keys } from '../../memory/keys.js';
import { isFatal } from '../../storage/error-kinds.js';
import type { Bytes } from '../base/bytes.js';
import { SearchError } from '../base/errors.js';
import {
  type DocumentEntry,
  type DocumentSource,
  FrozenDocument,
  notInMemory,
} from './document-source.js';
import type { SearchHost } from './host.js';
import type { StoredDocument } from './stored-document.js';

export interface Sized {
  readonly byteLength: number;
}

/**
 * Returns a function that gives what `load` makes of a key of the view, as of the moment. Call
 * that function through `loadWithPauses`.
 */
export type Keep = <Value extends Sized>(
  load: (document: StoredDocument) => Value,
) => (key: Bytes) => Value;

const keptBytesMax = 64 * 1024 * 1024;
const totalBytesMax = 2 * keptBytesMax;
/** Of the objects for one key, roughly. */
const keyBytes = 256;

/** In the steps of `Budget`: about 10 ms. */
const entryStepsMax = 1_000_000;
const stepsPerMs = 100_000;
/** For each reader that is told of a change, and for each copy besides what it reads. */
const visitSteps = 20;
const copySteps = 200;
const nameBytesPerStep = 8;
/**
 * A JSON document that is kept whole is not read, so it pays for its size. The budget covers all
 * that one reader may keep, but many readers of the same documents cannot multiply that work.
 */
const keptBytesPerStep = 80;

export class TooManyChanges extends SearchError {
  constructor() {
    super('TRYAGAIN Too many documents have changed while the query ran');
  }
}

/** Tells readers of changes, and limits the time and memory that they take together. */
export class ValueKeeper implements KeyObserver {
  byteLength = 0;
  /** What the present entry may still spend. Negative: nothing more is copied. */
  steps = entryStepsMax;
  /** Rises whenever a key changes that some reader may not have copied. */
  missCount = 0;
  readonly #monotonicMs: () => number;
  readonly #host: SearchHost;
  readonly #readers = new Set<KeyObserver>();
  #appliedIndex = -1;
  // The time and the budget at the last reading of the clock.
  #clockMs = 0;
  #stepsAtClock = 0;
  // The last result of `keyOf` during the present change.
  #keySource: DocumentSource | undefined;
  #key: Bytes | undefined;
  #nameSteps = 0;
  #frozen: FrozenDocument | undefined;

  constructor(host: SearchHost, monotonicMs: () => number) {
    this.#host = host;
    this.#monotonicMs = monotonicMs;
  }

  add(reader: KeyObserver): void {
    this.#readers.add(reader);
    this.#host.keyspace.changes.observers.add(this);
  }

  remove(reader: KeyObserver): void {
    this.#readers.delete(reader);
    // Its index may have been dropped.
    this.#keySource = undefined;
    if (this.#readers.size === 0) this.#host.keyspace.changes.observers.delete(this);
  }

  onEdit(keys: Keys, entry: number): void {
    this.onChange(keys, entry);
  }

  onChange(keys: Keys, entry: number): void {
    if (keys.type(entry) === stringType) return;
    const { appliedIndex } = this.#host;
    if (appliedIndex !== this.#appliedIndex) this.steps = entryStepsMax;
    this.#appliedIndex = appliedIndex;
    if (this.steps >= 0) this.#tellReaders(keys, entry);
    if (this.steps < 0) this.missCount++;
  }

  #tellReaders(keys: Keys, entry: number): void {
    this.#clockMs = this.#monotonicMs();
    this.#stepsAtClock = this.steps;
    this.#keySource = undefined;
    for (const reader of this.#readers) {
      this.steps -= visitSteps;
      if (this.steps < 0) break;
      reader.onChange(keys, entry);
    }
    this.#frozen = undefined;
  }

  /** For the key that is changing. All readers share one read of its rows. */
  freeze(source: DocumentSource, key: Bytes, entry: number): FrozenDocument {
    this.#frozen ??= new FrozenDocument(source, key, entry);
    return this.#frozen;
  }

  /** As `source.keyOf`, for the key that is changing. Readers of one index share the result. */
  keyOf(source: DocumentSource, entry: number): Bytes | undefined {
    if (source !== this.#keySource) {
      this.#nameSteps = source.keys.blocks.view(entry).nameLength / nameBytesPerStep;
      this.steps -= source.prefixes.length;
      this.#key = source.keyOf(entry);
      this.#keySource = source;
    }
    // Each reader looks the name up.
    this.steps -= this.#nameSteps;
    return this.#key;
  }

  /** Charges for its reads, its size or its time, whichever costs most. */
  chargeCopy(byteLength: number): void {
    const nowMs = this.#monotonicMs();
    // The clock covers what has no price, such as the disk or code that is not optimized yet. One
    // pause of the process or its garbage collector must not spend the whole budget.
    const timedSteps = Math.min((nowMs - this.#clockMs) * stepsPerMs, entryStepsMax / 2);
    const stepsMin = Math.max(timedSteps, byteLength / keptBytesPerStep);
    this.steps = Math.min(this.steps - copySteps, this.#stepsAtClock - stepsMin);
    this.#clockMs = nowMs;
    this.#stepsAtClock = this.steps;
  }
}

export class KeptValues<Value extends Sized> implements KeyObserver {
  readonly #source: DocumentSource;
  readonly #keeper: ValueKeeper;
  readonly #load: (key: Bytes, entry: DocumentEntry) => Value | undefined;
  readonly #isWanted: ((key: Bytes) => boolean) | undefined;
  /** Higher ids and versions were drawn after the moment. */
  readonly #lastNumber: number;
  readonly #missCount: number;
  readonly #kept = new Map<Bytes, Value | FrozenDocument | Error | undefined>();
  #keptBytes = 0;
  #hasOverflowed = false;
  #isClosed = false;

  /** The moment is now, between two commands. `close` must follow. */
  constructor(
    source: DocumentSource,
    keeper: ValueKeeper,
    load: (key: Bytes, entry: DocumentEntry) => Value | undefined,
    isWanted?: (key: Bytes) => boolean,
  ) {
    assert(source.keyspace.undo.isEmpty, 'A search begins in the middle of a command');
    this.#source = source;
    this.#keeper = keeper;
    this.#load = load;
    this.#isWanted = isWanted;
    this.#lastNumber = source.keyspace.numbers.last;
    this.#missCount = keeper.missCount;
    keeper.add(this);
  }

  /** Undefined if the key did not exist. Throws what `load` throws, and `TooManyChanges`. */
  get(key: Bytes): Value | typeof notInMemory | undefined {
    if (this.#hasOverflowed) throw new TooManyChanges();
    assert(!this.#isClosed, 'A kept value is read after its reader has ended');
    if (this.#kept.size > 0 && this.#kept.has(key)) {
      const kept = this.#kept.get(key);
      if (kept instanceof Error) throw kept;
      if (!(kept instanceof FrozenDocument)) return kept;
      return kept.value.isReady ? this.#load(key, kept) : notInMemory;
    }
    if (this.#source.isColdKey(key)) return notInMemory;
    const entry = this.#source.find(key);
    if (entry >= 0 && this.#isOfMoment(entry))
      return this.#source.isCold(entry) ? notInMemory : this.#load(key, entry);
    if (this.#hasMissed) throw new TooManyChanges();
    return undefined;
  }

  coldDataOf(key: Bytes): ColdData | FrozenValue | undefined {
    const kept = this.#kept.get(key);
    if (kept instanceof FrozenDocument) return kept.value;
    return this.#kept.has(key) ? undefined : this.#source.coldDataOf(key);
  }

  close(): void {
    this.#isClosed = true;
    this.#keeper.remove(this);
    this.#kept.clear();
    this.#count(-this.#keptBytes);
  }

  onChange(keys: Keys, entry: number): void {
    if (keys !== this.#source.keys || !this.#isOfMoment(entry)) return;
    const keeper = this.#keeper;
    const key = keeper.keyOf(this.#source, entry);
    if (key === undefined || this.#kept.has(key) || this.#isWanted?.(key) === false) return;
    if (keeper.byteLength > totalBytesMax) return this.#overflow();
    const value = this.#source.within(keeper, () => this.#copy(key, entry));
    // The budget has ended the reading, so the result is not that of the document.
    if (keeper.steps < 0) return;
    const byteLength = value instanceof Error ? 0 : (value?.byteLength ?? 0);
    this.#kept.set(key, value);
    this.#count(byteLength + keyBytes + key.length);
    keeper.chargeCopy(byteLength);
    if (this.#keptBytes > keptBytesMax) this.#overflow();
  }

  #copy(key: Bytes, entry: number): Value | FrozenDocument | Error | undefined {
    try {
      if (this.#source.isCold(entry)) return this.#keeper.freeze(this.#source, key, entry);
      return this.#load(key, entry);
    } catch (error) {
      // Any other error would fail the command that is being applied, on this replica alone.
      if (isFatal(error)) throw error;
      return error as Error;
    }
  }

  #count(bytes: number): void {
    this.#keptBytes += bytes;
    this.#keeper.byteLength += bytes;
  }

  #overflow(): void {
    this.#hasOverflowed = true;
    this.close();
  }

  get #hasMissed(): boolean {
    return this.#keeper.missCount !== this.#missCount;
  }

  /** For a key that was not copied: whether it had this value at the moment. */
  #isOfMoment(entry: number): boolean {
    const { entries } = this.#source.keys;
    if (entries.id(entry) > this.#lastNumber) return false;
    return !this.#hasMissed || entries.version(entry) <= this.#lastNumber;
  }
}
