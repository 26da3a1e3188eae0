// The families for what Redis does not have: Raft, snapshots, capacity, slot moves, proxies, the
// loop.

import { coldReadBoundsMs } from '../../../../sqlite-sm/internal.js';
import type { ServerContext } from '../../../frontend/index.js';
import { membersOf } from '../raft.js';
import { type Family, label, ofDurations, ofField } from './family.js';

const server: readonly Family[] = [
  {
    name: 'holt_server_info',
    type: 'gauge',
    from: 'server',
    labels: ['cluster_id', 'server', 'version'],
    meaning: 'Always 1',
    read: ({ clusterId, topology, process }) => {
      const labels = [
        label('cluster_id', clusterId),
        label('server', topology.self.serverNumber),
        label('version', process.version),
      ];
      return [[labels.join(), 1]];
    },
  },
  ofField('server_ready', 'holt_ready', 'server'),
  ofField('server_time_usec', 'holt_time_seconds', 'server', { scale: 1e-6 }),
  ofDurations(
    'holt_request_duration_seconds',
    'ports',
    'Sampled time from request to reply, for searches and non-blocking data commands',
    ({ statistics }) => statistics.requestTimes.durations,
  ),
  ofField('total_uncertain_replies', 'holt_uncertain_replies_total', 'ports'),
  ofField('total_follower_reads', 'holt_follower_reads_total', 'replicas'),
  ofField('event_loop_stalls', 'holt_event_loop_stalls_total', 'server'),
  ofField('event_loop_stalled_ms', 'holt_event_loop_stalled_seconds_total', 'server', {
    scale: 1e-3,
  }),
  {
    name: 'holt_thread_busy_seconds_total',
    type: 'counter',
    from: 'server',
    labels: ['thread'],
    meaning: "Time for which a thread's event loop was not idle. At a rate near 1 it is saturated",
    read: ({ process }) =>
      process.threads?.().map(({ busyMs }, thread) => [label('thread', thread), busyMs / 1000]),
  },
  ofField('proxy_open_links', 'holt_proxy_open_links', 'server'),
  ofField('proxy_unanswered_commands', 'holt_proxy_unanswered_commands', 'server'),
  {
    name: 'holt_proxy_commands_total',
    type: 'counter',
    from: 'ports',
    meaning: 'Commands that the base port has passed to groups',
    read: ({ statistics: { commands }, replica }) =>
      replica === undefined
        ? [...commands.values()].reduce((sum, { passedCalls }) => sum + passedCalls, 0)
        : undefined,
  },
];

/** INFO has 0 where there is no certificate, which an alert would take for an expired one. */
function ofCertificate(field: string, name: string, which: 'validity' | 'authorityValidity') {
  const family = ofField(field, name, 'server');
  const whose = which === 'validity' ? "the server's certificate" : 'the first authority';
  return {
    ...family,
    meaning: `Until ${whose} expires`,
    read: (context: ServerContext) =>
      context.process.certificates?.present[which] && family.read(context),
  };
}

const space: readonly Family[] = [
  ofField('disk_free_bytes', 'holt_disk_free_bytes', 'replicas', { merge: 'min' }),
  ofField('disk_total_bytes', 'holt_disk_total_bytes', 'replicas', { merge: 'min' }),
  ofField('disk_min_free_bytes', 'holt_disk_min_free_bytes', 'server'),
  ofField('disk_low', 'holt_disk_low', 'replicas', { merge: 'max' }),
  ofField('disk_usable_bytes', 'holt_disk_usable_bytes', 'replicas', { merge: 'min' }),
  ofField('disk_needed_bytes', 'holt_disk_needed_bytes', 'replicas', { merge: 'max' }),
  ofField('disk_log_allowance_bytes', 'holt_disk_log_allowance_bytes', 'replicas', {
    merge: 'min',
  }),
  ofField('disk_log_room_bytes', 'holt_disk_log_room_bytes', 'replicas', { merge: 'min' }),
  ofField('history_cut_short', 'holt_history_cut_short', 'replicas', { merge: 'max' }),
  ofField('writes_slowed_seconds', 'holt_writes_slowed_seconds', 'replicas', { merge: 'max' }),
  {
    name: 'holt_writes_delayed_seconds_total',
    type: 'counter',
    from: 'replicas',
    survivesReset: true,
    labels: ['backlog'],
    meaning: 'Time for which a backlog has made writes wait, summed over the groups of the server',
    read: ({ writeFlow }) =>
      Object.entries(writeFlow?.().delayedMs ?? {}).map(([name, milliseconds]) => [
        label('backlog', name),
        milliseconds / 1000,
      ]),
  },
  ofField('voters_left_behind', 'holt_voters_left_behind', 'replicas'),
  ofField('value_memory_needed', 'holt_value_memory_needed_bytes', 'server'),
  ofField('value_memory_limit', 'holt_value_memory_limit_bytes', 'server'),
  ofField('cold_data_bytes', 'holt_cold_data_bytes', 'server'),
  ofField('data_in_memory_ratio', 'holt_data_in_memory_ratio', 'server'),
  ofField('cold_reads', 'holt_cold_reads_total', 'server'),
  ofField('cold_read_bytes', 'holt_cold_read_bytes_total', 'server'),
  ofField('cold_blocking_reads', 'holt_cold_blocking_reads_total', 'server'),
  ofField('cold_blocking_usec', 'holt_cold_blocking_seconds_total', 'server', { scale: 1e-6 }),
  {
    name: 'holt_cold_read_duration_seconds',
    type: 'histogram',
    from: 'server',
    meaning: 'Time to read a value from disk, including the wait for a thread',
    bounds: coldReadBoundsMs.map((milliseconds) => milliseconds / 1000),
    read: ({ process: { cold } }) => cold && [['', [...cold.buckets, cold.total('readMs') / 1000]]],
  },
  ofCertificate(
    'tls_server_cert_expires_in_seconds',
    'holt_tls_certificate_left_seconds',
    'validity',
  ),
  ofCertificate(
    'tls_ca_cert_expires_in_seconds',
    'holt_tls_authority_left_seconds',
    'authorityValidity',
  ),
];

const cluster: readonly Family[] = [
  'servers',
  'groups',
  'leaderless_groups',
  'differing_groups',
  'failed_replicas',
  'behind_replicas',
  'failures_tolerated',
  'degraded_groups',
].map((what) => ofField(`cluster_${what}`, `holt_cluster_${what}`, 'server'));

const ofGroup = { type: 'gauge', from: 'group' } as const;

const raft: readonly Family[] = [
  ofField('raft_term', 'holt_raft_term', 'group'),
  ofField('raft_serving', 'holt_raft_is_leader', 'group'),
  {
    ...ofGroup,
    name: 'holt_raft_leader',
    meaning: 'The number of the server that leads, as far as this replica knows; 0: none',
    read: ({ topology }) => topology.leader?.serverNumber ?? 0,
  },
  ofField('raft_elections', 'holt_raft_elections_total', 'group'),
  ofField('raft_voters', 'holt_raft_voters', 'group'),
  ofField('raft_commit_index', 'holt_raft_commit_index', 'group'),
  ofField('raft_lag_entries', 'holt_raft_lag_entries', 'group'),
  ofField('raft_held_index', 'holt_raft_held_index', 'group'),
  ofField('raft_log_bytes', 'holt_raft_log_bytes', 'group'),
  {
    ...ofGroup,
    name: 'holt_raft_member_lag_entries',
    labels: ['member'],
    meaning: 'At the leader: committed entries that the server `member` lacks on its disk',
    read: (context) =>
      membersOf(context).map(({ server: member, lagEntries }) => [
        `member="${member}"`,
        lagEntries,
      ]),
  },
  {
    ...ofGroup,
    name: 'holt_raft_member_connected',
    labels: ['member'],
    meaning: 'At the leader: 1 while that server is connected',
    read: (context) =>
      membersOf(context).map(({ server: member, isConnected }) => [
        `member="${member}"`,
        Number(isConnected),
      ]),
  },
  ofDurations(
    'holt_raft_commit_duration_seconds',
    'replicas',
    'Time from proposing an entry to its commit',
    ({ replica }) => replica?.progress.statistics.commits,
  ),
  ofDurations(
    'holt_raft_log_write_duration_seconds',
    'replicas',
    'Duration of log writes',
    ({ replica }) => replica?.progress.statistics.logWrites,
  ),
];

function ofMoves(name: string, meaning: string, field: 'leftBytes' | 'bytesPerSecond'): Family {
  return {
    ...ofGroup,
    name,
    meaning,
    labels: ['target'],
    read: ({ replica }) =>
      replica?.progress.slotMoves().map((move) => [`target="${move.target}"`, move[field]]),
  };
}

const data: readonly Family[] = [
  {
    ...ofGroup,
    name: 'holt_group_keys',
    meaning: 'Keys of the group, at each of its replicas',
    read: ({ replica }) => replica?.progress.keyCount(),
  },
  ofField('raft_snapshot_bytes', 'holt_snapshot_bytes', 'group'),
  ofField('history_seconds', 'holt_history_seconds', 'group'),
  ofField('raft_history_bytes', 'holt_history_bytes', 'replicas'),
  ofField('raft_snapshots_taken', 'holt_snapshots_total', 'replicas', { survivesReset: true }),
  ofField('raft_snapshots_failed', 'holt_snapshot_failures_total', 'replicas', {
    survivesReset: true,
  }),
  {
    name: 'holt_snapshot_transfer_left_bytes',
    type: 'gauge',
    from: 'replicas',
    meaning: 'Bytes left in outgoing snapshot transfers',
    read: ({ replica }) =>
      replica
        ?.raft()
        .snapshotTransfers.filter(({ direction }) => direction === 'sending')
        .reduce((sum, { doneBytes, totalBytes }) => sum + totalBytes - doneBytes, 0),
  },
  ofMoves(
    'holt_slot_move_left_bytes',
    'At the leader: estimated bytes left to move to the group `target`',
    'leftBytes',
  ),
  ofMoves('holt_slot_move_bytes_per_second', 'Transfer rate of a slot move', 'bytesPerSecond'),
];

const twoPhase: readonly Family[] = [
  ofField('crossing_commands', 'holt_crossing_commands_total', 'server'),
  ofField('crossing_reads', 'holt_crossing_reads_total', 'server'),
  ofField('crossing_put_off', 'holt_crossing_put_off_total', 'server'),
  ofField('rounds_decided', 'holt_rounds_decided_total', 'replicas', { survivesReset: true }),
  ofField('rounds_loans', 'holt_rounds_loans_total', 'group'),
  ofField('rounds_held_ms', 'holt_rounds_held_seconds_total', 'group', { scale: 1e-3 }),
  ofField('rounds_held_slots', 'holt_rounds_held_slots', 'group'),
  ofField('rounds_oldest_loan_ms', 'holt_rounds_oldest_loan_seconds', 'group', { scale: 1e-3 }),
];

/** Only leaders count, so that the sum over all servers has each document or event once. */
function ofLeaders(field: string, name: string, columns?: Parameters<typeof ofField>[3]): Family {
  const family = ofField(field, name, 'replicas', columns);
  return {
    ...family,
    meaning: `${family.meaning}, in the groups that this server leads`,
    read: (context) => (context.replica?.raft().role === 'leader' ? family.read(context) : 0),
  };
}

const search: readonly Family[] = [
  ofField('search_number_of_indexes', 'holt_search_indexes', 'replicas', { merge: 'max' }),
  ofField('search_number_of_active_indexes_indexing', 'holt_search_building_indexes', 'replicas', {
    merge: 'max',
  }),
  ofLeaders('search_total_num_docs_in_indexes', 'holt_search_documents'),
  ofLeaders('search_errors_indexing_failures', 'holt_search_failed_documents'),
  ofField('search_used_memory_indexes', 'holt_search_memory_bytes', 'replicas'),
  ofField('search_backlog_keys', 'holt_search_backlog_keys', 'replicas', { merge: 'max' }),
  ofField('search_total_active_queries', 'holt_search_running_queries', 'replicas'),
  ofField('search_open_cursors', 'holt_search_cursors', 'replicas'),
  ofField('search_total_query_commands', 'holt_search_queries_total', 'ports'),
  ofField('search_failed_query_commands', 'holt_search_failed_queries_total', 'ports'),
  ofField('search_group_requests', 'holt_search_group_requests_total', 'replicas', {
    survivesReset: true,
  }),
  ofField('search_group_timeouts', 'holt_search_group_timeouts_total', 'replicas', {
    survivesReset: true,
  }),
];

const feeds: readonly Family[] = [
  ofField('feeds', 'holt_feeds', 'replicas', { merge: 'max' }),
  ofLeaders('feed_events', 'holt_feed_events'),
  // Of every replica, so that an election does not look like a new gap.
  ofField('feed_gaps', 'holt_feed_gaps', 'group'),
  ofLeaders('feed_backlog_events', 'holt_feed_backlog_events'),
  ofLeaders('feed_backlog_bytes', 'holt_feed_backlog_bytes'),
  ofLeaders('feed_lag_ms', 'holt_feed_lag_seconds', { merge: 'max', scale: 1e-3 }),
  ofLeaders('feeds_stuck', 'holt_feeds_stuck', { merge: 'max' }),
  ofLeaders('feeds_refusing_writes', 'holt_feeds_refusing_writes', { merge: 'max' }),
  ofLeaders('feeds_overflowing', 'holt_feeds_overflowing', { merge: 'max' }),
];

/** A server without a schedule has none of these, so that no alert speaks of it. */
function ofBackups(field: string, name = `holt_${field}`): Family {
  const family = ofField(field, name, 'server');
  return { ...family, read: (context) => context.process.backups?.() && family.read(context) };
}

const backups: readonly Family[] = [
  ofBackups('backup_every_seconds'),
  ofBackups('backup_age_seconds'),
  ofBackups('backup_last_success_time', 'holt_backup_last_success_timestamp_seconds'),
  ofBackups('backup_last_status'),
  ofBackups('backup_last_bytes'),
  ofBackups('backup_last_duration_seconds'),
  ofBackups('backup_in_progress'),
  ofBackups('backup_failures', 'holt_backup_failures_total'),
  ofBackups('backup_hook_last_status'),
];

const archive: readonly Family[] = [
  ofField('archive_enabled', 'holt_archive_enabled', 'server'),
  ...['from', 'until', 'last_check'].map((time) =>
    ofField(`archive_${time}_ms`, `holt_archive_${time}_timestamp_seconds`, 'server', {
      scale: 0.001,
    }),
  ),
  ofField('archive_lag_seconds', 'holt_archive_lag_seconds', 'server'),
  ofField('archive_gaps', 'holt_archive_gaps', 'server'),
  ofField('archive_needs_base', 'holt_archive_needs_base', 'server'),
  ofField('archive_uploader', 'holt_archive_uploader', 'server'),
  ofField('archive_last_status', 'holt_archive_last_status', 'server'),
];

export const holtFamilies: readonly Family[] = [
  server,
  space,
  cluster,
  raft,
  data,
  twoPhase,
  search,
  feeds,
  backups,
  archive,
].flat();
