import type { Work } from '../../base/work.js';

export type Compare<T> = (a: T, b: T) => number;

/** Few, because comparing two long strings takes many microseconds. */
const comparisonsPerSlice = 64;

/** A stable merge sort. It uses `items` as scratch space, so only the result is in order. */
export function* sortInSlices<T>(items: T[], compare: Compare<T>): Work<T[]> {
  const { length } = items;
  let source = items;
  let target = items.slice();
  let steps = 0;
  for (let width = 1; width < length; width *= 2) {
    for (let start = 0; start < length; start += 2 * width) {
      const middle = Math.min(start + width, length);
      const end = Math.min(middle + width, length);
      let left = start;
      let right = middle;
      for (let at = start; at < end; at++) {
        const takesLeft =
          right === end || (left < middle && compare(source[left]!, source[right]!) <= 0);
        target[at] = source[takesLeft ? left++ : right++]!;
        if (++steps % comparisonsPerSlice === 0) yield;
      }
    }
    [source, target] = [target, source];
  }
  return source;
}

/** Keeps the `count` items that sort first. `count` may be 0 or infinite. */
export class Best<T> {
  readonly #count: number;
  readonly #compare: Compare<T>;
  /** A binary heap with the worst item at its root. */
  readonly #heap: T[] = [];

  constructor(count: number, compare: Compare<T>) {
    this.#count = count;
    this.#compare = compare;
  }

  /** Defined once it has `count` items: the one that a better item would replace. */
  get worst(): T | undefined {
    return this.#heap.length < this.#count ? undefined : this.#heap[0];
  }

  /** In no order. */
  get items(): readonly T[] {
    return this.#heap;
  }

  offer(item: T): void {
    const heap = this.#heap;
    if (heap.length < this.#count) this.#append(item);
    else if (heap.length > 0 && this.#compare(item, heap[0]!) < 0) this.#replaceWorst(item);
  }

  /** The best item comes first. */
  sorted(): Work<T[]> {
    return sortInSlices(this.#heap.slice(), this.#compare);
  }

  #append(item: T): void {
    const heap = this.#heap;
    let at = heap.length;
    while (at > 0) {
      const parent = (at - 1) >>> 1;
      if (this.#compare(heap[parent]!, item) >= 0) break;
      heap[at] = heap[parent]!;
      at = parent;
    }
    heap[at] = item;
  }

  #replaceWorst(item: T): void {
    const heap = this.#heap;
    let at = 0;
    for (let child = 1; child < heap.length; child = 2 * at + 1) {
      if (child + 1 < heap.length && this.#compare(heap[child + 1]!, heap[child]!) > 0) child++;
      if (this.#compare(heap[child]!, item) <= 0) break;
      heap[at] = heap[child]!;
      at = child;
    }
    heap[at] = item;
  }
}
