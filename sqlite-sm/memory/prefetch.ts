// Has the processor load what the next commands need of their keys, for all of them at once.
//
// With many keys, most of the time of a GET or SET is spent waiting for memory: for the segment of
// the name, for the head of the key, and for its block. Each can only be asked for when the one
// before is there, but those of different keys need not wait for each other. So the keys of some
// commands are looked up step by step together, and each command then finds its own in the cache.
//
// No result depends on what is found here: a key may be another one with the same hash, so its
// command compares the name. When any key is removed, only the slots and hashes are kept.

import type { Entries } from './entries.js';
import type { NameHash } from './name-hash.js';
import type { NameTable } from './name-table.js';
import type { Slabs } from './slabs.js';

/** Of more keys, the first would have left the cache again. */
export const prefetchedMax = 16;

export interface PrefetchOptions {
  readonly table: NameTable;
  readonly entries: Pick<Entries, 'toBlocks'>;
  readonly slabs: Slabs;
  readonly hash: NameHash;
  readonly slotOf: (name: Uint8Array) => number;
}

const found = new Uint32Array(prefetchedMax);

export class Prefetch {
  readonly #options: PrefetchOptions;
  #names: readonly Uint8Array[] = [];
  readonly #slots = new Uint32Array(prefetchedMax);
  readonly #hashes = new Uint32Array(prefetchedMax);
  /** As `NameTable.findLikely` gives them. */
  readonly #likely = new Uint32Array(prefetchedMax);
  #areEntriesValid = false;
  /** The name that was asked for last. */
  #at = 0;

  constructor(options: PrefetchOptions) {
    this.#options = options;
  }

  /** At most `prefetchedMax` names. They are kept until others follow, or none. */
  load(names: readonly Uint8Array[]): void {
    const { table, entries, slabs, hash, slotOf } = this.#options;
    this.#names = names;
    this.#at = 0;
    const { length } = names;
    if (length === 0) return;
    for (let at = 0; at < length; at++) {
      this.#slots[at] = slotOf(names[at]!);
      this.#hashes[at] = hash(names[at]!);
    }
    table.findLikely(this.#slots, this.#hashes, length, found);
    for (let at = 0; at < length; at++) this.#likely[at] = found[at]!;
    this.#areEntriesValid = true;
    slabs.prefetch(found, entries.toBlocks(found, length));
  }

  /** Whether `slot`, `hash` and `entry` are for this name: it is one of the objects of `load`. */
  has(name: Uint8Array): boolean {
    const names = this.#names;
    for (let at = this.#at; at < names.length; at++) {
      if (names[at] !== name) continue;
      this.#at = at;
      return true;
    }
    return false;
  }

  /** An entry is about to leave the table. */
  forgetEntries(): void {
    this.#areEntriesValid = false;
  }

  /** An entry of the table that most likely has the name; -1 when none is known. */
  get entry(): number {
    return this.#areEntriesValid ? this.#likely[this.#at]! - 1 : -1;
  }

  get slot(): number {
    return this.#slots[this.#at]!;
  }

  get hash(): number {
    return this.#hashes[this.#at]!;
  }
}
