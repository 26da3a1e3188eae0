// Members as Raft carries them, and as clients and operators see them.
//
// Raft knows the id and the bus address. The other facts about a replica travel in its attributes,
// so that every replica that learns of a member can send clients to it.

import type { Member, Membership } from '../../raft/internal.js';
import type { GroupMember } from './cluster-map.js';

type Attributes = Pick<GroupMember, 'serverNumber' | 'clientPort' | 'announced'>;

export function memberOf(member: GroupMember): Member {
  const { replicaId, host, busPort, serverNumber, clientPort, announced } = member;
  const attributes: Attributes = {
    serverNumber,
    clientPort,
    ...(announced !== undefined && { announced }),
  };
  return { replicaId, host, port: busPort, attributes };
}

export function groupMemberOf({ replicaId, host, port, attributes }: Member): GroupMember {
  const { serverNumber, clientPort, announced } = attributes as unknown as Attributes;
  return {
    replicaId,
    serverNumber,
    host,
    clientPort,
    busPort: port,
    ...(announced !== undefined && { announced }),
  };
}

/** Voters first. */
export function allMembers({ voters, learners }: Membership): readonly Member[] {
  return [...voters, ...learners];
}
