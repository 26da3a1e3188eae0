// The hash slots that the group owns. Only this decides whether the group may serve a key; the
// cluster's map, which other servers have, may be outdated.
//
// A new group owns no slots.

import { Buffer } from 'node:buffer';
import { slotCount } from '../../base/slot.js';
import { rangesOf, type SlotRange, slotsIn } from '../../base/slot-ranges.js';
import type { Undo } from '../../memory/undo.js';

export class OwnedSlots {
  readonly #undo: Undo;
  #ranges: readonly SlotRange[] = [];
  /** A byte for each slot: 1 when it is owned. */
  #isOwned: Uint8Array = Buffer.alloc(slotCount);

  constructor(undo: Undo) {
    this.#undo = undo;
  }

  /** Ascending, with gaps between them. */
  get ranges(): readonly SlotRange[] {
    return this.#ranges;
  }

  /** There are no other groups: none at all, or none with slots. */
  get isAlone(): boolean {
    const [first, ...others] = this.#ranges;
    if (first === undefined) return true;
    return others.length === 0 && first[0] === 0 && first[1] === slotCount - 1;
  }

  has(slot: number): boolean {
    return this.#isOwned[slot] === 1;
  }

  /** From now on the group owns exactly these slots, given in any order. */
  replace(ranges: readonly SlotRange[]): void {
    const before = this.#ranges;
    this.#undo.pushUndo(() => this.load(before));
    this.load(ranges);
  }

  /** As the file has them. */
  load(ranges: readonly SlotRange[]): void {
    this.#isOwned = slotsIn(ranges);
    this.#ranges = rangesOf(this.#isOwned);
  }
}
