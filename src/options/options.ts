// The table of all server options: name, type, default, range and meaning.
//
// The command line, `--config FILE`, `HOLT_*` variables, CONFIG GET and SET and `docs/options.md`
// are made from this table. Names are kebab-case; the variable of `bus-secret-file` is
// `HOLT_BUS_SECRET_FILE`. Where Redis has a parameter of the same name, it means the same unless
// the row says otherwise.

import { evictionPolicies, rdbFormats } from '../../sqlite-sm/internal.js';
import { outputLimitsDefault } from './output-limits.js';

export type OptionValue = string | number;

export interface OptionRow {
  /** `memory` is a number of bytes that may be written with a unit, as in `64mb`. */
  readonly type:
    | 'text'
    | 'host'
    | 'integer'
    | 'memory'
    | 'choice'
    | 'outputLimits'
    | 'eventClasses';
  /** An empty text means that the option is not given. */
  readonly default: OptionValue;
  /** The server does not start without this option. */
  readonly isRequired?: true;
  readonly unit?: 'min' | 's' | 'ms' | 'µs';
  /** For numbers, inclusive. */
  readonly min?: number;
  readonly max?: number;
  readonly choices?: readonly string[];
  /** For texts: several values, separated by blanks. A config file need not quote them. */
  readonly isList?: true;
  /** One or more sentences; the last has no full stop. */
  readonly meaning: string;
  /** Present where the reason is not obvious. */
  readonly whyDefault?: string;
  /** The difference from the parameter of Redis with the same name, apart from `isMutable`. */
  readonly redisDiffers?: string;
  /** CONFIG SET can change it while the server runs. */
  readonly isMutable?: true;
  /**
   * It can only come from a file or a variable, because other users of the machine can see command
   * lines.
   */
  readonly isSecret?: true;
  /** CONFIG GET does not show it. */
  readonly isHidden?: true;
}

const MiB = 1024 * 1024;
/** The largest of Redis' `int` parameters. */
const intMax = 2 ** 31 - 1;

const seconds = { type: 'integer', unit: 's', min: 0, max: intMax } as const;
const upToYear = { ...seconds, max: 31_536_000 } as const;
const upToTebibyte = { type: 'memory', min: 0, max: 1024 * 1024 * MiB } as const;

/** In the order of `--help`. */
export const serverOptionTable = {
  dir: {
    type: 'text',
    default: '',
    isRequired: true,
    meaning: "The server's directory, created by `holt init`",
  },
  join: {
    type: 'text',
    default: '',
    meaning: 'host:port of any server of the cluster that a new, empty directory joins',
  },
  'join-as': {
    type: 'text',
    default: '',
    meaning: 'With `join`: the host and base port at which other servers reach this one',
  },
  'join-wait': {
    type: 'choice',
    default: 'no',
    choices: ['no', 'yes'],
    meaning:
      'Whether a new server retries a failed join instead of exiting. Meanwhile `holt cluster' +
      ' init` can make it the first server',
  },
  replace: {
    type: 'integer',
    default: 0,
    min: 0,
    max: intMax,
    meaning:
      'With `join` and an empty directory: the number of a dead server. This server takes over ' +
      'its replicas and may reuse its address; 0: none',
  },
  'auto-replace': {
    type: 'choice',
    default: 'no',
    choices: ['no', 'yes'],
    meaning:
      'Whether a server that starts with `join` and an empty directory takes the place of the ' +
      'failed server that had the same address. It does so only while all other servers are ' +
      'healthy. If `founders` is set too, a server that was removed joins again when it starts',
  },
  founders: {
    type: 'text',
    default: '',
    isList: true,
    meaning:
      'The addresses of the 3 to 15 servers that create the cluster, as in their `join-as`, ' +
      'separated by spaces. It needs `join`. They create the cluster once all of them run with ' +
      'an empty directory and have their `founding-permit-file`. Until then, an empty server waits',
  },
  'founding-permit-file': {
    type: 'text',
    default: '',
    meaning:
      'The founders may found a cluster while this file exists. A server that has a cluster ' +
      'deletes it, if it can',
  },
  'founding-groups': {
    type: 'integer',
    default: 1,
    min: 1,
    max: 99,
    meaning:
      'The number of groups of the cluster that the founders found, with three replicas each',
  },
  'founding-from': {
    type: 'text',
    default: '',
    meaning:
      'An archive or backup whose data, groups and users the founders start with. It has no ' +
      'effect once the cluster exists',
  },
  'founding-until': {
    type: 'text',
    default: '',
    meaning:
      'With `founding-from`: the time to restore, such as `2026-03-01T12:00:00Z`, or ' +
      '`before:ID` for an event of `holt history`. By default the latest',
  },
  'founding-key-file': {
    type: 'text',
    default: '',
    meaning: 'The file with the age private key, if `founding-from` is encrypted',
  },
  zone: {
    type: 'text',
    default: '',
    meaning:
      'The failure domain of a new server, such as its rack. Replicas are spread over zones. A ' +
      'server that was created without one uses it only for `leader-zone` and `availability_zone`',
  },
  'leader-zone': {
    type: 'text',
    default: '',
    isMutable: true,
    meaning:
      'The zone whose servers lead the groups while they can, unless `balance-leaders` is `no`; ' +
      'empty: none. Use the same value on all servers',
  },
  'replace-after': {
    ...seconds,
    default: 0,
    isMutable: true,
    meaning:
      'Rebuilds the replicas of a server elsewhere when it has been down this long; 0: never.' +
      ' Use the same value on all servers',
  },
  'balance-leaders': {
    type: 'choice',
    default: 'yes',
    choices: ['yes', 'no'],
    isMutable: true,
    meaning:
      'Whether leaders are spread evenly over the servers. With `no`, a leader stays where it was' +
      ' elected or transferred. Use the same value on all servers',
  },
  bind: {
    type: 'text',
    default: '127.0.0.1',
    isList: true,
    meaning:
      'Listen addresses, separated by spaces. `*` means all IPv4 and `::*` all IPv6 ' +
      'addresses; `-` marks an optional one. Beyond loopback, a password and a bus secret are' +
      ' required',
  },
  'announce-host': {
    type: 'host',
    default: '',
    meaning: "This server's host in MOVED and CLUSTER replies; empty: the one it was created with",
  },
  'announce-base-port': {
    type: 'integer',
    default: 0,
    min: 0,
    max: 55_000,
    meaning: 'The same for its base port. Replica ports keep their offsets',
  },
  'base-port-cluster': {
    type: 'choice',
    default: 'yes',
    choices: ['yes', 'no'],
    isMutable: true,
    meaning:
      'Whether a base port answers `CLUSTER`, so that cluster clients can start from it. ' +
      '`no`: it answers like a single Redis, for clients that choose their mode by trying that ' +
      'command',
  },
  'sentinel-names': {
    type: 'text',
    default: 'mymaster',
    isList: true,
    isMutable: true,
    meaning:
      'Master names for Sentinel clients, separated by spaces; empty: no Sentinel support. ' +
      'Use the same on all servers',
  },
  'sentinel-auth': {
    type: 'choice',
    default: 'yes',
    choices: ['yes', 'no'],
    isMutable: true,
    meaning:
      'Whether clients must authenticate to use a base port as a Sentinel. `no`: any client of a ' +
      'base port can read the addresses of the servers',
  },
  'sentinel-replicas': {
    type: 'choice',
    default: 'yes',
    choices: ['yes', 'no'],
    isMutable: true,
    meaning:
      'Whether `SENTINEL REPLICAS` lists the other servers. `no` is for clients such as Predis, ' +
      'which read from a listed replica and check its role. Give all servers the same',
  },
  requirepass: {
    type: 'text',
    default: '',
    isMutable: true,
    isSecret: true,
    meaning:
      'Password for new client connections; empty: none. Once the cluster has users, it is ' +
      'ignored at startup, and CONFIG SET changes the password of `default`',
  },
  'requirepass-file': {
    type: 'text',
    default: '',
    meaning: 'File whose first line is the password, unless `requirepass` is given',
  },
  aclfile: {
    type: 'text',
    default: '',
    meaning: 'File of users for ACL LOAD. A cluster without users loads it at startup',
    redisDiffers: 'ACL SAVE writes no file, because the servers keep the users',
  },
  'bus-secret': {
    type: 'text',
    default: '',
    isSecret: true,
    isHidden: true,
    meaning: 'Shared secret with which servers authenticate each other',
  },
  'bus-secret-file': {
    type: 'text',
    default: '',
    meaning:
      'File whose first line is the bus secret, unless `bus-secret` is given; by default the ' +
      'file `bus-secret` in the directory. A second line is accepted from other servers, too',
  },
  tls: {
    type: 'choice',
    default: 'optional',
    choices: ['off', 'optional', 'required'],
    isMutable: true,
    meaning: 'Whether clients cannot, may or must use TLS. It needs `tls-cert-file`',
  },
  'tls-cert-file': {
    type: 'text',
    default: '',
    meaning:
      'PEM file with the server certificate, followed by the intermediate certificates. All ' +
      'certificate files are reloaded when they change',
  },
  'tls-key-file': {
    type: 'text',
    default: '',
    meaning: 'File with the private key of the certificate, in PEM',
  },
  'tls-key-file-pass': {
    type: 'text',
    default: '',
    isSecret: true,
    isHidden: true,
    meaning: 'Passphrase of the private key',
  },
  'tls-ca-cert-file': {
    type: 'text',
    default: '',
    meaning: 'PEM file with the trusted CA certificates',
  },
  'tls-auth-clients': {
    type: 'choice',
    default: 'yes',
    choices: ['yes', 'no', 'optional'],
    isMutable: true,
    meaning: 'Whether TLS clients need a certificate. `optional`: it is verified if they send one',
  },
  'tls-auth-clients-user': {
    type: 'choice',
    default: 'off',
    choices: ['off', 'CN'],
    isMutable: true,
    meaning: '`CN`: a client certificate logs in as the user in its common name',
  },
  'tls-protocols': {
    type: 'text',
    default: 'TLSv1.2 TLSv1.3',
    isList: true,
    meaning: 'Versions of TLS that clients may use: `TLSv1.2`, `TLSv1.3` or both',
    redisDiffers: 'Redis also allows older versions, and changes at runtime',
  },
  'tls-ciphers': {
    type: 'text',
    default: '',
    meaning:
      'Ciphers for TLS 1.2, as OpenSSL names them, separated by colons; empty: those that ' +
      'Node.js considers safe',
  },
  'tls-ciphersuites': {
    type: 'text',
    default: '',
    meaning: 'The same for TLS 1.3',
  },
  'http-port': {
    type: 'integer',
    default: 0,
    min: 0,
    max: 65_535,
    meaning: 'Port for metrics, health checks and the dashboard; 0: none',
  },
  'http-bind': {
    type: 'text',
    default: '127.0.0.1',
    isList: true,
    meaning:
      'Listen addresses of the HTTP port, as in `bind`. Beyond loopback, only health checks ' +
      'work without authentication',
  },
  console: {
    type: 'choice',
    default: 'no',
    choices: ['yes', 'no'],
    meaning:
      'Whether the HTTP port serves the web console, which can change data. With `holt start` ' +
      'on loopback the default is `yes`, if the directory has the file `console-enabled`',
  },
  maxclients: {
    type: 'integer',
    default: 12_000,
    min: 1,
    max: 1_000_000,
    isMutable: true,
    meaning: 'Maximum client connections on all ports together. The open file limit may lower it',
    whyDefault: 'ten thousand clients, plus some that are reconnecting',
  },
  timeout: {
    ...seconds,
    default: 0,
    isMutable: true,
    meaning: 'Closes connections that are idle this long; 0: never',
  },
  'tcp-keepalive': {
    ...seconds,
    default: 300,
    isMutable: true,
    meaning: 'Idle time before TCP keepalive probes, for new connections; 0: none',
  },
  'client-output-buffer-limit': {
    type: 'outputLimits',
    default: outputLimitsDefault,
    isList: true,
    isMutable: true,
    meaning:
      'Disconnects slow subscribers. `pubsub` is followed by a hard limit, a soft limit, and ' +
      'the seconds allowed above the soft limit; 0: no limit',
    redisDiffers:
      'The class `replica` has only a hard limit. `normal` clients may leave 256 MiB unread',
  },
  'notify-keyspace-events': {
    type: 'eventClasses',
    default: '',
    isMutable: true,
    meaning: 'The classes of keyspace events to publish, as in Redis; empty: none',
    redisDiffers: 'A base port reports the keys of all groups',
  },
  'tracking-table-max-keys': {
    type: 'integer',
    default: 1_000_000,
    min: 0,
    max: Number.MAX_SAFE_INTEGER,
    isMutable: true,
    meaning:
      'Keys tracked per port for CLIENT TRACKING. Beyond this, the oldest are invalidated; 0:' +
      ' no limit',
  },
  'slowlog-log-slower-than': {
    type: 'integer',
    default: 10_000,
    unit: 'µs',
    min: -1,
    max: Number.MAX_SAFE_INTEGER,
    isMutable: true,
    meaning: 'SLOWLOG keeps commands that take at least this long to execute; 0: all, -1: none',
  },
  'slowlog-max-len': {
    type: 'integer',
    default: 128,
    min: 0,
    max: 100_000,
    isMutable: true,
    meaning: 'The number of commands that SLOWLOG keeps',
  },
  'acllog-max-len': {
    type: 'integer',
    default: 128,
    min: 0,
    max: 100_000,
    isMutable: true,
    meaning: 'The number of refused commands and logins that ACL LOG keeps',
  },
  'latency-monitor-threshold': {
    type: 'integer',
    default: 0,
    unit: 'ms',
    min: 0,
    max: Number.MAX_SAFE_INTEGER,
    isMutable: true,
    meaning: 'LATENCY records pauses of at least this length; 0: none',
  },
  'enable-debug-command': {
    type: 'choice',
    default: 'no',
    choices: ['no', 'yes', 'local'],
    meaning: 'Who may use DEBUG: no client, all clients, or clients on loopback',
  },
  'election-timeout-ms': {
    type: 'integer',
    default: 1000,
    unit: 'ms',
    min: 100,
    max: 60_000,
    meaning:
      'A follower starts an election after one to two times this long without a leader, or at ' +
      'once when it finds that the process of the leader has ended',
    whyDefault: 'a pause of some hundred milliseconds must not cause an election',
  },
  'heartbeat-period-ms': {
    type: 'integer',
    default: 100,
    unit: 'ms',
    min: 10,
    max: 20_000,
    meaning: 'How often a leader sends a heartbeat; at most a third of the election timeout',
  },
  'election-hold-ms': {
    type: 'integer',
    default: 1500,
    unit: 'ms',
    min: 0,
    max: 60_000,
    meaning:
      'How long a command waits for a leader before it is answered CLUSTERDOWN; ' +
      'four times as long at a proxy',
    whyDefault:
      'most elections have ended by then, and several clients do not retry after CLUSTERDOWN',
  },
  'follower-read-timeout-ms': {
    type: 'integer',
    default: 500,
    unit: 'ms',
    min: 10,
    max: 60_000,
    meaning: 'How long a read at a Raft follower waits before it is redirected to the leader',
    whyDefault: 'enough to resend a lost request to the leader',
  },
  'search-timeout': {
    type: 'integer',
    default: 30_000,
    unit: 'ms',
    min: 0,
    max: 3_600_000,
    isMutable: true,
    meaning:
      'How long a search may take, or wait for a new index, unless it has TIMEOUT. 0: an hour',
    whyDefault: 'enough to index half a million small documents',
  },
  'search-default-dialect': {
    type: 'integer',
    default: 1,
    min: 1,
    max: 4,
    isMutable: true,
    meaning: 'The syntax of a query without DIALECT',
    whyDefault: 'as in Redis',
  },
  'read-mode': {
    type: 'choice',
    default: 'readindex',
    choices: ['readindex', 'lease'],
    meaning:
      '`readindex` confirms leadership with a majority for each batch of reads. `lease` ' +
      'relies on clocks instead: read docs/reads.md first',
    whyDefault: 'it does not depend on clocks',
  },
  'max-segment-file-size': {
    type: 'memory',
    default: 64 * MiB,
    min: MiB,
    max: 1024 * MiB,
    meaning: 'The size of a segment of the Raft log',
  },
  'snapshot-min-log-size': {
    ...upToTebibyte,
    default: 512 * MiB,
    min: MiB,
    meaning:
      'A snapshot is taken when the log since the last one has this size, or half the size of ' +
      'that snapshot if that is more. With the default value it may be postponed while a restart ' +
      'stays short. With any value it is taken earlier if the disk has no room for such a log',
    whyDefault:
      'most disks have this space, and snapshots cost throughput; a restart after a power ' +
      'failure has to apply this log',
  },
  'snapshot-period-seconds': {
    ...upToYear,
    default: 0,
    meaning:
      'A snapshot is also taken when the last one is this old and there were writes since; 0: ' +
      'after an hour, or up to a day if the data is large and little of it has changed',
    whyDefault:
      'a few writes should neither copy all data every hour, nor stay in the log for weeks',
  },
  'snapshot-reflinks': {
    type: 'choice',
    default: 'no',
    choices: ['no', 'yes'],
    meaning:
      'Whether a snapshot shares the blocks of `live.db` instead of copying them, on file ' +
      'systems with reflinks, such as XFS and Btrfs',
    whyDefault: 'one bad block then damages both files, so the replica cannot repair itself',
  },
  'snapshots-kept': {
    type: 'integer',
    default: 1,
    min: 1,
    max: 1000,
    meaning:
      'The number of snapshots that are kept, with the log after the oldest of them. Held ' +
      'snapshots are kept in addition',
    whyDefault: 'each takes as much space as all data',
  },
  'history-window': {
    ...upToYear,
    default: 3600,
    isMutable: true,
    meaning:
      'How far back a replica keeps earlier snapshots and log, to undo mistakes. It is ' +
      'shorter if the disk has no room for that; 0: none are kept',
    whyDefault: 'most mistakes are noticed within an hour, and it takes only space that is free',
  },
  archive: {
    type: 'text',
    default: '',
    meaning:
      'Directory or `s3://bucket/path` to which the cluster continuously copies its log and base ' +
      'backups. Give all servers the same one',
  },
  'archive-keep': {
    ...upToYear,
    default: 604_800,
    min: 1,
    meaning: 'How far back the archive reaches. Seven base backups are taken in this time',
  },
  'archive-max-backlog': {
    ...upToTebibyte,
    default: 4096 * MiB,
    isMutable: true,
    meaning:
      'How much log a replica keeps only because it is not archived yet. With more, the archive ' +
      'gets a gap',
  },
  'backup-dir': {
    type: 'text',
    default: '',
    meaning:
      'Directory or `s3://bucket/path` for scheduled backups of the whole cluster. Servers may ' +
      'share one',
  },
  'backup-every': {
    ...upToYear,
    default: 0,
    meaning: 'A backup is taken when the newest one in `backup-dir` is this old; 0: never',
  },
  'backup-keep': {
    type: 'integer',
    default: 7,
    min: 1,
    max: 10_000,
    meaning:
      'The number of backups that are kept. An older one is removed when a new one is verified',
  },
  'backup-encrypt-to': {
    type: 'text',
    default: '',
    isList: true,
    meaning:
      'The age public keys, separated by blanks, for which the archive and backups in a bucket ' +
      'are encrypted',
  },
  'backup-hook': {
    type: 'text',
    default: '',
    meaning:
      'Program that is run with the directory of each new backup as its argument, to copy it ' +
      'elsewhere. It is run again if it fails',
  },
  'backup-hook-timeout': {
    type: 'integer',
    default: 3600,
    unit: 's',
    min: 1,
    max: 604_800,
    meaning: '`backup-hook` is killed after this long',
  },
  'min-free-disk': {
    ...upToTebibyte,
    default: 1024 * MiB,
    isMutable: true,
    meaning:
      'Space that a server keeps free besides that for its next snapshots. If its data leaves ' +
      'less, it transfers its leaderships, or else refuses writes with MISCONF; 0: no space is ' +
      'reserved, no write is slowed or refused for the disk, and a full disk ends the process',
    whyDefault: 'enough for some seconds of writes at full speed, and then for deletes',
  },
  'follower-format': {
    type: 'choice',
    default: 'auto',
    choices: ['auto', ...rdbFormats],
    isMutable: true,
    meaning: 'What a Redis or Valkey replica of this server can store (docs/from-redis.md)',
  },
  'follower-databases': {
    type: 'integer',
    default: 16,
    min: 16,
    max: 32,
    isMutable: true,
    meaning:
      'The `databases` of such a Redis replica. It must be 32 if databases above 15 are in use',
  },
  'follower-modules': {
    type: 'choice',
    default: 'no',
    choices: ['yes', 'no'],
    isMutable: true,
    meaning:
      'Whether such a Redis replica has the modules of Redis 8. Without them it cannot follow ' +
      'while there are JSON documents, suggestions, Bloom filters or vector sets',
  },
  'slot-move-rate': {
    ...upToTebibyte,
    default: 0,
    isMutable: true,
    meaning:
      'Maximum bytes per second that a group sends in slot moves, not counting concurrent ' +
      'writes; 0: no limit',
    whyDefault: 'moves yield to busy clients by themselves',
  },
  threads: {
    type: 'integer',
    default: 0,
    min: 0,
    max: 64,
    meaning:
      'Threads over which several groups are spread; 0: the main thread and one for each group, ' +
      'as far as the cores and the memory allow',
  },
  'value-memory': {
    ...upToTebibyte,
    default: 0,
    isMutable: true,
    meaning:
      'Memory for keys and values of all replicas of a server. Strings and collections ' +
      'beyond it are read from the disk when they are used; 0: 40 % of the memory that the ' +
      'process may use, and less if that is under 347 MiB',
    whyDefault: 'the rest is for connections, the log and the file cache of the system',
  },
  maxmemory: {
    type: 'memory',
    default: 0,
    min: 0,
    max: Number.MAX_SAFE_INTEGER,
    isMutable: true,
    meaning:
      "Limit on a server's keys and values, including those only on disk. Beyond it, keys are" +
      ' evicted or writes refused; 0: no limit',
    redisDiffers: 'Redis also counts the memory of clients and the process',
  },
  'maxmemory-policy': {
    type: 'choice',
    default: 'noeviction',
    choices: evictionPolicies,
    isMutable: true,
    meaning: 'Which keys are evicted at `maxmemory` (docs/cache.md)',
  },
  'maxmemory-samples': {
    type: 'integer',
    default: 5,
    min: 1,
    max: intMax,
    isMutable: true,
    meaning: 'How many keys are compared for each one that is evicted, up to 64',
  },
  'lfu-log-factor': {
    type: 'integer',
    default: 10,
    min: 0,
    max: intMax,
    isMutable: true,
    meaning: 'Higher values make the LFU counter grow more slowly',
  },
  'lfu-decay-time': {
    type: 'integer',
    default: 1,
    unit: 'min',
    min: 0,
    max: intMax,
    isMutable: true,
    meaning: 'Idle minutes after which the LFU counter drops by 1; 0: never',
  },
  'log-level': {
    type: 'choice',
    default: 'info',
    choices: ['debug', 'info', 'warn', 'error'],
    isMutable: true,
    meaning: 'The lowest severity that is logged',
  },
} as const satisfies Record<string, OptionRow>;

type Table = typeof serverOptionTable;
export type OptionName = keyof Table;

export type CamelCase<Name extends string> = Name extends `${infer Head}-${infer Tail}`
  ? `${Head}${Capitalize<CamelCase<Tail>>}`
  : Name;

type ValueOf<Row extends OptionRow> = Row['type'] extends 'integer' | 'memory'
  ? number
  : Row['choices'] extends readonly (infer Choice)[]
    ? Choice
    : string;

/** The values, under the names of the table in camelCase. */
export type ServerOptions = {
  readonly [Name in OptionName as CamelCase<Name>]: ValueOf<Table[Name]>;
};

export type LogLevel = ServerOptions['logLevel'];

/** The rows by name, for callers that do not know the option at compile time. */
export const optionRows: ReadonlyMap<string, OptionRow> = new Map(
  Object.entries(serverOptionTable),
);

/** The field of `ServerOptions` for an option. */
export function fieldOf(option: string): keyof ServerOptions {
  const name = option.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase());
  return name as keyof ServerOptions;
}

/** The variable that sets an option when the command line does not. */
export function variableOf(option: string): string {
  return `HOLT_${option.toUpperCase().replaceAll('-', '_')}`;
}
