// INFO memory: what the process uses, and the limits for its data.

import { clientBytes, overheadBytes, type ServerContext } from '../../frontend/index.js';
import { coldDataMetrics } from './cold-data.js';
import { idleMetrics } from './idle.js';
import { constant, type Metric, type MetricColumns, type MetricSection } from './metric.js';

/** As Redis shortens sizes: `512B`, `90.56M`. */
function shortSize(bytes: number): string {
  const power = Math.min(Math.floor(Math.log2(Math.max(1, bytes)) / 10), sizeLetters.length - 1);
  return power === 0 ? `${bytes}B` : `${(bytes / 1024 ** power).toFixed(2)}${sizeLetters[power]}`;
}

const sizeLetters = 'BKMGTP';

/** A size in bytes, followed by its field `…_human`. */
function withShortForm(size: MetricColumns & { read(context: ServerContext): number }): Metric[] {
  const read = (context: ServerContext): string => shortSize(size.read(context));
  return [size, { name: `${size.name}_human`, meaning: 'The same, shortened', read }];
}

export const memorySection: MetricSection = {
  title: 'Memory',
  metrics: [
    ...withShortForm({
      name: 'used_memory',
      unit: 'bytes',
      meaning: 'Memory of the process, without mapped files',
      read: ({ process }) => process.memoryBytes(),
    }),
    ...withShortForm({
      name: 'used_memory_rss',
      unit: 'bytes',
      meaning: 'Resident memory, including reclaimable mapped files',
      read: ({ process }) => process.residentBytes(),
    }),
    ...withShortForm({
      name: 'used_memory_peak',
      unit: 'bytes',
      meaning: 'The highest resident memory so far, with mapped files',
      read: ({ process }) => process.usage().memoryPeakBytes,
    }),
    {
      name: 'used_memory_peak_perc',
      meaning: '`used_memory` as a share of the peak',
      read: ({ process }) => {
        const { memoryPeakBytes } = process.usage();
        return `${((process.memoryBytes() / memoryPeakBytes) * 100).toFixed(2)}%`;
      },
    },
    ...withShortForm({
      name: 'total_system_memory',
      unit: 'bytes',
      meaning: 'Memory of the machine',
      read: ({ process }) => process.systemMemoryBytes,
    }),
    {
      name: 'used_memory_startup',
      unit: 'bytes',
      meaning: '`used_memory` before any data was loaded',
      read: ({ process }) => process.startupMemoryBytes,
    },
    {
      name: 'used_memory_overhead',
      unit: 'bytes',
      meaning: '`used_memory` minus `used_memory_dataset`; 0 if that is larger',
      read: overheadBytes,
    },
    {
      name: 'used_memory_dataset',
      unit: 'bytes',
      meaning:
        'Size of all keys and values on the server, including those only on disk. ' +
        '`maxmemory` limits it',
      read: ({ process }) => process.data().bytes,
    },
    {
      name: 'used_memory_dataset_perc',
      meaning: 'The same as a share of `used_memory`',
      read: ({ process }) =>
        `${((process.data().bytes / process.memoryBytes()) * 100).toFixed(2)}%`,
    },
    ...withShortForm({
      name: 'maxmemory',
      unit: 'bytes',
      meaning: 'The option of that name; 0: no limit',
      read: ({ settings }) => settings.values.maxmemory,
    }),
    {
      name: 'maxmemory_policy',
      meaning: 'The option `maxmemory-policy`',
      read: ({ settings }) => settings.values.maxmemoryPolicy,
    },
    {
      name: 'value_memory_needed',
      unit: 'bytes',
      meaning: 'Memory for keys and values that cannot be paged out',
      read: ({ process }) => process.valueMemory?.().neededBytes,
    },
    {
      name: 'value_memory_limit',
      unit: 'bytes',
      meaning: 'The effective `value-memory`. Writes are refused when needed memory exceeds it',
      read: ({ process }) => process.valueMemory?.().limitBytes,
    },
    ...coldDataMetrics,
    {
      name: 'mem_fragmentation_ratio',
      meaning: '`used_memory_rss` divided by `used_memory`. The difference is mapped files',
      read: ({ process }) => (process.residentBytes() / process.memoryBytes()).toFixed(2),
    },
    {
      name: 'mem_fragmentation_bytes',
      meaning: '`used_memory_rss` minus `used_memory`',
      read: ({ process }) => process.residentBytes() - process.memoryBytes(),
    },
    {
      name: 'mem_clients_normal',
      unit: 'bytes',
      meaning: 'Client input and output buffers',
      read: clientBytes,
    },
    {
      name: 'number_of_cached_scripts',
      meaning: 'Scripts that EVALSHA can run',
      read: ({ scripts }) => scripts().count,
    },
    ...withShortForm({
      name: 'used_memory_scripts',
      unit: 'bytes',
      meaning: 'Source of scripts and libraries. Calls keep no other memory',
      read: ({ scripts }) => scripts().bytes + scripts().libraryBytes,
    }),
    {
      name: 'used_memory_scripts_eval',
      unit: 'bytes',
      meaning: 'Texts of scripts',
      read: ({ scripts }) => scripts().bytes,
    },
    {
      name: 'number_of_functions',
      meaning: 'Functions that FCALL can call',
      read: ({ scripts }) => scripts().functionCount,
    },
    {
      name: 'number_of_libraries',
      meaning: 'Function libraries',
      read: ({ scripts }) => scripts().libraryCount,
    },
    {
      name: 'used_memory_functions',
      unit: 'bytes',
      meaning: 'Texts of libraries',
      read: ({ scripts }) => scripts().libraryBytes,
    },
    constant('mem_allocator', 'libc'),
    idleMetrics('memory'),
  ],
};
