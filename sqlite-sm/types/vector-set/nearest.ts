// Collects the elements that are nearest to a query. Equal distances are ordered by name, so the
// result does not depend on the order in which elements are offered.

import type { Budget } from '../../base/budget.js';
import { compareName } from '../../base/bytes.js';
import type { Element } from '../../base/element.js';
import { vectorPrices } from '../../base/prices/types.js';
import type { Work } from '../../base/work.js';
import type { Filter } from './filter/filter.js';
import { QueryError } from './query-error.js';
import type { Query } from './vectors.js';
import type { VectorSetView } from './view.js';

export interface Wanted {
  readonly query: Query;
  readonly count: number;
  /** On the scale of `Query.distanceTo`. */
  readonly distanceMax: number;
  readonly filter: Filter | undefined;
  /** In addition to the steps of the filter. */
  readonly attributeByteSteps?: number;
  /** The number of an element that is left out. */
  readonly excluded: number | undefined;
}

export interface Hit {
  readonly element: Element;
  readonly distance: number;
}

/** Each hit has some objects on V8's heap. */
export const hitsMax = 100_000;
/** Half a millisecond. */
const stepsBetweenPauses = 50_000;

export class Nearest {
  readonly view: VectorSetView;
  readonly wanted: Wanted;
  readonly #budget: Pick<Budget, 'spend'>;
  readonly #distanceSteps: number;
  /** A binary heap with the farthest hit first. */
  readonly #hits: Hit[] = [];
  #stepsUntilPause = stepsBetweenPauses;

  constructor(view: VectorSetView, wanted: Wanted, budget: Pick<Budget, 'spend'>) {
    this.view = view;
    this.wanted = wanted;
    this.#budget = budget;
    const { dimensions, quantization } = view.shape;
    const bytes = quantization === 'bin' ? 2 * dimensions : wanted.query.value.length;
    this.#distanceSteps =
      vectorPrices.distance + Math.ceil(bytes / vectorPrices.comparedBytesPerStep);
  }

  /** The hits so far. */
  get count(): number {
    return this.#hits.length;
  }

  /** No element that is farther away is a hit. Infinite while any may be. */
  get limit(): number {
    const { count, distanceMax } = this.wanted;
    if (this.#hits.length === count) return this.#hits[0]!.distance;
    return distanceMax < 2 ? distanceMax : Number.POSITIVE_INFINITY;
  }

  /** All elements may be offered again. */
  clear(): void {
    this.#hits.length = 0;
  }

  /** True once for every half millisecond of work. The caller yields then. */
  shouldPause(): boolean {
    if (this.#stepsUntilPause > 0) return false;
    this.#stepsUntilPause = stepsBetweenPauses;
    return true;
  }

  /** No element may be offered twice. Throws `QueryError`. */
  offer(element: Element): void {
    const { query, count, distanceMax, filter, excluded } = this.wanted;
    this.#pay(this.#distanceSteps);
    const distance = query.distanceTo(element.value!);
    const hits = this.#hits;
    const isFull = hits.length === count;
    if (distance > (isFull ? hits[0]!.distance : distanceMax) || element.number === excluded)
      return;
    const hit = { element, distance };
    if (isFull && this.#isFarther(hit, hits[0]!)) return;
    if (filter !== undefined) {
      const attributes = this.view.attributesOf(element);
      const isMatch = filter.matches(attributes);
      this.#pay(filter.steps + (this.wanted.attributeByteSteps ?? 0) * attributes.length);
      if (!isMatch) return;
    }
    if (isFull) return this.#replaceFirst(hit);
    if (hits.length === hitsMax)
      throw new QueryError(`VSIM cannot return more than ${hitsMax} elements`);
    this.#add(hit);
  }

  /** Offers all elements with this number or a higher one. */
  *scan(from: number): Work {
    let next: number | undefined = from;
    const onElement = (element: Element): boolean => {
      this.offer(element);
      if (this.shouldPause()) next = element.number + 1;
      return next === undefined;
    };
    for (;;) {
      const start: number = next;
      next = undefined;
      this.view.walk(start, onElement);
      if (next === undefined) return;
      yield;
    }
  }

  /** Returns the hits, the nearest first, and forgets them. */
  *take(): Work<Hit[]> {
    const hits = this.#hits;
    const sorted: Hit[] = [];
    while (hits.length > 0) {
      sorted.push(hits[0]!);
      const last = hits.pop()!;
      if (hits.length > 0) this.#replaceFirst(last);
      if (this.shouldPause()) yield;
    }
    return sorted.reverse();
  }

  #pay(steps: number): void {
    this.#budget.spend(steps);
    this.#stepsUntilPause -= steps;
  }

  #isFarther(a: Hit, b: Hit): boolean {
    this.#pay(vectorPrices.comparison);
    if (a.distance !== b.distance) return a.distance > b.distance;
    const { name } = a.element;
    this.#pay(
      vectorPrices.comparison + Math.floor(name.length / vectorPrices.comparedBytesPerStep),
    );
    return compareName(name, 0, name.length, b.element.name) > 0;
  }

  #add(hit: Hit): void {
    const hits = this.#hits;
    let at = hits.length;
    while (at > 0 && this.#isFarther(hit, hits[(at - 1) >>> 1]!)) {
      hits[at] = hits[(at - 1) >>> 1]!;
      at = (at - 1) >>> 1;
    }
    hits[at] = hit;
  }

  #replaceFirst(hit: Hit): void {
    const hits = this.#hits;
    let at = 0;
    for (let child = 1; child < hits.length; child = 2 * at + 1) {
      if (child + 1 < hits.length && this.#isFarther(hits[child + 1]!, hits[child]!)) child++;
      if (this.#isFarther(hit, hits[child]!)) break;
      hits[at] = hits[child]!;
      at = child;
    }
    hits[at] = hit;
  }
}
