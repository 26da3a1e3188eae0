// MULTI and related commands. https://redis.io/docs/latest/commands/?group=transactions
//
// EXEC and WATCH need the log, so the dispatcher runs them.

import assert from 'node:assert/strict';
import { errorReply, okReply, type Reply } from '../../../resp/internal.js';
import { arg } from '../../../sqlite-sm/internal.js';
import type { Session } from '../connection/session.js';
import { Transaction } from '../connection/transaction.js';
import type { ServerContext } from '../server-context.js';
import type { CommandRow } from './table.js';

const nested = errorReply('ERR MULTI calls can not be nested');
const discardWithoutMulti = errorReply('ERR DISCARD without MULTI');

function multi(_context: ServerContext, session: Session): Reply {
  if (session.transaction !== undefined) return nested;
  session.transaction = new Transaction(session.database, session.permissions);
  return okReply;
}

function discard(_context: ServerContext, session: Session): Reply {
  if (session.transaction === undefined) return discardWithoutMulti;
  session.endTransaction();
  return okReply;
}

function unwatch(_context: ServerContext, session: Session): Reply {
  session.watched.forget();
  return okReply;
}

function byDispatcher(): Reply {
  assert.fail('The dispatcher runs this command');
}

/** The columns that most of these commands have in common. */
const usual = {
  flags: ['noscript', 'loading', 'stale', 'fast', 'allow_busy'],
  group: 'transactions',
} as const;

export const transactionCommands = [
  {
    ...usual,
    name: 'discard',
    arity: 1,
    since: '2.0.0',
    summary: 'Give up a transaction.',
    complexity: 'O(1)',
    run: discard,
  },
  {
    ...usual,
    name: 'exec',
    arity: -1,
    arguments: [
      arg.oneOf(
        'condition',
        [
          arg.block('ifeq', [arg.string('key'), arg.string('value')], { token: 'IFEQ' }),
          arg.block('ifne', [arg.string('key'), arg.string('value')], { token: 'IFNE' }),
          arg.string('missing-key', { token: 'NX' }),
          arg.string('existing-key', { token: 'XX' }),
        ],
        arg.optionalMultiple,
      ),
    ],
    flags: ['noscript', 'loading', 'stale', 'skip_slowlog'],
    since: '1.2.0',
    summary: 'Run the commands of a transaction, if the given conditions hold.',
    complexity: 'That of the commands',
    run: byDispatcher,
  },
  {
    ...usual,
    name: 'multi',
    arity: 1,
    since: '1.2.0',
    summary: 'Begin a transaction.',
    complexity: 'O(1)',
    run: multi,
  },
  {
    ...usual,
    name: 'unwatch',
    arity: 1,
    since: '2.2.0',
    summary: 'Undo WATCH.',
    complexity: 'O(1)',
    run: unwatch,
  },
  {
    ...usual,
    name: 'watch',
    arity: -2,
    arguments: [arg.key('key', arg.multiple)],
    keys: {
      keySpecs: [{ flags: ['RO'], beginIndex: 1, lastKey: -1, keyStep: 1, limit: 0 }],
      firstKey: 1,
      lastKey: -1,
      keyStep: 1,
      hasCountedKeys: false,
    },
    since: '2.2.0',
    summary: 'Let the next transaction do nothing if one of these keys changes first.',
    complexity: 'O(N) for N keys',
    run: byDispatcher,
  },
] as const satisfies readonly CommandRow[];
