// Slots move while the groups are asked, so the slots of their answers decide whether these count.

import { type SlotRange, slotCount } from '../../sqlite-sm/internal.js';

/** Whether each slot is in exactly one of the answers. `slot`: only this one is needed. */
export function covers(answers: readonly (readonly SlotRange[])[], slot?: number): boolean {
  const ranges = answers.length === 1 ? answers[0]! : answers.flat().sort(([a], [b]) => a - b);
  if (slot !== undefined) {
    return ranges.filter(([first, last]) => first <= slot && slot <= last).length === 1;
  }
  let next = 0;
  for (const [first, last] of ranges) {
    if (first !== next) return false;
    next = last + 1;
  }
  return next === slotCount;
}
