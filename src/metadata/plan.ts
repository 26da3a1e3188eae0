// Plans the next steps: compares the map, which says what should be, with the reports of the
// leaders, which say what is. A pure function. Each step is small, can be repeated, and names the
// state from which it was computed.
//
//   placed, running ─▶ addLearner ─▶ promote
//   leaving, successors vote ─▶ remove ─▶ confirmGone ─▶ unplace
//
// Leaders are balanced only in a healthy cluster, so that a transfer never adds to a failure.

import { asMember, type GroupRecord, type PlacedReplica } from '../cluster/index.js';
import type { MetadataStep } from './changes.js';
import type { GroupReport, GroupStep } from './group-report.js';
import { levelOut } from './level-out.js';
import type { MetadataState } from './metadata-state.js';
import { levelThreads, type ThreadGroups } from './thread-leaders.js';

export interface Observed {
  /** The newest report of each group, by its number. */
  readonly reports: ReadonlyMap<number, GroupReport>;
  /** Whether the server with this number is connected to the leader of the metadata group. */
  readonly isUp: (serverNumber: number) => boolean;
  /** Whether the server is below `min-free-disk`, so that it refuses writes as a leader. */
  readonly isDiskLow?: (serverNumber: number) => boolean;
  readonly threadGroups?: (serverNumber: number) => ThreadGroups;
  /** Whether the archive no longer needs this empty group. The first question begins a wait. */
  readonly mayRemove?: ((group: number) => boolean) | undefined;
}

/** The steps for the groups, at most one for each. */
export function planGroupSteps({ map }: MetadataState, { reports }: Observed): GroupStep[] {
  return map.groups.flatMap((record) => {
    const report = reports.get(record.group);
    const step = report === undefined ? undefined : groupStep(record, report);
    return step === undefined ? [] : [step];
  });
}

function groupStep({ group, replicas }: GroupRecord, report: GroupReport): GroupStep | undefined {
  const { voters, learners, current, unfit = [], membershipIndex: expectedIndex } = report;
  const isIn = ({ replicaId }: PlacedReplica): boolean =>
    voters.includes(replicaId) || learners.includes(replicaId);
  const staying = replicas.filter(({ role }) => role !== 'leaving');
  const missing = staying.find((replica) => replica.isBorn && !isIn(replica));
  if (missing !== undefined) {
    return { group, kind: 'addLearner', member: asMember(missing), expectedIndex };
  }
  const ready = staying.find(
    ({ replicaId, role }) =>
      role === 'voter' &&
      learners.includes(replicaId) &&
      current.includes(replicaId) &&
      !unfit.some((learner) => learner.replicaId === replicaId),
  );
  if (ready !== undefined) {
    return { group, kind: 'promote', replicaId: ready.replicaId, expectedIndex };
  }
  const areSuccessorsThere = staying.every(
    ({ replicaId, role }) => role === 'learner' || voters.includes(replicaId),
  );
  const stayingIds = staying.map(({ replicaId }) => replicaId);
  // This includes replicas that are not in the map any more: a delayed step may have added one
  // again.
  const leaving = [...learners, ...(areSuccessorsThere ? voters : [])].filter(
    (replicaId) => !stayingIds.includes(replicaId),
  );
  // Remove dead replicas first, because a majority of the remaining ones must be alive.
  const surplus = leaving.find((replicaId) => !current.includes(replicaId)) ?? leaving[0];
  if (surplus !== undefined) return { group, kind: 'remove', replicaId: surplus, expectedIndex };
  const gone = replicas.find((replica) => replica.role === 'leaving' && !isIn(replica));
  return gone === undefined ? undefined : { group, kind: 'confirmGone', replicaId: gone.replicaId };
}

/** Moves leaderships from servers that are low on disk space to voters that can take writes. */
export function planHandovers(
  { map }: MetadataState,
  { reports, isUp, isDiskLow }: Observed,
): GroupStep[] {
  if (!map.servers.some(({ serverNumber }) => isDiskLow?.(serverNumber))) return [];
  return map.groups.flatMap(({ group, replicas }): GroupStep[] => {
    const { leaderId, voters = [], current = [] } = reports.get(group) ?? {};
    const leader = replicas.find(({ replicaId }) => replicaId === leaderId);
    if (leader === undefined || !isDiskLow?.(leader.serverNumber)) return [];
    const fit = replicas
      .filter(({ serverNumber }) => isUp(serverNumber) && !isDiskLow(serverNumber))
      .filter(({ role, replicaId }) => role === 'voter' && voters.includes(replicaId))
      .filter(({ replicaId }) => current.includes(replicaId));
    if (fit.length === 0) return [];
    return [{ group, kind: 'transferLeadership', replicaId: fit[group % fit.length]!.replicaId }];
  });
}

/** Servers that are being removed and have no replicas left. */
export function planDrops(
  { map, leavingServers }: MetadataState,
  isMetadataMember: (replicaId: string) => boolean,
): MetadataStep[] {
  if (leavingServers.length === 0) return [];
  const used = new Set(
    map.groups.flatMap(({ replicas }) => replicas.map(({ serverNumber }) => serverNumber)),
  );
  return map.servers
    .filter(
      ({ serverNumber, directoryReplicaId }) =>
        leavingServers.includes(serverNumber) &&
        !used.has(serverNumber) &&
        !isMetadataMember(directoryReplicaId),
    )
    .map(({ serverNumber }) => ({ kind: 'dropServer', serverNumber }));
}

/**
 * Every server is connected, and every group has a leader and all its replicas, and none of them
 * lags.
 */
export function isSound({ map }: MetadataState, { reports, isUp }: Observed): boolean {
  return (
    map.servers.every(({ serverNumber }) => isUp(serverNumber)) &&
    map.groups.every(({ group, replicas }) => {
      const report = reports.get(group);
      return (
        report !== undefined &&
        report.voters.length + report.learners.length === replicas.length &&
        replicas.every(({ replicaId }) => report.current.includes(replicaId))
      );
    })
  );
}

/** The number of groups that may change at once without a noticeable effect on the cluster. */
export function groupsAtOnce({ map }: MetadataState): number {
  return Math.max(4, Math.ceil(map.groups.length / 100));
}

/**
 * Transfers after which each server leads as many groups as any other, or one more, as far as the
 * places of replicas allow it. Once that holds, they do the same for the threads of each server.
 */
export function planTransfers(state: MetadataState, observed: Observed): GroupStep[] {
  const { reports, isDiskLow, threadGroups = () => [] } = observed;
  const { map } = state;
  const loads = new Map<number, GroupRecord[]>(
    map.servers.map(({ serverNumber }) => [serverNumber, []]),
  );
  for (const record of map.groups) {
    const leaderId = reports.get(record.group)?.leaderId;
    const leader = record.replicas.find(({ replicaId }) => replicaId === leaderId);
    if (leader !== undefined) loads.get(leader.serverNumber)?.push(record);
  }
  function* targetsOf({ replicas }: GroupRecord): Iterable<number> {
    for (const { role, serverNumber } of replicas) {
      if (role === 'voter' && !isDiskLow?.(serverNumber)) yield serverNumber;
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
