// SENTINEL: what clients ask a Redis Sentinel to find their server. Only base ports know it.
// https://redis.io/docs/latest/operate/oss_and_stack/management/sentinel/

import {
  errorReply,
  mapReply,
  nullArrayReply,
  type Reply,
  simpleString,
} from '../../../resp/internal.js';
import { arg } from '../../../sqlite-sm/internal.js';
import { unknownCommand } from '../client-errors.js';
import type { Session } from '../connection/session.js';
import type { SentinelServer, SentinelView } from '../sentinel-view.js';
import type { ServerContext } from '../server-context.js';
import { container, helpRow, runSubcommand } from './containers.js';
import { isOpenToAll } from './sentinel-access.js';
import { lowerCase, type Subcommand, type Subcommands } from './table.js';

const unknownName = errorReply(
  'ERR No such master with that name: the option sentinel-names has the names of this server',
);
const noMaster = errorReply('CLUSTERDOWN This server reaches no majority: ask another one');
const noQuorum = errorReply('NOQUORUM This server reaches no majority of the metadata group');

/** Undefined: for this client there is no such command. */
function sentinelOf({ sentinel }: ServerContext, session?: Session): SentinelView | undefined {
  if (sentinel === undefined || sentinel.names.length === 0) return undefined;
  return session !== undefined && isProbing(session) ? undefined : sentinel;
}

/**
 * StackExchange.Redis 2 and Redis Insight send SENTINEL MASTERS to every server, and take one that
 * answers for a Sentinel without data.
 */
function isProbing({ libraryName, name }: Session): boolean {
  const isStackExchange = libraryName.startsWith('SE.Redis') || name.includes('(SE.Redis-v');
  return isStackExchange || name.startsWith('redisinsight');
}

// ------------------------------------------------------------------------------ replies

/** `name` is undefined when the client gave none, or one that this server does not have. */
type Answer = (sentinel: SentinelView, name: string | undefined) => Reply;

/** Clients take a null, and not an error, as the sign to ask the next Sentinel. */
const address: Answer = ({ master }, name) =>
  name === undefined || master === undefined ? nullArrayReply : [master.host, String(master.port)];

const masters: Answer = (sentinel) =>
  sentinel.master === undefined ? [] : sentinel.names.map((name) => master(sentinel, name));

const master: Answer = ({ master, replicas, sentinels }, name) => {
  if (name === undefined) return unknownName;
  if (master === undefined) return noMaster;
  return fieldsOf(master, name, 'master', {
    'role-reported': 'master',
    'num-slaves': replicas.length,
    'num-other-sentinels': sentinels.length,
    quorum: Math.floor((sentinels.length + 1) / 2) + 1,
  });
};

const replicas: Answer = ({ master, replicas }, name) => {
  if (name === undefined) return unknownName;
  if (master === undefined) return noMaster;
  return replicas.map((server) =>
    fieldsOf(server, `${server.host}:${server.port}`, 'slave', {
      'role-reported': 'slave',
      'master-link-status': server.isDown ? 'err' : 'ok',
      'master-host': master.host,
      'master-port': master.port,
    }),
  );
};

const sentinels: Answer = ({ sentinels }, name) =>
  name === undefined
    ? unknownName
    : sentinels.map((server) => fieldsOf(server, server.serverId, 'sentinel', {}));

const checkQuorum: Answer = ({ sentinels, hasQuorum }, name) => {
  if (name === undefined) return unknownName;
  if (!hasQuorum) return noQuorum;
  const usable = 1 + sentinels.filter(({ isDown }) => !isDown).length;
  return simpleString(
    `OK ${usable} usable Sentinels. Quorum and failover authorization can be reached`,
  );
};

/** As in Redis, numbers are strings here. */
function fieldsOf(
  { serverId, host, port, isDown }: SentinelServer,
  name: string,
  kind: 'master' | 'sentinel' | 'slave',
  more: Readonly<Record<string, string | number>>,
): Reply {
  const flags = isDown ? `s_down,${kind}` : kind;
  const fields = { name, ip: host, port, runid: serverId, flags, ...more };
  return mapReply(Object.entries(fields).map(([field, value]) => [field, String(value)]));
}

// ------------------------------------------------------------------------------ rows

const usual = {
  flags: ['noscript', 'loading', 'stale'],
  // Not those of Redis, where a Sentinel has users of its own: here applications ask as theirs.
  categories: ['@slow', '@connection'],
  tips: ['nondeterministic_output'],
} as const;

function row(answer: Answer, since: string, summary: string, takesName = true): Subcommand {
  const reply = (sentinel: SentinelView, [, , given]: readonly Buffer[]): Reply =>
    answer(
      sentinel,
      sentinel.names.find((name) => given?.equals(Buffer.from(name))),
    );
  return {
    arity: takesName ? 3 : 2,
    ...(takesName && { arguments: [arg.string('master-name')] }),
    ...usual,
    since,
    summary,
    complexity: 'O(N) for N servers',
    run: ({ sentinel }, _session, args) => reply(sentinel!, args),
    // Most clients fail their command when no Sentinel names a master, so they wait for one here.
    block(context, session, args) {
      const sentinel = sentinelOf(context, session);
      sentinel?.use();
      if (sentinel?.isElecting !== true) return undefined;
      return {
        isDone: () => !sentinel.isElecting,
        reply: () => reply(sentinel, args),
        timeoutMs: 0,
        isBrief: true,
      };
    },
  };
}

const helpLines = [
  'CKQUORUM <master-name>',
  '    Check that a majority of the servers can agree on a master.',
  'GET-MASTER-ADDR-BY-NAME <master-name>',
  '    Return the host and base port of the server that clients should use.',
  'MASTER <master-name>',
  '    Describe that server.',
  'MASTERS',
  '    Describe it once for each name.',
  'GET-PRIMARY-ADDR-BY-NAME <master-name>, PRIMARY <master-name>, PRIMARIES',
  "    Valkey's names for these three.",
  'MYID',
  '    Return the ID of this server.',
  'REPLICAS <master-name>',
  '    Describe the other servers that clients may read from. SLAVES does the same.',
  'SENTINELS <master-name>',
  '    Describe the other servers that answer these questions.',
];

const subcommands: Subcommands = {
  ckquorum: row(checkQuorum, '2.8.4', 'Check that a majority can agree on the server to use.'),
  'get-master-addr-by-name': row(address, '2.8.4', 'Return the address of the server to use.'),
  'get-primary-addr-by-name': row(address, '8.0.0', 'Return the address of the server to use.'),
  help: helpRow('sentinel', '6.2.0', helpLines, usual.categories),
  master: row(master, '2.8.4', 'Describe the server to use.'),
  masters: row(masters, '2.8.4', 'Describe the server to use, once for each name.', false),
  myid: {
    ...usual,
    arity: 2,
    since: '6.2.0',
    summary: 'Return the ID of this server.',
    complexity: 'O(N) for N servers',
    run: ({ sentinel }) => sentinel!.ownId ?? null,
  },
  primaries: row(masters, '8.0.0', 'Describe the server to use, once for each name.', false),
  primary: row(master, '8.0.0', 'Describe the server to use.'),
  replicas: row(replicas, '5.0.0', 'Describe the other servers to read from.'),
  sentinels: row(sentinels, '2.8.4', 'Describe the other servers to ask.'),
  slaves: row(replicas, '2.8.0', 'Describe the other servers to read from.'),
};

/** HELP is known wherever COMMAND shows it. */
function isUnknown(context: ServerContext, args: readonly Buffer[], session?: Session): boolean {
  return sentinelOf(context, session) === undefined && lowerCase(args[1]!) !== 'help';
}

export const sentinelCommand = container({
  name: 'sentinel',
  group: 'sentinel',
  since: '2.8.4',
  summary: 'At a base port: tell clients of Redis Sentinel which server to use.',
  subcommands,
  // An unknown command is unknown to those without a user as well.
  needsNoUser: (context, args) => isUnknown(context, args) || isOpenToAll(context),
  run: (context, session, args) =>
    isUnknown(context, args, session)
      ? unknownCommand(args)
      : runSubcommand('sentinel', subcommands, context, session, args),
});
