// Commands for snapshots of this replica, at a proxy of the leaders of all groups. Acknowledged
// writes are on the disks of a majority without them. https://redis.io/docs/latest/commands/bgsave/

import {
  type ErrorReply,
  errorReply,
  errors,
  mapReply,
  okReply,
  type Reply,
  simpleString,
} from '../../../resp/internal.js';
import { arg, modulesAt } from '../../../sqlite-sm/internal.js';
import { noStateReply, saveInProgressReply } from '../client-errors.js';
import type { Session } from '../connection/session.js';
import type { ServerContext } from '../server-context.js';
import { container, helpRow } from './containers.js';
import {
  type Blocking,
  type CommandRow,
  lowerCase,
  type RunEverywhere,
  type Subcommands,
} from './table.js';
import { untilOutcome } from './when-settled.js';

const goesOn = errorReply('ERR the save is still under way, in the background');

/** Begins a snapshot. Returns the error when it cannot begin. */
function save({ replica }: ServerContext, done: (reply: Reply) => void): ErrorReply | undefined {
  if (replica === undefined) return noStateReply;
  const { snapshots } = replica;
  if (snapshots.status().isTaking) return saveInProgressReply;
  let refusal: ErrorReply | undefined;
  let isBegun = false;
  snapshots.take((error) => {
    if (error === undefined) return done(okReply);
    const reply = errorReply(`ERR ${error.message}`);
    if (isBegun) done(reply);
    else refusal = reply;
  });
  isBegun = true;
  return refusal;
}

/**
 * When the newest snapshot was taken; at a proxy, the oldest of these times of all groups. Before
 * the first, when the server started, as in Redis. Since 1970.
 */
export function lastSaveSeconds({ replica, process, groupSnapshots }: ServerContext): number {
  const newest = replica?.snapshots.status().newest;
  const savedMs = groupSnapshots?.savedMs ?? newest?.manifest.createdMs ?? process.startedAtMs;
  return Math.floor(savedMs / 1000);
}

const savingStarted = simpleString('Background saving started');
const savingScheduled = simpleString('Background saving scheduled');
const rewritingStarted = simpleString('Background append only file rewriting started');
const rewritingScheduled = simpleString('Background append only file rewriting scheduled');

function isBgsave(args: readonly Buffer[]): boolean {
  return args.length === 1 || (args.length === 2 && lowerCase(args[1]!) === 'schedule');
}

function bgsave(context: ServerContext, session: Session, args: readonly Buffer[]): Reply {
  if (!isBgsave(args)) return errors.syntax;
  if (context.replica === undefined) return schedule(context, session) ?? savingScheduled;
  return save(context, () => {}) ?? savingStarted;
}

/** A transaction at a proxy does not wait until the leaders of all groups have begun. */
function schedule({ groupSnapshots }: ServerContext, session: Session): ErrorReply | undefined {
  let refusal: ErrorReply | undefined;
  groupSnapshots!.take(session, true, (given) => {
    refusal = given;
  });
  return refusal;
}

/**
 * At a proxy. `started`: the reply when the groups go on in the background; `meanwhile`: when they
 * do so already.
 */
function saveEverywhere(started?: Reply, meanwhile: Reply = saveInProgressReply): RunEverywhere {
  return ({ groupSnapshots }, session, args, done) => {
    if (!isBgsave(args)) return done(errors.syntax);
    groupSnapshots!.take(session, started !== undefined, (refusal) =>
      done(refusal === saveInProgressReply ? meanwhile : (refusal ?? started ?? okReply)),
    );
  };
}

/**
 * In Redis this makes the log of commands shorter. Here a snapshot does, after which the log is
 * cut.
 */
function bgrewriteaof(context: ServerContext, session: Session): Reply {
  const { replica } = context;
  const refusal = replica === undefined ? schedule(context, session) : save(context, () => {});
  if (refusal === saveInProgressReply) return rewritingScheduled;
  return refusal ?? (replica === undefined ? rewritingScheduled : rewritingStarted);
}

function blockOnSave(context: ServerContext): Blocking | Reply {
  let outcome: Reply | undefined;
  const refusal = save(context, (reply) => {
    outcome = reply;
  });
  return refusal ?? untilOutcome(() => outcome, goesOn);
}

// ------------------------------------------------------------------------------ MODULE

/** Those that all groups of this server have enabled. */
export function listModules({ process }: ServerContext): Reply {
  return modulesAt(process.applyVersion()).map(({ name, version }) =>
    mapReply([
      ['name', name],
      ['ver', version],
      ['path', ''],
      ['args', []],
    ]),
  );
}

function refuseModule(_context: ServerContext, _session: Session, args: readonly Buffer[]): Reply {
  return errorReply(
    `ERR MODULE ${lowerCase(args[1]!).toUpperCase()} is not supported: modules cannot be loaded`,
  );
}

const subcommands: Subcommands = {
  help: helpRow('module', '5.0.0', [
    'LIST',
    '    Return the Redis modules whose commands Holt has.',
  ]),
  list: {
    arity: 2,
    flags: ['admin', 'noscript'],
    tips: ['nondeterministic_output_order'],
    since: '4.0.0',
    summary: 'Return the Redis modules whose commands Holt has.',
    complexity: 'O(1)',
    run: listModules,
  },
  load: { arity: -3, run: refuseModule },
  loadex: { arity: -3, run: refuseModule },
  unload: { arity: 3, run: refuseModule },
};

// ------------------------------------------------------------------------------ the table

export const persistenceCommands = [
  {
    name: 'bgrewriteaof',
    arity: 1,
    flags: ['admin', 'noscript', 'no_async_loading'],
    since: '1.0.0',
    summary: 'Begin to take a snapshot, after which the log is cut.',
    complexity: 'O(1)',
    followsWrites: true,
    run: bgrewriteaof,
    runEverywhere: saveEverywhere(rewritingStarted, rewritingScheduled),
  },
  {
    name: 'bgsave',
    arity: -1,
    arguments: [arg.token('SCHEDULE', { since: '3.2.2', ...arg.optional })],
    flags: ['admin', 'noscript', 'no_async_loading'],
    since: '1.0.0',
    summary: 'Begin to take a snapshot.',
    complexity: 'O(1)',
    followsWrites: true,
    run: bgsave,
    runEverywhere: saveEverywhere(savingStarted),
  },
  {
    name: 'lastsave',
    arity: 1,
    flags: ['loading', 'stale', 'fast'],
    categories: ['@admin', '@fast', '@dangerous'],
    tips: ['nondeterministic_output'],
    since: '1.0.0',
    summary: 'Return the Unix time of the last snapshot.',
    complexity: 'O(1)',
    asksGroups: true,
    run: lastSaveSeconds,
  },
  container({
    name: 'module',
    since: '4.0.0',
    summary: 'List the built-in modules. Others cannot be loaded.',
    subcommands,
  }),
  {
    name: 'save',
    arity: 1,
    flags: ['admin', 'noscript', 'no_async_loading', 'no_multi'],
    since: '1.0.0',
    summary: 'Take a snapshot, and wait until it is on disk.',
    complexity: 'O(N) for N bytes of data',
    // It has to include the client's earlier writes.
    isBarrier: true,
    followsWrites: true,
    run: bgsave,
    runEverywhere: saveEverywhere(),
    block: blockOnSave,
  },
] as const satisfies readonly CommandRow[];
