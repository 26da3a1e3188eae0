// Decides which group gets which slots, and whether moving them pays: pure functions.

import assert from 'node:assert/strict';
import { firstSingleShardDatabase, singleShardSlot } from '../../../sqlite-sm/internal.js';
import type { SlotGroups } from '../../metadata/index.js';
import { balance, dominantSlot, isWorthMoving, type SlotWeights, totalOf } from './balance.js';

export interface SlotChoice {
  readonly owners: SlotGroups;
  readonly notes: readonly string[];
}

/** What a slot weighs without keys, so that a nearly empty cluster is divided by slots. */
const emptySlotBytes = 1;

/** `groups`: the groups after the change. */
export function slotsByBytes(
  owners: SlotGroups,
  groups: readonly number[],
  bytes: SlotWeights,
): SlotChoice {
  const weights = bytes.map((each) => each + emptySlotBytes);
  const balanced = balance(owners, groups, weights);
  // If groups are added or removed, slots have to move however little the balance improves.
  const shouldMove = !areOwners(groups, owners) || isWorthMoving(owners, balanced, weights);
  return { owners: shouldMove ? balanced : owners, notes: dominanceNotes(weights, groups, 'data') };
}

/**
 * `periods`: the load in consecutive periods. Slots move for the load only if a plan made from the
 * first period would have helped in each later one. Otherwise the load is shifting, and the plan
 * would be outdated by the time the slots have moved.
 */
export function slotsByLoad(
  present: SlotGroups,
  groups: readonly number[],
  bytes: SlotWeights,
  periods: readonly SlotWeights[],
): SlotChoice {
  // If groups are added or removed, the bytes are balanced first, so that a new group also gets its
  // share of the data that has no load.
  const owners = areOwners(groups, present) ? present : slotsByBytes(present, groups, bytes).owners;
  const load = sumOf(periods);
  if (totalOf(load) === 0) return { owners, notes: ['There was no load to measure.'] };
  const notes = dominanceNotes(load, groups, 'load');
  const balanced = balance(owners, groups, load);
  if (!isWorthMoving(owners, balanced, load)) return { owners, notes };
  const [first, ...later] = periods;
  assert(first !== undefined, 'The load was measured in at least one period');
  const trial = balance(owners, groups, first);
  if (later.every((period) => isWorthMoving(owners, trial, period))) {
    return { owners: balanced, notes };
  }
  const shifted =
    'The load shifted between slots while it was measured, so it is not balanced. ' +
    'A longer --measure averages over such shifts.';
  return { owners, notes: [...notes, shifted] };
}

export function sumOf(periods: readonly SlotWeights[]): SlotWeights {
  return periods.reduce((sum, period) => sum.map((weight, slot) => weight + period[slot]!));
}

/** Whether exactly these groups own slots. */
function areOwners(groups: readonly number[], owners: SlotGroups): boolean {
  const present = new Set(owners);
  return present.size === groups.length && groups.every((group) => present.has(group));
}

function dominanceNotes(
  weights: SlotWeights,
  groups: readonly number[],
  what: 'data' | 'load',
): string[] {
  const slot = dominantSlot(weights, groups.length);
  if (slot === undefined) return [];
  const percent = Math.round((100 * weights[slot]!) / totalOf(weights));
  return [
    `Slot ${slot} alone has ${percent} % of the ${what}. A slot cannot be divided, so ` +
      `${groups.length} groups cannot be balanced.\n${remedyFor(slot)}`,
  ];
}

function remedyFor(slot: number): string {
  for (let db = firstSingleShardDatabase; db < 2 * firstSingleShardDatabase; db += 1) {
    if (singleShardSlot(db) !== slot) continue;
    return `It holds all of database ${db}: spread that data over several databases.`;
  }
  return (
    'Spread its data over more keys or hash tags. ' +
    `\`CLUSTER GETKEYSINSLOT ${slot} 10\` at its group's leader lists some of its keys.`
  );
}
