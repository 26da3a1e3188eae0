// The fields of INFO memory about data that is only on disk, for all replicas of the server.

import type { Metric } from './metric.js';

export const coldDataMetrics: readonly Metric[] = [
  {
    name: 'cold_data_bytes',
    meaning: 'The part of `used_memory_dataset` that is only on disk',
    read: ({ process }) => process.cold?.total('coldBytes'),
  },
  {
    name: 'data_in_memory_ratio',
    meaning: 'The share of the data that is in memory, from 0 to 1',
    read: ({ process: { cold, data } }) =>
      cold && Math.max(0, 1 - cold.total('coldBytes') / Math.max(1, data().bytes)).toFixed(4),
  },
  {
    name: 'cold_reads',
    isCounter: true,
    meaning: 'Keys, values and parts of collections that were read from disk since the start',
    read: ({ process }) => process.cold?.reads,
  },
  {
    name: 'cold_read_bytes',
    isCounter: true,
    meaning: 'The size of all cold reads',
    read: ({ process }) => process.cold?.total('readBytes'),
  },
  {
    name: 'cold_read_usec',
    isCounter: true,
    meaning: 'The latency of all cold reads, including the wait for a thread',
    read: ({ process: { cold } }) => cold && Math.round(1000 * cold.total('readMs')),
  },
  {
    name: 'cold_blocking_reads',
    isCounter: true,
    meaning: 'Cold reads during which all clients waited, such as for undeclared keys of scripts',
    read: ({ process }) => process.cold?.total('blockingReads'),
  },
  {
    name: 'cold_blocking_usec',
    isCounter: true,
    meaning: 'The time of all blocking cold reads',
    read: ({ process: { cold } }) => cold && Math.round(1000 * cold.total('blockingMs')),
  },
];
