// WAIT and WAITAOF: how many replicas have this connection's writes on disk.
// https://redis.io/docs/latest/commands/wait/
//
// An answered write is durable on a majority already, so the first numbers are known at once.
// Raft's match index is counted, up to which a follower has the log on its disk: in Redis' terms,
// it has received and fsynced the writes. This server may be the last one to have them on its own
// disk.

import { type ErrorReply, errorReply, errors, type Reply } from '../../../resp/internal.js';
import { arg } from '../../../sqlite-sm/internal.js';
import type { Session } from '../connection/session.js';
import type { ServerContext } from '../server-context.js';
import { parseCount, parseTimeout } from './numbers.js';
import type { Block, Blocking, CommandRow, Run } from './table.js';

/** How many disks have the log: 0 or 1 for this server, and the number of others. */
interface Disks {
  readonly local: number;
  readonly replicas: number;
}

function disksAt(context: ServerContext, index: number): Disks {
  if (context.replica === undefined) return { local: 1, replicas: context.guaranteedCopies!() };
  const { peers, durableIndex } = context.replica.raft();
  return {
    local: durableIndex >= index ? 1 : 0,
    replicas: peers.filter(({ matchIndex }) => (matchIndex ?? 0) >= index).length,
  };
}

function isReplica({ topology }: ServerContext): boolean {
  return topology.master !== topology.self;
}

/** The requested number of disks. The reply has the number that there are. */
interface Wanted extends Disks {
  readonly timeoutMs: number;
  readonly reply: (disks: Disks) => Reply;
}

function blockOn(context: ServerContext, session: Session, wanted: Wanted): Blocking | Reply {
  const { lastWriteIndex } = session;
  const reply = (): Reply => wanted.reply(disksAt(context, lastWriteIndex));
  const isDone = (): boolean => {
    const { local, replicas } = disksAt(context, lastWriteIndex);
    return local >= wanted.local && replicas >= wanted.replicas;
  };
  if (isDone()) return reply();
  context.replica?.replicateNow();
  return { isDone, reply, timeoutMs: wanted.timeoutMs };
}

function parseWait(context: ServerContext, args: readonly Buffer[]): Wanted | ErrorReply {
  if (isReplica(context)) {
    return errorReply('ERR WAIT is for clients of a leader: a follower takes no writes');
  }
  const replicas = parseCount(args[1]!);
  if (replicas === undefined) return errors.notInteger;
  const timeoutMs = parseTimeout(args[2]!);
  if (typeof timeoutMs !== 'number') return timeoutMs;
  return { local: 0, replicas, timeoutMs, reply: (disks) => disks.replicas };
}

function parseWaitaof(context: ServerContext, args: readonly Buffer[]): Wanted | ErrorReply {
  const local = parseCount(args[1]!);
  if (local === undefined) return errors.notInteger;
  if (local < 0 || local > 1) {
    return errorReply('ERR value is out of range, value must between 0 and 1');
  }
  const replicas = parseCount(args[2]!);
  if (replicas === undefined) return errors.notInteger;
  if (replicas < 0) return errorReply('ERR value is out of range, must be positive');
  const timeoutMs = parseTimeout(args[3]!);
  if (typeof timeoutMs !== 'number') return timeoutMs;
  if (isReplica(context)) {
    return errorReply('ERR WAITAOF is for clients of a leader: a follower takes no writes');
  }
  return { local, replicas, timeoutMs, reply: (disks) => [disks.local, disks.replicas] };
}

type Parse = (context: ServerContext, args: readonly Buffer[]) => Wanted | ErrorReply;

function block(parse: Parse): Block {
  return (context, session, args) => {
    const wanted = parse(context, args);
    return 'kind' in wanted ? wanted : blockOn(context, session, wanted);
  };
}

/** Answers with the present numbers. */
function runAtOnce(parse: Parse): Run {
  return (context, session, args) => {
    const wanted = parse(context, args);
    if ('kind' in wanted) return wanted;
    return wanted.reply(disksAt(context, session.lastWriteIndex));
  };
}

export const waitCommands = [
  {
    name: 'wait',
    arity: 3,
    arguments: [arg.integer('numreplicas'), arg.integer('timeout')],
    flags: ['blocking'],
    categories: ['@slow', '@blocking', '@connection'],
    tips: ['request_policy:all_shards', 'response_policy:agg_min'],
    group: 'generic',
    since: '3.0.0',
    summary: 'Wait until enough other replicas have the writes of this client on disk.',
    complexity: 'O(N) for N replicas in the group',
    // The result is only known when earlier writes are answered.
    isBarrier: true,
    run: runAtOnce(parseWait),
    block: block(parseWait),
  },
  {
    name: 'waitaof',
    arity: 4,
    arguments: [arg.integer('numlocal'), arg.integer('numreplicas'), arg.integer('timeout')],
    flags: ['noscript', 'blocking'],
    categories: ['@slow', '@blocking', '@connection'],
    tips: ['request_policy:all_shards', 'response_policy:agg_min'],
    group: 'generic',
    since: '7.2.0',
    summary:
      'Wait until enough replicas, this one included, have the writes of this client on disk.',
    complexity: 'O(N) for N replicas in the group',
    isBarrier: true,
    run: runAtOnce(parseWaitaof),
    block: block(parseWaitaof),
  },
] as const satisfies readonly CommandRow[];
