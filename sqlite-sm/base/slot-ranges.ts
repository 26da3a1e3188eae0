// Sets of hash slots, as ranges.

import { Buffer } from 'node:buffer';
import { parseInteger } from './integers.js';
import { slotCount } from './slot.js';

/** First and last slot, both included: 0 to `slotCount - 1`. */
export type SlotRange = readonly [first: number, last: number];

/** A slot counts once for each range that has it. */
export function countSlots(ranges: readonly SlotRange[]): number {
  return ranges.reduce((sum, [first, last]) => sum + last - first + 1, 0);
}

/** A byte for each slot: 1 when it is in one of the ranges. */
export function slotsIn(ranges: readonly SlotRange[]): Buffer {
  const isIn = Buffer.alloc(slotCount);
  for (const [first, last] of ranges) isIn.fill(1, first, last + 1);
  return isIn;
}

/** The opposite of `slotsIn`: ascending, with gaps between them. */
export function rangesOf(isIn: Uint8Array): SlotRange[] {
  const ranges: SlotRange[] = [];
  for (let first = isIn.indexOf(1); first !== -1;) {
    const end = isIn.indexOf(0, first);
    const last = (end === -1 ? slotCount : end) - 1;
    ranges.push([first, last]);
    first = isIn.indexOf(1, last + 1);
  }
  return ranges;
}

/**
 * Reads pairs of first and last slot, from an argument on; undefined when a pair makes no sense.
 */
export function parseSlots(args: readonly Buffer[], from: number): SlotRange[] | undefined {
  const ranges: SlotRange[] = [];
  for (let i = from; i < args.length; i += 2) {
    const first = parseSlot(args[i]);
    const last = parseSlot(args[i + 1]);
    if (first === undefined || last === undefined || first > last) return undefined;
    ranges.push([first, last]);
  }
  return ranges;
}

function parseSlot(text: Buffer | undefined): number | undefined {
  const slot = text === undefined ? undefined : Number(parseInteger(text) ?? -1);
  return slot !== undefined && slot >= 0 && slot < slotCount ? slot : undefined;
}
