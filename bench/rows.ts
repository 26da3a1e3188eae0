// The rows of the tables: loads for every peer, and measurements that only Holt has.

import { availableParallelism } from 'node:os';
import { UsageError } from '../cluster-scripts/failure.js';
import type { LoadRow, ThroughputRow } from './drive.js';
import { boundedDisk } from './group/bounded-disk.js';
import { largeValues, manyKeys } from './group/contents.js';
import { coreRows } from './group/cores.js';
import type { GroupRow } from './group/figure.js';
import { followerReads } from './group/follower-reads.js';
import { install } from './group/install.js';
import { idleGroups, lostLeader } from './group/lost-leader.js';
import { snapshotUnderLoad } from './group/snapshot-under-load.js';

export type Row =
  ThroughputRow | { readonly kind: 'commands' | 'memory'; readonly name: string } | GroupRow;

const set = { set: 1 };
const get = { get: 1 };
const both = { ...set, ...get };
const target = '20,000/s, p99 < 800 ms';

export const rows: readonly Row[] = [
  throughput({ mix: set, valueBytes: 64, clients: 200, wanted: '0.45 × Redis' }),
  throughput({ mix: set, valueBytes: 64, clients: 200, pipeline: 16, wanted: '0.4 × Redis' }),
  throughput({
    mix: set,
    valueBytes: 4096,
    clients: 200,
    hasSnapshots: true,
    wanted: '0.55 × Redis',
    hasFloor: false,
  }),
  throughput({ mix: get, valueBytes: 64, clients: 200, wanted: '0.85 × Redis' }),
  throughput({ mix: get, valueBytes: 64, clients: 200, pipeline: 16, wanted: '0.45 × Redis' }),
  throughput({ mix: get, valueBytes: 4096, clients: 50, wanted: '0.65 × Redis' }),
  throughput({ mix: set, valueBytes: 64, clients: 1 }),
  // The picture shows these.
  throughput({ mix: both, valueBytes: 4096, clients: 1, hasFloor: false }),
  throughput({ mix: both, valueBytes: 4096, clients: 50, hasFloor: false }),
  throughput({ mix: both, valueBytes: 4096, clients: 200, wanted: target, hasFloor: false }),
  // The table by share of writes has these.
  ...[get, { set: 1, get: 9 }, { set: 1, get: 3 }, both, set].map((mix) =>
    throughput({ mix, valueBytes: 4096, clients: 1000 }),
  ),
  throughput({ mix: set, valueBytes: 64, clients: 50, isForAll: true }),
  { kind: 'commands', name: 'redis-benchmark' },
  { kind: 'memory', name: 'memory' },
  snapshotUnderLoad,
  install,
  manyKeys,
  largeValues,
  followerReads,
  boundedDisk,
  idleGroups,
  lostLeader,
  ...coreRows(availableParallelism()),
];

function throughput(load: LoadRow): ThroughputRow {
  const { mix, valueBytes, clients, pipeline = 1, hasSnapshots = false } = load;
  const name = [
    mixText(mix),
    valueBytes < 1024 ? ` ${valueBytes} B` : ` ${valueBytes / 1024} KiB`,
    clients === 1 ? ', 1 client' : `, ${clients} clients`,
    pipeline === 1 ? '' : ` x${pipeline}`,
    hasSnapshots ? ', with snapshots' : '',
  ].join('');
  return {
    kind: 'throughput',
    name,
    pipeline,
    hasSnapshots,
    wanted: '',
    isForAll: false,
    hasFloor: true,
    ...load,
  };
}

/** `SET`, `half SET, half GET` or `10 % SET, 90 % GET`. */
function mixText(mix: LoadRow['mix']): string {
  const sum = Object.values(mix).reduce((total, weight) => total + weight);
  const parts = Object.entries(mix).map(([name, weight]) => {
    const percent = (100 * weight) / sum;
    const share = percent === 100 ? '' : percent === 50 ? 'half ' : `${percent} % `;
    return share + name.toUpperCase();
  });
  return parts.join(', ');
}

/** The rows whose name matches, ignoring case. Throws `UsageError` when there is none. */
export function chosenRows(pattern: string): readonly Row[] {
  let expression: RegExp;
  try {
    expression = new RegExp(pattern, 'i');
  } catch (error) {
    throw new UsageError(`--rows: ${(error as Error).message}`);
  }
  const chosen = rows.filter(({ name }) => expression.test(name));
  if (chosen.length > 0) return chosen;
  const names = rows.map(({ name }) => `  ${name}`).join('\n');
  throw new UsageError(`no row matches "${pattern}"; there are\n${names}`);
}
