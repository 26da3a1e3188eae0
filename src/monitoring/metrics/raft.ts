// INFO raft and sqlite, which Redis does not have.

import { snapshotBytes } from '../../../raft/internal.js';
import type { ServerContext } from '../../frontend/index.js';
import type { MetricSection } from './metric.js';

function membershipOf({ topology: { isMember, voters, self } }: ServerContext): string {
  if (!isMember) return 'none';
  return voters.includes(self) ? 'voter' : 'learner';
}

/** A member that was just removed is still told so, and remains a peer until then. */
function roleOfPeer({ topology }: ServerContext, replicaId: string): string {
  const member = topology.find(replicaId);
  if (member === undefined) return 'removed';
  return topology.voters.includes(member) ? 'voter' : 'learner';
}

export interface MemberLag {
  readonly server: number;
  readonly isConnected: boolean;
  /** Committed entries that it lacks on its disk. */
  readonly lagEntries: number;
}

/** At the leader, the other members of its group. */
export function membersOf({ replica, topology }: ServerContext): readonly MemberLag[] {
  if (replica === undefined) return [];
  const { role, peers, commitIndex } = replica.raft();
  if (role !== 'leader') return [];
  return peers.flatMap(({ replicaId, isLinked: isConnected, matchIndex = 0 }) => {
    const server = topology.find(replicaId)?.serverNumber;
    const lagEntries = Math.max(0, commitIndex - matchIndex);
    return server === undefined ? [] : [{ server, isConnected, lagEntries }];
  });
}

export const raftSection: MetricSection = {
  title: 'Raft',
  isOfReplica: true,
  metrics: [
    {
      name: 'raft_group',
      meaning: 'The group of this replica',
      read: ({ topology }) => topology.group,
    },
    {
      name: 'raft_replica_id',
      meaning: 'The id of this replica',
      read: ({ topology }) => topology.self.replicaId,
    },
    {
      name: 'raft_role',
      meaning: 'The role of this replica in Raft',
      read: ({ replica }) => replica?.raft().role,
    },
    {
      name: 'raft_membership',
      meaning:
        '`voter`, `learner`, or `none` ' +
        'if the replica waits to be added or was removed, as far as it knows',
      read: membershipOf,
    },
    {
      name: 'raft_voters',
      meaning: 'Members that vote, as far as this replica knows',
      read: ({ topology }) => topology.voters.length,
    },
    {
      name: 'raft_learners',
      meaning: 'Members that receive the log and do not vote',
      read: ({ topology }) => topology.learners.length,
    },
    {
      name: 'raft_serving',
      meaning: '1 at a leader that accepts commands: it has applied an entry of its own term',
      read: ({ replica }) => (replica?.raft().isServing ? 1 : 0),
    },
    {
      name: 'raft_term',
      meaning: 'The current term',
      read: ({ replica }) => replica?.raft().term,
    },
    {
      name: 'raft_elections',
      isCounter: true,
      meaning: 'Leader changes seen since startup',
      read: ({ replica }) => replica?.progress.statistics.elections,
    },
    {
      name: 'raft_leader_id',
      meaning: 'The leader, as far as this replica knows',
      read: ({ replica }) => replica?.raft().leaderId ?? '',
    },
    {
      name: 'raft_leader_address',
      meaning: 'The address of the leader for clients',
      read: ({ topology: { leader } }) =>
        leader === undefined ? '' : `${leader.host}:${leader.clientPort}`,
    },
    {
      name: 'raft_last_index',
      meaning: 'Index of the last entry in the log',
      read: ({ replica }) => replica?.raft().lastIndex,
    },
    {
      name: 'raft_commit_index',
      meaning: 'Index of the last committed entry',
      read: ({ replica }) => replica?.raft().commitIndex,
    },
    {
      name: 'raft_applied_index',
      meaning: 'Index of the last applied entry',
      read: ({ replica }) => replica?.raft().appliedIndex,
    },
    {
      name: 'raft_lag_entries',
      meaning: 'Known committed entries that are not yet applied',
      read: ({ replica }) => replica?.progress.lagEntries(),
    },
    {
      name: 'raft_log_bytes',
      meaning: 'Size of the log on disk',
      read: ({ replica }) => replica?.raft().logBytes,
    },
    {
      name: 'raft_base_index',
      meaning: 'Index of the last entry truncated from the log',
      read: ({ replica }) => replica?.raft().baseIndex,
    },
    {
      name: 'raft_snapshot_index',
      meaning: 'Index of the last entry in the newest snapshot; 0 without one',
      read: ({ replica }) => replica?.snapshots.status().newest?.manifest.index ?? 0,
    },
    {
      name: 'raft_snapshot_bytes',
      meaning: 'Size of the newest snapshot',
      read: ({ replica }) => {
        const newest = replica?.snapshots.status().newest;
        return newest === undefined ? 0 : snapshotBytes(newest.manifest);
      },
    },
    {
      name: 'raft_history_bytes',
      meaning: 'Size of the snapshots and log that are kept only as history',
      read: ({ replica }) => replica?.history?.byteLength ?? 0,
    },
    {
      name: 'raft_snapshot_log_bytes',
      meaning: 'Log written since the newest snapshot',
      read: ({ replica }) => replica?.snapshots.status().logBytes,
    },
    {
      name: 'raft_snapshots_taken',
      isCounter: true,
      meaning: 'Snapshots taken since startup',
      read: ({ replica }) => replica?.progress.statistics.snapshotsTaken,
    },
    {
      name: 'raft_snapshots_failed',
      isCounter: true,
      meaning: 'Failed snapshots since startup',
      read: ({ replica }) => replica?.progress.statistics.snapshotsFailed,
    },
    {
      name: 'raft_peerN',
      meaning: 'Connection state, replication progress and role of another member',
      lines: (context) =>
        context.replica
          ?.raft()
          .peers.map((peer, at) => [
            `raft_peer${at}`,
            `id=${peer.replicaId},linked=${peer.isLinked ? 1 : 0},` +
              `match=${peer.matchIndex ?? ''},state=${peer.state ?? ''},` +
              `role=${roleOfPeer(context, peer.replicaId)}`,
          ]) ?? [],
    },
    {
      name: 'raft_installing',
      meaning: '1 while the state is replaced by a snapshot: this replica answers no reads',
      read: ({ replica }) => (replica?.raft().isInstalling ? 1 : 0),
    },
    {
      name: 'raft_held_index',
      meaning: 'The entry at which this replica has paused after repeated crashes, or 0',
      read: ({ replica }) => replica?.raft().heldIndex ?? 0,
    },
    {
      name: 'raft_snapshot_transferN',
      meaning: 'Peer and progress of a snapshot transfer',
      lines: ({ replica }) =>
        replica
          ?.raft()
          .snapshotTransfers.map(({ direction, peer, doneBytes, totalBytes }, at) => [
            `raft_snapshot_transfer${at}`,
            `direction=${direction},peer=${peer},done=${doneBytes},total=${totalBytes}`,
          ]) ?? [],
    },
  ],
};

export const sqliteSection: MetricSection = {
  title: 'SQLite',
  isOfReplica: true,
  metrics: [
    {
      name: 'sqlite_committed_index',
      meaning: 'Index of the last entry whose effects SQLite has committed',
      read: ({ replica }) => replica?.savedIndex(),
    },
  ],
};
