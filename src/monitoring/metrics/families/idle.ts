// What redis_exporter makes of the fields that are always 0 here (`../idle.ts`). A panel that adds
// one of them to another figure would be empty without it.

import type { Family } from './family.js';

const gauges = [
  'active_defrag_running',
  'aof_buffer_length',
  'aof_delayed_fsync',
  'aof_last_cow_size_bytes',
  'aof_pending_bio_fsync',
  'aof_pending_rewrite',
  'aof_rewrite_scheduled',
  'clients_in_timeout_table',
  'cluster_connections',
  'defrag_hits',
  'defrag_key_hits',
  'defrag_key_misses',
  'defrag_misses',
  'expired_stale_percentage',
  'expired_time_cap_reached_total',
  'latest_fork_seconds',
  'lazyfree_pending_objects',
  'mem_clients_slaves',
  'mem_not_counted_for_eviction_bytes',
  'memory_used_lua_bytes',
  'migrate_cached_sockets_total',
  'module_fork_in_progress',
  'module_fork_last_cow_size',
  'rdb_last_cow_size_bytes',
  'repl_backlog_first_byte_offset',
  'repl_backlog_history_bytes',
  'repl_backlog_is_active',
  'replica_partial_resync_accepted',
  'replica_partial_resync_denied',
  'replica_resyncs_full',
  'replication_backlog_bytes',
  'slave_expires_tracked_keys',
];

const counters = [
  'cpu_sys_children_seconds_total',
  'cpu_user_children_seconds_total',
  'dump_payload_sanitizations',
  'io_threaded_reads_processed',
  'io_threaded_writes_processed',
  'unexpected_error_replies',
];

function zero(name: string, type: Family['type']): Family {
  return { name: `redis_${name}`, type, from: 'server', meaning: 'Always 0', read: () => 0 };
}

export const idleFamilies: readonly Family[] = [
  ...gauges.map((name) => zero(name, 'gauge')),
  ...counters.map((name) => zero(name, 'counter')),
];
