// Bounds the memory of cold collections that are read without a pause, as by a script.
//
// Nothing is evicted while a command runs. So only the first collections that it reads return to
// their keys, and the others go through a small LRU cache. A price cannot depend on what is in
// memory, so the time is bounded here too: a collection that was loaded several times stays.

import type { Buffer } from 'node:buffer';
import type { Large } from '../../memory/large-values.js';

/** Only tests change them. */
export const loadLimits = {
  admittedBytes: 16 * 1024 * 1024,
  cachedBytes: 32 * 1024 * 1024,
  loadsOfEach: 4,
};
/** The objects of a cached collection on V8's heap. */
const objectBytes = 300;

export interface LoadedCollection {
  /** For its key. */
  readonly value: Buffer;
  readonly large: Large | undefined;
}

export class RecentLoads {
  /** By the number of the collection, in the order of their last use. All of them are cold. */
  readonly #cached = new Map<number, { loaded: LoadedCollection; byteLength: number }>();
  readonly #loadCounts = new Map<number, number>();
  #cachedBytes = 0;
  #admittedBytes = 0;

  get isEmpty(): boolean {
    return this.#loadCounts.size === 0;
  }

  get(number: number, byteLength: number, load: () => LoadedCollection): LoadedCollection {
    let cached = this.#cached.get(number);
    if (cached === undefined) {
      this.#loadCounts.set(number, (this.#loadCounts.get(number) ?? 0) + 1);
      cached = { loaded: load(), byteLength: byteLength + objectBytes };
    }
    this.delete(number);
    if (this.#cachedBytes > loadLimits.cachedBytes) this.#shrink();
    this.#cached.set(number, cached);
    this.#cachedBytes += cached.byteLength;
    return cached.loaded;
  }

  /** Whether the collection that `get` has just returned goes back to its key. */
  admit(number: number): boolean {
    const { admittedBytes, loadsOfEach } = loadLimits;
    if (this.#admittedBytes >= admittedBytes) return this.#loadCounts.get(number)! >= loadsOfEach;
    this.#admittedBytes += this.#cached.get(number)!.byteLength;
    return true;
  }

  delete(number: number): void {
    this.#cachedBytes -= this.#cached.get(number)?.byteLength ?? 0;
    this.#cached.delete(number);
  }

  /** Eviction has its turn. */
  clear(): void {
    this.#cached.clear();
    this.#loadCounts.clear();
    this.#cachedBytes = 0;
    this.#admittedBytes = 0;
  }

  /** Many at once, because a new iterator first passes all that were deleted before. */
  #shrink(): void {
    for (const number of this.#cached.keys()) {
      if (this.#cachedBytes <= 0.75 * loadLimits.cachedBytes) return;
      this.delete(number);
    }
  }
}
