// CLUSTER SETSLOT, as tools for Redis Cluster use it to move a slot (`redis-cli --cluster
// reshard`):
//
//   target   SETSLOT 7 IMPORTING source     nothing to do
//   source   SETSLOT 7 MIGRATING target     from here on GETKEYSINSLOT names no keys to this client
//   source   GETKEYSINSLOT 7, MIGRATE …     so there is nothing to copy
//   target   SETSLOT 7 NODE target          the groups are told to move the slot, with its keys
//   others   SETSLOT 7 NODE target          nothing to do
//
// The client goes on when the move is recorded. `holt cluster moves` shows how far it has come.

import { errorReply, okReply, type Reply } from '../../../resp/internal.js';
import { slotCount } from '../../../sqlite-sm/internal.js';
import type { Shard } from '../../cluster/index.js';
import { notMemberReply } from '../client-errors.js';
import type { Session } from '../connection/session.js';
import type { ServerContext } from '../server-context.js';
import { waitForAnswer } from './holt-cluster.js';
import { type Blocking, lowerCase } from './table.js';

const invalidAction = errorReply(
  'ERR Invalid CLUSTER SETSLOT action or number of arguments. Try CLUSTER HELP',
);

/** `args`: with CLUSTER and SETSLOT. */
export function setSlot(
  context: ServerContext,
  session: Session,
  args: readonly Buffer[],
): Blocking | Reply {
  const digits = args[2]!.toString('latin1');
  const slot = Number(digits);
  if (!/^\d+$/.test(digits) || slot >= slotCount) {
    return errorReply('ERR Invalid or out of range slot');
  }
  const action = lowerCase(args[3]!);
  if (action === 'stable' && args.length === 4) {
    session.givenSlot = undefined;
    return okReply;
  }
  if (!['importing', 'migrating', 'node'].includes(action) || args.length !== 5) {
    return invalidAction;
  }
  const shards = context.shards();
  if (shards.length === 0) return notMemberReply;
  const id = args[4]!.toString('latin1');
  const shard = shardOfNode(shards, id);
  if (shard === undefined) return errorReply(`ERR I don't know about node ${id}`);
  if (action === 'migrating') session.givenSlot = slot;
  if (action !== 'node') return okReply;
  session.givenSlot = undefined;
  const { group } = shard;
  if (group !== context.topology.group) return okReply;
  const request = { kind: 'moveSlots', group, slots: [[slot, slot]] } as const;
  return waitForAnswer(context, session, args, request, () => okReply);
}

export function shardOfNode(shards: readonly Shard[], id: string): Shard | undefined {
  return shards.find(({ master, slaves }) =>
    [master, ...slaves].some(({ replicaId }) => replicaId === id),
  );
}
