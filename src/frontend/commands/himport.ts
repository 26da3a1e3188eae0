// HIMPORT. https://redis.io/docs/latest/commands/himport/
//
// The fieldsets belong to a connection. HIMPORT SET is the data command `himport|set`, which gets
// the names of its fields here.

import { defaultRequestLimits, errorReply, type Reply } from '../../../resp/internal.js';
import { arg, commandByteLength } from '../../../sqlite-sm/internal.js';
import { Fieldsets } from '../connection/fieldsets.js';
import type { Session } from '../connection/session.js';
import { container, helpRow } from './containers.js';
import { type CommandRow, lowerCase, type Subcommands } from './table.js';

const { commandBytesMax } = defaultRequestLimits;
const tooLong = errorReply(
  `ERR with its field names, the command is longer than ${commandBytesMax} bytes`,
);

type Change = (fieldsets: Fieldsets, args: readonly Buffer[]) => Reply;

const prepare: Change = (fieldsets, args) => fieldsets.prepare(args[2]!, args.slice(3));
const discard: Change = (fieldsets, args) => (fieldsets.discard(args[2]!) ? 1 : 0);
const discardall: Change = (fieldsets) => fieldsets.discardAll();
const changes = new Map(Object.entries({ prepare, discard, discardall }));

function fieldsetsOf(session: Session): Fieldsets {
  session.fieldsets ??= new Fieldsets();
  return session.fieldsets;
}

/**
 * A queued PREPARE takes effect at EXEC, but a SET behind it needs its fields when it is queued. So
 * the transaction has a copy with the changes that are queued so far.
 */
const onQueued: CommandRow['onQueued'] = (transaction, session, args) => {
  transaction.fieldsets ??= fieldsetsOf(session).copy();
  changes.get(lowerCase(args[1]!))?.(transaction.fieldsets, args);
};

const dataArguments: CommandRow['dataArguments'] = (session, args) => {
  const fieldsets = session.transaction?.fieldsets ?? fieldsetsOf(session);
  const pairs = fieldsets.pair(args[3]!, args.slice(4));
  if ('kind' in pairs) return pairs;
  const whole = args.slice(0, 4).concat(pairs);
  return commandByteLength(whole) > commandBytesMax ? tooLong : whole;
};

const helpLines = [
  'PREPARE <fieldset> <field> [<field> ...]',
  '    Remember a list of field names for this connection.',
  'SET <key> <fieldset> <value> [<value> ...]',
  '    Replace the key by a hash with these fields and values.',
  'DISCARD <fieldset>',
  '    Forget a list of field names.',
  'DISCARDALL',
  '    Forget all of them.',
];

/** The columns that the subcommands have in common. */
const usual = {
  flags: [],
  categories: ['@hash', '@slow'],
  tips: ['request_policy:all_shards'],
  since: '8.10.0',
} as const;

const subcommands: Subcommands = {
  discard: {
    ...usual,
    arity: 3,
    arguments: [arg.string('fieldset-name')],
    summary: 'Forget a fieldset of this connection.',
    complexity: 'O(1)',
    run: (_context, session, args) => discard(fieldsetsOf(session), args),
  },
  discardall: {
    ...usual,
    arity: 2,
    summary: 'Forget all fieldsets of this connection.',
    complexity: 'O(N) for N fieldsets',
    run: (_context, session, args) => discardall(fieldsetsOf(session), args),
  },
  help: helpRow('himport', '8.10.0', helpLines, ['@hash', '@slow']),
  prepare: {
    ...usual,
    arity: -4,
    arguments: [arg.string('fieldset-name'), arg.string('field', arg.multiple)],
    summary: 'Remember a list of field names for HIMPORT SET on this connection.',
    complexity: 'O(N) for N fields',
    run: (_context, session, args) => prepare(fieldsetsOf(session), args),
  },
};

export const himportCommand = container({
  name: 'himport',
  group: 'hash',
  since: '8.10.0',
  summary: 'Write many hashes that have the same fields.',
  subcommands,
  onQueued,
  dataArguments,
});
