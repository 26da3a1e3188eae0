// Throughput with several threads per server. Each of the three servers gets a quarter of the
// cores, and so does `redis-benchmark`, because the other rows' load generator has one thread.

import { benchmark, type Rates } from '../commands.js';
import { median } from '../median.js';
import { grouped } from '../number-text.js';
import type { GroupRow } from './figure.js';

const clients = 1000;

/** None with fewer than eight cores, where `threads.bench.ts` says more. */
export function coreRows(cores: number): GroupRow[] {
  const threads = Math.min(32, Math.floor(cores / 4));
  if (threads < 2) return [];
  const groups = 3 * threads;
  return [row(1, 1, threads), row(groups, 1, threads), row(groups, threads, threads)];
}

function row(groups: number, threads: number, loadThreads: number): GroupRow {
  const setup = `${groups === 1 ? 'one group' : `${groups} groups`}, threads ${threads}`;
  return {
    kind: 'group',
    name: `cores: ${setup}`,
    groups,
    options: ['--threads', `${threads}`],
    async run(group, { rounds, commandRequests }) {
      const leader = await group.leader();
      const target = groups === 1 ? leader.basePort : `${group.portOf(leader)} --cluster`;
      const requests = 4 * loadThreads * commandRequests;
      const load = `-t set,get -d 64 -r 100000 -c ${clients} -n ${requests}`;
      const options = `-p ${target} ${load} --threads ${loadThreads}`.split(' ');
      await benchmark(options); // Warms up.
      const runs: Rates[] = [];
      while (runs.length < rounds) runs.push(await benchmark(options));
      return ['SET', 'GET'].map((name) => ({
        work: `${name} 64 B, ${clients} clients, ${setup}: requests/s`,
        measured: grouped(median(runs.map((rates) => rates[name]!))),
      }));
    },
  };
}
