// The members of a group as operators see them (HOLT MEMBERS), and the transfer of leadership.

import type { Reply } from '../../resp/internal.js';
import { type TransferWorld, transferLeader } from './leadership-transfer.js';

export type MemberRole = 'leader' | 'voter' | 'learner';

export interface MemberRow {
  readonly replicaId: string;
  readonly serverNumber: number;
  /** The client address, `host:port`. */
  readonly address: string;
  readonly role: MemberRole;
  /**
   * The last index up to which its log is durable and equals the leader's; undefined: only the
   * leader knows.
   */
  readonly matchIndex: number | undefined;
  /** The number of entries that it lacks. */
  readonly lag: number | undefined;
  /** The member is this replica, or connected to it. */
  readonly isLinked: boolean;
}

export class MemberAdministration {
  readonly #world: TransferWorld;

  constructor(world: TransferWorld) {
    this.#world = world;
  }

  /** All members that this replica knows, voters first. */
  list(): MemberRow[] {
    const { topology, log } = this.#world;
    const { leader, selfId, voters } = topology;
    const { peers, lastIndex } = log.status();
    return topology.members.map((member): MemberRow => {
      const { replicaId, serverNumber, host, clientPort } = member;
      const peer = peers.find((candidate) => candidate.replicaId === replicaId);
      const isSelf = replicaId === selfId;
      const matchIndex = isSelf && log.isLeader ? lastIndex : peer?.matchIndex;
      return {
        replicaId,
        serverNumber,
        address: `${host}:${clientPort}`,
        role: member === leader ? 'leader' : voters.includes(member) ? 'voter' : 'learner',
        matchIndex,
        lag: matchIndex === undefined ? undefined : Math.max(0, lastIndex - matchIndex),
        isLinked: isSelf || peer?.isLinked === true,
      };
    });
  }

  /** See `transferLeader`. */
  transferLeader(target: string | undefined): Promise<Reply> {
    return transferLeader(target, this.#world);
  }
}
