// Plans `HOLT CLUSTER SCALE`: adds and removes groups, removes servers, rebalances the replicas and
// moves slots, all in one change. Unlike a sequence of these requests, it moves no slot and no
// replica twice, and copies no replica of a group that is about to be removed.

import { slotCount } from '../../sqlite-sm/internal.js';
import {
  type GroupRecord,
  type PlacedReplica,
  replicasPerServerMax,
  type ServerRecord,
} from '../cluster/index.js';
import type { MetadataStep } from './changes.js';
import { type MetadataState, openServers } from './metadata-state.js';
import { Placement } from './placement.js';
import { evenMoves } from './rebalance.js';
import type { GroupSlots } from './slot-plan.js';
import { evenSlots } from './slot-shares.js';

export interface ScaleRequest {
  readonly kind: 'scale';
  /** The revision of the map for which the operator has seen the plan. */
  readonly revision: number;
  /** For each new group, its number of replicas. */
  readonly addedGroups: readonly number[];
  readonly removedGroups: readonly number[];
  readonly removedServers: readonly number[];
  /** `even`: all groups get the same number of slots. */
  readonly slots: readonly GroupSlots[] | 'even';
}

/** The reply to `HOLT CLUSTER CAPACITY`. */
export interface ServerCapacity {
  /** The most threads that the server would start for its groups. */
  readonly threads: number;
  /** Keys and values of all its replicas. */
  readonly dataBytes: number;
  /** 0: no limit. */
  readonly maxmemory: number;
  /** Whether `maxmemory-policy` lets it evict any key. */
  readonly evicts: boolean;
  /** Free space above `min-free-disk`, which may be negative. Left out if it cannot be read. */
  readonly diskBytes?: number;
}

export const outdatedPlan = 'the cluster has changed since the plan was made';

const noPorts = `a server would have more than ${replicasPerServerMax} replicas`;

/** Returns the steps, or a sentence that says why it cannot be done. */
export function planScale(
  state: MetadataState,
  request: ScaleRequest,
  newReplicaId: () => string,
): MetadataStep[] | string {
  const { map, nextGroup, leavingGroups = [] } = state;
  const { revision, addedGroups, removedGroups, removedServers, slots } = request;
  if (revision !== map.revision) return outdatedPlan;
  const servers = openServers(state).filter((each) => !removedServers.includes(each.serverNumber));
  const leaving = [...leavingGroups, ...removedGroups];
  const kept = map.groups.filter(({ group }) => !leaving.includes(group));
  if (kept.length === 0) return 'at least one of the present groups has to stay';
  const added = addedGroups.map((count, at) => ({ group: nextGroup + at, count }));
  const layout = finalLayout(servers, kept, added, newReplicaId);
  if (typeof layout === 'string') return layout;
  const steps = replicaSteps(servers, map.groups, layout, newReplicaId);
  if (typeof steps === 'string') return steps;

  const newGroups = layout.filter(({ group }) => group >= nextGroup);
  const groups = [...map.groups, ...newGroups];
  const scaledState = { ...state, map: { ...map, groups }, leavingGroups: leaving };
  const plans = slots === 'even' ? evenSlots(scaledState) : slots;
  for (const { group, slots: ranges } of plans) {
    if (leaving.includes(group)) return `group ${group} is being removed`;
    if (ranges.some(([first, last]) => first > last || last >= slotCount)) {
      return `slots are 0 to ${slotCount - 1}, the first one first`;
    }
  }
  // A repeated command names servers that are already gone.
  const retiredServers = removedServers.filter((number) =>
    state.removedServers.every((each) => each.serverNumber !== number),
  );
  return [
    ...steps,
    ...removedGroups.map((group) => ({ kind: 'retireGroup', group }) as const),
    ...retiredServers.map((serverNumber) => ({ kind: 'retireServer', serverNumber }) as const),
    { kind: 'planSlots', plans },
  ];
}

/**
 * The groups after the change, or the reason why they cannot be placed. Each replica has its
 * present id and its final server. The ports in the result are not final: see `replicaSteps`.
 */
function finalLayout(
  servers: readonly ServerRecord[],
  kept: readonly GroupRecord[],
  added: readonly { readonly group: number; readonly count: number }[],
  newReplicaId: () => string,
): GroupRecord[] | string {
  const placement = new Placement(servers, kept);
  const open = new Set(servers.map(({ serverNumber }) => serverNumber));
  const place = (group: number, replica: Parameters<Placement['add']>[2]) => {
    const [server] = placement.fewest(group, 1);
    return server === undefined ? undefined : placement.add(group, server, replica);
  };
  const tooFew = (group: number, count: number): string =>
    `group ${group} needs ${count} servers for its replicas, and there would be ${servers.length}`;
  // New groups come first, so that `evenMoves` prefers their replicas, which have no data to copy.
  const groups: GroupRecord[] = [];
  for (const { group, count } of added) {
    if (count > servers.length) return tooFew(group, count);
    const replicas = Array.from({ length: count }, () =>
      place(group, { replicaId: newReplicaId(), role: 'voter', isFounder: true }),
    );
    if (!replicas.every((each) => each !== undefined)) return noPorts;
    groups.push({ group, slots: [], replicas });
  }
  for (const { group, slots, replicas: present } of kept) {
    const replicas = present.map((each) =>
      open.has(each.serverNumber) || each.role === 'leaving' ? each : place(group, each),
    );
    if (!replicas.every((each) => each !== undefined)) {
      return present.length > servers.length ? tooFew(group, present.length) : noPorts;
    }
    groups.push({ group, slots, replicas });
  }
  const targets = new Map(
    evenMoves(servers, groups).map(({ item, target }) => [item.replica, target]),
  );
  const moved = (replica: PlacedReplica): PlacedReplica => ({
    ...replica,
    serverNumber: targets.get(replica) ?? replica.serverNumber,
  });
  return groups.map((record) => ({ ...record, replicas: record.replicas.map(moved) }));
}

/**
 * The steps from the present groups to `layout`, or the reason why there are none. The ports are
 * chosen here, against all present groups. `finalLayout` ignores the groups that are removed, so it
 * may pick a port that one of their replicas uses until the removal is complete.
 */
function replicaSteps(
  servers: readonly ServerRecord[],
  present: readonly GroupRecord[],
  layout: readonly GroupRecord[],
  newReplicaId: () => string,
): MetadataStep[] | string {
  const placement = new Placement(servers, present);
  const known = new Set(present.map(({ group }) => group));
  const groups: GroupRecord[] = [];
  const moves: MetadataStep[] = [];
  for (const { group, replicas: wanted } of layout) {
    if (!known.has(group)) {
      const replicas = wanted.map((each) => placement.add(group, each.serverNumber, each));
      if (!replicas.every((each) => each !== undefined)) return noPorts;
      groups.push({ group, slots: [], replicas });
      continue;
    }
    for (const replica of wanted) {
      if (replica.role === 'leaving' || placement.has(replica.serverNumber, group)) continue;
      const steps = placement.move(group, replica, replica.serverNumber, newReplicaId());
      if (steps === undefined) return noPorts;
      moves.push(...steps);
    }
  }
  return groups.length === 0 ? moves : [{ kind: 'addGroups', groups }, ...moves];
}
