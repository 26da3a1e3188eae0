// What `holt start` does with the directives of redis.conf that are not options of Holt.
//
// Only listed directives are ignored, so an unknown one, which may be about security, is an error.

import { databaseCount } from '../../../sqlite-sm/index.js';
import { olderNames, redisParameters } from '../../options/index.js';

export type Verdict =
  /** `satisfied`: Holt already behaves as the line asks. */
  | { readonly kind: 'satisfied' | 'ignored' }
  /** `noted`: ignored, with a difference that the operator will notice. */
  | { readonly kind: 'noted' | 'refused'; readonly reason: string };

/** They tune persistence, replication, allocation and diagnostics, which work differently here. */
const tuning = [
  /^(save|dbfilename|stop-writes-on-bgsave-error|shutdown-.*|rdb.*|append.*|aof-.*)$/,
  /^(repl-.*|(replica|slave)-(serve-stale-data|lazy-flush|priority|ignore-.*|announce.*))$/,
  /^((replica|slave)-read-only|replica-full-sync-buffer-limit|dual-channel-replication-enabled)$/,
  /^cluster-(config-file|require-full-coverage|slave-.*|link-.*|allow-.*|slot-stats-enabled)$/,
  /^(activedefrag|active-defrag-.*|jemalloc-bg-thread|disable-thp|oom-score-adj.*|lazyfree-.*)$/,
  /^(io-threads.*|.*[-_]cpulist|tcp-backlog|prefetch-batch-max-size|lookahead|tls-session-.*)$/,
  /^(always-show-logo|set-proc-title|proc-title-template|locale-collate|supervised|crash-.*)$/,
  /^(syslog-(ident|facility)|log-(timestamp-)?format|latency-tracking.*|commandlog-.*)$/,
  /^(ignore-warnings|propagation-error-behavior|stream-idmp-.*|max-new-.*-per-cycle)$/,
  /^(extended-redis-compatibility|cluster-blacklist-ttl|key-memory-histograms)$/,
  /^(backupdirname|backup-sealed-ttl|array-.*|vset-.*|hash-.*-template-entries)$/,
];

const toStandardOutput = 'the log goes to standard output';
const byJoining = 'add servers with `holt start --join`, and copy data with `holt import`';
const busSecret = 'servers authenticate each other with the bus secret: remove the line';
const onlyTcp = 'Holt listens on TCP only';
const majority = 'a write always waits for a majority of its replicas';

/** For each: the values that Holt satisfies, what happens with others, and why. */
const rules: Readonly<Record<string, readonly [RegExp | null, 'noted' | 'refused', string]>> = {
  daemonize: [/^no$/, 'noted', 'Holt stays in the foreground'],
  pidfile: [/^$/, 'noted', 'the pid is in the file `pid` in the data directory'],
  logfile: [/^$/, 'noted', toStandardOutput],
  'syslog-enabled': [/^no$/, 'noted', toStandardOutput],
  'cluster-enabled': [/^no$/, 'noted', 'cluster clients connect to the port after `port`'],
  'min-replicas-to-write': [/^0$/, 'noted', majority],
  'min-slaves-to-write': [/^0$/, 'noted', majority],
  'min-replicas-max-lag': [null, 'noted', majority],
  'min-slaves-max-lag': [null, 'noted', majority],
  'proto-max-bulk-len': [/^64mb$/, 'refused', 'the limit is always 64mb'],
  'client-query-buffer-limit': [/^64mb$/, 'refused', 'the limit is always 64mb'],
  'maxmemory-clients': [/^0$/, 'refused', 'Holt slows clients down instead of evicting them'],
  replicaof: [null, 'refused', byJoining],
  masterauth: [/^$/, 'refused', busSecret],
  masteruser: [/^$/, 'refused', busSecret],
  primaryauth: [/^$/, 'refused', busSecret],
  primaryuser: [/^$/, 'refused', busSecret],
  unixsocket: [/^$/, 'refused', onlyTcp],
  unixsocketperm: [null, 'refused', onlyTcp],
  loadmodule: [null, 'refused', 'Holt has no modules'],
  user: [null, 'refused', 'move the `user` lines to a file, and name it with `aclfile`'],
  'hide-user-data-from-log': [/^no$/, 'refused', 'Holt logs a command that crashes a replica'],
  'rename-command': [null, 'refused', 'deny the command with an ACL rule in `aclfile`'],
  'acl-pubsub-default': [/^resetchannels$/, 'refused', 'give each user `allchannels` instead'],
  'enable-module-command': [/^no$/, 'refused', 'Holt has no modules'],
  'enable-protected-configs': [/^no$/, 'refused', 'CONFIG SET never changes paths'],
  'tls-replication': [/^yes$/, 'noted', 'traffic between servers is always encrypted'],
  'tls-cluster': [/^yes$/, 'noted', 'traffic between servers is always encrypted'],
  'protected-mode': [/^yes$/, 'noted', 'a server that listens beyond loopback needs a password'],
};

/** Undefined for options of Holt, and for unknown directives. */
export function verdictOn(directive: string, value: string): Verdict | undefined {
  const name = olderNames.get(directive) ?? directive;
  if (name === 'databases') {
    if (Number(value) <= databaseCount) return { kind: 'satisfied' };
    return { kind: 'refused', reason: `Holt has ${databaseCount} databases` };
  }
  if (Object.hasOwn(rules, name)) {
    const [satisfying, kind, reason] = rules[name]!;
    return satisfying?.test(value.toLowerCase()) ? { kind: 'satisfied' } : { kind, reason };
  }
  const isTuning = tuning.some((pattern) => pattern.test(name));
  return isTuning || redisParameters.get(name)?.takes === 'any' ? { kind: 'ignored' } : undefined;
}
