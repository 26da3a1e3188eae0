// Parameters of Redis that are not options of Holt. Clients and tools read and set them all the
// same: redis-benchmark asks for `save` and `appendonly` before it begins, StackExchange.Redis asks
// for `databases` and `replica-read-only`, and programs written for Redis set sizes and limits.

import { defaultRequestLimits } from '../../resp/internal.js';
import { databaseCount } from '../../sqlite-sm/internal.js';
import type { LogLevel, OptionRow, OptionValue } from './options.js';

/** `default` is the value, and `meaning` says why it is so. */
export interface RedisParameter extends OptionRow {
  /**
   * The values that CONFIG SET accepts. `nothing`: none, as in Redis. `same`: only the present
   * value. `any`: all that Redis accepts; the value is remembered and has no effect.
   */
  readonly takes: 'nothing' | 'same' | 'any';
  /** Each port has its own value. */
  readonly isOfPort?: true;
}

const yesOrNo = { type: 'choice', choices: ['yes', 'no'] } as const;
const count = { type: 'integer', min: 0, max: Number.MAX_SAFE_INTEGER } as const;
const size = { type: 'memory', min: 0, max: Number.MAX_SAFE_INTEGER } as const;

const always = { takes: 'same', type: 'text', default: '' } as const;

const fixed: Readonly<Record<string, RedisParameter>> = {
  'acl-pubsub-default': {
    takes: 'same',
    type: 'choice',
    choices: ['resetchannels', 'allchannels'],
    default: 'resetchannels',
    meaning: 'A new user has no channels. The rule `allchannels` gives them',
  },
  appendfsync: {
    takes: 'same',
    type: 'choice',
    choices: ['everysec', 'always', 'no'],
    default: 'always',
    meaning: 'An acknowledged write is on the disks of a majority',
  },
  appendonly: {
    takes: 'same',
    ...yesOrNo,
    default: 'yes',
    meaning: 'The Raft log holds every write',
  },
  'client-query-buffer-limit': {
    takes: 'same',
    ...size,
    default: defaultRequestLimits.commandBytesMax,
    meaning: 'Bytes of one command with all its arguments',
  },
  'cluster-enabled': {
    takes: 'nothing',
    type: 'choice',
    default: '',
    isOfPort: true,
    meaning: '`yes` at a replica, which speaks the cluster protocol, and `no` at a proxy',
  },
  'cluster-require-full-coverage': {
    takes: 'same',
    ...yesOrNo,
    default: 'no',
    meaning: 'A group serves its slots even if others are down',
  },
  'cluster-slot-stats-enabled': {
    takes: 'same',
    ...yesOrNo,
    default: 'yes',
    meaning: '`CLUSTER SLOT-STATS` always has all metrics',
  },
  databases: {
    takes: 'nothing',
    type: 'integer',
    default: databaseCount,
    meaning: 'The number of databases for SELECT',
  },
  port: {
    takes: 'nothing',
    type: 'integer',
    default: '',
    isOfPort: true,
    meaning: 'The port on which the client is connected',
  },
  'proto-max-bulk-len': {
    takes: 'same',
    ...size,
    default: defaultRequestLimits.commandBytesMax,
    meaning: 'Bytes of one argument; the limit is that of the whole command',
  },
  'protected-mode': {
    takes: 'same',
    ...yesOrNo,
    default: 'yes',
    meaning: 'A server that other machines can reach needs a password: see `requirepass`',
  },
  'replica-ignore-maxmemory': {
    takes: 'same',
    ...yesOrNo,
    default: 'yes',
    meaning: 'The leader of a group evicts keys for all of its replicas',
  },
  'replica-read-only': {
    takes: 'same',
    ...yesOrNo,
    default: 'yes',
    meaning: 'Writes go through the leader',
  },
  replicaof: {
    takes: 'nothing',
    type: 'text',
    default: '',
    isOfPort: true,
    meaning: "Host and port of a group's leader, at a replica that follows it",
  },
  save: {
    takes: 'same',
    type: 'text',
    default: '',
    meaning: 'Snapshots are not in the format of Redis: see `snapshot-period-seconds`',
  },
  'stop-writes-on-bgsave-error': {
    takes: 'same',
    ...yesOrNo,
    default: 'no',
    meaning: 'A failed snapshot is tried again, and writes continue',
  },
  'tls-ca-cert-dir': {
    ...always,
    meaning: 'Put the certificates of all authorities into one file: see `tls-ca-cert-file`',
  },
  'tls-client-cert-file': {
    ...always,
    meaning: 'Servers need no certificates among themselves: see `bus-secret`',
  },
  'tls-cluster': {
    takes: 'same',
    ...yesOrNo,
    default: 'no',
    meaning: 'Servers need no certificates among themselves: see `bus-secret`',
  },
  'tls-port': {
    takes: 'same',
    ...count,
    default: 0,
    meaning:
      'Every port takes clients with TLS, next to others or instead of them: see `tls`, where ' +
      '`required` stands for `port 0`',
  },
  'tls-replication': {
    takes: 'same',
    ...yesOrNo,
    default: 'no',
    meaning: 'Servers need no certificates among themselves: see `bus-secret`',
  },
};

/** Parameters that have nothing to change in Holt. `values` has their first values. */
function idle(
  meaning: string,
  row: Pick<OptionRow, 'type' | 'min' | 'max' | 'choices'>,
  values: Readonly<Record<string, OptionValue>>,
): Readonly<Record<string, RedisParameter>> {
  const rows = Object.entries(values).map(([name, value]) => {
    return [name, { takes: 'any', ...row, default: value, meaning }] as const;
  });
  return Object.fromEntries(rows);
}

const encoding = 'Fixed limits decide how a value is stored, and what OBJECT ENCODING answers';
const election = 'Each group elects its leader by itself: see `election-timeout-ms`';
const pace = 'The pace of deleting expired keys is not configurable';
const log = 'The Raft log is synced with every write, and shortened after a snapshot';

export const redisParameters: ReadonlyMap<string, RedisParameter> = new Map(
  Object.entries({
    ...fixed,
    ...idle(encoding, count, {
      'hash-max-listpack-entries': 512,
      'list-compress-depth': 0,
      'set-max-intset-entries': 512,
      'set-max-listpack-entries': 128,
      'stream-node-max-entries': 100,
      'zset-max-listpack-entries': 128,
    }),
    ...idle(encoding, size, {
      'hash-max-listpack-value': 64,
      'hll-sparse-max-bytes': 3000,
      'set-max-listpack-value': 64,
      'stream-node-max-bytes': 4096,
      'zset-max-listpack-value': 64,
    }),
    ...idle(encoding, { ...count, min: -(2 ** 31) }, { 'list-max-listpack-size': -2 }),
    ...idle(election, count, {
      'cluster-migration-barrier': 1,
      'cluster-node-timeout': 15_000,
      'cluster-replica-validity-factor': 10,
    }),
    ...idle(election, yesOrNo, {
      'cluster-allow-reads-when-down': 'no',
      'cluster-allow-replica-migration': 'yes',
      'cluster-replica-no-failover': 'no',
    }),
    ...idle('Scripts end after a fixed number of steps', count, { 'busy-reply-threshold': 5000 }),
    ...idle(
      'A prefix of any length matches all its words',
      { ...count, min: 1 },
      {
        'search-max-prefix-expansions': 1_000_000,
        'search-min-prefix': 2,
      },
    ),
    ...idle('Evictions keep up with writes', count, { 'maxmemory-eviction-tenacity': 10 }),
    ...idle(pace, count, { 'active-expire-effort': 1, hz: 10 }),
    ...idle(pace, yesOrNo, { activerehashing: 'yes', 'dynamic-hz': 'yes' }),
    ...idle('Deleted keys are gone at once, and their space is freed later', yesOrNo, {
      'lazyfree-lazy-eviction': 'no',
      'lazyfree-lazy-expire': 'no',
      'lazyfree-lazy-server-del': 'no',
      'lazyfree-lazy-user-del': 'no',
      'lazyfree-lazy-user-flush': 'no',
    }),
    ...idle(log, count, { 'auto-aof-rewrite-percentage': 100 }),
    ...idle(log, size, { 'auto-aof-rewrite-min-size': 64 * 1024 * 1024 }),
    ...idle(log, yesOrNo, { 'no-appendfsync-on-rewrite': 'no' }),
  }),
);

/** Older names that Redis still accepts. */
export const olderNames: ReadonlyMap<string, string> = new Map(
  Object.entries({
    'hash-max-ziplist-entries': 'hash-max-listpack-entries',
    'hash-max-ziplist-value': 'hash-max-listpack-value',
    'list-max-ziplist-size': 'list-max-listpack-size',
    'lua-time-limit': 'busy-reply-threshold',
    'slave-read-only': 'replica-read-only',
    slaveof: 'replicaof',
    'zset-max-ziplist-entries': 'zset-max-listpack-entries',
    'zset-max-ziplist-value': 'zset-max-listpack-value',
  }),
);

/** Redis' words for `log-level`, which it calls `loglevel`. */
export const redisLogLevels: Readonly<Record<string, LogLevel>> = {
  debug: 'debug',
  verbose: 'debug',
  notice: 'info',
  warning: 'warn',
};
