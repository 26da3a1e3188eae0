// The plan of `holt cluster scale`: a pure function of what the cluster has reported.

import assert from 'node:assert/strict';
import { type SlotRange, slotCount } from '../../../sqlite-sm/internal.js';
import {
  type ClusterStatus,
  groupsBySlot,
  type Preview,
  type ServerCapacity,
  type SlotGroups,
  slotsByGroup,
} from '../../metadata/index.js';
import { inMebibytes } from '../../tooling/progress.js';
import { groupWeights, type SlotWeights, totalOf } from './balance.js';
import type { GroupChoice } from './groups.js';
import { type SlotChoice, slotsByBytes, slotsByLoad, sumOf } from './slots.js';

export interface PlanInput {
  readonly by: 'slots' | 'bytes' | 'load';
  readonly status: Pick<ClusterStatus, 'groups'>;
  /** The servers that are to have replicas, by their numbers. */
  readonly capacities: ReadonlyMap<number, ServerCapacity>;
  readonly removedServers: readonly number[];
  readonly choice: GroupChoice;
  /** The cluster's own plan for this choice, with the same number of slots in each group. */
  readonly preview: Preview;
  readonly bytes: SlotWeights;
  /** The load in consecutive periods. Empty unless `by` is `load`. */
  readonly periods: readonly SlotWeights[];
}

export interface GroupShare {
  readonly group: number;
  readonly servers: readonly number[];
  readonly slotCount: number;
  readonly bytes: number;
  /** From 0 to 1. Left out if no load was measured. */
  readonly loadShare?: number;
}

/** The structure that `--json` prints. */
export interface ScalePlan {
  readonly by: PlanInput['by'];
  readonly before: readonly GroupShare[];
  readonly after: readonly GroupShare[];
  readonly removedServers: readonly number[];
  /** The slots that each group receives. */
  readonly slots: readonly { readonly to: number; readonly slots: readonly SlotRange[] }[];
  readonly movedSlots: { readonly count: number; readonly bytes: number };
  readonly movedReplicas: { readonly count: number; readonly bytes: number };
  readonly notes: readonly string[];
  /** Reasons why the plan cannot be carried out. */
  readonly obstacles: readonly string[];
}

/** A replica has its data on disk up to three times: `live.db`, a snapshot and the next one. */
const copiesOnDisk = 3;

export function makePlan(input: PlanInput): ScalePlan {
  const { by, status, choice, preview, bytes, removedServers } = input;
  const owners = groupsBySlot(status.groups);
  const places = new Map(
    status.groups.map(({ group, replicas }) => [group, replicas.map(({ server }) => server)]),
  );
  const before = sharesOf(places, owners, input);
  for (const group of choice.removed) places.delete(group);
  for (const { group, from, to } of preview.replicas) {
    const others = (places.get(group) ?? []).filter((server) => server !== from);
    places.set(group, to === null ? others : [...others, to]);
  }
  const chosen = chooseSlots(owners, [...places.keys()], input);
  const after = sharesOf(places, chosen.owners, input);
  // For each slot, the group that it moves to, or 0 if it stays.
  const targets = chosen.owners.map((group, slot) => (group === owners[slot] ? 0 : group));
  const movedBytes = bytes.filter((_, slot) => targets[slot] !== 0);
  // One share for each replica that is copied. The replicas of new groups have nothing to copy.
  const copied = preview.replicas.flatMap(({ group }) =>
    before.filter((share) => share.group === group),
  );
  const space = checkSpace(input.capacities, before, after);
  return {
    by,
    before,
    after,
    removedServers,
    slots: [...slotsByGroup(targets)].map(([to, slots]) => ({ to, slots })),
    movedSlots: { count: movedBytes.length, bytes: totalOf(movedBytes) },
    movedReplicas: { count: copied.length, bytes: bytesOf(copied) },
    notes: [...choice.notes, ...chosen.notes, ...space.notes],
    obstacles: space.obstacles,
  };
}

export function isEmpty({ before, after, removedServers, movedSlots, movedReplicas }: ScalePlan) {
  const changes = removedServers.length + movedSlots.count + movedReplicas.count;
  return changes === 0 && before.length === after.length;
}

/** Whether one group has all slots now, and several will share them, at least while they move. */
export function dividesKeyspace({ before, movedSlots }: ScalePlan): boolean {
  return movedSlots.count > 0 && before.some((share) => share.slotCount === slotCount);
}

function chooseSlots(
  owners: SlotGroups,
  groups: readonly number[],
  { by, preview, bytes, periods }: PlanInput,
): SlotChoice {
  if (by === 'bytes') return slotsByBytes(owners, groups, bytes);
  if (by === 'load') return slotsByLoad(owners, groups, bytes, periods);
  const targets = groupsBySlot(preview.slots.map(({ to, slots }) => ({ group: to, slots })));
  return { owners: owners.map((group, slot) => targets[slot] || group), notes: [] };
}

/** `places`: the servers of each group. */
function sharesOf(
  places: ReadonlyMap<number, readonly number[]>,
  owners: SlotGroups,
  { bytes, periods }: PlanInput,
): GroupShare[] {
  const load = sumOf([new Float64Array(slotCount), ...periods]);
  const totalLoad = totalOf(load);
  const counts = groupWeights(owners, new Float64Array(slotCount).fill(1));
  const sizes = groupWeights(owners, bytes);
  const loads = groupWeights(owners, load);
  return [...places].map(([group, servers]) => ({
    group,
    servers: servers.toSorted((a, b) => a - b),
    slotCount: counts.get(group) ?? 0,
    bytes: sizes.get(group) ?? 0,
    ...(totalLoad > 0 && { loadShare: (loads.get(group) ?? 0) / totalLoad }),
  }));
}

function bytesOf(shares: readonly GroupShare[]): number {
  return shares.reduce((sum, { bytes }) => sum + bytes, 0);
}

/** For each server that gets data, how many bytes its growing replicas gain. */
function gainsOf(before: readonly GroupShare[], after: readonly GroupShare[]) {
  const gains = new Map<number, number>();
  for (const { group, servers, bytes } of after) {
    const old = before.find((each) => each.group === group);
    for (const server of servers) {
      // A replica that moves may be copied before slots have left its group.
      const peak = Math.max(bytes, old?.bytes ?? 0);
      const gain = peak - (old?.servers.includes(server) ? old.bytes : 0);
      if (gain > 0) gains.set(server, (gains.get(server) ?? 0) + gain);
    }
  }
  return gains;
}

function checkSpace(
  capacities: PlanInput['capacities'],
  before: readonly GroupShare[],
  after: readonly GroupShare[],
): Pick<ScalePlan, 'notes' | 'obstacles'> {
  const notes: string[] = [];
  const obstacles: string[] = [];
  for (const [server, gain] of gainsOf(before, after)) {
    const capacity = capacities.get(server);
    assert(capacity !== undefined, 'The capacity of each server that gets data is known');
    const { dataBytes, maxmemory, evicts, diskBytes } = capacity;
    const isHere = ({ servers }: GroupShare): boolean => servers.includes(server);
    const finalBytes = dataBytes + bytesOf(after.filter(isHere)) - bytesOf(before.filter(isHere));
    // A replica that moves here may arrive with its present size, before slots have left its group.
    let peakBytes = finalBytes;
    for (const { group, bytes } of after.filter(isHere)) {
      const copied = before.find((old) => old.group === group && !isHere(old));
      peakBytes += Math.max(0, (copied?.bytes ?? 0) - bytes);
    }
    if (maxmemory > 0 && peakBytes > maxmemory) {
      const [amount, remedy] =
        finalBytes > maxmemory
          ? [`${inMebibytes(finalBytes)} MiB of data`, 'use more servers']
          : [
              `up to ${inMebibytes(peakBytes)} MiB of data while replicas move`,
              'first make the groups smaller with `holt cluster add-group`',
            ];
      const limit = `its maxmemory is ${inMebibytes(maxmemory)} MiB`;
      const text = `Server ${server} would have ${amount}, and ${limit}.`;
      if (evicts) notes.push(`${text} Keys will be evicted.`);
      else obstacles.push(`${text} Raise it, or ${remedy}.`);
    }
    // The files of a replica do not shrink when slots leave it, so only gains count.
    if (diskBytes !== undefined && copiesOnDisk * gain > diskBytes) {
      obstacles.push(
        `Server ${server} needs ${inMebibytes(copiesOnDisk * gain)} MiB of disk space, and has ` +
          `${inMebibytes(Math.max(0, diskBytes))} MiB above min-free-disk. ` +
          'Free some, or use more servers.',
      );
    }
  }
  return { notes, obstacles };
}
