// Commands about the whole keyspace. https://redis.io/docs/latest/commands/?group=server

import type { Buffer } from 'node:buffer';
import type { Reply } from '../../resp/index.js';
import { errorReply, errors, okReply } from '../../resp/index.js';
import type { Keyspace } from '../keyspace.js';
import { undividedSlot } from '../slot.js';
import * as arg from './argument-docs.js';
import { isWord } from './arguments.js';
import type { DataCommand } from './table.js';

/** Keys that are due but not yet deleted count, as in Redis. */
function dbsize(keyspace: Keyspace): Reply {
  return keyspace.databases.count(keyspace.db);
}

/** It is not answered at commit: the next write of its client may need the room that it makes. */
function flushall(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  if (!isFlush(args)) return errors.syntax;
  const refusal = refusalOfFlush(keyspace, undefined);
  if (refusal !== undefined) return refusal;
  keyspace.databases.flushAll();
  return okReply;
}

function flushdb(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  if (!isFlush(args)) return errors.syntax;
  const refusal = refusalOfFlush(keyspace, undividedSlot(keyspace.db));
  if (refusal !== undefined) return refusal;
  keyspace.databases.flush(keyspace.db);
  return okReply;
}

const handedOver = errorReply(
  'TRYAGAIN some slots are being handed over to another group: nothing was deleted',
);
const lent = errorReply(
  'TRYAGAIN some slots are in use by a command over several groups: nothing was deleted',
);

/**
 * Keys of slots that are handed over may be served here again, or by the other group, and a round
 * has seen those that are lent. The leader holds FLUSHALL and FLUSHDB back for that moment. So only
 * a flush in a script meets it, or a flush that waited too long. `slot`: the only one with keys
 * that would be deleted.
 */
function refusalOfFlush(
  { slotMoves, rounds, part }: Keyspace,
  slot: number | undefined,
): Reply | undefined {
  // Its transaction has locked all slots in question.
  if (part !== undefined) return undefined;
  if (slotMoves.outgoing.length > 0) return handedOver;
  const isLent = slot === undefined ? rounds.loans.length > 0 : rounds.isHeld(slot);
  return isLent ? lent : undefined;
}

/**
 * ASYNC and SYNC have the same effect: flushed keys cannot be reached any more, and are deleted
 * later.
 */
function isFlush(args: readonly Buffer[]): boolean {
  const mode = args[1];
  if (mode === undefined) return true;
  return args.length === 2 && (isWord(mode, 'async') || isWord(mode, 'sync'));
}

const swapRefusal = errorReply(
  'ERR SWAPDB is not supported: databases cannot be exchanged in a cluster',
);

function swapdb(): Reply {
  return swapRefusal;
}

const flushTypeArgument: arg.Argument = arg.oneOf(
  'flush-type',
  [arg.token('ASYNC', { since: '4.0.0' }), arg.token('SYNC', { since: '6.2.0' })],
  arg.optional,
);

export const serverCommands = [
  {
    name: 'dbsize',
    arity: 1,
    flags: ['readonly', 'fast'],
    categories: ['@keyspace', '@read', '@fast'],
    keySpecs: [],
    tips: ['request_policy:all_shards', 'response_policy:agg_sum'],
    group: 'server',
    since: '1.0.0',
    summary: 'Count the keys of the database.',
    complexity: 'O(1)',
    run: dbsize,
    concernsDatabase: true,
  },
  {
    name: 'flushall',
    arity: -1,
    arguments: [flushTypeArgument],
    flags: ['write'],
    categories: ['@keyspace', '@write', '@slow', '@dangerous'],
    keySpecs: [],
    tips: ['request_policy:all_shards', 'response_policy:all_succeeded'],
    group: 'server',
    since: '1.0.0',
    summary: 'Delete the keys of all databases.',
    complexity: 'O(1); their memory is freed bit by bit',
    run: flushall,
  },
  {
    name: 'flushdb',
    arity: -1,
    arguments: [flushTypeArgument],
    flags: ['write'],
    categories: ['@keyspace', '@write', '@slow', '@dangerous'],
    keySpecs: [],
    tips: ['request_policy:all_shards', 'response_policy:all_succeeded'],
    group: 'server',
    since: '1.0.0',
    summary: 'Delete all keys of the database.',
    complexity: 'O(1); their memory is freed bit by bit',
    run: flushdb,
    concernsDatabase: true,
  },
  {
    name: 'swapdb',
    arity: 3,
    arguments: [arg.integer('index1'), arg.integer('index2')],
    flags: ['write', 'fast'],
    categories: ['@keyspace', '@write', '@fast', '@dangerous'],
    keySpecs: [],
    tips: [],
    group: 'server',
    since: '4.0.0',
    summary: 'Return an error: databases cannot be exchanged in a cluster.',
    complexity: 'O(1)',
    run: swapdb,
  },
] as const satisfies readonly DataCommand[];
