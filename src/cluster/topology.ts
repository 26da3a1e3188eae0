// The members of a group, for routing and for the replies from which cluster clients build their
// maps. A replica is what Redis calls a node: it has its own port, id and role. Learners are shown
// as replicas.
//
// Members come and go. A replica that waits to be added or was removed knows no other member for
// certain, and sends no client anywhere.

import type { ReplicaId } from '../../raft/internal.js';
import type { GroupMember } from './cluster-map.js';

/** The owners of slots, as a replica of one group sees them. */
export interface SlotOwners {
  /** Whether this group may serve the slot. Its own state decides. */
  owns(slot: number): boolean;
  /**
   * One of this group's slots, for clients that are sent to its leader; undefined when it owns
   * none.
   */
  readonly firstOwned: number | undefined;
  /**
   * The leader of the group that owns the slot, or another member while no leader is known.
   * Undefined when no other group is known to own it.
   */
  ownerElsewhere(slot: number): GroupMember | undefined;
}

export class Topology {
  readonly group: number;
  readonly selfId: ReplicaId;
  readonly slots: SlotOwners;
  readonly #isCutOff: (replicaId: ReplicaId) => boolean;
  #self: GroupMember;
  #voters: readonly GroupMember[];
  #learners: readonly GroupMember[] = [];
  #members: readonly GroupMember[];
  #leaderId: ReplicaId | undefined;
  /** The last leader stays known while there is none, so that maps stay complete. */
  #lastLeaderId: ReplicaId | undefined;
  #term = 0;

  /**
   * `voters` includes this replica. `isCutOff` says that this replica has no connection to the
   * member.
   */
  constructor(
    group: number,
    voters: readonly GroupMember[],
    selfId: ReplicaId,
    slots: SlotOwners,
    isCutOff: (replicaId: ReplicaId) => boolean = () => false,
  ) {
    this.group = group;
    this.selfId = selfId;
    this.slots = slots;
    this.#isCutOff = isCutOff;
    this.#voters = voters;
    this.#members = voters;
    const self = voters.find((member) => member.replicaId === selfId);
    if (self === undefined) throw new Error(`Replica ${selfId} is no member of group ${group}`);
    this.#self = self;
  }

  onMembership(voters: readonly GroupMember[], learners: readonly GroupMember[]): void {
    this.#voters = voters;
    this.#learners = learners;
    this.#members = [...voters, ...learners];
    this.#self = this.find(this.selfId) ?? this.#self;
  }

  onLeadership(leaderId: ReplicaId | undefined, term: number): void {
    this.#leaderId = leaderId;
    if (leaderId !== undefined) this.#lastLeaderId = leaderId;
    this.#term = term;
  }

  /** This replica, whether or not it is a member. */
  get self(): GroupMember {
    return this.#self;
  }

  get isMember(): boolean {
    return this.#members.includes(this.#self);
  }

  /** Voters first. */
  get members(): readonly GroupMember[] {
    return this.#members;
  }

  get voters(): readonly GroupMember[] {
    return this.#voters;
  }

  get learners(): readonly GroupMember[] {
    return this.#learners;
  }

  /**
   * Undefined while this replica knows no leader. A leader to which the connection was lost does
   * not count, although the others need an election timeout to replace it: clients should wait here
   * instead of being sent there.
   */
  get leader(): GroupMember | undefined {
    if (this.#leaderId === undefined || this.hasLostLeader) return undefined;
    return this.find(this.#leaderId);
  }

  /** There was a leader a moment ago, and this replica has lost its connection to it. */
  get hasLostLeader(): boolean {
    const leaderId = this.#leaderId;
    return leaderId !== undefined && leaderId !== this.selfId && this.#isCutOff(leaderId);
  }

  /**
   * The member that is shown as master: the last leader known. Undefined when there is none to
   * show.
   */
  get master(): GroupMember | undefined {
    if (!this.isMember) return undefined;
    const lastLeader = this.#voters.find(({ replicaId }) => replicaId === this.#lastLeaderId);
    return lastLeader ?? this.#voters[0];
  }

  get slaves(): readonly GroupMember[] {
    const { master } = this;
    return master === undefined ? [] : this.#members.filter((member) => member !== master);
  }

  /** The term, which serves as the configuration epoch: it rises with every change of leader. */
  get epoch(): number {
    return this.#term;
  }

  find(replicaId: ReplicaId): GroupMember | undefined {
    return this.#members.find((member) => member.replicaId === replicaId);
  }
}
