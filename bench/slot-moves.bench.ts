// Measures how fast slots move to another group, and how much clients notice.
//
//   node dist/bench/slot-moves.bench.js [--mebibytes 1024] [--small-keys 1000000] [--seconds 40]
//     [--works large,idle,small] [--holt ../before] [--rounds 1] [--port 21000]
//
// Three servers get two groups with half of the slots each. The same clients replace values for
// some seconds first, so that snapshots are among them, and then from the order to move slots until
// that is done:
//
//   large   values of 4 KiB, as fast as it goes, while half of the slots move
//   idle    the same values and no clients
//   small   30,000 small values a second, in pipelines, while all slots move
//
// Each work has new servers. With `--holt` the build of that checkout takes turns with this one.
// A pause is the time for which some slots are served by no group, as the leader logs it.

import fs from 'node:fs';
import os from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { logPath } from '../cluster-scripts/server-process.js';
import { AdminClient } from '../src/client/index.js';
import { cpuSeconds } from './cpu-time.js';
import { RunningGroup } from './group/running-group.js';
import { type LoadOptions, loadOptions } from './load/options.js';
import type { LoadResult } from './load/result.js';
import { runLoad } from './load/run.js';
import { median } from './median.js';

/** The part of `HOLT CLUSTER STATUS` that is needed. */
interface ClusterStatus {
  readonly groups: readonly {
    readonly leader: number | null;
    readonly slots: readonly unknown[];
  }[];
  /** Left out when no slots are to move. */
  readonly moves?: unknown;
}

interface Work {
  readonly title: string;
  readonly keys: number;
  readonly valueBytes: number;
  /** Undefined: there are no clients during the move. */
  readonly clients: Partial<LoadOptions> | undefined;
  /** The group that gets all slots. It has half of them. */
  readonly target: number;
}

const { values: given } = parseArgs({
  options: {
    mebibytes: { type: 'string', default: '1024' },
    'small-keys': { type: 'string', default: '1000000' },
    seconds: { type: 'string', default: '40' },
    works: { type: 'string', default: 'large,idle,small' },
    holt: { type: 'string' },
    rounds: { type: 'string', default: '1' },
    port: { type: 'string', default: '21000' },
  },
});
const basePort = Number(given.port);
const seconds = Number(given.seconds);
const timeoutMs = 60_000;
const pollMs = 100;
const program = fileURLToPath(new URL('../src/holt.cjs', import.meta.url));

const large = { keys: (Number(given.mebibytes) * 1024 * 1024) / 4096, valueBytes: 4096, target: 2 };
const works: Readonly<Record<string, Work>> = {
  large: { ...large, title: `values of 4 KiB, half of ${given.mebibytes} MiB move`, clients: {} },
  idle: { ...large, title: 'the same values without clients', clients: undefined },
  small: {
    title: `30,000 SETs/s of 64 B, half of ${given['small-keys']} keys move`,
    keys: Number(given['small-keys']),
    valueBytes: 64,
    clients: { pipeline: 16, ratePerSecond: 30_000 },
    target: 2,
  },
};

for (const name of given.works.split(',')) {
  const work = works[name];
  if (work === undefined) throw new Error(`--works takes ${Object.keys(works)}, not "${name}"`);
  console.log(work.title);
  const ratios: number[] = [];
  for (let round = 0; round < Number(given.rounds); round++) {
    console.log('  this build');
    const tookSeconds = await measure(program, work);
    if (given.holt === undefined) continue;
    console.log(`  ${given.holt}`);
    ratios.push((await measure(resolve(given.holt, 'dist/src/holt.cjs'), work)) / tookSeconds);
  }
  if (ratios.length === 0) continue;
  const each = ratios.map((ratio) => ratio.toFixed(2)).join(', ');
  console.log(`  rate of the move ÷ that of ${given.holt}: ${median(ratios).toFixed(2)} (${each})`);
}

/** Returns the seconds that the move took. */
async function measure(program: string, work: Work): Promise<number> {
  const directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-slot-moves-'));
  const group = await RunningGroup.start({
    directory: join(directory, 'cluster'),
    basePort,
    groups: 2,
    program,
    options: [],
  });
  const client = new AdminClient({ host: '127.0.0.1', port: basePort }, timeoutMs);
  try {
    await group.settledLeader();
    return await measureMove(group, client, work);
  } finally {
    client.close();
    await group.dispose();
    fs.rmSync(directory, { recursive: true, force: true });
  }
}

async function measureMove(group: RunningGroup, client: AdminClient, work: Work): Promise<number> {
  const { keys, valueBytes, clients, target } = work;
  const options = {
    mix: { set: 1 },
    clients: 50,
    keys,
    isCluster: true,
    valueSize: { leastBytes: valueBytes, mostBytes: valueBytes },
    port: group.portOf(await group.leader()),
  };
  await runLoad(
    loadOptions({ ...options, pipeline: 16, requests: keys, distribution: 'sequential' }),
  );
  const pids = group.servers.map((server) => group.pid(server));
  const load = clients && loadOptions({ ...options, ...clients, seconds });
  // Without clients, the servers write what they have got to live.db meanwhile.
  await (load ? runLoad({ ...load, seconds: seconds / 8 }) : sleep(3000));
  const cpuAtFirst = cpuSeconds(pids);
  const without = load && (await runLoad(load));

  const cpuBefore = cpuSeconds(pids);
  const ended = new AbortController();
  const loading = load && runLoad({ ...load, seconds: 600 }, ended.signal);
  const beganMs = performance.now();
  await client.command('HOLT', 'CLUSTER', 'MOVE-SLOTS', String(target), '0', '16383');
  await untilDone(client, async () => (await statusOf(client)).moves === undefined);
  const tookSeconds = (performance.now() - beganMs) / 1000;
  ended.abort();
  const during = await loading;
  let cpu = cpuSeconds(pids) - cpuBefore;

  const moved = keys / 2;
  if (without && during) {
    const cpuOfSet = (cpuBefore - cpuAtFirst) / without.requests;
    cpu -= cpuOfSet * during.requests;
    const share = during.requestsPerSecond / without.requestsPerSecond;
    console.log(`    before:  ${lineOf(without)}; ${(cpuOfSet * 1e6).toFixed(0)} µs a SET`);
    console.log(`    moving:  ${lineOf(during)}`);
    console.log(`    requests/s with ÷ without: ${share.toFixed(2)}`);
  }
  const megabytes = (moved * valueBytes) / 1e6;
  console.log(
    `    ${tookSeconds.toFixed(1)} s: ${(megabytes / tookSeconds).toFixed(1)} MB/s, ` +
      `${(moved / tookSeconds).toFixed(0)} keys/s; ` +
      `${((cpu / moved) * 1e6).toFixed(0)} µs of the servers' processor time a key`,
  );
  const pauses = pausesInLogs(group).sort((a, b) => a - b);
  const at = (share: number): number => pauses[Math.ceil(pauses.length * share) - 1] ?? Number.NaN;
  console.log(
    `    ${pauses.length} pauses: median ${at(0.5)} ms, p99 ${at(0.99)} ms, longest ${at(1)} ms`,
  );
  return tookSeconds;
}

/** Asks until it is so. An error counts as no. */
async function untilDone(client: AdminClient, ask: () => Promise<unknown>): Promise<void> {
  for (;;) {
    if (client.isClosed) throw new Error('the server has closed the connection');
    const isDone = await ask().catch(() => false);
    if (isDone !== false) return;
    await sleep(pollMs);
  }
}

async function statusOf(client: AdminClient): Promise<ClusterStatus> {
  return JSON.parse(String(await client.command('HOLT', 'CLUSTER', 'STATUS')));
}

/** In the order in which they ended. */
function pausesInLogs(group: RunningGroup): number[] {
  const moves = group.servers.flatMap((server) => {
    const lines = fs.readFileSync(logPath(server), 'utf8').split('\n');
    return lines
      .filter((line) => line.includes('slots have moved'))
      .map((line) => JSON.parse(line) as { readonly time: string; readonly pauseMs: number });
  });
  return moves.sort((a, b) => Date.parse(a.time) - Date.parse(b.time)).map((move) => move.pauseMs);
}

function lineOf({ requestsPerSecond, p50Ms, p99Ms, maxMs, errors }: LoadResult): string {
  const latency = [p50Ms, p99Ms, maxMs].map((ms) => ms.toFixed(1)).join(', ');
  const text = `${requestsPerSecond.toFixed(0)} SET/s; p50, p99 and longest: ${latency} ms`;
  return Object.keys(errors).length === 0 ? text : `${text}; errors: ${JSON.stringify(errors)}`;
}
