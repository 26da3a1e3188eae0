// The cluster map: its servers, its groups, the replicas of each group and the slots that each
// group owns.
//
// The metadata group has the current map. Every server has a copy, which may be old and serves for
// routing and planning. Whether a group may serve a slot is decided by the state of that group
// alone.
//
// Servers of all releases exchange the map, so its fields have the names of release 0.1.0:
// `directory` stands for the metadata group, and `isBorn` for initialized.

import type { ReplicaId } from '../../raft/internal.js';
import type { RecordPlace, SlotRange } from '../../sqlite-sm/internal.js';
import type { User } from '../users/index.js';

/** The bus port is the client port plus this number, as in Redis Cluster. */
export const busPortOffset = 10_000;

export interface GroupMember {
  readonly replicaId: ReplicaId;
  readonly serverNumber: number;
  readonly host: string;
  readonly clientPort: number;
  readonly busPort: number;
  /**
   * The address for clients, when it differs from the one at which other servers reach this one.
   */
  readonly announced?: { readonly host: string; readonly clientPort: number };
}

/** A server, as given to `holt init`. */
export interface ServerAddress {
  readonly host: string;
  readonly basePort: number;
  /** The address for clients, when it differs. */
  readonly announced?: { readonly host: string; readonly basePort: number };
  /** The rack, data centre or other unit in which servers may fail together. */
  readonly zone?: string;
}

export interface ClusterMap {
  /** 32 hexadecimal digits. */
  readonly clusterId: string;
  /** Rises with every change. 0: no map is known yet. */
  readonly revision: number;
  /** Sorted by number. */
  readonly servers: readonly ServerRecord[];
  /** Sorted by number, which starts at 1. */
  readonly groups: readonly GroupRecord[];
  /**
   * Tells a group that is gone from one that is newer than the map. Left out when there is none,
   * and in the state of the metadata group, from which it follows.
   */
  readonly removedGroups?: readonly number[];
  /**
   * Sorted by name. Left out before the first change of users: until then there is only `default`,
   * with the password that the options of each server have.
   */
  readonly users?: readonly User[];
  /**
   * Servers connect to each other with encryption only. Left out while some of them may be of a
   * release that does not encrypt. It never goes away again.
   */
  readonly isEncrypted?: true;
  /**
   * The number of voters that the controller maintains in each group. With 0 it adds none. Left out
   * while the cluster may have servers of releases that do not know it.
   */
  readonly desiredReplicas?: number;
}

export interface ServerRecord extends ServerAddress {
  /** Starts at 1. A number is never used again for another server. */
  readonly serverNumber: number;
  /** 32 hexadecimal digits. */
  readonly serverId: string;
  /** The id of its replica of the metadata group. Every server has one, whether or not it votes. */
  readonly directoryReplicaId: string;
}

export interface GroupRecord {
  readonly group: number;
  /** Ascending, without overlaps. A group that was added owns no slots yet. */
  readonly slots: readonly SlotRange[];
  /** The replicas that the group is meant to have. */
  readonly replicas: readonly PlacedReplica[];
  /** Records of its log that no replica executes, as operators have decided. */
  readonly leftOut?: readonly RecordPlace[];
}

/** The lowest-numbered group that owns slots coordinates. Undefined while none has any. */
export function coordinatorOf({ groups }: ClusterMap): number | undefined {
  let lowest: number | undefined;
  for (const { group, slots } of groups) {
    if (slots.length > 0) lowest = Math.min(group, lowest ?? group);
  }
  return lowest;
}

export interface PlacedReplica extends GroupMember {
  /** A replica that is `leaving` is removed when its successors are ready. */
  readonly role: 'voter' | 'learner' | 'leaving';
  /**
   * The group began with this replica. A founder knows the first members; other replicas wait until
   * they are added.
   */
  readonly isFounder: boolean;
  /** The replica has taken part. If its files are lost it must not start again under this id. */
  readonly isBorn: boolean;
}

/** The replica as its group lists it. */
export function asMember({ role, isFounder, isBorn, ...member }: PlacedReplica): GroupMember {
  return member;
}

/**
 * Whether a server starts a replica that has never taken part. A replica that is leaving is needed
 * only if its group begins with it, because its successors wait for a leader that adds them.
 */
export function isToTakePart({ role, isFounder }: PlacedReplica): boolean {
  return role !== 'leaving' || isFounder;
}

/**
 * The leader of a group, as a server has heard. Of two reports, the one with the higher term is
 * newer.
 */
export interface GroupLeadership {
  readonly group: number;
  readonly term: number;
  readonly leaderId: string;
}
