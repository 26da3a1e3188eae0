// Which group has the keys of a slot, when the states of the groups are of different moments.
//
// As in the procedure itself, the group that gets the slots decides
// (docs/decisions/cluster.md#slot-moves): what a group owns counts more than what another has
// handed over. Where several have a slot, the last one has the highest counter, because
// `finish-move` raises it above that of the source.

import { slotCount } from '../../base/slot.js';
import type { SlotRange } from '../../base/slot-ranges.js';
import type { SnapshotSlots } from '../../keyspace/group-state/snapshot-state.js';

interface Group {
  readonly group: number;
  readonly at: SnapshotSlots;
}

/** For each slot the group that is to have it, or 0. */
export function holdersOf(groups: readonly Group[]): Uint16Array {
  const holders = new Uint16Array(slotCount);
  const byCounter = groups.toSorted((a, b) => counterOf(a) - counterOf(b));
  for (const { group, at } of byCounter) {
    for (const { slots } of at.moves?.outgoing ?? []) hold(holders, group, slots);
  }
  for (const { group, at } of byCounter) hold(holders, group, at.slots);
  return holders;
}

function hold(holders: Uint16Array, group: number, slots: readonly SlotRange[]): void {
  for (const [first, last] of slots) holders.fill(group, first, last + 1);
}

function counterOf({ at }: Group): number {
  return at.moves?.counter ?? 0;
}
