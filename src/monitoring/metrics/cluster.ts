// INFO cluster and keyspace: what the groups have.

import { databaseCount } from '../../../sqlite-sm/internal.js';
import type { MetricSection } from './metric.js';

export const clusterSection: MetricSection = {
  title: 'Cluster',
  metrics: [
    {
      name: 'cluster_enabled',
      meaning: '1; at a proxy 0',
      read: ({ replica }) => (replica === undefined ? 0 : 1),
    },
    {
      name: 'cluster_silent_groups',
      meaning: 'At a proxy: groups that do not answer. Their last reported key counts are used',
      read: ({ keyspaces }) => keyspaces?.silentCount ?? 0,
    },
    {
      name: 'cluster_servers',
      meaning: 'At a proxy: servers of the cluster',
      read: ({ clusterCounts }) => clusterCounts?.().servers,
    },
    {
      name: 'cluster_groups',
      meaning: 'At a proxy: groups of the cluster',
      read: ({ clusterCounts }) => clusterCounts?.().groups,
    },
    {
      name: 'cluster_leaderless_groups',
      meaning: 'At a proxy: groups without a leader, according to the metadata group',
      read: ({ clusterCounts }) => clusterCounts?.().leaderless,
    },
    {
      name: 'cluster_failed_replicas',
      meaning: 'At a proxy: replicas on unreachable servers',
      read: ({ clusterCounts }) => clusterCounts?.().failedReplicas,
    },
    {
      name: 'cluster_behind_replicas',
      meaning: 'At a proxy: replicas that lag far behind or have not started',
      read: ({ clusterCounts }) => clusterCounts?.().behindReplicas,
    },
    {
      name: 'cluster_failures_tolerated',
      meaning:
        'At a proxy: how many more servers may fail without a group losing its majority. 0 while ' +
        'that is unknown',
      read: ({ redundancy }) => redundancy && (redundancy()?.failuresTolerated ?? 0),
    },
    {
      name: 'cluster_degraded_groups',
      meaning: 'At a proxy: groups with fewer healthy voters than they should have',
      read: ({ redundancy }) => redundancy && (redundancy()?.degradedGroups.length ?? 0),
    },
    {
      name: 'cluster_differing_groups',
      meaning: 'Groups whose replicas have diverged; see docs/operations.md',
      read: ({ problems }) => problems().differing?.length ?? 0,
    },
  ],
};

export const keyspaceSection: MetricSection = {
  title: 'Keyspace',
  metrics: [
    {
      name: 'dbN',
      meaning: 'Keys, expiring keys, and keys with expiring elements of each non-empty database',
      lines: ({ keyspace }) =>
        Array.from({ length: databaseCount }, (_, database) => ({
          database,
          ...keyspace(database),
        }))
          .filter(({ keys }) => keys > 0)
          .map(({ database, keys, expires, averageTtlMs, volatileHashes = 0 }) => [
            `db${database}`,
            `keys=${keys},expires=${expires},avg_ttl=${averageTtlMs},subexpiry=${volatileHashes}`,
          ]),
    },
  ],
};
