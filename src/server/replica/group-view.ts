// A replica's view of its group: the members in its log, the addresses that clients are told, and
// the leader. Of the other groups the view has the map and the leaders that the server passed on.

import type { Bus, Membership, ReplicaId } from '../../../raft/internal.js';
import type { SlotRange } from '../../../sqlite-sm/internal.js';
import {
  type Announce,
  announcedMembers,
  type ClusterView,
  type GroupMember,
  groupMemberOf,
  lossSeenBy,
  type Shard,
  shardsSeenBy,
  slotOwners,
  Topology,
} from '../../cluster/index.js';
import type { Logger } from '../../group/index.js';
import type { ReplicaConfig } from './replica-config.js';

/** Addresses by replica id, for log messages. */
export type PeerNames = Map<ReplicaId, string>;

export class GroupView {
  readonly topology: Topology;
  readonly cluster: ClusterView;
  readonly #config: ReplicaConfig;
  readonly #log: Logger;
  readonly #bus: Pick<Bus, 'isLinked' | 'links'>;
  readonly #peerNames: PeerNames;
  readonly #announce: Announce;

  /** `owns`: whether the group owns a slot. `peerNames` is kept up to date here. */
  constructor(
    config: ReplicaConfig,
    log: Logger,
    bus: Pick<Bus, 'isLinked' | 'links'>,
    cluster: ClusterView,
    owns: (slot: number) => boolean,
    peerNames: PeerNames,
  ) {
    this.#config = config;
    this.#log = log;
    this.#bus = bus;
    this.#peerNames = peerNames;
    const { basePort, self, options, group, replicaId } = config;
    const { serverNumber } = self;
    this.#announce = (members) => announcedMembers(members, { basePort, serverNumber }, options);
    this.cluster = cluster;
    this.topology = new Topology(
      group,
      this.#announce([self]),
      replicaId,
      slotOwners(group, this.cluster, owns, this.#announce, (other) =>
        lossSeenBy(this.topology, this.#isLinked)(other),
      ),
      (peer) => !bus.isLinked(peer) && !bus.links.some((link) => link.peer === peer),
    );
    this.#show(config.membership);
  }

  /** All groups, as clients see them; empty when this replica is no member of its own. */
  get shards(): readonly Shard[] {
    return shardsSeenBy(this.topology, this.cluster, this.#announce, this.#isLinked);
  }

  readonly #isLinked = (replicaId: ReplicaId): boolean => this.#bus.isLinked(replicaId);

  /** The slots that the map gives the group. */
  get mappedSlots(): readonly SlotRange[] {
    return this.cluster.group(this.#config.group)?.slots ?? [];
  }

  /** A removed server never comes back under its id. */
  isServerThere(id: Buffer): boolean {
    const { revision, servers } = this.cluster.map;
    return revision === 0 || servers.some(({ serverId }) => serverId === id.toString('hex'));
  }

  /** Another membership is in effect. */
  onMembership(membership: Membership): void {
    const wasMember = this.topology.isMember;
    this.#show(membership);
    const { voters, learners, isMember } = this.topology;
    const { index } = membership;
    this.#log.info(
      { index, voters: serverNumbersOf(voters), learners: serverNumbersOf(learners) },
      'membership in effect',
    );
    if (!wasMember || isMember) return;
    this.#log.warn({ index }, 'removed from the group: this replica is inactive');
  }

  #show({ voters, learners }: Membership): void {
    this.topology.onMembership(
      this.#announce(voters.map(groupMemberOf)),
      this.#announce(learners.map(groupMemberOf)),
    );
    for (const { replicaId, host, port } of [...voters, ...learners]) {
      this.#peerNames.set(replicaId, `${host}:${port}`);
    }
  }
}

function serverNumbersOf(members: readonly GroupMember[]): number[] {
  return members.map(({ serverNumber }) => serverNumber);
}
