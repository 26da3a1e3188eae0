// The part of a sample that finds damage inside the values of live.db, which SQLite cannot see.
//
// Each key is summed from live.db if that has it unchanged, and from memory otherwise. Intact
// replicas get the same total, however far their write-backs are and whichever values they keep in
// memory. The disk thread does the reading, in order with the write-backs, so it sees the rows as
// they are at the sample's entry.

import { Buffer } from 'node:buffer';
import type { Collection } from '../../keyspace/containers/collection-type.js';
import type { QueuedKey } from '../../keyspace/key-queue.js';
import { anyListedFlag, inFileFlag, valueChangedFlag } from '../../memory/entries.js';
import type { Disk } from '../../storage/disk/disk.js';
import { addToSum, summedElementsMax } from '../../storage/disk/key-sums.js';

/** A string of n times this length is in one of n samples that come by it. */
const stringBytesPerSample = 1024 * 1024;
/** Strings that are summed on the event loop. */
const memoryBytesMax = 8 * 1024 * 1024;
/** The same for collections, whose elements may have to be decoded first. */
const elementBytesMax = 2 * 1024 * 1024;
const changedFlags = valueChangedFlag | anyListedFlag;

type Walkable = Pick<Collection, 'walk'>;

export class StoredValues {
  /** Complete once `isSummed`. Undefined if too much would have to be summed in memory. */
  sum: number | undefined;
  readonly #sampleNumber: number;
  readonly #disk: Pick<Disk, 'sumKeys'>;
  /** During a write-back the flags of a key do not say whether its row has arrived. */
  readonly #isSaving: () => boolean;
  /** The keys that are to be summed in live.db. */
  readonly #ids: number[] = [];
  #awaitedCount = 0;
  #onSummed: (() => void) | undefined;
  #memoryBytes = 0;
  #elementBytes = 0;
  /** Through a stream. After a `ColdMiss`, `add` is called with the same key again. */
  #walk: { sum: number; count: number; next: number } | undefined;

  constructor(sampleNumber: number, disk: Pick<Disk, 'sumKeys'>, isSaving: () => boolean) {
    this.sum = disk.sumKeys === undefined ? undefined : 0;
    this.#sampleNumber = sampleNumber;
    this.#disk = disk;
    this.#isSaving = isSaving;
  }

  get isSummed(): boolean {
    return this.#awaitedCount === 0;
  }

  whenSummed(callback: () => void): void {
    this.#onSummed = callback;
  }

  /** Runs work that calls `add`, and then asks the disk thread, before those keys can change. */
  collect<Result>(work: () => Result): Result {
    try {
      return work();
    } finally {
      if (this.#ids.length > 0 && this.sum !== undefined) this.#askDisk();
    }
  }

  /** `value`: undefined for a string that is not in memory. */
  add(key: QueuedKey, value: Buffer | Walkable | undefined): void {
    if (this.sum === undefined) return;
    const period = Math.ceil(key.stringLength / stringBytesPerSample);
    if (period > 1 && (this.#sampleNumber + key.id) % period !== 0) return;
    if (value === undefined || (this.#walk === undefined && this.#isInFile(key))) {
      this.#ids.push(key.id);
      return;
    }
    const sum = this.#sumOf(addToSum(0, key.name), value);
    this.sum = sum === undefined ? undefined : this.sum + sum;
  }

  #isInFile({ keys, entry, hasChanged }: QueuedKey): boolean {
    if (hasChanged || this.#isSaving()) return false;
    return (keys.entries.info(entry) & (inFileFlag | changedFlags)) === inFileFlag;
  }

  #sumOf(ofName: number, contents: Buffer | Walkable): number | undefined {
    if (Buffer.isBuffer(contents)) {
      this.#memoryBytes += contents.length;
      return this.#memoryBytes > memoryBytesMax ? undefined : addToSum(ofName, contents);
    }
    this.#walk ??= { sum: ofName, count: 0, next: Number.NEGATIVE_INFINITY };
    const walk = this.#walk;
    contents.walk(walk.next, ({ number, name, value }) => {
      this.#elementBytes += name.length + (value?.length ?? 0);
      if (this.#elementBytes > elementBytesMax) return false;
      walk.sum = addToSum(addToSum(walk.sum, name), value);
      walk.next = number + 1;
      return ++walk.count < summedElementsMax;
    });
    this.#walk = undefined;
    return this.#elementBytes > elementBytesMax ? undefined : walk.sum;
  }

  #askDisk(): void {
    this.#awaitedCount += 1;
    this.#disk.sumKeys!(Float64Array.from(this.#ids.splice(0)), (sum) => {
      if (this.sum !== undefined) this.sum += sum;
      if (--this.#awaitedCount === 0) this.#onSummed?.();
    });
  }
}
