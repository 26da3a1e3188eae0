// Replicas that wait at a record of their log which has ended their process again and again, as
// their servers report them.

import type { ReplicaId } from '../../raft/internal.js';
import type { ClusterMap } from '../cluster/index.js';
import type { GroupReport } from './group-report.js';
import { leaveOutVersion } from './requests.js';

export interface HeldReplica {
  readonly group: number;
  readonly replicaId: ReplicaId;
  /** The entry of the log that it does not apply. */
  readonly index: number;
  /** The record: its 0-based number in the entry. Left out while that is not known. */
  readonly position?: number;
  readonly record?: RecordSummary;
}

export interface RecordSummary {
  /** The time of the entry by its leader's clock, as `--until` of `holt restore` takes it. */
  readonly storedAt: string;
  /** The commands, as MONITOR shows them; long ones are cut. */
  readonly text: string;
  readonly keys: readonly string[];
  /**
   * Where it comes from: `client`, `answered` when the client may have its reply already,
   * `internal` when the group needs it itself, or `unknown` when it is damaged.
   */
  readonly source: 'client' | 'answered' | 'internal' | 'unknown';
}

/** The groups in which no replica is beyond such a record. */
export function heldGroups({ groups }: ClusterMap, held: readonly HeldReplica[]): number[] {
  if (held.length === 0) return [];
  const ids = new Set(held.map(({ replicaId }) => replicaId));
  return groups
    .filter(({ replicas }) => replicas.every(({ replicaId }) => ids.has(replicaId)))
    .map(({ group }) => group);
}

export interface HeldFacts {
  /** On the servers that are connected. */
  readonly held: readonly HeldReplica[];
  readonly reports: ReadonlyMap<number, GroupReport>;
  /** The newest apply version that a server knows; undefined while it is not connected. */
  readonly knownVersion: (serverNumber: number) => number | undefined;
}

/**
 * The record that may be left out at this entry, or a sentence without a full stop that says why
 * none may. All voters have to wait there: one that is away may have executed it and answered its
 * client.
 */
export function recordToLeaveOut(
  { servers, groups }: ClusterMap,
  { held, reports, knownVersion }: HeldFacts,
  group: number,
  entry: number,
): Required<HeldReplica> | string {
  const placed = groups.find((each) => each.group === group);
  if (placed === undefined) return `there is no group ${group}`;
  const unfit = servers.find(
    ({ serverNumber }) => (knownVersion(serverNumber) ?? 0) < leaveOutVersion,
  );
  if (unfit !== undefined) {
    const { serverNumber } = unfit;
    return knownVersion(serverNumber) === undefined
      ? `server ${serverNumber} is not connected: start it, or remove it`
      : `the release of server ${serverNumber} cannot leave out records: upgrade the server`;
  }
  const voters = reports.get(group)?.voters;
  if (voters === undefined)
    return `group ${group} has no leader, and only the leader knows its voters: try again`;
  let found: Required<HeldReplica> | undefined;
  for (const { replicaId, serverNumber, role } of placed.replicas) {
    if (role === 'learner' && !voters.includes(replicaId)) continue;
    const replica = held.find((each) => each.replicaId === replicaId);
    if (replica?.index !== entry) {
      const rule = 'all voters have to wait there';
      return `server ${serverNumber} does not wait at entry ${entry}: ${rule}`;
    }
    if (!isNamed(replica) || (found !== undefined && replica.position !== found.position)) {
      return `the servers do not name the same record of entry ${entry}`;
    }
    found ??= replica;
  }
  const isComplete = voters.every((id) =>
    placed.replicas.some(({ replicaId }) => replicaId === id),
  );
  if (found === undefined || !isComplete) return `group ${group} is changing its voters: try again`;
  return whyNeeded(found.record) ?? found;
}

function isNamed(replica: HeldReplica): replica is Required<HeldReplica> {
  return replica.position !== undefined && replica.record !== undefined;
}

function whyNeeded({ source, text }: RecordSummary): string | undefined {
  switch (source) {
    case 'client':
      return undefined;
    case 'internal':
      return `the group itself needs ${text}`;
    case 'answered':
      return `the client may have been told that ${text} was done, so it has to be done`;
    default:
      return `it is ${text}, and a client may have been told that it was done`;
  }
}
