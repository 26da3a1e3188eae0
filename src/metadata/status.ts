// The state of the cluster for operators: what should be, beside what is.

import type { Ailment } from '../../raft/internal.js';
import type { SlotRange } from '../../sqlite-sm/internal.js';
import type { GroupRecord, PlacedReplica, Redundancy, StateDifference } from '../cluster/index.js';
import { earliestCommonMs } from '../cluster/index.js';
import type { GroupReport, LongLock, SlotProgress } from './group-report.js';
import { importingOf } from './group-report.js';
import type { HeldReplica } from './held-replicas.js';
import type { MetadataState } from './metadata-state.js';
import type { Observed } from './plan.js';
import { type SlotMove, slotMoves } from './slot-plan.js';

/** The structure that `holt cluster status --json` prints. */
export interface ClusterStatus {
  readonly clusterId: string;
  readonly revision: number;
  /** False: the metadata group has no leader, and this is what the asked server knows. */
  readonly isCurrent: boolean;
  /** The numbers of the servers whose replicas of the metadata group vote, the leader first. */
  readonly directory: readonly number[];
  readonly servers: readonly ServerStatus[];
  readonly groups: readonly GroupStatus[];
  /** Slots that are to move, or may have to. Left out when there are none. */
  readonly moves?: readonly SlotMoveStatus[];
  readonly areMovesPaused?: true;
  /** Servers connect to each other with encryption only. */
  readonly isEncrypted?: true;
  /** The number of voters that repair maintains in each group. Left out when repair is off. */
  readonly desiredReplicas?: number;
  /** Left out while the metadata group has no leader. */
  readonly redundancy?: Redundancy;
  /** Left out: there is no import. */
  readonly importing?: 'running' | 'stalled' | 'failback';
  /** How far back the leaders of all groups can go, as an ISO time. Left out if unknown. */
  readonly historyFrom?: string;
  /** The number of the asked server, if the cluster has removed it. The status is then outdated. */
  readonly removedServer?: number;
}

export interface SlotMoveStatus extends SlotMove {
  /** Left out before the leader of the group that has the slots has told. */
  readonly progress?: Omit<SlotProgress, 'target'>;
}

export interface ServerStatus {
  readonly server: number;
  /** With the base port. */
  readonly address: string;
  readonly zone?: string;
  /** `unknown`: the asked server cannot tell. */
  readonly state: 'up' | 'down' | 'leaving' | 'unknown';
  readonly replicas: number;
  /** The number of groups that it leads. */
  readonly leads: number;
  /**
   * The version of the program. Left out while the server is down. Servers of earlier releases do
   * not tell it.
   */
  readonly version?: string;
  /** It has no replicas, and gets none. */
  readonly isDrained?: true;
  /** It is below `min-free-disk`. */
  readonly isDiskLow?: true;
  /** Why it has handed its leaderships over, or would. It gets none meanwhile. */
  readonly ailment?: Ailment;
}

export interface GroupStatus {
  readonly group: number;
  readonly slots: readonly SlotRange[];
  /** The server number; null when no leader is known. */
  readonly leader: number | null;
  readonly replicas: readonly ReplicaStatus[];
  /** Left out when there are none. */
  readonly heldSlots?: readonly LongLock[];
  /** It is being removed, and first has to deliver events of change feeds. */
  readonly waitsForFeeds?: true;
}

export interface ReplicaStatus {
  readonly server: number;
  /** The address for clients. */
  readonly address: string;
  /**
   * `starting`: it has not taken part yet. `joining`: it does not have the role yet for which it
   * was placed. `behind`: it lacks entries, has still to apply them, or is not connected.
   * `leaving`: it is removed, or its group.
   */
  readonly state: 'leader' | 'voter' | 'learner' | 'starting' | 'joining' | 'behind' | 'leaving';
  /** Why a replica that is to vote cannot, until somebody does something about it. */
  readonly trouble?: string;
  /**
   * It votes and stores, and does not apply its log beyond this record, which has crashed its
   * process again and again.
   */
  readonly held?: Omit<HeldReplica, 'group' | 'replicaId'>;
  /** Its data is not that of most replicas of the group, as of this entry of the log. */
  readonly differsAt?: number;
}

export interface StatusFacts extends Observed {
  readonly state: Pick<
    MetadataState,
    'map' | 'leavingServers' | 'leavingGroups' | 'drainedServers' | 'slotPlans' | 'areMovesPaused'
  >;
  readonly isCurrent: boolean;
  readonly directory: readonly number[];
  readonly held: readonly HeldReplica[];
  /** Left out: none are known. */
  readonly differing?: readonly StateDifference[];
  readonly ailmentOf?: (serverNumber: number) => Ailment | undefined;
  /** The version of the program that the server runs, as far as it is known. */
  readonly versionOf: (serverNumber: number) => string | undefined;
  /** The leader of a group without a report; undefined when none is known. */
  readonly leaderIdOf: (group: number) => string | undefined;
}

export function clusterStatus(facts: StatusFacts): ClusterStatus {
  const { state, isCurrent, directory } = facts;
  const { drainedServers = [], areMovesPaused } = state;
  const moves = slotMoves(state).map((move) => moveStatus(move, facts));
  const { clusterId, revision, servers, isEncrypted, desiredReplicas = 0 } = state.map;
  const groups = state.map.groups.map((record) => groupStatus(record, facts));
  const counts = new Map(
    servers.map(({ serverNumber }) => [serverNumber, { replicas: 0, leads: 0 }]),
  );
  for (const { leader, replicas } of groups) {
    for (const { server } of replicas) {
      const count = counts.get(server);
      if (count === undefined) continue;
      count.replicas += 1;
      if (server === leader) count.leads += 1;
    }
  }
  const historyMs = earliestCommonMs(
    groups.map(({ group }) => facts.reports.get(group)?.historyStart),
  );
  return {
    clusterId,
    revision,
    isCurrent,
    directory,
    servers: servers.map(({ serverNumber, host, basePort, zone }) => ({
      server: serverNumber,
      address: `${host}:${basePort}`,
      ...(zone !== undefined && { zone }),
      state: serverState(serverNumber, facts),
      ...counts.get(serverNumber)!,
      ...versionOf(serverNumber, facts),
      ...(drainedServers.includes(serverNumber) && { isDrained: true }),
      ...(facts.isDiskLow?.(serverNumber) && { isDiskLow: true }),
      ...ailmentOf(serverNumber, facts),
    })),
    groups,
    ...(moves.length > 0 && { moves }),
    ...(areMovesPaused && { areMovesPaused }),
    ...importingOf(facts.reports.values()),
    ...(historyMs !== undefined && { historyFrom: new Date(historyMs).toISOString() }),
    ...(isEncrypted && { isEncrypted }),
    ...(desiredReplicas > 0 && { desiredReplicas }),
  };
}

function moveStatus(move: SlotMove, { reports }: StatusFacts): SlotMoveStatus {
  const told = reports.get(move.from)?.slotProgress?.find(({ target }) => target === move.to);
  if (told === undefined) return move;
  const { target, ...progress } = told;
  return { ...move, progress };
}

function versionOf(serverNumber: number, facts: StatusFacts): { readonly version?: string } {
  const version = facts.versionOf(serverNumber);
  return version === undefined ? {} : { version };
}

function ailmentOf(serverNumber: number, facts: StatusFacts): Pick<ServerStatus, 'ailment'> {
  const ailment = facts.ailmentOf?.(serverNumber);
  return ailment === undefined ? {} : { ailment };
}

function serverState(
  serverNumber: number,
  { state, isCurrent, isUp }: StatusFacts,
): ServerStatus['state'] {
  if (!isCurrent) return 'unknown';
  if (state.leavingServers.includes(serverNumber)) return 'leaving';
  return isUp(serverNumber) ? 'up' : 'down';
}

function groupStatus({ group, slots, replicas }: GroupRecord, facts: StatusFacts): GroupStatus {
  const report = facts.reports.get(group);
  const leaderId = report?.leaderId ?? facts.leaderIdOf(group);
  const isLost = ({ serverNumber }: PlacedReplica): boolean =>
    facts.isCurrent && !facts.isUp(serverNumber);
  const leader = replicas.find((replica) => replica.replicaId === leaderId && !isLost(replica));
  const isGroupLeaving = facts.state.leavingGroups?.includes(group) === true;
  const stateOf = (replica: PlacedReplica): ReplicaStatus['state'] => {
    // A replica that is leaving may lead until the others have taken over. The field `leader` shows
    // that.
    if (isGroupLeaving || replica.role === 'leaving') return 'leaving';
    if (replica === leader) return 'leader';
    return replica.isBorn && isLost(replica) ? 'behind' : replicaState(replica, report);
  };
  return {
    group,
    slots,
    leader: leader?.serverNumber ?? null,
    replicas: replicas.map((replica) => ({
      server: replica.serverNumber,
      address: `${replica.host}:${replica.clientPort}`,
      state: stateOf(replica),
      ...problemOf(replica, report, isLost(replica)),
      ...heldOf(replica, facts),
      ...differenceOf(replica, facts),
    })),
    ...(report?.heldSlots !== undefined && { heldSlots: report.heldSlots }),
    ...(isGroupLeaving && report?.hasEvents && { waitsForFeeds: true }),
  };
}

/** A release that is too old exits while it catches up, often before the leader has reported it. */
const downText =
  'it went down before its replica could vote: start it, or upgrade it if its log says that it ' +
  'does not know the apply version';

function problemOf(
  { replicaId, role, isBorn }: PlacedReplica,
  report: GroupReport | undefined,
  isLost: boolean,
): { readonly trouble?: string } {
  if (role !== 'voter' || report === undefined) return {};
  const unfit = report.unfit?.find((learner) => learner.replicaId === replicaId);
  if (unfit !== undefined) return { trouble: unfit.reason };
  return isBorn && isLost && !report.voters.includes(replicaId) ? { trouble: downText } : {};
}

function heldOf({ replicaId }: PlacedReplica, { held }: StatusFacts): Pick<ReplicaStatus, 'held'> {
  const found = held.find((replica) => replica.replicaId === replicaId);
  if (found === undefined) return {};
  const { group, replicaId: _, ...place } = found;
  return { held: place };
}

function differenceOf(
  { replicaId }: PlacedReplica,
  { differing = [] }: StatusFacts,
): Pick<ReplicaStatus, 'differsAt'> {
  const found = differing.find(({ replicaIds }) => replicaIds.includes(replicaId));
  return found === undefined ? {} : { differsAt: found.index };
}

function replicaState(
  { replicaId, role, isBorn }: PlacedReplica,
  report: GroupReport | undefined,
): ReplicaStatus['state'] {
  if (!isBorn) return 'starting';
  if (report === undefined) return role;
  const isThere =
    report.voters.includes(replicaId) ||
    (role === 'learner' && report.learners.includes(replicaId));
  if (!isThere) return 'joining';
  return report.current.includes(replicaId) ? role : 'behind';
}
