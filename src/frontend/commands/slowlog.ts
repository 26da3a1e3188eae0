// SLOWLOG. https://redis.io/docs/latest/commands/slowlog/

import { errorReply, okReply, type Reply } from '../../../resp/internal.js';
import { arg } from '../../../sqlite-sm/internal.js';
import type { Session } from '../connection/session.js';
import type { ServerContext } from '../server-context.js';
import { container, helpRow, subcommandSyntaxError } from './containers.js';
import { parseCount } from './numbers.js';
import type { Subcommands } from './table.js';

const countDefault = 10;

/**
 * For each entry: id, seconds since the epoch, microseconds, arguments, address and client name.
 */
function get({ slowLog }: ServerContext, _session: Session, args: readonly Buffer[]): Reply {
  if (args.length > 3) return subcommandSyntaxError('slowlog', args[1]!.toString('latin1'));
  const count = args[2] === undefined ? countDefault : parseCount(args[2]);
  if (count === undefined || count < -1) {
    return errorReply('ERR count should be greater than or equal to -1');
  }
  return slowLog
    .latest(count)
    .map(({ id, at, microseconds, args: shown, address, clientName }) => [
      id,
      at,
      microseconds,
      shown,
      address,
      clientName,
    ]);
}

function reset({ slowLog }: ServerContext): Reply {
  slowLog.reset();
  return okReply;
}

const helpLines = [
  'GET [<count>]',
  '    Return the latest commands that took long: 10 if no count is given, all for -1. Each has:',
  '    ID, Unix time, microseconds, arguments, address and name of the client.',
  'LEN',
  '    Count the commands that GET can return.',
  'RESET',
  '    Forget the commands that took long.',
];

/** The columns that most subcommands have in common. */
const usual = {
  flags: ['admin', 'loading', 'stale'],
  since: '2.2.12',
  complexity: 'O(N) for N commands',
} as const;

const subcommands: Subcommands = {
  get: {
    ...usual,
    arity: -2,
    arguments: [arg.integer('count', arg.optional)],
    tips: ['request_policy:all_nodes', 'nondeterministic_output'],
    summary: 'Return the latest commands that took long.',
    asksGroups: true,
    run: get,
  },
  help: helpRow('slowlog', '6.2.0', helpLines),
  len: {
    ...usual,
    arity: 2,
    tips: ['request_policy:all_nodes', 'response_policy:agg_sum', 'nondeterministic_output'],
    summary: 'Count the commands that SLOWLOG GET can return.',
    complexity: 'O(1)',
    asksGroups: true,
    run: ({ slowLog }) => slowLog.length,
  },
  reset: {
    ...usual,
    arity: 2,
    tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
    summary: 'Forget the commands that took long.',
    asksGroups: true,
    run: reset,
  },
};

export const slowlogCommand = container({
  name: 'slowlog',
  since: '2.2.12',
  summary: 'Show the commands that took long.',
  showsState: true,
  subcommands,
});
