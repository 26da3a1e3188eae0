// The families with the names and labels of redis_exporter, so that boards and alerts for Redis
// work unchanged. Those about commands are in `commands.ts`.

import { databaseCount, redisVersionAt, slotCount } from '../../../../sqlite-sm/internal.js';
import type { ClusterCounts, ServerContext } from '../../../frontend/index.js';
import { type Family, label, ofField, type Sample } from './family.js';

const max = { merge: 'max' } as const;
const min = { merge: 'min' } as const;

const process: readonly Family[] = [
  { name: 'redis_up', type: 'gauge', from: 'server', meaning: 'Always 1', read: () => 1 },
  {
    name: 'redis_instance_info',
    type: 'gauge',
    from: 'server',
    labels: [
      'maxmemory_policy',
      'os',
      'process_id',
      'redis_build_id',
      'redis_mode',
      'redis_version',
      'role',
      'run_id',
      'tcp_port',
    ],
    meaning: 'Always 1. The labels are those of the base port, so each server is a `master`',
    read: ({ settings, process: { system, pid, runId, applyVersion }, clientPort }) => {
      const labels = [
        label('maxmemory_policy', settings.values.maxmemoryPolicy),
        label('os', system),
        label('process_id', pid),
        label('redis_build_id', ''),
        label('redis_mode', 'standalone'),
        label('redis_version', redisVersionAt(applyVersion())),
        label('role', 'master'),
        label('run_id', runId),
        label('tcp_port', clientPort),
      ];
      return [[labels.join(), 1]];
    },
  },
  ofField('process_id', 'redis_process_id', 'server'),
  ofField('uptime_in_seconds', 'redis_uptime_in_seconds', 'server'),
  {
    name: 'redis_start_time_seconds',
    type: 'gauge',
    from: 'server',
    meaning: 'Unix time of startup',
    read: ({ process: { startedAtMs } }) => Math.floor(startedAtMs / 1000),
  },
  ofField('used_cpu_sys', 'redis_cpu_sys_seconds_total', 'server'),
  ofField('used_cpu_user', 'redis_cpu_user_seconds_total', 'server'),
];

const clients: readonly Family[] = [
  ofField('connected_clients', 'redis_connected_clients', 'ports'),
  ofField('blocked_clients', 'redis_blocked_clients', 'ports'),
  ofField('tracking_clients', 'redis_tracking_clients', 'ports'),
  ofField('maxclients', 'redis_config_maxclients', 'server'),
  ofField('maxclients', 'redis_max_clients', 'server'),
  ...['input', 'output'].map((way) => {
    const field = `client_recent_max_${way}_buffer`;
    return ofField(field, `redis_${field}_bytes`, 'ports', max);
  }),
  ofField('total_connections_received', 'redis_connections_received_total', 'ports'),
  ofField('rejected_connections', 'redis_rejected_connections_total', 'ports'),
  ofField('total_commands_processed', 'redis_commands_processed_total', 'ports'),
  ofField('total_net_input_bytes', 'redis_net_input_bytes_total', 'ports'),
  ofField('total_net_output_bytes', 'redis_net_output_bytes_total', 'ports'),
  ...[
    'total_reads_processed',
    'total_writes_processed',
    'mem_clients_normal',
    'pubsub_channels',
    'pubsub_patterns',
    'pubsubshard_channels',
    'tracking_total_keys',
    'tracking_total_items',
    'tracking_total_prefixes',
  ].map((field) => ofField(field, `redis_${field}`, 'ports')),
  ...['auth', 'cmd', 'key', 'channel'].map((what) =>
    ofField(`acl_access_denied_${what}`, `redis_acl_access_denied_${what}_total`, 'ports'),
  ),
];

const memory: readonly Family[] = [
  ofField('used_memory', 'redis_memory_used_bytes', 'server'),
  ...['rss', 'peak', 'startup', 'overhead', 'dataset'].map((part) =>
    ofField(`used_memory_${part}`, `redis_memory_used_${part}_bytes`, 'server'),
  ),
  ofField('used_memory_scripts', 'redis_memory_used_scripts_bytes', 'replicas'),
  ofField('number_of_cached_scripts', 'redis_number_of_cached_scripts', 'replicas', max),
  ofField('maxmemory', 'redis_memory_max_bytes', 'server'),
  ofField('maxmemory', 'redis_config_maxmemory', 'server'),
  ofField('total_system_memory', 'redis_total_system_memory_bytes', 'server'),
  ofField('mem_fragmentation_ratio', 'redis_mem_fragmentation_ratio', 'server'),
  ofField('mem_fragmentation_bytes', 'redis_mem_fragmentation_bytes', 'server'),
];

const persistence: readonly Family[] = [
  ofField('loading', 'redis_loading_dump_file', 'server'),
  ofField('rdb_changes_since_last_save', 'redis_rdb_changes_since_last_save', 'replicas'),
  ofField('rdb_bgsave_in_progress', 'redis_rdb_bgsave_in_progress', 'replicas', max),
  ofField('rdb_last_save_time', 'redis_rdb_last_save_timestamp_seconds', 'replicas', min),
  ofField('rdb_last_bgsave_status', 'redis_rdb_last_bgsave_status', 'replicas', min),
  ofField('rdb_last_bgsave_time_sec', 'redis_rdb_last_bgsave_duration_sec', 'replicas', max),
  ofField('rdb_current_bgsave_time_sec', 'redis_rdb_current_bgsave_duration_sec', 'replicas', max),
  ofField('aof_current_size', 'redis_aof_current_size_bytes', 'replicas'),
  ofField('aof_base_size', 'redis_aof_base_size_bytes', 'server'),
  ofField('aof_last_rewrite_time_sec', 'redis_aof_last_rewrite_duration_sec', 'server'),
  ofField('aof_current_rewrite_time_sec', 'redis_aof_current_rewrite_duration_sec', 'server'),
  ...[
    'aof_enabled',
    'aof_rewrite_in_progress',
    'aof_last_bgrewrite_status',
    'aof_last_write_status',
    'connected_slaves',
    'master_repl_offset',
    'second_repl_offset',
  ].map((field) => ofField(field, `redis_${field}`, 'server')),
];

const databaseLabels = Array.from({ length: databaseCount }, (_, at) => label('db', `db${at}`));

/** Database 0 is always there, so that a board shows 0 keys and not a gap. */
function byDatabase(value: (counts: ReturnType<ServerContext['keyspace']>) => number) {
  return ({ keyspace, replica }: ServerContext): readonly Sample[] => {
    if (replica?.raft().role !== 'leader') return [[databaseLabels[0]!, 0]];
    const samples: Sample[] = [];
    // Mostly database 0 has all keys, and the others need no look.
    let left = replica.progress.keyCount();
    for (let database = 0; database < databaseCount && left > 0; database++) {
      const counts = keyspace(database);
      if (counts.keys > 0) samples.push([databaseLabels[database]!, value(counts)]);
      left -= counts.keys;
    }
    return samples;
  };
}

const ofDatabases = { type: 'gauge', from: 'ports', labels: ['db'] } as const;

const keys: readonly Family[] = [
  {
    ...ofDatabases,
    name: 'redis_db_keys',
    meaning: 'Keys of the groups that this server leads',
    read: byDatabase((counts) => counts.keys),
  },
  {
    ...ofDatabases,
    name: 'redis_db_keys_expiring',
    meaning: 'Expiring keys of the groups that this server leads',
    read: byDatabase(({ expires }) => expires),
  },
  {
    ...ofDatabases,
    ...max,
    name: 'redis_db_avg_ttl_seconds',
    meaning: 'The highest average TTL among those groups',
    read: byDatabase(({ averageTtlMs }) => averageTtlMs / 1000),
  },
  ...[
    'keyspace_hits',
    'keyspace_misses',
    'expired_keys',
    'expired_subkeys',
    'evicted_keys',
    'evicted_scripts',
  ].map((field) => ofField(field, `redis_${field}_total`, 'replicas')),
];

function ofCluster(name: string, meaning: string, value: (counts: ClusterCounts) => number) {
  return {
    name: `redis_cluster_${name}`,
    type: 'gauge',
    from: 'server',
    meaning,
    read: ({ clusterCounts }) => clusterCounts && value(clusterCounts()),
  } satisfies Family;
}

const cluster: readonly Family[] = [
  ofField('cluster_enabled', 'redis_cluster_enabled', 'server'),
  {
    name: 'redis_cluster_state',
    type: 'gauge',
    from: 'ports',
    ...min,
    meaning: '1 while all hash slots are served, as far as this server knows',
    // A server that is cut off hears of no failures, but its own replicas lose their leaders.
    read: ({ clusterCounts, topology }) =>
      clusterCounts === undefined
        ? Number(topology.leader !== undefined || !topology.voters.includes(topology.self))
        : Number(clusterCounts().servedSlots === slotCount),
  },
  ofCluster('slots_assigned', 'Hash slots that belong to a group', ({ slots }) => slots),
  ofCluster('slots_ok', 'Hash slots whose group has a leader', ({ servedSlots }) => servedSlots),
  ofCluster(
    'slots_fail',
    'Hash slots whose group has no leader',
    ({ slots, servedSlots }) => slots - servedSlots,
  ),
  ofCluster('slots_pfail', 'Always 0', () => 0),
  ofCluster('known_nodes', 'Replicas of all groups', ({ replicas }) => replicas),
  ofCluster('size', 'Groups that have hash slots', ({ owners }) => owners),
  ofCluster('current_epoch', 'The highest term of all groups', ({ epoch }) => epoch),
];

export const redisFamilies: readonly Family[] = [
  ...process,
  ...clients,
  ...memory,
  ...persistence,
  ...keys,
  ...cluster,
];
