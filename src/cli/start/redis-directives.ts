// What `holt start` does with the directives of redis.conf that are not options of Holt.
//
// Only listed directives are ignored, so an unknown one, which may be about security, is an error.

import { basename } from 'node:path';
import { databaseCount } from '../../../sqlite-sm/internal.js';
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
  /^(list-max-ziplist-.*|lua-(replicate-commands|enable-.*)|sanitize-dump-payload|hash-seed)$/,
  /^(key-load-delay|loading-process-events-.*|watchdog-period|use-exit-on-panic|debug-context)$/,
  /^(cluster-(compatibility-sample-ratio|config-save-behavior|manual-failover-timeout))$/,
  /^((cluster-)?slot-migration-.*|cluster-(announce-human-nodename|ping-interval|message-.*))$/,
  /^(slowlog-entry-max-.*|rdma-(bind|completion-vector|rx-size)|(search|ts|bf|cf)-.*)$/,
  /^(tls-(prefer-server-ciphers|auto-reload-interval)|events-per-io-thread|min-.*-copy-.*)$/,
];

const toStandardOutput = 'the log goes to standard output';
const byJoining = 'add servers with `holt start --join`, and copy data with `holt import`';
const busSecret = 'servers authenticate each other with the bus secret: remove the line';
const onlyTcp = 'Holt listens on TCP only';
const ownCertificate = 'servers authenticate each other with the bus secret';
const busPort = 'servers connect to each client port + 10000';
const routing = 'the operating system routes connections between servers';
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
  'proto-max-bulk-len': [/^(64mb|67108864)$/, 'refused', 'the limit is always 64mb'],
  'client-query-buffer-limit': [/^(64mb|67108864)$/, 'refused', 'the limit is always 64mb'],
  'maxmemory-clients': [/^0$/, 'refused', 'Holt slows clients down instead of evicting them'],
  replicaof: [/^(no one)?$/, 'refused', byJoining],
  masterauth: [/^$/, 'refused', busSecret],
  masteruser: [/^$/, 'refused', busSecret],
  primaryauth: [/^$/, 'refused', busSecret],
  primaryuser: [/^$/, 'refused', busSecret],
  unixsocket: [/^$/, 'refused', onlyTcp],
  unixsocketperm: [/^0$/, 'refused', onlyTcp],
  unixsocketgroup: [/^$/, 'refused', onlyTcp],
  'rdma-port': [/^0$/, 'refused', onlyTcp],
  mptcp: [/^no$/, 'noted', 'Holt uses plain TCP'],
  'gopher-enabled': [/^no$/, 'refused', 'Holt does not speak Gopher'],
  'bind-source-addr': [/^$/, 'refused', routing],
  'socket-mark-id': [/^0$/, 'refused', routing],
  'cluster-port': [/^0$/, 'noted', busPort],
  'cluster-announce-bus-port': [/^0$/, 'noted', busPort],
  'import-mode': [/^no$/, 'refused', 'Holt always expires keys. Copy data with `holt import`'],
  user: [null, 'refused', 'move the `user` lines to a file, and name it with `aclfile`'],
  'hide-user-data-from-log': [/^no$/, 'refused', 'Holt logs a command that crashes a replica'],
  'rename-command': [null, 'refused', 'deny the command with an ACL rule in `aclfile`'],
  'acl-pubsub-default': [/^resetchannels$/, 'refused', 'give each user `allchannels` instead'],
  'enable-module-command': [/^no$/, 'refused', 'Holt cannot load modules'],
  'enable-protected-configs': [/^no$/, 'refused', 'CONFIG SET never changes paths'],
  'tls-ca-cert-dir': [/^$/, 'refused', 'put the certificates into one `tls-ca-cert-file`'],
  'tls-dh-params-file': [/^$/, 'refused', 'Holt offers no DHE ciphers: remove the line'],
  'tls-client-cert-file': [/^$/, 'noted', ownCertificate],
  'tls-client-key-file': [/^$/, 'noted', ownCertificate],
  'tls-client-key-file-pass': [/^$/, 'noted', ownCertificate],
  'tls-replication': [/^yes$/, 'noted', 'traffic between servers is always encrypted'],
  'tls-cluster': [/^yes$/, 'noted', 'traffic between servers is always encrypted'],
  'protected-mode': [/^yes$/, 'noted', 'a server that listens beyond loopback needs a password'],
};

/** A line that spells out Redis' default is not refused, because a file without it is not. */
const redisDefaults: Readonly<Record<string, RegExp>> = {
  'proto-max-bulk-len': /^(512mb|536870912)$/i,
  'client-query-buffer-limit': /^(1gb|1024mb|1073741824)$/i,
};

/** For `loadmodule`. Modules of Redis and Valkey are recognized by the names of their files. */
export function verdictOnModule([path = '', ...settings]: readonly string[]): Verdict {
  const file = basename(path);
  const builtIn = /^(?:lib)?(?:re|redis?|valkey)?[-_]?(json|search|bloom|vset|vector-?sets?)[-_.]/;
  const module = builtIn.exec(file.toLowerCase())?.[1];
  if (module === undefined) {
    const reason = `Holt cannot load ${file}. It has JSON, search, Bloom filters and vector sets`;
    return { kind: 'refused', reason };
  }
  const notes = [];
  if (module === 'bloom') notes.push('of its types Holt has only Bloom filters');
  if (settings.length > 0) notes.push('its arguments are ignored');
  if (notes.length === 0) return { kind: 'satisfied' };
  return { kind: 'noted', reason: `${file} is built in, but ${notes.join(', and ')}` };
}

/** Undefined for options of Holt, and for unknown directives. */
export function verdictOn(directive: string, value: string): Verdict | undefined {
  const name = olderNames.get(directive) ?? directive;
  if (name === 'databases' || name === 'cluster-databases') {
    if (Number(value) <= databaseCount) return { kind: 'satisfied' };
    return { kind: 'refused', reason: `Holt has ${databaseCount} databases` };
  }
  if (Object.hasOwn(rules, name)) {
    const [satisfying, kind, reason] = rules[name]!;
    if (satisfying?.test(value.toLowerCase())) return { kind: 'satisfied' };
    return { kind: redisDefaults[name]?.test(value) ? 'noted' : kind, reason };
  }
  const isTuning = tuning.some((pattern) => pattern.test(name));
  return isTuning || redisParameters.get(name)?.takes === 'any' ? { kind: 'ignored' } : undefined;
}
