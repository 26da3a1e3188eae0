// The replicas to which clients should not be sent, as the metadata group tells all servers.
//
// This affects only what clients are shown, never data. A server that gets no reports shows all
// replicas as healthy.

import type { ReplicaId } from '../../raft/internal.js';

/** The words of CLUSTER SHARDS. `loading`: the replica is reachable but lacks much of the log. */
export type Health = 'online' | 'loading' | 'fail';

/** Everything that is wrong at the moment. */
export interface ClusterProblems {
  /** Replicas that cannot be reached. */
  readonly failed: readonly ReplicaId[];
  /** Replicas that are reachable, but are far behind or do not take part yet. */
  readonly behind: readonly ReplicaId[];
  /** Groups without a leader. */
  readonly leaderless: readonly number[];
  /**
   * Groups that serve nobody, because all replicas wait at a record of their log that ends them.
   * Left out when there are none.
   */
  readonly held?: readonly number[];
  /** Groups whose replicas do not have the same data. Left out when there are none. */
  readonly differing?: readonly StateDifference[];
  /** Releases before 0.9.0 do not send it. */
  readonly redundancy?: Redundancy;
  /** Left out: there is no import. `stalled`: its importer is silent. */
  readonly importing?: 'running' | 'stalled' | 'failback';
}

export interface Redundancy {
  /** How many more servers may fail, whichever they are, without any group losing its majority. */
  readonly failuresTolerated: number;
  /** Groups with fewer healthy voters than they should have. */
  readonly degradedGroups: readonly number[];
}

/** As in "the cluster tolerates 1 server failure". */
export function toleranceText({ failuresTolerated: count }: Redundancy): string {
  if (count === 0) return 'cannot tolerate a server failure';
  return `tolerates ${count} server failure${count === 1 ? '' : 's'}`;
}

/** What to do when most servers do not answer. It has no final full stop. */
export const lostMajorityAdvice =
  'Start them, or repair the network: nothing that was acknowledged is lost. Only if they are ' +
  'gone for good, read about holt recover in docs/backup.md';

/**
 * Replicas of a group with different data. This must never happen, because they execute the same
 * log.
 */
export interface StateDifference {
  readonly group: number;
  /** The entry of the log after which it was found. */
  readonly index: number;
  /**
   * The replicas whose state differs from that of most. If most do not have the same state, all.
   */
  readonly replicaIds: readonly ReplicaId[];
}

/** Whether a majority of the group's `memberCount` replicas has other data than this one. */
export function isOutvoted(
  { differing = [] }: ClusterProblems,
  replicaId: ReplicaId,
  memberCount: number,
): boolean {
  return differing.some(
    ({ replicaIds }) => replicaIds.includes(replicaId) && 2 * replicaIds.length < memberCount,
  );
}

export const noProblems: ClusterProblems = Object.freeze({
  failed: [],
  behind: [],
  leaderless: [],
});
