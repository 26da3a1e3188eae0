// Plans where the groups are led: not on a server that is low on disk space, in the preferred zone
// if there is one, and otherwise evenly on all servers. These are pure functions, like `plan.ts`.

import type { GroupRecord, PlacedReplica } from '../cluster/index.js';
import type { GroupStep } from './group-report.js';
import { levelOut } from './level-out.js';
import type { MetadataState } from './metadata-state.js';
import { groupsAtOnce, type Observed } from './plan.js';
import { levelThreads } from './thread-leaders.js';

/** Moves leaderships from servers that are low on disk space to voters that can take writes. */
export function planHandovers({ map }: MetadataState, observed: Observed): GroupStep[] {
  const { isDiskLow } = observed;
  if (!map.servers.some(({ serverNumber }) => isDiskLow?.(serverNumber))) return [];
  return map.groups.flatMap((record) => {
    const leader = leaderOf(record, observed);
    if (leader === undefined || !isDiskLow?.(leader.serverNumber)) return [];
    const able = successorsOf(record, observed);
    const fit = able.filter(({ serverNumber }) => observed.mayLead?.(serverNumber) !== false);
    return transferToAny(record, fit.length > 0 ? fit : able);
  });
}

/**
 * Moves leaderships into the preferred zone. Unlike balancing, this does not wait for a healthy
 * cluster: the server that is down may be the one of that zone which led before.
 */
export function planZoneTransfers({ map }: MetadataState, observed: Observed): GroupStep[] {
  const { isPreferred } = observed;
  if (!map.servers.some(({ serverNumber }) => isPreferred?.(serverNumber))) return [];
  return map.groups.flatMap((record) => {
    const leader = leaderOf(record, observed);
    if (leader === undefined || isPreferred?.(leader.serverNumber)) return [];
    const inZone = successorsOf(record, observed).filter(
      ({ serverNumber }) => isPreferred?.(serverNumber) && mayGain(serverNumber, observed),
    );
    return transferToAny(record, inZone);
  });
}

/**
 * Transfers after which each server leads as many groups as any other, or one more, as far as the
 * places of replicas and the preferred zone allow it. Once that holds, they do the same for the
 * threads of each server.
 */
export function planTransfers(state: MetadataState, observed: Observed): GroupStep[] {
  const { isPreferred = () => false, threadGroups = () => [] } = observed;
  const { map } = state;
  const loads = new Map<number, GroupRecord[]>(
    map.servers.map(({ serverNumber }) => [serverNumber, []]),
  );
  /** The groups that are led in the preferred zone, and have to stay there. */
  const bound = new Set<GroupRecord>();
  for (const record of map.groups) {
    const leader = leaderOf(record, observed);
    if (leader === undefined) continue;
    loads.get(leader.serverNumber)?.push(record);
    if (isPreferred(leader.serverNumber)) bound.add(record);
  }
  function* targetsOf(record: GroupRecord): Iterable<number> {
    for (const { role, serverNumber } of record.replicas) {
      if (bound.has(record) && !isPreferred(serverNumber)) continue;
      if (role === 'voter' && mayGain(serverNumber, observed)) yield serverNumber;
    }
  }
  const movesMax = groupsAtOnce(state);
  const moves = levelOut(loads, targetsOf, undefined, movesMax);
  if (moves.length === 0) moves.push(...levelThreads(loads, targetsOf, threadGroups, movesMax));
  // A group may have been moved twice within the plan. Only its last target counts.
  const targets = new Map(moves.map(({ item, target }) => [item, target]));
  return [...targets].map(([{ group, replicas }, target]) => ({
    group,
    kind: 'transferLeadership',
    replicaId: replicas.find(({ serverNumber }) => serverNumber === target)!.replicaId,
  }));
}

/**
 * The voter of the metadata group in the preferred zone that should lead it instead of `self`.
 * Sentinel clients are sent to the server that leads that group.
 */
export function planMetadataLeader(
  { map, leavingServers }: MetadataState,
  observed: Observed,
  self: string,
  voters: readonly string[],
): { readonly serverNumber: number; readonly directoryReplicaId: string } | undefined {
  const preferred = map.servers.filter(({ serverNumber }) => observed.isPreferred?.(serverNumber));
  if (preferred.some(({ directoryReplicaId }) => directoryReplicaId === self)) return undefined;
  return preferred.find(
    ({ serverNumber, directoryReplicaId }) =>
      voters.includes(directoryReplicaId) &&
      !leavingServers.includes(serverNumber) &&
      mayGain(serverNumber, observed),
  );
}

function mayGain(serverNumber: number, { isDiskLow, mayLead }: Observed): boolean {
  return !isDiskLow?.(serverNumber) && mayLead?.(serverNumber) !== false;
}

function leaderOf(
  { group, replicas }: GroupRecord,
  { reports }: Observed,
): PlacedReplica | undefined {
  const leaderId = reports.get(group)?.leaderId;
  return replicas.find(({ replicaId }) => replicaId === leaderId);
}

/** The voters that could take writes at once. */
function successorsOf({ group, replicas }: GroupRecord, observed: Observed): PlacedReplica[] {
  const { reports, isUp, isDiskLow } = observed;
  const { voters = [], current = [] } = reports.get(group) ?? {};
  return replicas
    .filter(({ serverNumber }) => isUp(serverNumber) && !isDiskLow?.(serverNumber))
    .filter(({ role, replicaId }) => role === 'voter' && voters.includes(replicaId))
    .filter(({ replicaId }) => current.includes(replicaId));
}

/** Different groups choose different replicas. */
function transferToAny({ group }: GroupRecord, targets: readonly PlacedReplica[]): GroupStep[] {
  if (targets.length === 0) return [];
  const { replicaId } = targets[group % targets.length]!;
  return [{ group, kind: 'transferLeadership', replicaId }];
}
