// INFO search. Where Redis 8 has a field with the same meaning, it has that name.

import type { ServerContext } from '../../frontend/index.js';
import type { MetricSection } from './metric.js';

const queryCommands = ['ft.search', 'ft.aggregate', 'ft.hybrid', 'ft.cursor'];

function ofQueries({ statistics }: ServerContext, count: 'calls' | 'failedCalls'): number {
  return queryCommands.reduce(
    (sum, name) => sum + (statistics.commands.get(name)?.[count] ?? 0),
    0,
  );
}

export const searchSection: MetricSection = {
  title: 'Search',
  isExtra: true,
  metrics: [
    {
      name: 'search_number_of_indexes',
      meaning: 'Indexes of all databases',
      read: ({ search }) => search().indexCount,
    },
    {
      name: 'search_number_of_active_indexes_indexing',
      meaning: 'Indexes that are being built or loaded. At a proxy: the most of any group',
      read: ({ search }) => search().backfillCount,
    },
    {
      name: 'search_total_num_docs_in_indexes',
      meaning: 'Indexed documents, once for each of their indexes',
      read: ({ search }) => search().documentCount,
    },
    {
      name: 'search_errors_indexing_failures',
      meaning: 'Documents that are left out because a value does not fit its field',
      read: ({ search }) => search().failureCount,
    },
    {
      name: 'search_used_memory_indexes',
      unit: 'bytes',
      meaning: 'Memory of indexes and cursors. At a proxy: that of the leaders',
      read: ({ search }) => search().byteLength,
    },
    {
      name: 'search_backlog_keys',
      meaning: 'Changed keys that are not indexed yet. Above 10,000, a leader slows its writers',
      read: ({ search }) => search().backlogCount,
    },
    {
      name: 'search_graph_vectors',
      meaning:
        'Vectors in the graphs of indexes and vector sets, removed ones until they are reused',
      read: ({ search }) => search().graphVectorCount,
    },
    {
      name: 'search_unlinked_vectors',
      meaning: 'Of these, the ones that are not linked yet. Each query of their graph scans them',
      read: ({ search }) => search().unlinkedCount,
    },
    {
      name: 'search_total_active_queries',
      meaning: 'Queries that are running, once for each group',
      read: ({ search }) => search().runningCount,
    },
    {
      name: 'search_open_cursors',
      meaning: 'Cursors of `FT.AGGREGATE` that have rows left',
      read: ({ search }) => search().cursorCount,
    },
    {
      name: 'search_total_query_commands',
      isCounter: true,
      meaning: 'Calls of `FT.SEARCH`, `FT.AGGREGATE`, `FT.HYBRID` and `FT.CURSOR` at this port',
      read: (context) => ofQueries(context, 'calls'),
    },
    {
      name: 'search_failed_query_commands',
      isCounter: true,
      meaning: 'Those that were answered with an error',
      read: (context) => ofQueries(context, 'failedCalls'),
    },
    {
      name: 'search_group_requests',
      isCounter: true,
      meaning:
        'At a replica: reads of indexes for any port, since the start. A scored query over ' +
        'several groups needs two',
      read: ({ search, replica }) => replica && search().queryCount,
    },
    {
      name: 'search_group_timeouts',
      isCounter: true,
      meaning: 'At a replica: those that have reached their timeout',
      read: ({ search, replica }) => replica && search().timeoutCount,
    },
  ],
};
