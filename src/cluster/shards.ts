// All groups as clients see them: the master, the replicas and the slots of each.
//
// A replica knows its own group better than any map does (`Topology`). For other groups it has the
// map and reports about their leaders. All members of all groups show the same, except for updates
// that are still on their way.

import { createHash } from 'node:crypto';
import type { SlotRange } from '../../sqlite-sm/internal.js';
import type { GroupMember, GroupRecord } from './cluster-map.js';
import type { ClusterView } from './cluster-view.js';
import type { Health } from './health.js';
import type { SlotOwners, Topology } from './topology.js';

/** A group, as Redis Cluster calls it. */
export interface Shard {
  readonly group: number;
  /** Empty for a group that was added and owns no slots yet. */
  readonly slots: readonly SlotRange[];
  /** The leader, or the last one known. */
  readonly master: GroupMember;
  readonly slaves: readonly GroupMember[];
  /** The term, which serves as the configuration epoch: it rises with every change of leader. */
  readonly epoch: number;
  /** A leader is known. */
  readonly isLed: boolean;
  readonly healthOf: (member: GroupMember) => Health;
  /**
   * The members to which clients should connect. The first one stands for the master. Never empty.
   */
  readonly usable: readonly GroupMember[];
}

/** Replaces the addresses of members by those for clients. */
export type Announce = (members: readonly GroupMember[]) => readonly GroupMember[];

/** Whether the caller has lost its connection to a server, before the metadata group says so. */
export type IsLost = (serverNumber: number) => boolean;

const nobodyIsLost: IsLost = () => false;

/** Sorted by group. */
export function shardsOf(view: ClusterView, announce: Announce): Shard[] {
  return view.map.groups.flatMap((record) => shardOf(record, view, announce) ?? []);
}

/** Undefined when the group has no voter yet. */
function shardOf(
  record: GroupRecord,
  view: ClusterView,
  announce: Announce,
  isLost = nobodyIsLost,
): Shard | undefined {
  const { group, replicas } = record;
  const leader = view.leaderOf(group);
  const first = leader ?? replicas.find(({ role }) => role === 'voter');
  if (first === undefined) return undefined;
  const [master, ...slaves] = announce([first, ...replicas.filter((each) => each !== first)]);
  const healthOf = ({ replicaId, serverNumber }: GroupMember): Health =>
    isLost(serverNumber) ? 'fail' : view.healthOf(replicaId);
  return {
    group,
    slots: view.slotsOf(group),
    master: master!,
    slaves,
    epoch: view.termOf(group),
    isLed: leader !== undefined && view.isLed(group),
    healthOf,
    usable: usableOf(master!, slaves, healthOf, healthOf(master!) === 'fail'),
  };
}

/**
 * Like `shardsOf`, with what the replica knows about its own group: the leader and, by `isLinked`,
 * the members that are cut off. Empty when the replica is not a member.
 */
export function shardsSeenBy(
  topology: Topology,
  view: ClusterView,
  announce: Announce,
  isLinked: (replicaId: string) => boolean,
): Shard[] {
  const { group, master, slaves, epoch, leader, self, voters } = topology;
  if (master === undefined) return [];
  const isThere = (member: GroupMember): boolean => member === self || isLinked(member.replicaId);
  const healthOf = (member: GroupMember): Health => {
    if (member === leader) return 'online';
    return isThere(member) ? view.healthOf(member.replicaId) : 'fail';
  };
  const isMajorityThere = voters.filter(isThere).length > voters.length / 2;
  // If most members are missing, this replica may be the one that is cut off, and its clients may
  // still reach the master.
  const isMasterLost =
    leader === undefined &&
    (view.healthOf(master.replicaId) === 'fail' || (isMajorityThere && !isThere(master)));
  const own: Shard = {
    group,
    slots: view.slotsOf(group),
    master,
    slaves,
    epoch,
    isLed: leader !== undefined,
    healthOf,
    usable: usableOf(master, slaves, healthOf, isMasterLost),
  };
  const others = shardsOf(view, announce).filter((shard) => shard.group !== group);
  return [...others, own].sort((one, other) => one.group - other.group);
}

/**
 * A replica knows by the members of its own group which other servers are lost. So clients are not
 * sent again and again to another group's leader whose server has just died. They are sent to the
 * other members there, which have them wait for the next leader.
 */
export function lossSeenBy(topology: Topology, isLinked: (replicaId: string) => boolean): IsLost {
  return (serverNumber) => {
    const { members, voters, self } = topology;
    const isThere = (member: GroupMember): boolean => member === self || isLinked(member.replicaId);
    const member = members.find((each) => each.serverNumber === serverNumber);
    if (member === undefined || isThere(member)) return false;
    // If most members are missing, this replica is probably the one that is cut off.
    return voters.filter(isThere).length > voters.length / 2;
  };
}

/** A lost master stays in the map when no other member is left: clients refuse a map with gaps. */
function usableOf(
  master: GroupMember,
  slaves: readonly GroupMember[],
  healthOf: Shard['healthOf'],
  isMasterLost: boolean,
): readonly GroupMember[] {
  const others = slaves.filter((slave) => healthOf(slave) === 'online');
  return isMasterLost && others.length > 0 ? others : [master, ...others];
}

/** 40 hexadecimal digits, the same on all servers. */
export function shardId(clusterId: string, group: number): string {
  return createHash('sha1').update(`${clusterId} ${group}`).digest('hex');
}

/** How a replica of `group` finds the owners of slots when it sends clients elsewhere. */
export function slotOwners(
  group: number,
  view: ClusterView,
  owns: (slot: number) => boolean,
  announce: Announce,
  isLost = nobodyIsLost,
): SlotOwners {
  return {
    owns,
    get firstOwned() {
      return view.slotsOf(group)[0]?.[0];
    },
    ownerElsewhere(slot) {
      const owner = view.ownerOf(slot);
      if (owner === undefined || owner.group === group) return undefined;
      return shardOf(owner, view, announce, isLost)?.usable[0];
    },
  };
}
