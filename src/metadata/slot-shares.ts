// How many slots each group is to have, and which: pure functions of the metadata.
//
// Every function returns plans for `withSlotPlans`. Slots that have to move anyway are given away
// first, and a slot that may stay with its owner does, so that as few as possible move.

import type { MetadataState } from './metadata-state.js';
import { type GroupSlots, groupsBySlot, type SlotGroups, slotsByGroup } from './slot-plan.js';

type SlotState = Pick<MetadataState, 'map' | 'slotPlans' | 'leavingGroups'>;

/** After these plans all groups have the same number of slots, or one more. */
export function evenSlots(state: SlotState): GroupSlots[] {
  const owners = groupsBySlot(state.map.groups);
  const sizes = sizesOf(owners, stayingGroups(state));
  const total = owners.reduce((sum, group) => sum + (group === 0 ? 0 : 1), 0);
  const share = Math.floor(total / sizes.size);
  // The groups with the most slots get one more each while there is a remainder.
  const sorted = [...sizes].sort(([, a], [, b]) => b - a);
  const wanted = sorted.map(([group], at) => [group, share + (at < total % sizes.size ? 1 : 0)]);
  return plansFor(state, owners, new Map(wanted as [number, number][]));
}

/** After these plans the group has its share of all slots, from the groups that have most. */
export function shareSlots(state: SlotState, group: number): GroupSlots[] {
  const planned = plannedOwners(state);
  const sizes = sizesOf(planned, stayingGroups(state));
  const total = [...sizes.values()].reduce((sum, size) => sum + size, 0);
  const share = Math.floor(total / sizes.size);
  const lacking = share - (sizes.get(group) as number);
  if (lacking <= 0) return [];
  sizes.delete(group);
  return plansFor(state, planned, levelled(sizes, -lacking).set(group, share));
}

/** After these plans the groups that are being removed have no slots, and the smallest get them. */
export function vacateGroups(state: SlotState): GroupSlots[] {
  const { leavingGroups = [] } = state;
  if (leavingGroups.length === 0) return [];
  const planned = plannedOwners(state);
  const leaving = [...sizesOf(planned, leavingGroups).values()];
  const count = leaving.reduce((sum, size) => sum + size, 0);
  if (count === 0) return [];
  return plansFor(state, planned, levelled(sizesOf(planned, stayingGroups(state)), count));
}

function stayingGroups({ map, leavingGroups = [] }: SlotState): number[] {
  return map.groups.map(({ group }) => group).filter((group) => !leavingGroups.includes(group));
}

/** The owner of each slot when all plans are carried out. */
function plannedOwners({ map, slotPlans = [] }: SlotState): SlotGroups {
  return groupsBySlot([...map.groups, ...slotPlans]);
}

function sizesOf(owners: SlotGroups, groups: readonly number[]): Map<number, number> {
  const sizes = new Map(groups.map((group) => [group, 0]));
  for (const group of owners) {
    const size = sizes.get(group);
    if (size !== undefined) sizes.set(group, size + 1);
  }
  return sizes;
}

/**
 * Raises the smallest sizes by `change` in all, as water fills a valley. A negative change lowers
 * the largest.
 */
function levelled(sizes: ReadonlyMap<number, number>, change: number): Map<number, number> {
  const direction = Math.sign(change);
  const sorted = [...sizes].sort(([, a], [, b]) => (a - b) * direction);
  let sum = change;
  let count = 0;
  for (const [, size] of sorted) {
    if (count > 0 && (size - sum / count) * direction >= 0) break;
    sum += size;
    count += 1;
  }
  const level = Math.floor(sum / count);
  return new Map(
    sorted.map(([group, size], at) => {
      return [group, at >= count ? size : level + (at < sum % count ? 1 : 0)];
    }),
  );
}

/** `before`: a group for each slot, from which the slots are taken. `wanted`: sizes of groups. */
function plansFor(
  state: SlotState,
  before: SlotGroups,
  wanted: ReadonlyMap<number, number>,
): GroupSlots[] {
  const owners = groupsBySlot(state.map.groups);
  const after = new Uint16Array(before.length);
  const space = new Map(wanted);
  const give = (slot: number, group: number): void => {
    const left = space.get(group) ?? 0;
    if (group === 0 || left === 0 || after[slot] !== 0) return;
    after[slot] = group;
    space.set(group, left - 1);
  };
  // Slots that a group has already are given to it first, and then those that were to come anyway.
  for (const [slot, group] of before.entries()) if (group === owners[slot]) give(slot, group);
  for (const [slot, group] of before.entries()) give(slot, group);
  for (const [slot, group] of before.entries()) if (group !== 0) give(slot, owners[slot] as number);
  const receivers = [...space].filter(([, left]) => left > 0).map(([group]) => group);
  for (const [slot, group] of before.entries()) {
    if (group === 0 || after[slot] !== 0) continue;
    while (space.get(receivers[0] as number) === 0) receivers.shift();
    give(slot, receivers[0] as number);
  }
  const planned = plannedOwners(state);
  const changed = after.map((group, slot) => (group === planned[slot] ? 0 : group));
  return [...slotsByGroup(changed)].map(([group, slots]) => ({ group, slots }));
}
