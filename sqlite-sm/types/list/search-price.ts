// The price of searching a long list for an element, as LPOS, LINSERT and LREM do.
//
// The list may be much larger than memory, so a search pays for the bytes that it passes as if they
// were cold. It must also end in time, and not only pay afterwards. Replicas report the bytes in
// different portions, so the budget is only compared on the way, and charged once.

import { type Budget, recordLimits } from '../../base/budget.js';
import { nodeBytesMax } from './list-segment.js';

/** A search passes so many bytes for the price of its elements alone. */
export const freeSearchBytes = 8 * 1024 * 1024;

export class SearchPrice {
  readonly #budget: Budget;
  #passedBytes = 0;
  #removedCount = 0;

  constructor(budget: Budget) {
    this.#budget = budget;
  }

  get #steps(): number {
    return this.#budget.prices.searchedListByte * Math.max(0, this.#passedBytes - freeSearchBytes);
  }

  /** The search has passed so many more bytes, and removed so many of their elements. */
  pass(byteLength: number, removedCount = 0): void {
    this.#passedBytes += byteLength;
    this.#removedCount += removedCount;
    if (this.#passedBytes <= freeSearchBytes) return;
    const steps = this.#steps;
    const { left } = this.#budget;
    if (steps === 0 || left.steps === Infinity) return;
    // Each node that has lost an element stays in memory until the next write-back.
    const changedBytes = Math.min(this.#passedBytes, nodeBytesMax * this.#removedCount);
    // Both limits leave the same budget, because replicas may reach them in either order.
    if (steps > left.steps || changedBytes > recordLimits.bytes) this.#budget.spend(left.steps + 1);
  }

  pay(): void {
    const steps = this.#steps;
    if (steps > 0) this.#budget.spend(steps);
  }
}
