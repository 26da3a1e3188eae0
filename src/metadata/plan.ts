// Plans the next steps: compares the map, which says what should be, with the reports of the
// leaders, which say what is. A pure function. Each step is small, can be repeated, and names the
// state from which it was computed.
//
//   placed, running ─▶ addLearner ─▶ promote
//   leaving, successors vote ─▶ remove ─▶ confirmGone ─▶ unplace

import { asMember, type GroupRecord, type PlacedReplica } from '../cluster/index.js';
import type { MetadataStep } from './changes.js';
import type { GroupReport, GroupStep } from './group-report.js';
import type { MetadataState } from './metadata-state.js';
import type { ThreadGroups } from './thread-leaders.js';

export interface Observed {
  /** The newest report of each group, by its number. */
  readonly reports: ReadonlyMap<number, GroupReport>;
  /** Whether the server with this number is connected to the leader of the metadata group. */
  readonly isUp: (serverNumber: number) => boolean;
  /** Whether the server is below `min-free-disk`, so that it refuses writes as a leader. */
  readonly isDiskLow?: (serverNumber: number) => boolean;
  /** False if the server has an ailment, has only just connected, or keeps losing leaderships. */
  readonly mayLead?: (serverNumber: number) => boolean;
  /** Whether the server is in the zone where leaders should be. */
  readonly isPreferred?: (serverNumber: number) => boolean;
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
