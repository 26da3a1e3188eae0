// ACL: users, and what they may do.
// https://redis.io/docs/latest/commands/acl/

import { randomBytes } from 'node:crypto';
import {
  double,
  errorReply,
  errors,
  mapReply,
  okReply,
  type Reply,
  setReply,
  wrongArity,
} from '../../../resp/internal.js';
import {
  arg,
  arityFits,
  type CheckedCommand,
  dataCommands,
  findCommand,
  findSubcommand,
  refusalOf,
} from '../../../sqlite-sm/internal.js';
import { databasesText, type UserGrant, userFlags, userText } from '../../users/index.js';
import { checkedRow, sentenceOf, textOf } from '../access.js';
import type { Session } from '../connection/session.js';
import type { ServerContext } from '../server-context.js';
import { loadUsers, removeUsers, setUser } from './acl-changes.js';
import { container, helpRow, neverInTransaction, subcommandSyntaxError } from './containers.js';
import { parseCount } from './numbers.js';
import { lowerCase, type Subcommands } from './table.js';

/** In Redis' order. */
const builtInCategories = [
  'keyspace',
  'read',
  'write',
  'set',
  'sortedset',
  'list',
  'hash',
  'string',
  'bitmap',
  'hyperloglog',
  'geo',
  'stream',
  'pubsub',
  'admin',
  'fast',
  'slow',
  'blocking',
  'dangerous',
  'connection',
  'transaction',
  'scripting',
];
/** With those that modules add. */
const categories = [
  ...new Set([
    ...builtInCategories,
    ...dataCommands.flatMap((command) => command.categories.map((name) => name.slice(1))),
    'search',
  ]),
];

function cat(context: ServerContext, _session: Session, args: readonly Buffer[]): Reply {
  if (args.length > 3) return subcommandSyntaxError('acl', args[1]!.toString());
  if (args[2] === undefined) return categories;
  const category = lowerCase(args[2]);
  if (!categories.includes(category)) {
    return errorReply(`ERR Unknown category '${args[2].toString('latin1')}'`);
  }
  const rows: { name: string; categories: readonly string[] }[] = [
    ...dataCommands.flatMap((command) => [command, ...(command.subcommands ?? [])]),
    ...context.serverCommands,
  ];
  for (const command of context.serverCommands) {
    for (const [name, { categories }] of Object.entries(command.subcommands ?? {})) {
      if (categories !== undefined) rows.push({ name: `${command.name}|${name}`, categories });
    }
  }
  return rows.filter((row) => row.categories.includes(`@${category}`)).map(({ name }) => name);
}

function bytes(text: string): Buffer {
  return Buffer.from(text, 'latin1');
}

function list({ users }: ServerContext): Reply {
  return users.all.map((user) => bytes(userText(user)));
}

function getuser({ users }: ServerContext, _session: Session, args: readonly Buffer[]): Reply {
  const user = users.find(args[2]!.toString('latin1'))?.user;
  if (user === undefined) return null;
  const [root, ...selectors] = user.grants;
  return mapReply([
    ['flags', setReply(userFlags(user))],
    ['passwords', [...user.passwords]],
    ...shownGrant(root),
    [
      'selectors',
      selectors.map((each) => mapReply([...shownGrant(each), ...shownDatabases(each)])),
    ],
    ...shownDatabases(root),
  ]);
}

function shownGrant({ commands, keys, channels }: UserGrant): (readonly [Reply, Reply])[] {
  return [
    ['commands', commands.join(' ')],
    ['keys', bytes(keys.join(' '))],
    ['channels', bytes(channels.join(' '))],
  ];
}

/** Redis lacks them. Clients find the other fields by their places, so these are the last. */
function shownDatabases({ databases }: UserGrant): (readonly [Reply, Reply])[] {
  return databases === undefined ? [] : [['databases', databasesText(databases)]];
}

/** Returns random bits as hexadecimal digits, 256 by default. */
function genpass(_context: ServerContext, _session: Session, args: readonly Buffer[]): Reply {
  if (args.length > 3) return subcommandSyntaxError('acl', args[1]!.toString());
  const bits = args[2] === undefined ? 256 : parseCount(args[2]);
  if (bits === undefined) return errors.notInteger;
  if (bits < 1 || bits > passwordBitsMax) {
    return errorReply(
      'ERR ACL GENPASS argument must be the number of bits for the output password, ' +
        `a positive number up to ${passwordBitsMax}`,
    );
  }
  const digits = Math.ceil(bits / 4);
  return randomBytes(Math.ceil(digits / 2))
    .toString('hex')
    .slice(0, digits);
}

const passwordBitsMax = 4096;

const shownEvents = 10;

function log(context: ServerContext, _session: Session, args: readonly Buffer[]): Reply {
  const { accessLog, nowMs } = context;
  if (args.length > 3) return wrongArity('acl|log');
  if (args[2] !== undefined && lowerCase(args[2]) === 'reset') {
    accessLog.reset();
    return okReply;
  }
  const count = args[2] === undefined ? shownEvents : parseCount(args[2]);
  if (count === undefined) return errors.notInteger;
  const now = nowMs();
  return accessLog.latest(Math.max(0, count)).map((entry) =>
    mapReply([
      ['count', entry.count],
      ['reason', entry.reason],
      ['context', entry.context],
      ['object', bytes(entry.object)],
      ['username', bytes(entry.userName)],
      ['age-seconds', double((now - entry.updatedAtMs) / 1000)],
      ['client-info', entry.clientLine],
      ['entry-id', entry.id],
      ['timestamp-created', entry.createdAtMs],
      ['timestamp-last-updated', entry.updatedAtMs],
    ]),
  );
}

function dryrun(context: ServerContext, session: Session, args: readonly Buffer[]): Reply {
  const userName = args[2]!.toString('latin1');
  const user = context.users.find(userName);
  if (user === undefined) return errorReply(`ERR User '${textOf(userName)}' not found`);
  const given = args.slice(3);
  const command = findChecked(context, given);
  if (command === undefined) return errorReply(`ERR Command '${given[0]!.toString()}' not found`);
  if (!arityFits(command, given.length)) return wrongArity(command.row.name);
  const { permissions } = user;
  const refusal = permissions && refusalOf(permissions, command.row, given, session.database);
  return refusal === undefined || command.isAlwaysAllowed ? okReply : sentenceOf(refusal, userName);
}

function findChecked(
  context: ServerContext,
  args: readonly Buffer[],
): { row: CheckedCommand; arity: number; isAlwaysAllowed: boolean } | undefined {
  const data = findCommand(args[0]!);
  if (data !== undefined && !data.isOfServerCommand) {
    const isAlone = data.subcommands === undefined || args[1] === undefined;
    const row = isAlone ? data : findSubcommand(data, args);
    return row && { row, arity: row.arity, isAlwaysAllowed: false };
  }
  const name = lowerCase(args[0]!);
  const command = context.serverCommands.find((each) => each.name === name);
  if (command === undefined) return undefined;
  const isAlwaysAllowed = command.flags.includes('no_auth');
  const { subcommands, arity } = command;
  if (subcommands === undefined || args[1] === undefined) {
    return { row: checkedRow(command), arity, isAlwaysAllowed };
  }
  const fullName = `${name}|${lowerCase(args[1])}`;
  const ofData = findCommand(Buffer.from(fullName));
  if (ofData !== undefined) return { row: ofData, arity: ofData.arity, isAlwaysAllowed };
  const row = findSubcommand(checkedRow(command), args);
  return row && { row, arity: subcommands[lowerCase(args[1])]!.arity, isAlwaysAllowed };
}

const helpLines = [
  'CAT [<category>]',
  '    Tell which categories of commands there are, or which commands one has.',
  'DELUSER <user> [<user> ...]',
  '    Remove users, and end their connections.',
  'DRYRUN <user> <command> [<argument> ...]',
  '    Tell whether a user may run a command, and do not run it.',
  'GENPASS [<bits>]',
  '    Return a random password of so many bits: 256 if none are given.',
  'GETUSER <user>',
  '    Show what a user may do.',
  'LIST',
  '    Show each user, with what it may do.',
  'LOAD',
  "    Replace all users by those of the server's file.",
  'LOG [<count> | RESET]',
  '    Show what was refused to users here, newest first, or forget it.',
  'SAVE',
  '    Return OK: the servers keep the users.',
  'SETUSER <user> [<rule> ...]',
  '    Make a user, or change what it may do.',
  'USERS',
  '    Return the names of all users.',
  'WHOAMI',
  '    Tell which user this client is.',
];

/** The columns that most subcommands have in common. */
const administrative = {
  flags: ['admin', 'noscript', 'loading', 'stale'],
  since: '6.0.0',
  complexity: 'O(1)',
} as const;

/** The metadata group changes users, for the whole cluster. */
const changing = {
  ...administrative,
  flags: [...administrative.flags, 'no_multi'],
  complexity: 'O(N) for N users',
} as const;

const usual = {
  flags: ['noscript', 'loading', 'stale'],
  since: '6.0.0',
  complexity: 'O(1)',
} as const;

const subcommands: Subcommands = {
  cat: {
    ...usual,
    arity: -2,
    arguments: [arg.string('category', arg.optional)],
    summary: 'Tell which categories of commands there are, or which commands one has.',
    complexity: 'O(N) for N commands',
    run: cat,
  },
  deluser: {
    ...changing,
    arity: -3,
    arguments: [arg.string('username', arg.multiple)],
    summary: 'Remove users, and end their connections.',
    run: neverInTransaction,
    block: removeUsers,
  },
  dryrun: {
    ...administrative,
    arity: -4,
    arguments: [
      arg.string('username'),
      arg.string('command'),
      arg.string('arg', arg.optionalMultiple),
    ],
    since: '7.0.0',
    summary: 'Tell whether a user may run a command.',
    run: dryrun,
  },
  genpass: {
    ...usual,
    arity: -2,
    arguments: [arg.integer('bits', arg.optional)],
    summary: 'Return a random password.',
    run: genpass,
  },
  getuser: {
    ...administrative,
    arity: 3,
    arguments: [arg.string('username')],
    summary: 'Show what a user may do.',
    run: getuser,
  },
  help: helpRow('acl', '6.0.0', helpLines),
  list: {
    ...administrative,
    arity: 2,
    summary: 'Show each user, with what it may do.',
    run: list,
  },
  load: {
    ...changing,
    arity: 2,
    summary: "Replace all users by those of the server's file.",
    run: neverInTransaction,
    block: loadUsers,
  },
  log: {
    ...administrative,
    arity: -2,
    arguments: [arg.oneOf('operation', [arg.integer('count'), arg.token('RESET')], arg.optional)],
    summary: 'Show what was refused to users.',
    run: log,
  },
  save: {
    ...administrative,
    arity: 2,
    summary: 'Return OK: the servers keep the users.',
    run: () => okReply,
  },
  setuser: {
    ...changing,
    arity: -3,
    arguments: [arg.string('username'), arg.string('rule', arg.optionalMultiple)],
    summary: 'Make a user, or change what it may do.',
    run: neverInTransaction,
    block: setUser,
  },
  users: {
    ...administrative,
    arity: 2,
    summary: 'Return the names of all users.',
    run: ({ users }) => users.all.map(({ name }) => bytes(name)),
  },
  whoami: {
    ...usual,
    arity: 2,
    summary: 'Tell which user this client is.',
    run: (_context, session) => bytes(session.userName),
  },
};

export const aclCommand = container({
  name: 'acl',
  since: '6.0.0',
  summary: 'Show users, and what they may do.',
  subcommands,
});
