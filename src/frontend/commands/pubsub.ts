// Messages of clients to clients. https://redis.io/docs/latest/develop/interact/pubsub/
//
// At a replica, counts are those of this port, as at a node of a Redis Cluster. A proxy is a single
// Redis to its clients, so it counts the subscribers of the whole cluster (`runEverywhere`).

import { errorReply, type Reply, severalReplies } from '../../../resp/internal.js';
import {
  arg,
  type CommandKeys,
  finish,
  keySlot,
  NameMap,
  type Work,
} from '../../../sqlite-sm/internal.js';
import { crossSlotReply, movedReply, slotNotServedReply } from '../../link/index.js';
import type { Message } from '../../pubsub/index.js';
import type { SubscriptionKind } from '../connection/client-subscriptions.js';
import type { Session } from '../connection/session.js';
import type { ServerContext } from '../server-context.js';
import { container, helpRow, subcommandSyntaxError } from './containers.js';
import { refusalOfPattern } from './patterns.js';
import { isOpenSubscription } from './sentinel-access.js';
import type { CommandRow, Run, RunEverywhere, Subcommand, Subcommands } from './table.js';

type Begin = (
  context: ServerContext,
  args: readonly Buffer[],
  done: (reply: Reply) => void,
) => void;

/** For a command whose reply may be queued behind the matching of many patterns. */
function queued(begin: Begin): Pick<Subcommand, 'run' | 'steps'> {
  function* steps(context: ServerContext, _: Session, args: readonly Buffer[]): Work<Reply> {
    let result: Reply | undefined;
    begin(context, args, (reply) => {
      result = reply;
    });
    while (result === undefined) {
      yield;
      context.subscriptions.advance();
    }
    return result;
  }
  return { steps, run: (...call) => finish(steps(...call)) };
}

// ------------------------------------------------------------------------------ subscribing

function subscribe(kind: SubscriptionKind): Run {
  return ({ subscriptions }, session, args) =>
    severalReplies(args.slice(1).map((name) => subscriptions.subscribe(kind, session, name)));
}

function unsubscribe(kind: SubscriptionKind): Run {
  return ({ subscriptions }, session, args) =>
    severalReplies(subscriptions.unsubscribe(kind, session, args.slice(1)));
}

function psubscribe(context: ServerContext, session: Session, args: readonly Buffer[]): Reply {
  const refusal = args.map(refusalOfPattern).find((each) => each !== undefined);
  return refusal ?? subscribe('pattern')(context, session, args);
}

function ssubscribe(context: ServerContext, session: Session, args: readonly Buffer[]): Reply {
  if (session.isInExec) {
    return errorReply("ERR SSUBSCRIBE isn't allowed for a DENY BLOCKING client");
  }
  return refusalOfSlots(context, args.slice(1)) ?? subscribe('shard')(context, session, args);
}

/** As in Redis, every replica of the group that owns the slot accepts subscribers. */
function refusalOfSlots(
  { replica, topology }: ServerContext,
  channels: readonly Buffer[],
): Reply | undefined {
  if (replica === undefined) return undefined;
  const slot = keySlot(channels[0]!);
  if (channels.some((channel) => keySlot(channel) !== slot)) return crossSlotReply;
  if (topology.slots.owns(slot)) return undefined;
  const to = topology.slots.ownerElsewhere(slot);
  return to === undefined ? slotNotServedReply : movedReply({ slot, to });
}

// ------------------------------------------------------------------------------ publishing

function messageOf(args: readonly Buffer[], isSharded: boolean): Message {
  return { channel: args[1]!, text: args[2]!, isSharded };
}

const publish = queued(({ subscriptions }, args, done) =>
  subscriptions.publish(messageOf(args, false), done),
);

const spublish = queued((context, args, done) => {
  const refusal = refusalOfSlots(context, [args[1]!]);
  if (refusal === undefined) context.subscriptions.publish(messageOf(args, true), done);
  else done(refusal);
});

function publishEverywhere(isSharded: boolean): RunEverywhere {
  return ({ subscriptions }, _session, args, done) =>
    subscriptions.publishAndCount(messageOf(args, isSharded), done);
}

// ------------------------------------------------------------------------------ PUBSUB

const helpLines = [
  'CHANNELS [<pattern>]',
  '    Return the channels that have subscribers, or those of them that match.',
  'NUMPAT',
  '    Count the patterns that have subscribers.',
  'NUMSUB [<channel> ...]',
  '    Count the subscribers of each given channel. Those of patterns do not count.',
  'SHARDCHANNELS [<pattern>]',
  '    Return the shard channels that have subscribers, or those of them that match.',
  'SHARDNUMSUB [<channel> ...]',
  '    Count the subscribers of each given shard channel.',
];

const answerHere = queued(({ subscriptions }, args, done) =>
  subscriptions.answer(args.slice(1), done),
);

/** CHANNELS and SHARDCHANNELS take one pattern at most. */
const namesHere = queued(({ subscriptions }, args, done) => {
  const refusal = refusalOfNames(args);
  if (refusal === undefined) subscriptions.answer(args.slice(1), done);
  else done(refusal);
});

function refusalOfNames(args: readonly Buffer[]): Reply | undefined {
  if (args.length > 3) return subcommandSyntaxError('pubsub', args[1]!.toString('utf8', 0, 128));
  return args[2] && refusalOfPattern(args[2]);
}

function union(answers: readonly (readonly Reply[])[]): Reply[] {
  const byText = new NameMap(answers.flat().map((name) => [String(latin1(name)), name]));
  return [...byText.values()];
}

function latin1(name: Reply): Reply {
  return Buffer.isBuffer(name) ? name.toString('latin1') : name;
}

/** Adds up answers that have the same names in the same order, each with a number. */
function sums(answers: readonly (readonly Reply[])[]): Reply[] {
  return answers[0]!.map((own, at) =>
    at % 2 === 0 ? own : answers.reduce((sum, each) => sum + Number(each[at] ?? 0), 0),
  );
}

const numpatEverywhere: RunEverywhere = ({ subscriptions }, _session, _args, done) =>
  subscriptions.ask([Buffer.from('patterns')], (answers) =>
    done(union(answers as readonly Reply[][]).length),
  );

const numsubEverywhere: RunEverywhere = ({ subscriptions }, _session, args, done) =>
  subscriptions.ask(args.slice(1), (answers) => done(sums(answers as readonly Reply[][])));

const namesEverywhere: RunEverywhere = ({ subscriptions }, _session, args, done) => {
  const refusal = refusalOfNames(args);
  if (refusal !== undefined) return done(refusal);
  subscriptions.ask(args.slice(1), (answers) => done(union(answers as readonly Reply[][])));
};

/** The columns that most subcommands have in common. */
const usual = {
  flags: ['pubsub', 'loading', 'stale'],
  since: '2.8.0',
  complexity: 'O(N) for N channels',
} as const;

const subcommands: Subcommands = {
  channels: {
    ...usual,
    arity: -2,
    arguments: [arg.pattern('pattern', arg.optional)],
    summary: 'Return the channels that have subscribers.',
    ...namesHere,
    runEverywhere: namesEverywhere,
  },
  help: helpRow('pubsub', '6.2.0', helpLines),
  numpat: {
    ...usual,
    arity: 2,
    summary: 'Count the patterns that have subscribers.',
    complexity: 'O(1)',
    run: ({ subscriptions }) => subscriptions.count('pattern'),
    runEverywhere: numpatEverywhere,
  },
  numsub: {
    ...usual,
    arity: -2,
    arguments: [arg.string('channel', arg.optionalMultiple)],
    summary: 'Count the subscribers of each given channel.',
    ...answerHere,
    runEverywhere: numsubEverywhere,
  },
  shardchannels: {
    ...usual,
    arity: -2,
    arguments: [arg.pattern('pattern', arg.optional)],
    since: '7.0.0',
    summary: 'Return the shard channels that have subscribers.',
    ...namesHere,
    runEverywhere: namesEverywhere,
  },
  shardnumsub: {
    ...usual,
    arity: -2,
    arguments: [arg.string('shardchannel', arg.optionalMultiple)],
    since: '7.0.0',
    summary: 'Count the subscribers of each given shard channel.',
    ...answerHere,
    runEverywhere: numsubEverywhere,
  },
};

// ------------------------------------------------------------------------------ the table

/** Clients find the node for a channel by its position, as for a key. */
function shardChannels(lastKey: number): CommandKeys {
  return {
    keySpecs: [
      { flags: ['not_key'], beginIndex: 1, lastKey: lastKey < 0 ? -1 : 0, keyStep: 1, limit: 0 },
    ],
    firstKey: 1,
    lastKey,
    keyStep: 1,
    hasCountedKeys: false,
  };
}

const subscribing = {
  flags: ['pubsub', 'noscript', 'loading', 'stale'],
  group: 'pubsub',
  // Messages may follow at once, and must not come between earlier replies.
  isBarrier: true,
} as const;

const publishing = {
  arity: 3,
  channels: { areMany: false, arePatterns: false },
  flags: ['pubsub', 'loading', 'stale', 'fast'],
  group: 'pubsub',
  followsWrites: true,
} as const;

export const pubsubCommands = [
  {
    ...subscribing,
    name: 'psubscribe',
    needsNoUser: isOpenSubscription,
    channels: { areMany: true, arePatterns: true },
    arity: -2,
    arguments: [arg.pattern('pattern', arg.multiple)],
    since: '2.0.0',
    summary: 'Subscribe to the channels that match patterns.',
    complexity: 'O(N) for N patterns',
    run: psubscribe,
  },
  {
    ...publishing,
    name: 'publish',
    arguments: [arg.string('channel'), arg.string('message')],
    since: '2.0.0',
    summary: 'Send a message to the subscribers of a channel.',
    complexity: 'O(N + M) for N subscribers, M patterns',
    ...publish,
    runEverywhere: publishEverywhere(false),
  },
  container({
    name: 'pubsub',
    group: 'pubsub',
    since: '2.8.0',
    summary: 'Show channels and patterns that have subscribers.',
    subcommands,
  }),
  {
    ...subscribing,
    name: 'punsubscribe',
    needsNoUser: isOpenSubscription,
    arity: -1,
    arguments: [arg.pattern('pattern', arg.optionalMultiple)],
    since: '2.0.0',
    summary: 'Unsubscribe from patterns.',
    complexity: 'O(N) for N patterns',
    run: unsubscribe('pattern'),
  },
  {
    ...publishing,
    name: 'spublish',
    arguments: [arg.string('shardchannel'), arg.string('message')],
    keys: shardChannels(1),
    since: '7.0.0',
    summary: 'Send a message to the subscribers of a shard channel.',
    complexity: 'O(N) for N subscribers',
    ...spublish,
    runEverywhere: publishEverywhere(true),
  },
  {
    ...subscribing,
    name: 'ssubscribe',
    channels: { areMany: true, arePatterns: false },
    arity: -2,
    arguments: [arg.string('shardchannel', arg.multiple)],
    keys: shardChannels(-1),
    since: '7.0.0',
    summary: 'Subscribe to shard channels.',
    complexity: 'O(N) for N channels',
    run: ssubscribe,
  },
  {
    ...subscribing,
    name: 'subscribe',
    channels: { areMany: true, arePatterns: false },
    arity: -2,
    arguments: [arg.string('channel', arg.multiple)],
    since: '2.0.0',
    summary: 'Subscribe to channels.',
    complexity: 'O(N) for N channels',
    needsNoUser: isOpenSubscription,
    run: subscribe('channel'),
  },
  {
    ...subscribing,
    name: 'sunsubscribe',
    arity: -1,
    arguments: [arg.string('shardchannel', arg.optionalMultiple)],
    keys: shardChannels(-1),
    since: '7.0.0',
    summary: 'Unsubscribe from shard channels.',
    complexity: 'O(N) for N channels',
    run: unsubscribe('shard'),
  },
  {
    ...subscribing,
    name: 'unsubscribe',
    needsNoUser: isOpenSubscription,
    arity: -1,
    arguments: [arg.string('channel', arg.optionalMultiple)],
    since: '2.0.0',
    summary: 'Unsubscribe from channels.',
    complexity: 'O(N) for N channels',
    run: unsubscribe('channel'),
  },
] as const satisfies readonly CommandRow[];
