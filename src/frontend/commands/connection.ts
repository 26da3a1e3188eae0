// Commands about the connection itself. https://redis.io/docs/latest/commands/?group=connection

import {
  type ErrorReply,
  errorReply,
  errors,
  isErrorReply,
  mapReply,
  okReply,
  pongReply,
  type Reply,
  simpleString,
  wrongArity,
} from '../../../resp/internal.js';
import {
  arg,
  databaseCount,
  firstSingleShardDatabase,
  redisVersionAt,
} from '../../../sqlite-sm/internal.js';
import { userLimits } from '../../users/index.js';
import { clientLine } from '../client-line.js';
import type { Session } from '../connection/session.js';
import type { ServerContext } from '../server-context.js';
import { parseCount } from './numbers.js';
import { listModules } from './persistence.js';
import { isOpenToAll } from './sentinel-access.js';
import { type CommandRow, lowerCase } from './table.js';

function ping(_context: ServerContext, session: Session, args: readonly Buffer[]): Reply {
  if (args.length > 2) return wrongArity('ping');
  // In the form of a message, as subscribers with RESP2 expect it.
  if (isListening(session)) return ['pong', args[1] ?? ''];
  return args[1] ?? pongReply;
}

/** With RESP2 a subscriber cannot tell replies from messages, so it may do little else. */
export function isListening({ subscriptions, protocol }: Session): boolean {
  return subscriptions !== undefined && protocol === 2;
}

function echo(_context: ServerContext, _session: Session, args: readonly Buffer[]): Reply {
  return args[1]!;
}

function quit(_context: ServerContext, session: Session): Reply {
  session.isClosing = true;
  return okReply;
}

/** It would lead past the console's login, such as to a user without a password. */
const userIsFixed = errorReply('ERR the console cannot change its user: log out instead');

function reset(context: ServerContext, session: Session): Reply {
  if (session.isConsole) return userIsFixed;
  if (session.subscriptions !== undefined) context.subscriptions.forget(session);
  if (session.tracking !== undefined) context.tracking.end(session);
  const user = context.users.default;
  session.reset(user.needsNoPassword);
  session.user = user;
  return simpleString('RESET');
}

function select(context: ServerContext, session: Session, args: readonly Buffer[]): Reply {
  const database = parseDatabase(context, args[1]!);
  if (typeof database !== 'number') return database;
  session.database = database;
  return okReply;
}

const onlyAtBasePorts = errorReply(
  'ERR DB index is out of range: ' +
    `databases from ${firstSingleShardDatabase} on are at the base ports`,
);

/** The number of a database, or SELECT's error. */
export function parseDatabase({ replica }: ServerContext, arg: Buffer): number | ErrorReply {
  const text = arg.toString('latin1');
  if (!/^-?\d{1,9}$/.test(text)) return errors.notInteger;
  const database = Number(text);
  if (database < 0 || database >= databaseCount) {
    return errorReply('ERR DB index is out of range');
  }
  // Cluster clients would look for a key where it were in a divided database.
  if (database >= firstSingleShardDatabase && replica !== undefined) return onlyAtBasePorts;
  return database;
}

// ------------------------------------------------------------------------------ HELLO and AUTH

function auth(context: ServerContext, session: Session, args: readonly Buffer[]): Reply {
  if (args.length > 3) return errors.syntax;
  if (args.length === 2 && context.users.default.user.hasNoPassword) {
    return errorReply(
      'ERR AUTH <password> called without any password configured for the default user. Are you ' +
        'sure your configuration is correct?',
    );
  }
  const [user, password] = args.length === 2 ? [defaultUser, args[1]!] : [args[1]!, args[2]!];
  return authenticate(context, session, args[0]!, [user, password]);
}

const defaultUser = Buffer.from('default');
const wrongPassword = errorReply('WRONGPASS invalid username-password pair or user is disabled.');

type Login = readonly [userName: Buffer, password: Buffer];

function authenticate(
  context: ServerContext,
  session: Session,
  commandName: Buffer,
  [name, password]: Login,
): Reply {
  if (session.isConsole) return userIsFixed;
  const userName = name.toString('latin1');
  const user = context.users.find(userName);
  if (user?.accepts(password) === true) {
    const isRestrictedAnew = user !== session.user && user.permissions !== undefined;
    session.user = user;
    session.isAuthenticated = true;
    // Keys that this user may not access get no invalidations, so cached ones would become stale.
    if (isRestrictedAnew && session.tracking !== undefined) context.tracking.makeForget(session);
    return okReply;
  }
  const client = context.clients().find((each) => each.session === session);
  context.accessLog.add({
    reason: 'auth',
    context: session.transaction === undefined && !session.isInExec ? 'toplevel' : 'multi',
    object: commandName.toString('latin1'),
    // No user has a longer name.
    userName: name.toString('latin1', 0, userLimits.nameBytes),
    clientLine: client === undefined ? '' : clientLine(client, context.nowMs()),
  });
  return wrongPassword;
}

/** HELLO [protover [AUTH user password] [SETNAME name]] */
function hello(context: ServerContext, session: Session, args: readonly Buffer[]): Reply {
  let protocol: 2 | 3 = session.protocol;
  if (args.length > 1) {
    const version = parseCount(args[1]!);
    if (version === undefined) {
      return errorReply('ERR Protocol version is not an integer or out of range');
    }
    if (version !== 2 && version !== 3) {
      return errorReply('NOPROTO unsupported protocol version');
    }
    protocol = version;
  }
  let name: string | undefined;
  // As in Redis, the last one counts.
  let login: Login | undefined;
  for (let at = 2; at < args.length;) {
    const option = lowerCase(args[at]!);
    if (option === 'auth' && at + 2 < args.length) {
      login = [args[at + 1]!, args[at + 2]!];
      at += 3;
    } else if (option === 'setname' && at + 1 < args.length) {
      name = args[at + 1]!.toString('latin1');
      if (!isPrintable(name)) return badClientName;
      at += 2;
    } else {
      return errorReply(`ERR Syntax error in HELLO option '${args[at]!.toString('latin1')}'`);
    }
  }
  const reply = login && authenticate(context, session, args[0]!, login);
  if (reply !== undefined && isErrorReply(reply)) return reply;
  if (!session.isAuthenticated && !isOpenToAll(context)) {
    return errorReply(
      'NOAUTH HELLO comes before the password: send HELLO <version> AUTH <user> <password>',
    );
  }
  session.protocol = protocol;
  if (name !== undefined) session.name = name;
  const { zone } = context.process;
  return mapReply([
    ['server', 'redis'],
    ['version', redisVersionAt(context.process.applyVersion())],
    ['proto', protocol],
    ['id', session.id],
    ['mode', context.replica === undefined ? 'standalone' : 'cluster'],
    ['role', roleOf(context)],
    ['modules', listModules(context)],
    // As in Valkey, only a server that has a zone names it.
    ...(zone === undefined ? [] : [['availability_zone', Buffer.from(zone)] as const]),
  ]);
}

function roleOf({ topology: { master, self } }: ServerContext): string {
  if (master === undefined) return 'none';
  return master === self ? 'master' : 'replica';
}

// ------------------------------------------------------------------------------ names

export const badClientName = errorReply(
  'ERR Client names cannot contain spaces, newlines or special characters.',
);

/** Redis accepts the printable ASCII characters without the space. */
export function isPrintable(text: string): boolean {
  return /^[!-~]*$/.test(text);
}

// ------------------------------------------------------------------------------ the table

/** The columns that most of these commands have in common. */
const usual = {
  group: 'connection',
  complexity: 'O(1)',
} as const;

export const connectionCommands = [
  {
    ...usual,
    name: 'auth',
    arity: -2,
    arguments: [
      arg.string('username', { since: '6.0.0', ...arg.optional }),
      arg.string('password'),
    ],
    flags: ['noscript', 'loading', 'stale', 'fast', 'no_auth', 'allow_busy'],
    since: '1.0.0',
    summary: 'Log in with a password.',
    // Their invalidations are filtered by the permissions of the connection.
    followsWrites: true,
    run: auth,
  },
  {
    ...usual,
    name: 'echo',
    arity: 2,
    arguments: [arg.string('message')],
    flags: ['loading', 'stale', 'fast'],
    since: '1.0.0',
    summary: 'Return the argument.',
    run: echo,
  },
  {
    ...usual,
    name: 'hello',
    arity: -1,
    arguments: [
      arg.block(
        'arguments',
        [
          arg.integer('protover'),
          arg.block('auth', [arg.string('username'), arg.string('password')], {
            token: 'AUTH',
            ...arg.optional,
          }),
          arg.string('clientname', { token: 'SETNAME', ...arg.optional }),
        ],
        arg.optional,
      ),
    ],
    flags: ['noscript', 'loading', 'stale', 'fast', 'no_auth', 'allow_busy'],
    since: '6.0.0',
    summary: 'Choose the protocol, and describe the server.',
    isBarrier: true,
    run: hello,
  },
  {
    ...usual,
    name: 'ping',
    arity: -1,
    arguments: [arg.string('message', arg.optional)],
    flags: ['fast'],
    tips: ['request_policy:all_shards', 'response_policy:all_succeeded'],
    since: '1.0.0',
    summary: 'Return PONG, or the argument.',
    needsNoUser: isOpenToAll,
    run: ping,
  },
  {
    ...usual,
    name: 'quit',
    arity: -1,
    flags: ['noscript', 'loading', 'stale', 'fast', 'no_auth', 'allow_busy'],
    since: '1.0.0',
    summary: 'Return OK, and end the connection.',
    isBarrier: true,
    run: quit,
  },
  {
    ...usual,
    name: 'reset',
    arity: 1,
    flags: ['noscript', 'loading', 'stale', 'fast', 'no_auth', 'allow_busy'],
    since: '6.2.0',
    summary: 'Set the connection back to what it was at first.',
    isBarrier: true,
    run: reset,
  },
  {
    ...usual,
    name: 'select',
    arity: 2,
    arguments: [arg.integer('index')],
    flags: ['loading', 'stale', 'fast'],
    since: '1.0.0',
    summary: 'Choose the database for the next commands.',
    run: select,
  },
] as const satisfies readonly CommandRow[];
