// Compares live.db with the state in memory, a few thousand rows at a time and in a cycle: names,
// types, expiry times, and all elements with their scores. Strings, and collections that have left
// memory, are compared between replicas instead (state-samples.ts), which also loads and verifies
// the cold keys.
//
// The two agree only right after a write-back. So memory is summed when a write-back begins and the
// file when it is committed, which also covers keys that change all the time.

import { stringType } from '../../base/type-codes.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import { valueInFileFlag } from '../../memory/entries.js';
import type { Keys } from '../../memory/keys.js';
import type { Disk } from '../../storage/disk/disk.js';
import { type RowRange, RowSum } from '../../storage/disk/row-sums.js';

/** The work of one step: rows, and kibibytes in them. */
const costMax = 2000;

export class Scrubber {
  readonly #disk: Pick<Disk, 'sumRows'>;
  #db = 0;
  /** The last key that was compared completely. */
  #afterId = 0;
  /** The first element that is still to be compared, if a step has ended within a key. */
  #resume: { readonly id: number; readonly number: number } | undefined;

  constructor(disk: Pick<Disk, 'sumRows'>) {
    this.#disk = disk;
  }

  /** Sums the next rows in memory. Call the result when live.db has the present state. */
  begin(keyspace: Keyspace, onDifference: () => void): () => void {
    const step = new Step();
    const databases = keyspace.databases.all;
    for (let count = 0; count < databases.length; count++) {
      this.#addKeys(keyspace, databases[this.#db]!, step);
      if (step.isFull) break;
      this.#db = (this.#db + 1) % databases.length;
      this.#afterId = 0;
    }
    return () => {
      if (step.ranges.length === 0) return;
      this.#disk.sumRows?.(step.ranges, (stored) => {
        if (stored !== step.sum.value) onDifference();
      });
    };
  }

  #addKeys(keyspace: Keyspace, keys: Keys, step: Step): void {
    keys.orders.walkInMemory(this.#afterId, (entry) => {
      const id = keys.entries.id(entry);
      const from = this.#resume?.id === id ? this.#resume.number : Number.NEGATIVE_INFINITY;
      let number = step.addKey(keyspace, keys, entry, from);
      while (number !== undefined && !step.isFull)
        number = step.addKey(keyspace, keys, entry, number);
      this.#resume = number === undefined ? undefined : { id, number };
      if (number === undefined) this.#afterId = id;
      return !step.isFull;
    });
  }
}

class Step {
  readonly ranges: RowRange[] = [];
  readonly sum = new RowSum();
  #cost = 0;

  get isFull(): boolean {
    return this.#cost >= costMax;
  }

  /** Returns the number of the first element that did not fit. */
  addKey({ collections }: Keyspace, keys: Keys, entry: number, from: number): number | undefined {
    const { entries } = keys;
    const key = keys.blocks.name(entry);
    this.sum.addKey(key, keys.type(entry), entries.expiryMs(entry), entries.version(entry));
    this.#cost += 1 + key.length / 1024;
    let first = from;
    let count = 0;
    let next: number | undefined;
    const hasElements = keys.type(entry) !== stringType && !(entries.info(entry) & valueInFileFlag);
    if (hasElements) {
      const collection = collections.at(keys, entry);
      const { walkWeight = 1 } = collection;
      // Cold elements have checksums instead.
      const [start, last] = collection.rangeInMemory?.(from) ?? [from, Infinity];
      first = start;
      collection.walk(first, ({ number, name, value, detail }) => {
        if (this.isFull) next = number;
        else {
          this.sum.addElement(name, value, detail);
          this.#cost += 1 + (walkWeight * (name.length + (value?.length ?? 0))) / 1024;
          count += 1;
          if (number >= last) next = number + 1;
        }
        return next === undefined;
      });
    }
    // After the last element the file must have no further row.
    const isAtEnd = hasElements && next === undefined;
    this.ranges.push([entries.id(entry), first, isAtEnd ? count + 1 : count]);
    return next;
  }
}
