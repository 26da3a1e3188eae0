// Commands about the server. https://redis.io/docs/latest/commands/?group=server

import {
  errorReply,
  errors,
  mapReply,
  okReply,
  type Reply,
  verbatim,
} from '../../../resp/internal.js';
import { arg, finish, redisVersionAt, type Work } from '../../../sqlite-sm/internal.js';
import type { PortParameters, SettingsChange } from '../../options/index.js';
import { auditOf } from '../audit.js';
import { notMemberReply } from '../client-errors.js';
import type { Session } from '../connection/session.js';
import type { ServerContext } from '../server-context.js';
import { setDefaultPassword } from './acl-changes.js';
import { container, helpRow } from './containers.js';
import { refusalOfPattern } from './patterns.js';
import { type Blocking, type CommandRow, lowerCase, type Subcommands } from './table.js';

function* configGet(context: ServerContext, _: Session, args: readonly Buffer[]): Work<Reply> {
  const search = context.settings.search(portParameters(context));
  for (const pattern of args.slice(2)) {
    const refusal = refusalOfPattern(pattern);
    if (refusal !== undefined) return refusal;
    search.add(pattern);
    yield;
  }
  const { found } = search;
  for (const [name, value] of found) {
    if (name.toLowerCase() === 'requirepass') found.set(name, shownPassword(context, value));
  }
  return mapReply([...found]);
}

/** When the cluster has users, the option may have a password that counts no more. */
function shownPassword({ users }: ServerContext, password: string): string {
  const { user } = users.default;
  const isCurrent = !user.hasNoPassword && users.default.accepts(Buffer.from(password));
  return users.areOfOption || isCurrent ? password : '';
}

function portParameters({ topology, clientPort, replica }: ServerContext): PortParameters {
  const { master, self } = topology;
  const isFollowing = master !== undefined && master !== self;
  return {
    'cluster-enabled': replica === undefined ? 'no' : 'yes',
    port: String(clientPort),
    replicaof: isFollowing ? `${master.host} ${master.clientPort}` : '',
  };
}

function configSet(context: ServerContext, session: Session, args: readonly Buffer[]): Reply {
  if (args.length % 2 !== 0) return errors.syntax;
  const isOfUser = passwordChange(context, args) !== undefined;
  const reply = isOfUser ? notOfOneServer : (context.settings.set(wordsOf(args)) ?? okReply);
  auditOf(context, session, args)(reply);
  return reply;
}

const notOfOneServer = errorReply(
  'ERR CONFIG SET requirepass changes the user default of the cluster, and no transaction can',
);

function wordsOf(args: readonly Buffer[]): string[] {
  return args.slice(2).map((arg) => arg.toString());
}

/** Undefined when the options of this server are all that changes. */
function passwordChange(
  { settings, users }: ServerContext,
  args: readonly Buffer[],
): SettingsChange | undefined {
  if (users.areOfOption || args.length % 2 !== 0) return undefined;
  const parsed = settings.parse(wordsOf(args));
  return 'change' in parsed && parsed.change.requirepass !== undefined ? parsed.change : undefined;
}

/** The user `default` gets the password at all servers, and then this one changes the rest. */
function blockOnPassword(
  context: ServerContext,
  session: Session,
  args: readonly Buffer[],
): Blocking | undefined {
  const change = passwordChange(context, args);
  return (
    change &&
    setDefaultPassword(context, session, args, change.requirepass!, () =>
      context.settings.publish(change),
    )
  );
}

function configResetstat({ statistics, accessLog }: ServerContext): Reply {
  statistics.reset();
  accessLog.resetCounts();
  return okReply;
}

/** A file written by hand has comments and an order that a program would destroy. */
const rewriteRefused = errorReply(
  'ERR CONFIG REWRITE is not supported: change the config file of the server yourself',
);

const configHelp = [
  'GET <pattern> [<pattern> ...]',
  '    Return the options that match, with their values.',
  'SET <option> <value> [<option> <value> ...]',
  '    Change options until the server is started again.',
  'RESETSTAT',
  '    Set what INFO counts back to 0.',
  'REWRITE',
  '    Return an error: the file with the options is changed by hand.',
];

/** The columns that most subcommands have in common. */
const usual = {
  flags: ['admin', 'noscript', 'loading', 'stale'],
  tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
  since: '2.0.0',
} as const;

const subcommands: Subcommands = {
  get: {
    ...usual,
    arity: -3,
    arguments: [arg.string('parameter', arg.multiple)],
    tips: [],
    summary: 'Return the options that match patterns, with their values.',
    complexity: 'O(N) for N patterns',
    run: (...call) => finish(configGet(...call)),
    steps: configGet,
  },
  help: helpRow('config', '5.0.0', configHelp),
  resetstat: {
    ...usual,
    arity: 2,
    summary: 'Set what INFO counts back to 0.',
    complexity: 'O(1)',
    // Earlier counts of other groups must not be added later.
    asksGroups: true,
    run: configResetstat,
  },
  rewrite: {
    ...usual,
    arity: 2,
    since: '2.8.0',
    summary: 'Return an error: the file with the options is changed by hand.',
    complexity: 'O(1)',
    run: () => rewriteRefused,
  },
  set: {
    ...usual,
    arity: -4,
    arguments: [arg.block('data', [arg.string('parameter'), arg.string('value')], arg.multiple)],
    summary: 'Change options until the server is started again.',
    complexity: 'O(N) for N options',
    run: configSet,
    block: blockOnPassword,
  },
};

function info(context: ServerContext, _session: Session, args: readonly Buffer[]): Reply {
  return verbatim(context.infoText(context, args.slice(1).map(lowerCase)));
}

/** As in Redis, a master lists its replicas with their offsets, and a replica names its master. */
function role({ topology, replica }: ServerContext): Reply {
  if (replica === undefined) return ['master', 0, []];
  const status = replica.raft();
  const { master } = topology;
  if (master === undefined) return notMemberReply;
  if (master === topology.self) {
    const slaves = topology.slaves.map(({ replicaId, host, clientPort }) => {
      const peer = status.peers.find((candidate) => candidate.replicaId === replicaId);
      return [host, String(clientPort), String(peer?.matchIndex ?? 0)];
    });
    return ['master', status.commitIndex, slaves];
  }
  const { host, clientPort } = master;
  const link = topology.leader === undefined ? 'connect' : 'connected';
  return ['slave', host, clientPort, link, status.appliedIndex];
}

function time({ nowMs }: ServerContext): Reply {
  const now = nowMs();
  return [String(Math.floor(now / 1000)), String(Math.floor(now % 1000) * 1000)];
}

/** Redis draws something else in each version. Here an otter floats, for whom Holt is named. */
function lolwut({ process }: ServerContext): Reply {
  const otter = [
    '            .--.   .--.',
    "     ___   ( o  `-'  o )      ~~",
    "  .-'   `--.\\    =Y=   /.----.__",
    " (  ~  ~  ~  `--------'  ~  ~   `>",
    "~~`--.__________________________.'~~~~",
  ];
  const redis = redisVersionAt(process.applyVersion());
  const version = `Redis ver. ${redis}, Holt ver. ${process.version}`;
  return verbatim(`${otter.join('\n')}\n\n${version}\n`);
}

/** From now on the client sees the commands of others (`../subscriptions/monitors.ts`). */
function monitor(_context: ServerContext, session: Session): Reply {
  return session.isMonitor ? okReply : notInTransaction;
}

const notInTransaction = errorReply("ERR MONITOR isn't allowed for DENY BLOCKING client");

export const adminCommands = [
  container({
    name: 'config',
    since: '2.0.0',
    summary: 'Show and change options.',
    // Otherwise a new `maxmemory` would be compared with data that lacks the client's last SET.
    showsState: true,
    subcommands,
  }),
  {
    name: 'info',
    arity: -1,
    arguments: [arg.string('section', arg.optionalMultiple)],
    flags: ['loading', 'stale'],
    categories: ['@slow', '@dangerous'],
    tips: ['nondeterministic_output', 'request_policy:all_shards', 'response_policy:special'],
    since: '1.0.0',
    summary: 'Return what is measured and known about the server.',
    complexity: 'O(1)',
    showsState: true,
    asksGroups: true,
    run: info,
  },
  {
    name: 'lolwut',
    arity: -1,
    arguments: [arg.integer('version', { token: 'VERSION', ...arg.optional })],
    flags: ['readonly', 'fast'],
    categories: ['@read', '@fast'],
    since: '5.0.0',
    summary: 'Show an otter, and the version.',
    complexity: 'O(1)',
    run: lolwut,
  },
  {
    name: 'monitor',
    arity: 1,
    flags: ['admin', 'noscript', 'loading', 'stale'],
    since: '1.0.0',
    summary: 'Show this client the commands of all clients.',
    complexity: 'O(N) for N watching clients, with each command',
    run: monitor,
  },
  {
    name: 'role',
    arity: 1,
    flags: ['noscript', 'loading', 'stale', 'fast'],
    categories: ['@admin', '@fast', '@dangerous'],
    since: '2.8.12',
    summary: 'Return whether this replica leads, and where the others are.',
    complexity: 'O(N) for N replicas in the group',
    run: role,
  },
  {
    name: 'time',
    arity: 1,
    flags: ['loading', 'stale', 'fast'],
    tips: ['nondeterministic_output'],
    since: '2.6.0',
    summary: 'Return the time that the clock of the server shows.',
    complexity: 'O(1)',
    run: time,
  },
] as const satisfies readonly CommandRow[];
