// Fields of Redis' INFO for features that Holt does not have. Monitoring tools expect these fields
// to exist. Their values never change here.

const zeros = {
  clients: ['cluster_connections', 'clients_in_timeout_table'],
  memory: [
    'used_memory_lua',
    'used_memory_vm_eval',
    'used_memory_vm_functions',
    'used_memory_vm_total',
    'mem_not_counted_for_evict',
    'mem_replication_backlog',
    'mem_total_replication_buffers',
    'mem_clients_slaves',
    'mem_aof_buffer',
    'active_defrag_running',
    'lazyfree_pending_objects',
    'lazyfreed_objects',
  ],
  persistence: [
    'current_cow_size',
    'current_fork_perc',
    'rdb_last_cow_size',
    'aof_rewrite_scheduled',
    'aof_last_cow_size',
    'aof_pending_rewrite',
    'aof_buffer_length',
    'aof_pending_bio_fsync',
    'aof_delayed_fsync',
    'module_fork_in_progress',
    'module_fork_last_cow_size',
  ],
  stats: [
    'sync_full',
    'sync_partial_ok',
    'sync_partial_err',
    'expired_stale_perc',
    'expired_time_cap_reached_count',
    'evicted_clients',
    'latest_fork_usec',
    'total_forks',
    'migrate_cached_sockets',
    'slave_expires_tracked_keys',
    'active_defrag_hits',
    'active_defrag_misses',
    'active_defrag_key_hits',
    'active_defrag_key_misses',
    'total_active_defrag_time',
    'current_active_defrag_time',
    'unexpected_error_replies',
    'dump_payload_sanitizations',
    'io_threaded_reads_processed',
    'io_threaded_writes_processed',
    'reply_buffer_shrinks',
    'reply_buffer_expands',
  ],
  replication: [
    'repl_backlog_active',
    'repl_backlog_size',
    'repl_backlog_first_byte_offset',
    'repl_backlog_histlen',
  ],
  cpu: ['used_cpu_sys_children', 'used_cpu_user_children'],
} as const satisfies Readonly<Record<string, readonly string[]>>;

/** The fields of a section, as one row of its table. */
export function idleMetrics(section: keyof typeof zeros) {
  const names = zeros[section];
  return {
    name: '<others>',
    meaning: `Always 0: ${names.map((name) => `\`${name}\``).join(', ')}`,
    lines: () => names.map((name) => [name, 0] as const),
  };
}
