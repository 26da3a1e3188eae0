// What `/metrics` costs a server with 99 replicas, in a cluster of more than a thousand groups: 11
// servers on this machine, and one replica of each group. Every group has executed five commands.
//
//   node dist/bench/metrics.bench.js [base port]

import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Launch } from '../cluster-scripts/launch.js';
import { holtProgram, requireCluster } from '../cluster-scripts/local-cluster.js';
import { findProcess } from '../cluster-scripts/server-process.js';
import { AdminClient } from '../src/client/index.js';
import { atEnd } from './cleanup.js';
import { makeDirectory } from './directory.js';
import { median } from './median.js';

const serverCount = 11;
const groupCount = 99 * serverCount;
const rounds = 3;
const roundSeconds = 15;
const basePort = Number(process.argv[2] ?? 7000);
const httpPort = basePort + 20_000;

/** Of all threads. The ticks of /proc/PID/stat are too coarse for a hundredth of a core. */
function processorMs(pid: number): number {
  const nanoseconds = fs
    .readdirSync(`/proc/${pid}/task`)
    .map((thread) =>
      Number.parseInt(fs.readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'utf8'), 10),
    );
  return nanoseconds.reduce((sum, each) => sum + each, 0) / 1e6;
}

async function scrape(): Promise<{ readonly ms: number; readonly text: string }> {
  const beganMs = performance.now();
  const text = await (await fetch(`http://127.0.0.1:${httpPort}/metrics`)).text();
  return { ms: performance.now() - beganMs, text };
}

/** In percent of a core, with `work` once a second. */
async function share(pid: number, work: () => Promise<unknown>): Promise<number> {
  const [beganMs, usedMs] = [performance.now(), processorMs(pid)];
  for (let second = 0; second < roundSeconds; second++) await Promise.all([work(), sleep(1000)]);
  return (100 * (processorMs(pid) - usedMs)) / (performance.now() - beganMs);
}

/** The longest that a client waits which sends PING after PING during `work`. */
async function longestPingMs(client: AdminClient, work: Promise<unknown>): Promise<number> {
  let isOver = false;
  const working = work.then(() => {
    isOver = true;
  });
  let longestMs = 0;
  while (!isOver) {
    const beganMs = performance.now();
    await client.command('PING');
    longestMs = Math.max(longestMs, performance.now() - beganMs);
  }
  await working;
  return longestMs;
}

const directory = makeDirectory(resolve(import.meta.dirname, '../..'));
const addresses = Array.from(
  { length: serverCount },
  (_, at) => `127.0.0.1:${basePort + 100 * at}`,
);
execFileSync(process.execPath, [
  holtProgram,
  'init',
  '--dir',
  directory,
  '--groups',
  `${groupCount}`,
  '--replicas',
  '1',
  ...addresses.flatMap((address) => ['--server', address]),
]);
const cluster = requireCluster(directory);
const launch = new Launch(cluster);
atEnd(() => launch.kill());
for (const server of cluster.servers) {
  launch.start(server, server.number === 1 ? ['--http-port', `${httpPort}`] : []);
}
const isServed = (text = ''): boolean => /^holt_ready 1$.*^redis_cluster_state 1$/ms.test(text);
while (!isServed((await scrape().catch(() => undefined))?.text)) {
  launch.assertAlive();
  await sleep(1000);
}
const client = new AdminClient({ host: '127.0.0.1', port: basePort }, 60_000);
for (let at = 0; at < 8 * groupCount; at += 100) {
  const names = Array.from({ length: 100 }, (_, more) => `key:${at + more}`);
  const commands = names.flatMap((name) => [
    ['SET', name, '1'],
    ['INCR', name],
    ['EXPIRE', name, '3600'],
    ['GET', name],
    ['TTL', name],
  ]);
  await Promise.all(commands.map((words) => client.command(...words)));
}
// Until the groups have written back what they got, and V8 has compiled what a scrape needs.
for (let second = 0; second < 70; second++) await Promise.all([scrape(), sleep(1000)]);

const { pid } = findProcess(cluster.servers[0]!) as { readonly pid: number };
const times: number[] = [];
const shares: number[] = [];
for (let round = 0; round < rounds; round++) {
  const idle = await share(pid, async () => {});
  shares.push((await share(pid, async () => times.push((await scrape()).ms))) - idle);
}
const [withScrape, without]: [number[], number[]] = [[], []];
for (let round = 0; round < 15; round++) {
  withScrape.push(await longestPingMs(client, scrape()));
  without.push(await longestPingMs(client, sleep(median(times))));
  await sleep(500);
}
const { text } = await scrape();
const shown = (value: number): string => value.toFixed(2);
console.log(`${text.split('\n').length} lines, ${text.length} bytes`);
console.log(`a scrape, ms: median ${shown(median(times))}, longest ${shown(Math.max(...times))}`);
console.log(`one each second, % of a core: ${shown(median(shares))} (${shares.map(shown)})`);
console.log(`longest PING, ms: ${shown(median(withScrape))}, without ${shown(median(without))}`);
client.close();
