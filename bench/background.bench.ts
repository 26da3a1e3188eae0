// How long does a GET wait while a feed's INITIAL, an index build, a slot move and expiry run
// together?
//
//   node dist/bench/background.bench.js [--keys 200000] [--servers 3] [--groups 2] [--port 7500]
//
// All groups of a server share one thread. The wait is the processor time of that thread from a
// GET to its reply, so time in which other processes had the cores does not count. It needs Linux.

import fs from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { holtProgram } from '../cluster-scripts/local-cluster.js';
import { AdminClient } from '../src/client/index.js';
import type { Exchange } from './beyond-memory/client.js';
import { runLoad } from './beyond-memory/load.js';
import { command } from './beyond-memory/requests.js';
import { makeDirectory } from './directory.js';
import { RunningGroup } from './group/running-group.js';

const { values: options } = parseArgs({
  options: {
    keys: { type: 'string', default: '200000' },
    servers: { type: 'string', default: '3' },
    groups: { type: 'string', default: '2' },
    port: { type: 'string', default: '7500' },
  },
});
const keyCount = Number(options.keys);
const value = 'v'.repeat(64);
/** Its slot, 866, belongs to the first group and does not move. */
const hotKey = 'hello';

const cluster = await RunningGroup.start({
  directory: join(makeDirectory(resolve(import.meta.dirname, '../..')), 'cluster'),
  basePort: Number(options.port),
  servers: Number(options.servers),
  groups: Number(options.groups),
  program: holtProgram,
  options: ['--threads', '1'],
});
const leader = await cluster.settledLeader();
const address = { host: leader.host, port: leader.basePort };
const client = new AdminClient(address, 60_000);
const reader = new AdminClient(address, 60_000);

const call = (words: string) => client.command(...words.split(' '));

async function fieldOf(words: string, name: string): Promise<string> {
  const fields = ((await call(words)) as unknown[]).map(String);
  return fields[fields.indexOf(name) + 1]!;
}

async function fill(exchange: (number: number) => Exchange): Promise<void> {
  await runLoad(address.port, { clients: 4, pipeline: 500, requests: keyCount, exchange });
}

async function until(isDone: () => Promise<boolean>): Promise<void> {
  while (!(await isDone())) await sleep(250);
}

/** The main thread has the id of its process. */
function threadMs(): number {
  const pid = cluster.pid(leader);
  return Number.parseInt(fs.readFileSync(`/proc/${pid}/task/${pid}/schedstat`, 'utf8'), 10) / 1e6;
}

const tasks: Record<string, () => Promise<void>> = {
  async 'the feed'() {
    await call('HOLT FEED CREATE existing PREFIX old: VALUES NEW INITIAL');
    await until(async () => (await fieldOf('HOLT FEED INFO existing', 'initial')) === 'done');
  },
  async 'the index'() {
    await call('FT.CREATE documents PREFIX 1 doc: SCHEMA title TEXT number NUMERIC');
    await until(async () => (await fieldOf('FT.INFO documents', 'indexing')) === '0');
  },
  async 'the move'() {
    await call('HOLT CLUSTER MOVE-SLOTS 2 1000 4999');
    await until(async () => !('moves' in JSON.parse(String(await call('HOLT CLUSTER STATUS')))));
  },
  async expiry() {
    await until(async () => !/expires=[1-9]/.test(String(await call('INFO keyspace'))));
  },
};

await call(`SET ${hotKey} ${value}`);
const fillBeganMs = Date.now();
await fill((number) => command(['SET', `old:${number}`, value], '+OK\r\n'));
await fill((number) => {
  const title = `word${number % 1000} and term${number % 77} of document ${number}`;
  return command(['HSET', `doc:${number}`, 'title', title, 'number', `${number}`], ':2\r\n');
});
// Twice the time of these two loads is enough for the third.
const dueMs = Date.now() + 2 * (Date.now() - fillBeganMs);
await fill((number) => command(['SET', `due:${number}`, value, 'PXAT', `${dueMs}`], '+OK\r\n'));
await sleep(Math.max(0, dueMs - Date.now()));

let running = 0;
const ends = Object.entries(tasks).map(async ([name, task]) => {
  running += 1;
  await task().finally(() => (running -= 1));
  console.log(`${name} has ended after ${((Date.now() - dueMs) / 1000).toFixed(1)} s`);
});
const waits: number[] = [];
while (running > 0) {
  const beforeMs = threadMs();
  await reader.command('GET', hotKey);
  waits.push(threadMs() - beforeMs);
  await sleep(1);
}
await Promise.all(ends);
waits.sort((one, other) => one - other);
const at = (share: number) => waits[Math.ceil(share * waits.length) - 1]!.toFixed(1);
const longest = waits.slice(-5).map((ms) => ms.toFixed(0));
console.log(`${waits.length} GETs: median ${at(0.5)}, p99 ${at(0.99)}, longest ${longest} ms`);
client.close();
reader.close();
await cluster.dispose();
