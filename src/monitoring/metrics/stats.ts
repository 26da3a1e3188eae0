// INFO stats: counters of the port since its start.

import { idleMetrics } from './idle.js';
import type { MetricSection } from './metric.js';

export const statsSection: MetricSection = {
  title: 'Stats',
  metrics: [
    {
      name: 'total_connections_received',
      isCounter: true,
      meaning: 'Connections, including refused ones',
      read: ({ statistics }) => statistics.connectionsReceived,
    },
    {
      name: 'total_commands_processed',
      isCounter: true,
      meaning: 'Commands accepted',
      read: ({ statistics }) => statistics.commandsProcessed,
    },
    {
      name: 'instantaneous_ops_per_sec',
      unit: '1/s',
      meaning: 'Commands in the last second',
      read: ({ statistics }) => statistics.opsPerSecond,
    },
    {
      name: 'total_net_input_bytes',
      isCounter: true,
      meaning: 'Read from clients',
      read: ({ statistics }) => statistics.netInputBytes,
    },
    {
      name: 'total_net_output_bytes',
      isCounter: true,
      meaning: 'Written to clients',
      read: ({ statistics }) => statistics.netOutputBytes,
    },
    {
      name: 'instantaneous_input_kbps',
      unit: '1/s',
      meaning: 'Read from clients over the last second, KiB',
      read: ({ statistics }) => (statistics.inputBytesPerSecond / 1024).toFixed(2),
    },
    {
      name: 'instantaneous_output_kbps',
      unit: '1/s',
      meaning: 'Written to clients over the last second, KiB',
      read: ({ statistics }) => (statistics.outputBytesPerSecond / 1024).toFixed(2),
    },
    {
      name: 'total_reads_processed',
      isCounter: true,
      meaning: 'Reads from client sockets',
      read: ({ statistics }) => statistics.socketReads,
    },
    {
      name: 'total_writes_processed',
      isCounter: true,
      meaning: 'Writes to client sockets',
      read: ({ statistics }) => statistics.socketWrites,
    },
    {
      name: 'rejected_connections',
      isCounter: true,
      meaning: 'Connections refused because of `maxclients`',
      read: ({ statistics }) => statistics.connectionsRejected,
    },
    {
      name: 'expired_keys',
      isCounter: true,
      meaning: 'Keys expired while this replica was the leader',
      read: ({ statistics }) => statistics.keyspace.expired,
    },
    {
      name: 'expired_subkeys',
      isCounter: true,
      meaning: 'Hash fields and set members expired while this replica was the leader',
      read: ({ statistics }) => statistics.keyspace.expiredElements,
    },
    {
      name: 'evicted_keys',
      isCounter: true,
      meaning: 'Keys evicted while this replica was the leader',
      read: ({ statistics }) => statistics.keyspace.evicted,
    },
    {
      name: 'evicted_scripts',
      isCounter: true,
      meaning: 'Scripts of EVAL that were evicted from the cache',
      read: ({ statistics }) => statistics.keyspace.evictedScripts,
    },
    {
      name: 'total_eviction_exceeded_time',
      isCounter: true,
      unit: 'ms',
      meaning: 'Total time above `maxmemory`; CONFIG RESETSTAT does not reset it',
      read: ({ process }) => Math.floor(process.data().excessMs.total),
    },
    {
      name: 'current_eviction_exceeded_time',
      unit: 'ms',
      meaning: 'Time since the data exceeded `maxmemory`, or 0',
      read: ({ process }) => Math.floor(process.data().excessMs.present),
    },
    {
      name: 'keyspace_hits',
      isCounter: true,
      meaning: 'Keys that reads found',
      read: ({ statistics }) => statistics.keyspace.hits,
    },
    {
      name: 'keyspace_misses',
      isCounter: true,
      meaning: 'Keys that reads did not find',
      read: ({ statistics }) => statistics.keyspace.misses,
    },
    {
      name: 'total_error_replies',
      isCounter: true,
      meaning: 'Error replies, including MOVED',
      read: ({ statistics }) => statistics.errorReplies,
    },
    {
      name: 'total_uncertain_replies',
      isCounter: true,
      meaning: 'UNCERTAIN replies: commands that may or may not have taken effect',
      read: ({ statistics }) => statistics.uncertainReplies,
    },
    {
      name: 'total_protocol_errors',
      isCounter: true,
      meaning: 'Connections closed because of invalid requests',
      read: ({ statistics }) => statistics.protocolErrors,
    },
    {
      name: 'total_idle_clients_closed',
      isCounter: true,
      meaning: 'Connections closed because of `timeout`',
      read: ({ statistics }) => statistics.idleClientsClosed,
    },
    {
      name: 'client_output_buffer_limit_disconnections',
      isCounter: true,
      meaning: 'Subscribers disconnected by `client-output-buffer-limit`',
      read: ({ statistics }) => statistics.slowSubscribersClosed,
    },
    {
      name: 'pubsub_channels',
      meaning: 'Channels with subscribers at this port',
      read: ({ subscriptions }) => subscriptions.count('channel'),
    },
    {
      name: 'pubsub_patterns',
      meaning: 'Patterns with subscribers at this port',
      read: ({ subscriptions }) => subscriptions.count('pattern'),
    },
    {
      name: 'pubsubshard_channels',
      meaning: 'Channels of SSUBSCRIBE with subscribers at this port',
      read: ({ subscriptions }) => subscriptions.count('shard'),
    },
    {
      name: 'tracking_total_keys',
      meaning: 'Keys tracked for CLIENT TRACKING',
      read: ({ tracking }) => tracking.counts.keys,
    },
    {
      name: 'tracking_total_items',
      meaning: 'Pairs of a tracked key and a client',
      read: ({ tracking }) => tracking.counts.items,
    },
    {
      name: 'tracking_total_prefixes',
      meaning: 'Prefixes of CLIENT TRACKING with BCAST',
      read: ({ tracking }) => tracking.counts.prefixes,
    },
    {
      name: 'total_keyspace_reads',
      isCounter: true,
      meaning: 'Reads that were answered without an entry in the log',
      read: ({ statistics }) => statistics.keyspaceReads,
    },
    {
      name: 'total_follower_reads',
      isCounter: true,
      meaning: 'Reads served as a follower',
      read: ({ statistics }) => statistics.followerReads,
    },
    {
      name: 'total_follower_reads_redirected',
      isCounter: true,
      meaning: 'READONLY reads redirected to the leader',
      read: ({ statistics }) => statistics.followerReadsRedirected,
    },
    {
      name: 'proxy_open_links',
      meaning: 'At a proxy: groups to whose leaders it is connected',
      read: ({ links }) => links?.openCount,
    },
    {
      name: 'proxy_unanswered_commands',
      meaning: 'At a proxy: forwarded commands that await a reply',
      read: ({ links }) => links?.unansweredCount,
    },
    {
      name: 'acl_access_denied_auth',
      isCounter: true,
      meaning: 'Wrong passwords',
      read: ({ accessLog }) => accessLog.counts.auth,
    },
    {
      name: 'acl_access_denied_cmd',
      isCounter: true,
      meaning: 'ACL denials of commands',
      read: ({ accessLog }) => accessLog.counts.command,
    },
    {
      name: 'acl_access_denied_key',
      isCounter: true,
      meaning: 'ACL denials of keys',
      read: ({ accessLog }) => accessLog.counts.key,
    },
    {
      name: 'acl_access_denied_channel',
      isCounter: true,
      meaning: 'ACL denials of channels',
      read: ({ accessLog }) => accessLog.counts.channel,
    },
    idleMetrics('stats'),
  ],
};
