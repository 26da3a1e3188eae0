// The running totals of a list of sizes. Changes at both ends of the list are cheap.

import { lowerBound } from '../../base/lower-bound.js';

export class PrefixSums {
  total = 0;
  /** The sum before each item, plus an offset, so resizing the first item changes only one. */
  #starts: number[] = [];

  before(at: number): number {
    return at < this.#starts.length ? this.#starts[at]! - this.#starts[0]! : this.total;
  }

  /** The item that covers this offset, or the number of items. */
  find(offset: number): number {
    const starts = this.#starts;
    if (offset >= this.total) return starts.length;
    return lowerBound(starts.length, (at) => starts[at]! - starts[0]! <= offset) - 1;
  }

  push(size: number): void {
    this.#starts.push((this.#starts[0] ?? 0) + this.total);
    this.total += size;
  }

  /** The sum before this item and all later ones grows. */
  shift(from: number, change: number): void {
    const starts = this.#starts;
    this.total += change;
    if (2 * from < starts.length) for (let at = 0; at < from; at++) starts[at]! -= change;
    else for (let at = from; at < starts.length; at++) starts[at]! += change;
  }

  remove(at: number, count: number): void {
    const size = this.before(at + count) - this.before(at);
    this.#starts.splice(at, count);
    this.shift(at, -size);
  }

  insert(at: number, sizes: readonly number[]): void {
    let start = this.before(at);
    const added = sizes.reduce((sum, size) => sum + size, 0);
    this.shift(at, added);
    start += (this.#starts[0] ?? 0) - (at === 0 ? added : 0);
    const starts: number[] = [];
    for (const size of sizes) {
      starts.push(start);
      start += size;
    }
    this.#starts = withInserted(this.#starts, at, starts);
  }
}

/** There may be more items than a call can have arguments. */
export function withInserted<Item>(list: Item[], at: number, items: readonly Item[]): Item[] {
  if (items.length > 1000) return list.slice(0, at).concat(items, list.slice(at));
  list.splice(at, 0, ...items);
  return list;
}
