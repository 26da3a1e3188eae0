// Measures two things about writes over several groups, on three servers with three groups: whether
// RPOPLPUSH depends on the length of its lists, and how soon scripts are back at their full rate
// after an election.
//
//   node dist/bench/two-phase-commit.bench.js [base port] [path of holt.cjs]
//
// It takes about half a minute. The keys {b}…, {c}… and {a}… are in groups 1, 2 and 3.

import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import type { LocalServer } from '../cluster-scripts/local-cluster.js';
import { AdminClient } from '../src/client/index.js';
import { atEnd } from './cleanup.js';
import { RunningGroup } from './group/running-group.js';
import { median } from './median.js';

const basePort = Number(process.argv[2] ?? 21_000);
const program = process.argv[3] ?? fileURLToPath(new URL('../src/holt.cjs', import.meta.url));
if (!(basePort > 0)) {
  console.error('usage: two-phase-commit.bench.js [base port] [path of holt.cjs]');
  process.exit(2);
}
const [shortLength, longLength] = [10, 100_000];
const pairCount = 5;
const measuredMs = 500;
const clientCount = 300;
const script = "redis.call('INCR', KEYS[1]) return redis.call('INCR', KEYS[2])";

const clients: AdminClient[] = [];
const directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-two-phase-commit-'));
atEnd(() => fs.rmSync(directory, { recursive: true, force: true, maxRetries: 10 }));
const cluster = await RunningGroup.start({
  directory: join(directory, 'cluster'),
  basePort,
  groups: 3,
  program,
  options: [],
});
try {
  await measureMoves(connect(await cluster.settledLeader()));
  await measureElection();
} finally {
  for (const client of clients) client.close();
  await cluster.dispose();
}

function connect({ host, basePort: ofServer }: LocalServer, port = ofServer): AdminClient {
  const client = new AdminClient({ host, port }, 60_000);
  clients.push(client);
  return client;
}

async function measureMoves(client: AdminClient): Promise<void> {
  for (const length of [shortLength, longLength]) {
    const items = Array.from({ length: Math.min(length, 1000) }, (_, at) => `item-${at}`);
    for (let filled = 0; filled < length; filled += items.length) {
      for (const tag of ['{a}', '{c}']) await client.command('RPUSH', tag + length, ...items);
    }
  }
  /** Moves back and forth, so that the lengths stay. */
  const millisecondsOf = async (length: number): Promise<number> => {
    const keys = [`{a}${length}`, `{c}${length}`];
    const times: number[] = [];
    for (const untilMs = performance.now() + measuredMs; performance.now() < untilMs; ) {
      for (const pair of [keys, keys.toReversed()]) {
        const beganMs = performance.now();
        await client.command('RPOPLPUSH', ...pair);
        times.push(performance.now() - beganMs);
      }
    }
    return median(times);
  };
  await millisecondsOf(shortLength);
  const [short, long]: [number[], number[]] = [[], []];
  for (let pair = 0; pair < pairCount; pair += 1) {
    short.push(await millisecondsOf(shortLength));
    long.push(await millisecondsOf(longLength));
  }
  const ratio = median(long.map((ms, at) => ms / short[at]!));
  console.log(`RPOPLPUSH over two groups, ${longLength} items ÷ ${shortLength} (wanted: ≤ 2)`);
  console.log(`  ${median(long).toFixed(2)} ÷ ${median(short).toFixed(2)} ms; ${ratio.toFixed(2)}`);
}

async function measureElection(): Promise<void> {
  const killed = await cluster.leader(3);
  const others = cluster.servers.filter((server) => server !== killed);
  const answeredAt: number[] = [];
  let [isRunning, errorCount] = [true, 0];
  const loops = Array.from({ length: clientCount }, async (_, at) => {
    const client = connect(others[at % others.length]!);
    while (isRunning) {
      await client.command('EVAL', script, '2', `{c}count${at}`, `{a}count${at}`).then(
        () => answeredAt.push(performance.now()),
        () => (errorCount += 1),
      );
    }
  });
  await sleep(4000);
  const killedMs = performance.now();
  await cluster.killServer(killed);
  await untilElected(others);
  const electedMs = performance.now();
  await connect(others[0]!).command('MSET', '{b}other', '1', '{c}other', '1');
  const otherMs = performance.now() - electedMs;
  await sleep(electedMs + 5000 - performance.now());
  isRunning = false;
  await Promise.all(loops);
  const rate = (fromMs: number, ms: number): number =>
    Math.round((answeredAt.filter((at) => at >= fromMs && at < fromMs + ms).length * 1000) / ms);
  const after = Array.from({ length: 10 }, (_, at) => rate(electedMs + 500 * at, 500));
  console.log(`${clientCount} clients with scripts over two groups, and a leader is killed`);
  console.log('  wanted: the full rate within 1 s of the election');
  console.log(`  scripts/s before: ${rate(killedMs - 2000, 2000)}`);
  console.log(`  in each half second after the election: ${after.join(' ')}`);
  console.log(`  the election took ${Math.round(electedMs - killedMs)} ms; errors: ${errorCount}`);
  console.log(`  another client's MSET right after it took ${Math.round(otherMs)} ms`);
}

/** Resolves when a replica of group 3 on one of the servers takes a write. */
async function untilElected(servers: readonly LocalServer[]): Promise<void> {
  let isElected = false;
  await Promise.any(
    servers.map(async (server) => {
      const replica = connect(server, cluster.portOf(server, 3));
      while (!isElected) {
        // Another slot than that of the scripts, which may be locked.
        const reply = await replica.command('SET', 'd', '1').catch(() => sleep(10));
        if (reply !== undefined) isElected = true;
      }
    }),
  );
}
