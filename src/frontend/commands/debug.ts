// DEBUG: for testing a server that stalls, and for comparing data sets.
// https://redis.io/docs/latest/commands/debug/
//
// The digests read data: they are data commands (sqlite-sm/generic-commands/digest.ts).

import { isIP } from 'node:net';
import { errorReply, okReply, type Reply } from '../../../resp/internal.js';
import { type Command, findCommand } from '../../../sqlite-sm/internal.js';
import type { Session } from '../connection/session.js';
import type { ServerContext } from '../server-context.js';
import { checkSubcommand, helpReply, runSubcommand, subcommandSyntaxError } from './containers.js';
import { type CommandRow, lowerCase, type Subcommands } from './table.js';

const notAllowed = errorReply(
  'ERR DEBUG command not allowed. The option enable-debug-command says who may use it.',
);

/** As with C's `strtod`, anything that is not a number is 0. */
function sleep(context: ServerContext, _session: Session, args: readonly Buffer[]): Reply {
  const seconds = Number.parseFloat(args[2]!.toString('latin1'));
  if (seconds > 0) context.sleep(seconds * 1000);
  return okReply;
}

const digest = findCommand(Buffer.from('debug|digest'))!;
const digestValue = findCommand(Buffer.from('debug|digest-value'))!;

/** In a transaction, every replica would have to read everything at once. */
const notInTransaction = errorReply('ERR DEBUG DIGEST is not possible in a transaction');

const helpLines = [
  'DIGEST',
  '    Return a digest of all keys, which is the same for the same data.',
  'DIGEST-VALUE <key> [<key> ...]',
  '    Return a digest of each value.',
  'SLEEP <seconds>',
  '    Let the server do nothing for so long. Fractions count.',
];

const subcommands: Subcommands = {
  digest: { arity: 2, run: () => notInTransaction },
  'digest-value': {
    arity: -2,
    run: (_context, _session, args) => (args.length === 2 ? [] : notInTransaction),
  },
  help: { arity: 2, run: () => helpReply('debug', helpLines) },
  sleep: { arity: 3, run: sleep },
};

function isLocal({ address }: Session): boolean {
  const host = address.slice(0, address.lastIndexOf(':')).replace(/^::ffff:/, '');
  return host === '[::1]' || (isIP(host) === 4 && host.startsWith('127.'));
}

function isAllowed({ settings }: ServerContext, session: Session): boolean {
  const allowed = settings.values.enableDebugCommand;
  return allowed === 'yes' || (allowed === 'local' && isLocal(session));
}

function findDigest(
  args: readonly Buffer[],
  context: ServerContext,
  session: Session,
): Command | undefined {
  if (session.transaction !== undefined || !isAllowed(context, session)) return undefined;
  const name = lowerCase(args[1]!);
  // Without keys there is no group to ask.
  if (name === 'digest-value') return args.length > 2 ? digestValue : undefined;
  return name === 'digest' && args.length === 2 ? digest : undefined;
}

function debug(context: ServerContext, session: Session, args: readonly Buffer[]): Reply {
  if (!isAllowed(context, session)) return notAllowed;
  if (checkSubcommand('debug', subcommands, args) !== undefined) {
    return subcommandSyntaxError('debug', args[1]!.toString('latin1'));
  }
  return runSubcommand('debug', subcommands, context, session, args);
}

export const debugCommand: CommandRow = {
  name: 'debug',
  arity: -2,
  flags: ['admin', 'noscript', 'loading', 'stale'],
  since: '1.0.0',
  summary: 'Compare data sets, and test a server that stalls.',
  complexity: 'That of the subcommand',
  run: debug,
  findData: findDigest,
};
