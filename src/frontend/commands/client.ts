// CLIENT: information about, and changes of, the client's own connection and others. At a proxy the
// others are those of all proxies.
// https://redis.io/docs/latest/commands/client/

import {
  type ErrorReply,
  errorReply,
  errors,
  isErrorReply,
  mapReply,
  okReply,
  type Reply,
  setReply,
  verbatim,
} from '../../../resp/internal.js';
import { arg, finish, NameSet, type Work } from '../../../sqlite-sm/internal.js';
import { clientLine, redirectOf } from '../client-line.js';
import { ClientTracking } from '../connection/client-tracking.js';
import { Session } from '../connection/session.js';
import type { ClientView, ServerContext } from '../server-context.js';
import { badClientName, isPrintable } from './connection.js';
import { container, helpRow, runSubcommand } from './containers.js';
import { parseCount, parseTimeout } from './numbers.js';
import { isOpenClientCommand } from './sentinel-access.js';
import {
  type Blocking,
  lowerCase,
  type Run,
  type RunEverywhere,
  type Subcommands,
} from './table.js';

// ------------------------------------------------------------------------------ its own

function setname(_context: ServerContext, session: Session, args: readonly Buffer[]): Reply {
  const name = args[2]!.toString('latin1');
  if (!isPrintable(name)) return badClientName;
  session.name = name;
  return okReply;
}

function setinfo(_context: ServerContext, session: Session, args: readonly Buffer[]): Reply {
  const attribute = lowerCase(args[2]!);
  const value = args[3]!.toString('latin1');
  if (attribute !== 'lib-name' && attribute !== 'lib-ver') {
    return errorReply(`ERR Unrecognized option '${args[2]!.toString('latin1')}'`);
  }
  if (!isPrintable(value)) {
    const name = args[2]!.toString('latin1');
    return errorReply(`ERR ${name} cannot contain spaces, newlines or special characters.`);
  }
  if (attribute === 'lib-name') session.libraryName = value;
  else session.libraryVersion = value;
  return okReply;
}

/** The command itself is not answered either. */
function reply(_context: ServerContext, session: Session, args: readonly Buffer[]): Reply {
  switch (lowerCase(args[2]!)) {
    case 'on':
      session.silentReplies = 0;
      return okReply;
    case 'off':
      session.silentReplies = Number.POSITIVE_INFINITY;
      return okReply;
    case 'skip':
      session.silentReplies = Math.max(session.silentReplies, 2);
      return okReply;
    default:
      return errors.syntax;
  }
}

/** `on` or `off` as a boolean. */
function parseSwitch(arg: Buffer): boolean | undefined {
  const word = lowerCase(arg);
  if (word === 'on') return true;
  return word === 'off' ? false : undefined;
}

function setSwitch(field: 'isNoEvict' | 'isNoTouch'): Run {
  return (_context, session, args) => {
    const isOn = parseSwitch(args[2]!);
    if (isOn === undefined) return errors.syntax;
    session[field] = isOn;
    return okReply;
  };
}

// ------------------------------------------------------------------------------ tracking

const prefixesOfStep = 256;

/** CLIENT TRACKING ON|OFF [REDIRECT id] [BCAST] [PREFIX prefix …] [OPTIN] [OPTOUT] [NOLOOP] */
function* tracking(context: ServerContext, session: Session, args: readonly Buffer[]): Work<Reply> {
  const mode = yield* parseTracking(context, args);
  if ('kind' in mode) return mode;
  if (mode.prefixes.size > 1) yield;
  const isOn = parseSwitch(args[2]!);
  if (isOn === undefined) return errors.syntax;
  if (!isOn) {
    context.tracking.end(session);
    return okReply;
  }
  const refusal = refusalOfMode(mode, session.tracking);
  if (refusal !== undefined) return errorReply(`ERR ${refusal}`);
  const prefixes = [...mode.prefixes];
  mode.prefixes.clear();
  context.tracking.start(session, mode);
  for (const [at, prefix] of prefixes.entries()) {
    if (at % prefixesOfStep === 1) yield;
    context.tracking.addPrefix(session, prefix);
  }
  return okReply;
}

function* parseTracking(
  context: ServerContext,
  args: readonly Buffer[],
): Work<ClientTracking | ErrorReply> {
  const mode = new ClientTracking();
  for (let at = 3, count = 1; at < args.length; at += 1, count += 1) {
    if (count % prefixesOfStep === 0) yield;
    const value = args[at + 1];
    const option = lowerCase(args[at]!);
    if (option === 'redirect' && value !== undefined) {
      if (mode.redirect !== 0) {
        return errorReply('ERR REDIRECT can be given once');
      }
      const id = parseCount(value);
      if (id === undefined) return errors.notInteger;
      if (!context.clients().some((client) => client.session.id === id)) {
        return errorReply('ERR no client has the ID that REDIRECT gives');
      }
      mode.redirect = id;
      at += 1;
    } else if (option === 'prefix' && value !== undefined) {
      mode.prefixes.add(value.toString('latin1'));
      at += 1;
    } else if (option === 'bcast') mode.isBroadcast = true;
    else if (option === 'optin') mode.isOptIn = true;
    else if (option === 'optout') mode.isOptOut = true;
    else if (option === 'noloop') mode.isNoLoop = true;
    else return errors.syntax;
  }
  return mode;
}

/** Undefined when the mode is possible. Adds the empty prefix. */
function refusalOfMode(mode: ClientTracking, before: ClientTracking | undefined) {
  const { isBroadcast, isOptIn, isOptOut, prefixes } = mode;
  if (!isBroadcast && prefixes.size > 0) return 'PREFIX needs BCAST';
  if (before !== undefined && before.isBroadcast !== isBroadcast) {
    return 'BCAST can only change after CLIENT TRACKING OFF';
  }
  if (isBroadcast && (isOptIn || isOptOut)) return 'BCAST excludes OPTIN and OPTOUT';
  if (isOptIn && isOptOut) return 'OPTIN excludes OPTOUT';
  if ((isOptIn && before?.isOptOut === true) || (isOptOut && before?.isOptIn === true)) {
    return 'OPTIN and OPTOUT can only change after CLIENT TRACKING OFF';
  }
  if (!isBroadcast) return undefined;
  const overlap = overlapOf([...prefixes], [...(before?.prefixes ?? [])]);
  if (overlap !== undefined) return overlap;
  if (prefixes.size === 0) prefixes.add('');
  return undefined;
}

/** In sorted order, a prefix that begins others is directly followed by one of them. */
function overlapOf(prefixes: readonly string[], existing: readonly string[]): string | undefined {
  if (prefixes.length === 0) return undefined;
  const given = new NameSet(prefixes);
  const sorted = [...prefixes, ...existing].sort();
  for (let at = 1; at < sorted.length; at += 1) {
    // A BCAST without PREFIX adds the empty one, which may overlap existing ones.
    const [shorter, longer] = [sorted[0] === '' ? '' : sorted[at - 1]!, sorted[at]!];
    if (!longer.startsWith(shorter) || !(given.has(shorter) || given.has(longer))) continue;
    return `one of the prefixes '${shorter}' and '${longer}' begins with the other`;
  }
  return undefined;
}

/** CLIENT CACHING YES|NO: about the keys of the next command. */
function caching(_context: ServerContext, session: Session, args: readonly Buffer[]): Reply {
  const mode = session.tracking;
  if (mode === undefined) {
    return errorReply('ERR CLIENT CACHING needs CLIENT TRACKING with OPTIN or OPTOUT');
  }
  const word = lowerCase(args[2]!);
  if (word !== 'yes' && word !== 'no') return errors.syntax;
  const isPossible = word === 'yes' ? mode.isOptIn : mode.isOptOut;
  if (!isPossible) {
    const [answer, needed] = word === 'yes' ? ['YES', 'OPTIN'] : ['NO', 'OPTOUT'];
    return errorReply(`ERR CLIENT CACHING ${answer} needs CLIENT TRACKING with ${needed}`);
  }
  mode.isCachingGiven = true;
  return okReply;
}

function trackinginfo(_context: ServerContext, session: Session): Reply {
  const mode = session.tracking;
  const flags = [mode === undefined ? 'off' : 'on'];
  if (mode?.isBroadcast === true) flags.push('bcast');
  if (mode?.isOptIn === true) flags.push('optin', ...(mode.isCachingGiven ? ['caching-yes'] : []));
  if (mode?.isOptOut === true) flags.push('optout', ...(mode.isCachingGiven ? ['caching-no'] : []));
  if (mode?.isNoLoop === true) flags.push('noloop');
  if (mode?.isRedirectBroken === true) flags.push('broken_redirect');
  return mapReply([
    ['flags', setReply(flags)],
    ['redirect', redirectOf(session)],
    ['prefixes', [...(mode?.prefixes ?? [])].sort().map((text) => Buffer.from(text, 'latin1'))],
  ]);
}

// ------------------------------------------------------------------------------ LIST and INFO

function clientLines(clients: readonly ClientView[], nowMs: number): Reply {
  return verbatim(clients.map((each) => `${clientLine(each, nowMs)}\n`).join(''));
}

function info(context: ServerContext, session: Session): Reply {
  const own = context.clients().filter((each) => each.session === session);
  return clientLines(own, context.nowMs());
}

const clientTypes = ['normal', 'master', 'replica', 'pubsub'] as const;
type ClientType = (typeof clientTypes)[number];

function typeOf({ subscriptions, isReplica }: Session): ClientType {
  if (isReplica) return 'replica';
  return subscriptions === undefined ? 'normal' : 'pubsub';
}

function parseType(arg: Buffer): ClientType | undefined {
  const word = lowerCase(arg);
  return word === 'slave' ? 'replica' : clientTypes.find((type) => type === word);
}

function unknownType(arg: Buffer): ErrorReply {
  return errorReply(`ERR Unknown client type '${arg.toString('latin1')}'`);
}

function list(context: ServerContext, _session: Session, args: readonly Buffer[]): Reply {
  const clients = context.clients();
  if (args.length === 2) return clientLines(clients, context.nowMs());
  const option = lowerCase(args[2]!);
  if (option === 'type' && args.length === 4) {
    const type = parseType(args[3]!);
    if (type === undefined) return unknownType(args[3]!);
    const ofType = clients.filter(({ session }) => typeOf(session) === type);
    return clientLines(ofType, context.nowMs());
  }
  if (option !== 'id' || args.length < 4) return errors.syntax;
  const byId = new Map(clients.map((each) => [each.session.id, each]));
  const chosen: ClientView[] = [];
  for (const arg of args.slice(3)) {
    const id = parseCount(arg);
    if (id === undefined) return errorReply('ERR Invalid client ID');
    const found = byId.get(id);
    if (found !== undefined) chosen.push(found);
  }
  return clientLines(chosen, context.nowMs());
}

// ------------------------------------------------------------------------------ KILL

interface KillFilter {
  id?: number;
  address?: string;
  localAddress?: string;
  type?: ClientType;
  userName?: string;
  maxAgeSeconds?: number;
  skipsSelf: boolean;
}

/** CLIENT KILL addr:port, or pairs of an option and a value that must all fit. */
function kill(context: ServerContext, session: Session, args: readonly Buffer[]): Reply {
  if (args.length === 3) {
    const address = args[2]!.toString('latin1');
    const count = killAll(context, session, { address, skipsSelf: false });
    return count > 0 ? okReply : errorReply('ERR No such client');
  }
  const filter = parseKillFilter(context, args);
  return 'kind' in filter ? filter : killAll(context, session, filter);
}

function parseKillFilter(context: ServerContext, args: readonly Buffer[]): KillFilter | ErrorReply {
  const filter: KillFilter = { skipsSelf: true };
  for (let at = 2; at < args.length; at += 2) {
    const value = args[at + 1];
    if (value === undefined) return errors.syntax;
    const text = value.toString('latin1');
    switch (lowerCase(args[at]!)) {
      case 'id': {
        const id = parseCount(value);
        if (id === undefined || id < 1) {
          return errorReply('ERR client-id should be greater than 0');
        }
        filter.id = id;
        break;
      }
      case 'type': {
        const type = parseType(value);
        if (type === undefined) return unknownType(value);
        filter.type = type;
        break;
      }
      case 'addr':
        filter.address = text;
        break;
      case 'laddr':
        filter.localAddress = text;
        break;
      case 'user':
        if (context.users.find(text) === undefined) {
          return errorReply(`ERR No such user '${value.toString()}'`);
        }
        filter.userName = text;
        break;
      case 'skipme': {
        const word = lowerCase(value);
        if (word !== 'yes' && word !== 'no') return errors.syntax;
        filter.skipsSelf = word === 'yes';
        break;
      }
      case 'maxage': {
        const seconds = parseCount(value);
        if (seconds === undefined) return errors.notInteger;
        if (seconds < 1) return errorReply('ERR maxage should be greater than 0');
        filter.maxAgeSeconds = seconds;
        break;
      }
      default:
        return errors.syntax;
    }
  }
  return filter;
}

function killAll(context: ServerContext, session: Session, filter: KillFilter): number {
  const nowMs = context.nowMs();
  const chosen = context.clients().filter((each) => fits(each.session, filter, nowMs));
  let count = 0;
  for (const each of chosen) {
    if (each.session === session) {
      if (filter.skipsSelf) continue;
      // Its own connection is closed after the reply.
      session.isClosing = true;
    } else each.destroy();
    count += 1;
  }
  return count;
}

function fits(session: Session, filter: KillFilter, nowMs: number): boolean {
  const { id, address, localAddress, type, userName, maxAgeSeconds } = filter;
  return (
    (id === undefined || session.id === id) &&
    (address === undefined || session.address === address) &&
    (localAddress === undefined || session.localAddress === localAddress) &&
    (type === undefined || typeOf(session) === type) &&
    (userName === undefined || session.userName === userName) &&
    (maxAgeSeconds === undefined || nowMs - session.connectedAtMs >= maxAgeSeconds * 1000)
  );
}

// ------------------------------------------------------------------------------ PAUSE and UNBLOCK

function pause(context: ServerContext, _session: Session, args: readonly Buffer[]): Reply {
  if (args.length > 4) return errors.syntax;
  const mode = args[3] === undefined ? 'all' : lowerCase(args[3]);
  if (mode !== 'write' && mode !== 'all') {
    return errorReply('ERR CLIENT PAUSE mode must be WRITE or ALL');
  }
  const milliseconds = parseTimeout(args[2]!);
  if (typeof milliseconds !== 'number') return milliseconds;
  context.pause.start(mode, milliseconds);
  return okReply;
}

/** As in Redis, the data stands still from the reply on, so the reply waits for earlier writes. */
function pauseAndWait(
  context: ServerContext,
  session: Session,
  args: readonly Buffer[],
): Blocking | Reply {
  const reply = pause(context, session, args);
  if (reply !== okReply || context.pause.mode === 'none') return reply;
  const writes = context.clients().flatMap(({ pendingWrites }) => pendingWrites);
  const conditions = [context.pause.whenAnswered(writes), context.blocked.recallPops()];
  const isDone = (): boolean => context.pause.mode === 'none' || conditions.every((each) => each());
  if (isDone()) return reply;
  const timeoutMs = Math.max(1, parseTimeout(args[2]!) as number);
  return { isDone, reply: () => okReply, timeoutMs, isBrief: true, outlivesLeadership: true };
}

function unpause(context: ServerContext): Reply {
  context.pause.end();
  return okReply;
}

function unblock(context: ServerContext, _session: Session, args: readonly Buffer[]): Reply {
  if (args.length > 4) return errors.syntax;
  const reason = args[3] === undefined ? 'timeout' : lowerCase(args[3]);
  if (reason !== 'timeout' && reason !== 'error') {
    return errorReply('ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR');
  }
  const id = parseCount(args[2]!);
  if (id === undefined) return errors.notInteger;
  return context.blocked.unblock(id, reason === 'error' ? unblocked : undefined) ? 1 : 0;
}

const unblocked = errorReply('UNBLOCKED client unblocked via CLIENT UNBLOCK');

// ------------------------------------------------------------------------------ at all proxies

/** Stands for a client of another proxy. */
const stranger = new Session({
  id: 0,
  address: '',
  localAddress: '',
  nowMs: 0,
  isAuthenticated: true,
});

/** Does here what a client of another proxy has asked for: see `Subscriptions.answerOther`. */
export function answerStranger(context: ServerContext, args: readonly Buffer[]): readonly Reply[] {
  const [name, subcommand] = args.map(lowerCase);
  const isKnown = name === 'client' && subcommands[subcommand ?? '']?.runEverywhere !== undefined;
  return isKnown ? [runSubcommand('client', subcommands, context, stranger, args)] : [];
}

const listEverywhere: RunEverywhere = (context, session, args, done) => {
  const own = list(context, session, args);
  if (isErrorReply(own)) return done(own);
  context.subscriptions.askOthers(args, (answers) => {
    const replies = [own, ...(answers as readonly Reply[][]).flat()];
    done(verbatim(replies.map(textOf).join('')));
  });
};

/** The others are only asked for a client by its id that is not here. */
function everywhere(run: Run): RunEverywhere {
  return (context, session, args, done) => {
    const own = run(context, session, args);
    if (own !== 0 || !hasId(args)) return done(own);
    context.subscriptions.askOthers(args, (answers) => {
      done((answers as readonly Reply[][]).flat().includes(1) ? 1 : 0);
    });
  };
}

/** CLIENT UNBLOCK id, or CLIENT KILL with ID among its options. */
function hasId(args: readonly Buffer[]): boolean {
  const isOption = (arg: Buffer, at: number): boolean => at % 2 === 0 && lowerCase(arg) === 'id';
  return lowerCase(args[1]!) === 'unblock' || args.slice(2).some(isOption);
}

function textOf(reply: Reply): string {
  const isText = typeof reply === 'object' && reply !== null && 'kind' in reply;
  return isText && reply.kind === 'verbatim' ? reply.text : '';
}

// ------------------------------------------------------------------------------ the table

const helpLines = [
  'CACHING (YES|NO)',
  '    Choose whether the keys of the next command are tracked, ' +
    'after TRACKING with OPTIN or OPTOUT.',
  'GETREDIR',
  '    Return the ID of the client that is told of changed keys instead of this one.',
  'GETNAME',
  '    Return the name that SETNAME gave this client.',
  'ID',
  '    Return the ID of this client.',
  'INFO',
  '    Describe this client.',
  'KILL <ip:port>',
  '    Close the connection that comes from this address.',
  'KILL <option> <value> [<option> <value> ...]',
  '    Close the connections that fit all options:',
  '    * ADDR <ip:port>',
  '      It comes from this address.',
  '    * LADDR <ip:port>',
  '      It goes to this address.',
  '    * TYPE (NORMAL|MASTER|REPLICA|PUBSUB)',
  '      PUBSUB: the client has subscriptions. NORMAL: it has none.',
  '    * USER <user>',
  '      The client is this user.',
  '    * SKIPME (YES|NO)',
  '      Whether to spare this client, as by default.',
  '    * ID <id>',
  '      The client has this ID.',
  '    * MAXAGE <seconds>',
  '      It is at least so old.',
  'LIST [<option> ...]',
  '    Describe all clients, or those that fit an option:',
  '    * TYPE (NORMAL|MASTER|REPLICA|PUBSUB)',
  '      As for KILL.',
  '    * ID <id> [<id> ...]',
  '      The client has one of these IDs.',
  'UNPAUSE',
  '    End PAUSE.',
  'PAUSE <milliseconds> [WRITE|ALL]',
  '    Hold back all commands for so long, or with WRITE those that write.',
  'REPLY (ON|OFF|SKIP)',
  '    Choose whether this client gets replies. SKIP: all but the next one.',
  'SETNAME <name>',
  '    Give this client a name.',
  'SETINFO <option> <value>',
  '    Tell which library this client uses:',
  '    * LIB-NAME <name>',
  '    * LIB-VER <version>',
  'UNBLOCK <id> [TIMEOUT|ERROR]',
  '    End the wait of a client as if its time were up, or with an error.',
  'TRACKING (ON|OFF) [REDIRECT <id>] [BCAST] [PREFIX <prefix> [...]]',
  '         [OPTIN] [OPTOUT] [NOLOOP]',
  '    Choose whether this client is told when keys change that it has read.',
  'TRACKINGINFO',
  '    Show what TRACKING has set.',
  'NO-EVICT (ON|OFF)',
  '    Mark this client in LIST: no client is ever evicted.',
  'NO-TOUCH (ON|OFF)',
  '    Choose whether commands of this client count as uses of their keys.',
];

/** The columns that most subcommands have in common. */
const usual = {
  flags: ['noscript', 'loading', 'stale'],
  complexity: 'O(1)',
} as const;

const administrative = {
  flags: ['admin', 'noscript', 'loading', 'stale'],
  complexity: 'O(N) for N clients',
} as const;

const subcommands: Subcommands = {
  caching: {
    ...usual,
    arity: 3,
    arguments: [arg.oneOfTokens('mode', ['YES', 'NO'])],
    since: '6.0.0',
    summary: 'Choose whether the keys of the next command are tracked.',
    run: caching,
  },
  getname: {
    ...usual,
    arity: 2,
    since: '2.6.9',
    summary: 'Return the name that SETNAME gave this client.',
    run: (_context, session) => session.name || null,
  },
  getredir: {
    ...usual,
    arity: 2,
    since: '6.0.0',
    summary: 'Return the ID of the client that is told of changed keys instead of this one.',
    run: (_context, session) => redirectOf(session),
  },
  help: helpRow('client', '5.0.0', helpLines),
  id: {
    ...usual,
    arity: 2,
    since: '5.0.0',
    summary: 'Return the ID of this client.',
    run: (_context, session) => session.id,
  },
  info: {
    ...usual,
    arity: 2,
    tips: ['nondeterministic_output'],
    since: '6.2.0',
    summary: 'Describe this client.',
    run: info,
  },
  kill: {
    ...administrative,
    arity: -3,
    arguments: [
      arg.oneOf('filter', [
        arg.string('old-format', { displayText: 'ip:port', deprecatedSince: '2.8.12' }),
        arg.oneOf(
          'new-format',
          [
            arg.integer('client-id', { token: 'ID', since: '2.8.12', ...arg.optional }),
            arg.oneOf(
              'client-type',
              [
                arg.token('NORMAL'),
                arg.token('MASTER', { since: '3.2.0' }),
                arg.token('SLAVE'),
                arg.token('REPLICA', { since: '5.0.0' }),
                arg.token('PUBSUB'),
              ],
              { token: 'TYPE', since: '2.8.12', ...arg.optional },
            ),
            arg.string('username', { token: 'USER', ...arg.optional }),
            arg.string('addr', { displayText: 'ip:port', token: 'ADDR', ...arg.optional }),
            arg.string('laddr', {
              displayText: 'ip:port',
              token: 'LADDR',
              since: '6.2.0',
              ...arg.optional,
            }),
            arg.oneOfTokens('skipme', ['YES', 'NO'], {
              token: 'SKIPME',
              ...arg.optional,
            }),
            arg.integer('maxage', { token: 'MAXAGE', since: '7.4.0', ...arg.optional }),
          ],
          arg.multiple,
        ),
      ]),
    ],
    since: '2.4.0',
    summary: 'Disconnect clients.',
    run: kill,
    runEverywhere: everywhere(kill),
  },
  list: {
    ...administrative,
    arity: -2,
    arguments: [
      arg.oneOfTokens('client-type', ['NORMAL', 'MASTER', 'REPLICA', 'PUBSUB'], {
        token: 'TYPE',
        since: '5.0.0',
        ...arg.optional,
      }),
      arg.integer('client-id', { token: 'ID', since: '6.2.0', ...arg.optionalMultiple }),
    ],
    tips: ['nondeterministic_output'],
    since: '2.4.0',
    summary: 'Describe clients.',
    run: list,
    runEverywhere: listEverywhere,
  },
  'no-evict': {
    ...administrative,
    arity: 3,
    arguments: [arg.oneOfTokens('enabled', ['ON', 'OFF'])],
    since: '7.0.0',
    summary: 'Mark this client in CLIENT LIST: no client is ever evicted.',
    complexity: 'O(1)',
    run: setSwitch('isNoEvict'),
  },
  'no-touch': {
    ...usual,
    arity: 3,
    arguments: [arg.oneOfTokens('enabled', ['ON', 'OFF'])],
    since: '7.2.0',
    summary: 'Choose whether commands of this client count as uses of their keys.',
    run: setSwitch('isNoTouch'),
  },
  pause: {
    ...administrative,
    arity: -3,
    arguments: [
      arg.integer('timeout'),
      arg.oneOfTokens('mode', ['WRITE', 'ALL'], {
        since: '6.2.0',
        ...arg.optional,
      }),
    ],
    since: '2.9.50',
    summary: 'Hold back the commands of all clients for some time.',
    complexity: 'O(1)',
    run: pause,
    block: pauseAndWait,
  },
  reply: {
    ...usual,
    arity: 3,
    arguments: [arg.oneOfTokens('action', ['ON', 'OFF', 'SKIP'])],
    since: '3.2.0',
    summary: 'Choose whether this client gets replies.',
    run: reply,
  },
  setinfo: {
    ...usual,
    arity: 4,
    arguments: [
      arg.oneOf('attr', [
        arg.string('libname', { token: 'LIB-NAME' }),
        arg.string('libver', { token: 'LIB-VER' }),
      ]),
    ],
    tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
    since: '7.2.0',
    summary: 'Tell which library this client uses.',
    run: setinfo,
  },
  setname: {
    ...usual,
    arity: 3,
    arguments: [arg.string('connection-name')],
    tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
    since: '2.6.9',
    summary: 'Give this client a name.',
    run: setname,
  },
  tracking: {
    ...usual,
    arity: -3,
    arguments: [
      arg.oneOfTokens('status', ['ON', 'OFF']),
      arg.integer('client-id', { token: 'REDIRECT', ...arg.optional }),
      arg.string('prefix', { token: 'PREFIX', flags: ['optional', 'multiple', 'multiple_token'] }),
      arg.token('BCAST', arg.optional),
      arg.token('OPTIN', arg.optional),
      arg.token('OPTOUT', arg.optional),
      arg.token('NOLOOP', arg.optional),
    ],
    since: '6.0.0',
    summary: 'Choose whether this client is told when keys change that it has read.',
    run: (...call) => finish(tracking(...call)),
    steps: tracking,
  },
  trackinginfo: {
    ...usual,
    arity: 2,
    since: '6.2.0',
    summary: 'Show what CLIENT TRACKING has set.',
    run: trackinginfo,
  },
  unblock: {
    ...administrative,
    arity: -3,
    arguments: [
      arg.integer('client-id'),
      arg.oneOfTokens('unblock-type', ['TIMEOUT', 'ERROR'], arg.optional),
    ],
    since: '5.0.0',
    summary: 'End the wait of a client that is blocked.',
    run: unblock,
    runEverywhere: everywhere(unblock),
  },
  unpause: {
    ...administrative,
    arity: 2,
    since: '6.2.0',
    summary: 'End CLIENT PAUSE.',
    run: unpause,
  },
};

export const clientCommand = container({
  name: 'client',
  group: 'connection',
  since: '2.4.0',
  summary: 'Show and control clients.',
  subcommands,
  needsNoUser: (context, args) => isOpenClientCommand(context, args, subcommands),
});
