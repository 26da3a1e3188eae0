// The part of a sample that finds damage inside the values of live.db, which SQLite cannot see.
//
// Each key is summed from live.db if that has it unchanged, and from memory otherwise. Intact
// replicas get the same total, however far their write-backs are and whichever values they keep in
// memory. The disk thread does the reading, in order with the write-backs, so it sees the rows as
// they are at the sample's entry.

import { stringType } from '../../base/type-codes.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import { inFileFlag, listedFlags, valueChangedFlag } from '../../memory/entries.js';
import type { Keys } from '../../memory/keys.js';
import { addToSum, summedElementsMax } from '../../storage/disk/key-sums.js';

/** A string of n times this length is in one of n samples that come by it. */
const stringBytesPerSample = 1024 * 1024;
/** Strings that are summed on the event loop. */
const memoryBytesMax = 8 * 1024 * 1024;
/** The same for collections, whose elements may have to be decoded first. */
const elementBytesMax = 2 * 1024 * 1024;
const changedFlags = valueChangedFlag | listedFlags[0] | listedFlags[1];

export class StoredValues {
  /** The keys that are to be summed in live.db. */
  readonly ids: number[] = [];
  /** The total of the others; undefined when they are too long. */
  sumInMemory: number | undefined = 0;
  readonly #sampleNumber: number;
  /** During a write-back the flags of a key do not say whether its row has arrived. */
  readonly #isSaving: boolean;
  #memoryBytes = 0;
  #elementBytes = 0;

  constructor(sampleNumber: number, isSaving: boolean) {
    this.#sampleNumber = sampleNumber;
    this.#isSaving = isSaving;
  }

  add({ collections }: Keyspace, keys: Keys, entry: number): void {
    if (this.sumInMemory === undefined) return;
    const { entries, blocks } = keys;
    const id = entries.id(entry);
    const isString = keys.type(entry) === stringType;
    const length = isString ? entries.valueLength(entry) : 0;
    const period = Math.ceil(length / stringBytesPerSample);
    if (period > 1 && (this.#sampleNumber + id) % period !== 0) return;
    const isUnchanged = (entries.info(entry) & (inFileFlag | changedFlags)) === inFileFlag;
    if ((isUnchanged && !this.#isSaving) || (isString && blocks.bytesInFile(entry) > 0)) {
      this.ids.push(id);
      return;
    }
    this.#memoryBytes += length;
    if (this.#memoryBytes > memoryBytesMax) {
      this.sumInMemory = undefined;
      return;
    }
    let sum = addToSum(0, blocks.name(entry));
    if (isString) sum = addToSum(sum, blocks.peekValue(entry));
    else {
      let count = 0;
      collections.at(keys, entry).walk(Number.NEGATIVE_INFINITY, ({ name, value }) => {
        this.#elementBytes += name.length + (value?.length ?? 0);
        if (this.#elementBytes > elementBytesMax) return false;
        sum = addToSum(addToSum(sum, name), value);
        count += 1;
        return count < summedElementsMax;
      });
    }
    this.sumInMemory = this.#elementBytes > elementBytesMax ? undefined : this.sumInMemory + sum;
  }
}
