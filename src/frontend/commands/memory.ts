// MEMORY: memory of the process and of a key. https://redis.io/docs/latest/commands/memory/
//
// MEMORY USAGE reads the key's data and is a data command, `memory|usage`
// (sqlite-sm/generic-commands/keys.ts).

import { double, mapReply, okReply, type Reply, verbatim } from '../../../resp/internal.js';
import { databaseCount } from '../../../sqlite-sm/internal.js';
import type { ServerContext } from '../server-context.js';
import { container, helpRow } from './containers.js';
import type { Subcommands } from './table.js';

function stats(context: ServerContext): Reply {
  const used = context.process.memoryBytes();
  const resident = context.process.residentBytes();
  const { memoryPeakBytes } = context.process.usage();
  const { bytes: dataBytes } = context.process.data();
  let keys = 0;
  for (let database = 0; database < databaseCount; database += 1) {
    keys += context.keyspace(database).keys;
  }
  return mapReply([
    ['peak.allocated', memoryPeakBytes],
    ['total.allocated', used],
    ['startup.allocated', context.process.startupMemoryBytes],
    ['replication.backlog', 0],
    ['clients.slaves', 0],
    ['clients.normal', clientBytes(context)],
    ['cluster.links', 0],
    ['aof.buffer', 0],
    ['lua.caches', context.scripts().bytes],
    ['functions.caches', context.scripts().libraryBytes],
    ['overhead.total', overheadBytes(context)],
    ['keys.count', keys],
    ['keys.bytes-per-key', keys === 0 ? 0 : Math.round(dataBytes / keys)],
    ['dataset.bytes', dataBytes],
    ['dataset.percentage', double((dataBytes / used) * 100)],
    ['peak.percentage', double((used / memoryPeakBytes) * 100)],
    ['fragmentation', double(resident / used)],
    ['fragmentation.bytes', resident - used],
  ]);
}

function doctor(): Reply {
  return verbatim('MEMORY STATS shows what takes memory, and MEMORY USAGE how much a key takes.\n');
}

function mallocStats(): Reply {
  return verbatim('The allocator has no statistics.');
}

const helpLines = [
  'DOCTOR',
  '    Return a sentence that names the commands to look at.',
  'MALLOC-STATS',
  '    Return a sentence: the allocator has no statistics.',
  'PURGE',
  '    Return OK: the allocator cannot be asked for memory back.',
  'STATS',
  '    Return what takes memory, and how much.',
  'USAGE <key> [SAMPLES <count>]',
  '    Estimate how much memory a key takes, by so many of its elements: ' +
    '5 if no count is given, all',
  '    for 0.',
];

/** The columns that most subcommands have in common. */
const usual = {
  flags: [],
  tips: ['nondeterministic_output', 'request_policy:all_shards', 'response_policy:special'],
  since: '4.0.0',
  complexity: 'O(1)',
} as const;

const subcommands: Subcommands = {
  doctor: {
    ...usual,
    arity: 2,
    summary: 'Return a sentence that names the commands to look at.',
    run: doctor,
  },
  help: helpRow('memory', '4.0.0', helpLines),
  'malloc-stats': {
    ...usual,
    arity: 2,
    summary: 'Return a sentence: the allocator has no statistics.',
    run: mallocStats,
  },
  // As in Redis without jemalloc: the allocator cannot be asked.
  purge: {
    ...usual,
    arity: 2,
    tips: ['request_policy:all_shards', 'response_policy:all_succeeded'],
    summary: 'Return OK: the allocator cannot be asked for memory back.',
    run: () => okReply,
  },
  stats: {
    ...usual,
    arity: 2,
    summary: 'Return what takes memory, and how much.',
    asksGroups: true,
    run: stats,
  },
};

export const memoryCommand = container({
  name: 'memory',
  since: '4.0.0',
  summary: 'Show what takes memory.',
  showsState: true,
  subcommands,
});

/** Bytes that clients have sent and been sent, and that wait here. */
export function clientBytes({ clients }: ServerContext): number {
  return clients().reduce((sum, { inputBytes, outputBytes }) => sum + inputBytes + outputBytes, 0);
}

/** The memory of the process besides keys and values, some of which may be on the disk only. */
export function overheadBytes({ process }: ServerContext): number {
  return Math.max(0, process.memoryBytes() - process.data().bytes);
}
