// Offers the elements of a vector set to a search, as its graph names their places.

import type { Work } from '../../base/work.js';
import type { Nearest } from '../../types/vector-set/nearest.js';
import type { IndexedVectors } from '../../types/vector-set/view.js';
import type { Collector } from '../graph/search.js';

/** Unlike in a scan, each element misses the cache, and takes one or two microseconds. */
const elementsPerYield = 256;

export class SetCollector implements Collector {
  readonly #nearest: Nearest;
  readonly #rows: IndexedVectors;
  readonly #numberIn: (place: number) => number | undefined;
  #offered: number[] = [];
  #readCount = 0;

  /** `numberIn`: the element that the graph has for a place, unless the search scans that one. */
  constructor(
    nearest: Nearest,
    rows: IndexedVectors,
    numberIn: (place: number) => number | undefined,
  ) {
    this.#nearest = nearest;
    this.#rows = rows;
    this.#numberIn = numberIn;
  }

  get isFull(): boolean {
    return this.#nearest.count === this.#nearest.wanted.count;
  }

  get limit(): number {
    return this.#nearest.limit;
  }

  prefetch(places: Uint32Array): void {
    this.#rows.prefetchPlaces(places);
  }

  offer(place: number): boolean {
    const nearest = this.#nearest;
    const number = this.#numberIn(place);
    const element = number === undefined ? undefined : nearest.view.elementIn(place, number);
    if (element !== undefined) {
      this.#offered.push(element.number);
      nearest.offer(element);
    }
    return this.#shouldPause();
  }

  /** Offers those of these numbers that it has not offered yet. */
  *offerMissed(numbers: readonly number[]): Work {
    const nearest = this.#nearest;
    const offered = new Set(this.#offered);
    for (const number of numbers) {
      const element = offered.has(number) ? undefined : nearest.view.elementAt(number);
      if (element !== undefined) nearest.offer(element);
      if (this.#shouldPause()) yield;
    }
  }

  clear(): void {
    this.#offered = [];
    this.#nearest.clear();
  }

  #shouldPause(): boolean {
    return ++this.#readCount % elementsPerYield === 0 || this.#nearest.shouldPause();
  }
}
