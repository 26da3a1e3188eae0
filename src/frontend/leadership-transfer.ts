// Transfers the leadership of a group when an operator asks for it: HOLT MEMBERS TRANSFER-LEADER.
//
// Only the leader can do it; other replicas answer with its address. Changes of membership do not
// come through here but through the metadata group.

import type { RaftNode } from '../../raft/internal.js';
import { errorReply, mapReply, type Reply } from '../../resp/internal.js';
import { allMembers, type GroupMember, groupMemberOf, type Topology } from '../cluster/index.js';
import { clusterDownReply, movedReply } from '../link/index.js';

/** The part of the Raft node that a transfer needs. */
export type MemberLog = Pick<RaftNode, 'isLeader' | 'membership' | 'transferLeadership' | 'status'>;

export interface TransferWorld {
  readonly log: MemberLog;
  readonly topology: Topology;
  readonly monotonicMs: () => number;
  readonly sleep: (ms: number) => Promise<void>;
  readonly electionTimeoutMs: number;
  /** How long to wait until the next leader is known. */
  readonly electionHoldMs: number;
}

const pollMs = 50;

/**
 * `text` is a replica id or a server number; undefined stands for the replica that has most of the
 * log. Resolves with the reply for the client. It rejects only because of a bug.
 */
export async function transferLeader(
  text: string | undefined,
  world: TransferWorld,
): Promise<Reply> {
  if (!world.log.isLeader) return redirect(world);
  if (text === undefined) return handOver(undefined, world);
  const target = allMembers(world.log.membership)
    .map(groupMemberOf)
    .find(({ replicaId, serverNumber }) => text === replicaId || text === String(serverNumber));
  if (target !== undefined) return handOver(target, world);
  return errorReply(
    `NOMEMBER ${text} is neither the id of a member nor the number of a member's server`,
  );
}

async function handOver(target: GroupMember | undefined, world: TransferWorld): Promise<Reply> {
  const { log, topology, electionTimeoutMs } = world;
  if (target?.replicaId === topology.selfId) return leaderReply(target);
  if (!log.transferLeadership(target?.replicaId)) {
    return errorReply(
      target === undefined
        ? 'ERR no other voter is up to date, so none can take over the leadership'
        : `ERR server ${target.serverNumber} cannot take over the leadership: ` +
            'it is no voter, or has much of the log left to apply',
    );
  }
  const isOver = await until(() => !log.isLeader, 2 * electionTimeoutMs, world);
  if (!isOver)
    return errorReply('ERR no other voter took over the leadership in time: this server keeps it');
  const next = await nextLeader(world);
  if (next === undefined) {
    return errorReply('ERR this server has given up the leadership, and no other has it yet');
  }
  const isWanted = target === undefined || next.replicaId === target.replicaId;
  return isWanted ? leaderReply(next) : errorReply(`ERR server ${next.serverNumber} leads now`);
}

function leaderReply({ replicaId, serverNumber }: GroupMember): Reply {
  return mapReply([
    ['id', replicaId],
    ['server', serverNumber],
    ['role', 'leader'],
  ]);
}

async function redirect(world: TransferWorld): Promise<Reply> {
  const leader = await nextLeader(world);
  return leader === undefined ? clusterDownReply : movedReply({ slot: 0, to: leader });
}

/** A leader other than this replica; undefined when none became known in time. */
async function nextLeader(world: TransferWorld): Promise<GroupMember | undefined> {
  const { topology, electionHoldMs } = world;
  const other = (): GroupMember | undefined => {
    const { leader } = topology;
    return leader?.replicaId === topology.selfId ? undefined : leader;
  };
  await until(() => other() !== undefined, electionHoldMs, world);
  return other();
}

async function until(
  isSo: () => boolean,
  ms: number,
  { monotonicMs, sleep }: TransferWorld,
): Promise<boolean> {
  const deadline = monotonicMs() + ms;
  while (!isSo()) {
    if (monotonicMs() >= deadline) return false;
    await sleep(pollMs);
  }
  return true;
}
