// When a group that is being removed may go: no slot and no move may be left with it, in either
// direction, no event of a change feed, and no log that is still to be archived.

import { slotsIn } from '../../sqlite-sm/internal.js';
import type { GroupRecord } from '../cluster/index.js';
import type { MetadataStep } from './changes.js';
import type { MetadataState } from './metadata-state.js';
import type { Observed } from './plan.js';

export function planGroupDrops(state: MetadataState, observed: Observed): MetadataStep[] {
  const { map, leavingGroups = [] } = state;
  return map.groups
    .filter((record) => leavingGroups.includes(record.group) && mayGo(record, state, observed))
    .map(({ group }) => ({ kind: 'removeGroup', group }));
}

function mayGo(record: GroupRecord, state: MetadataState, observed: Observed): boolean {
  const { group, slots } = record;
  const { map, slotPlans = [] } = state;
  if (slots.length > 0 || slotPlans.some((plan) => plan.group === group)) return false;
  const others = map.groups.filter((each) => each !== record);
  return (
    isAtRest(record, others, observed) &&
    ownAll(others, observed) &&
    !others.some((other) => mayAsk(other, group, state, observed)) &&
    (observed.mayRemove?.(group) ?? true)
  );
}

/** It has given everything away. A group that has lost its majority cannot say so. */
function isAtRest(
  { group, replicas }: GroupRecord,
  others: readonly GroupRecord[],
  { reports, isUp }: Observed,
): boolean {
  const report = reports.get(group);
  if (report === undefined) {
    const voters = replicas.filter(({ role }) => role !== 'learner');
    const there = voters.filter(({ serverNumber }) => isUp(serverNumber));
    return there.length * 2 <= voters.length;
  }
  const { slots = [], openMoves = [], hasEvents } = report;
  if (hasEvents) return false;
  return slots.length === 0 && !others.some((other) => openMoves.includes(other.group));
}

/** While slots change hands they are with no leader, and may still arrive at the group. */
function ownAll(groups: readonly GroupRecord[], { reports }: Observed): boolean {
  const owned = slotsIn(groups.flatMap(({ group }) => reports.get(group)?.slots ?? []));
  const mapped = slotsIn(groups.flatMap(({ slots }) => slots));
  return mapped.every((isMapped, slot) => isMapped === 0 || owned[slot] === 1);
}

/**
 * The leader of a group from which slots have come asks what has become of them, until it is told.
 */
function mayAsk(
  { group: asking }: GroupRecord,
  group: number,
  { leavingGroups = [] }: MetadataState,
  { reports }: Observed,
): boolean {
  const report = reports.get(asking);
  if (report === undefined) return !leavingGroups.includes(asking);
  const { openMoves = [], slotTasks = [] } = report;
  return openMoves.includes(group) || slotTasks.some(({ target }) => target === group);
}
