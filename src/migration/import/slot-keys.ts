// Keys that select a hash slot, and with it a group.

import { keySlot, slotCount } from '../../../sqlite-sm/internal.js';

const keysOfSlots = new Array<string | undefined>(slotCount);
let triedCount = 0;

/** The lowest number whose digits are a key of the slot. */
export function keyOfSlot(slot: number): string {
  while (keysOfSlots[slot] === undefined) {
    const key = String(triedCount++);
    keysOfSlots[keySlot(Buffer.from(key))] ??= key;
  }
  return keysOfSlots[slot];
}
