// Which slots are to move where: pure functions of the metadata.
//
// The map says who owns a slot, as the groups themselves report it, because clients are sent there.
// The plan says who is to own it. The leader of the owner is told its part of the plan and does the
// rest (src/group/slots/slot-mover.ts).

import { type SlotRange, slotCount } from '../../sqlite-sm/internal.js';
import { type GroupRecord, slotsByOwner } from '../cluster/index.js';
import type { GroupReport, SlotStep, SlotTask } from './group-report.js';
import type { MetadataState } from './metadata-state.js';

export interface GroupSlots {
  readonly group: number;
  readonly slots: readonly SlotRange[];
}

/** For each slot a group, or 0. */
export type SlotGroups = Uint16Array;

export function groupsBySlot(records: readonly GroupSlots[]): SlotGroups {
  const groups = new Uint16Array(slotCount);
  for (const { group, slots } of records) {
    for (const [first, last] of slots) groups.fill(group, first, last + 1);
  }
  return groups;
}

/** The ranges of each group that has any. With `slots`, as far as they are among these. */
export function slotsByGroup(
  groups: SlotGroups,
  slots?: readonly SlotRange[],
): ReadonlyMap<number, readonly SlotRange[]> {
  const ranges = slotsByOwner(groups, slots);
  ranges.delete(0);
  return ranges;
}

/**
 * Each slot has at most one plan, the last one. A plan that sends a slot back to its owner stays
 * until the owner's leader has confirmed it: the slot may be on its way, as planned before.
 */
export function withSlotPlans(state: MetadataState, added: readonly GroupSlots[]): MetadataState {
  const plans = groupsBySlot(state.slotPlans ?? []);
  const owners = groupsBySlot(state.map.groups);
  for (const [slot, group] of groupsBySlot(added).entries()) {
    const isAtHome = owners[slot] === group && plans[slot] === 0;
    if (group !== 0 && !isAtHome) plans[slot] = group;
  }
  return withPlans(state, plans);
}

function withPlans(state: MetadataState, plans: SlotGroups): MetadataState {
  const slotPlans = [...slotsByGroup(plans)]
    .map(([group, slots]) => ({ group, slots }))
    .sort((a, b) => a.group - b.group);
  if (JSON.stringify(slotPlans) === JSON.stringify(state.slotPlans)) return state;
  return { ...state, slotPlans };
}

export interface SlotMove {
  readonly from: number;
  readonly to: number;
  readonly slots: readonly SlotRange[];
}

/**
 * The moves that are planned, by the map: from which group to which one. A move from a group to
 * itself means that the group has yet to confirm that it keeps the slots.
 */
export function slotMoves({
  map,
  slotPlans = [],
}: Pick<MetadataState, 'map' | 'slotPlans'>): SlotMove[] {
  if (slotPlans.length === 0) return [];
  const plans = groupsBySlot(slotPlans);
  return map.groups.flatMap(({ group: from, slots: owned }) =>
    [...slotsByGroup(plans, owned)].map(([to, slots]) => ({ from, to, slots })),
  );
}

/** The groups own these slots now. */
export function withOwners(state: MetadataState, arrived: readonly GroupSlots[]): MetadataState {
  const owners = groupsBySlot(state.map.groups);
  const plans = groupsBySlot(state.slotPlans ?? []);
  for (const [slot, group] of groupsBySlot(arrived).entries()) {
    if (group === 0) continue;
    owners[slot] = group;
    if (plans[slot] === group) plans[slot] = 0;
  }
  const slotsOf = slotsByGroup(owners);
  const groups = state.map.groups.map((record): GroupRecord => {
    const own = slotsOf.get(record.group) ?? [];
    return String(own) === String(record.slots) ? record : { ...record, slots: own };
  });
  const isKnown = groups.every((record, at) => record === state.map.groups[at]);
  return withPlans(isKnown ? state : { ...state, map: { ...state.map, groups } }, plans);
}

type PlannedState = Pick<MetadataState, 'slotPlans' | 'areMovesPaused'>;

/** Returns what the leader of a group is to do, by its report. */
export function slotTasksOf({
  slotPlans = [],
  areMovesPaused,
}: PlannedState): (report: Pick<GroupReport, 'group' | 'slots'>) => SlotTask[] {
  if (areMovesPaused === true || slotPlans.length === 0) return () => [];
  const plans = groupsBySlot(slotPlans);
  return ({ group, slots = [] }) =>
    [...slotsByGroup(plans, slots)]
      .filter(([target]) => target !== group)
      .map(([target, planned]) => ({ target, slots: planned }))
      .sort((a, b) => a.target - b.target);
}

/** For leaders that do not have the tasks which the plan has for them. */
export function planSlotSteps(
  state: PlannedState,
  reports: ReadonlyMap<number, GroupReport>,
): SlotStep[] {
  if (state.slotPlans === undefined) return [];
  const tasksOf = slotTasksOf(state);
  return [...reports.values()].flatMap((report): SlotStep[] => {
    if (report.slots === undefined) return [];
    const tasks = tasksOf(report);
    return hasTasks(report, tasks) ? [] : [{ group: report.group, kind: 'moveSlots', tasks }];
  });
}

function hasTasks({ slotTasks: known = [] }: GroupReport, tasks: readonly SlotTask[]): boolean {
  return JSON.stringify(tasks) === JSON.stringify(known);
}

/**
 * The slots that groups own by their reports, where the map or the plan has to follow. While two of
 * them claim a slot, one of the reports is outdated, and the slot waits for the next.
 */
export function planOwners(
  state: PlannedState & Pick<MetadataState, 'map'>,
  reports: ReadonlyMap<number, GroupReport>,
): GroupSlots[] {
  const owners = groupsBySlot(state.map.groups);
  const plans = groupsBySlot(state.slotPlans ?? []);
  const claims = new Uint16Array(slotCount);
  const isDisputed = new Uint8Array(slotCount);
  for (const { group, slots = [] } of reports.values()) {
    for (const [first, last] of slots) {
      for (let slot = first; slot <= last; slot += 1) {
        if (claims[slot] !== 0) isDisputed[slot] = 1;
        claims[slot] = group;
      }
    }
  }
  // These leaders move nothing, and have no other plans: what their groups own stays there.
  const settled = new Set<number>();
  const tasksOf = slotTasksOf(state);
  for (const report of reports.values()) {
    const isAtRest = report.openMoves === undefined && hasTasks(report, tasksOf(report));
    if (isAtRest) settled.add(report.group);
  }
  const moved = claims.map((group, slot) => {
    // A slot without an owner is about to be taken for the first time.
    if (owners[slot] === 0 || isDisputed[slot] === 1) return 0;
    const hasArrived = group !== owners[slot] || (group === plans[slot] && settled.has(group));
    return hasArrived ? group : 0;
  });
  return [...slotsByGroup(moved)].map(([group, slots]) => ({ group, slots }));
}
