// The items of one change feed that this group has committed, and that its stream may lack.
//
//   … delivered │ first │ first + 1 │ … │ last │ ◀─ append
//
// An item is a latin1 string (feeds/items.ts). A small buffer would keep a whole pool alive.

import assert from 'node:assert/strict';

/** The memory of a string in an array, besides its characters. */
const itemOverheadBytes = 32;

export class Outbox {
  /** The number of the oldest item. Numbers begin at 1. */
  first: number;
  byteLength = 0;
  #items: string[] = [];
  /** live.db has the items below this number. */
  #savedEnd: number;

  constructor(first = 1, saved: readonly string[] = []) {
    this.first = first;
    for (const item of saved) this.append(item);
    this.#savedEnd = this.last + 1;
  }

  get count(): number {
    return this.#items.length;
  }

  /** The number of the newest item, even if it has been removed; 0 before the first. */
  get last(): number {
    return this.first + this.count - 1;
  }

  at(number: number): string | undefined {
    return this.#items[number - this.first];
  }

  /** It cannot be undone, so it comes after everything that may fail. */
  append(item: string): void {
    this.#items.push(item);
    this.byteLength += itemOverheadBytes + item.length;
  }

  removeThrough(number: number): void {
    assert(number <= this.last, 'An item is acknowledged that was never made');
    if (number < this.first) return;
    for (const item of this.#items.splice(0, number + 1 - this.first)) {
      this.byteLength -= itemOverheadBytes + item.length;
    }
    this.first = number + 1;
  }

  /** The newest items, as far as no earlier call has returned them. */
  takeUnsaved(): string[] {
    const items = this.#items.slice(Math.max(0, this.#savedEnd - this.first));
    this.#savedEnd = this.last + 1;
    return items;
  }
}
