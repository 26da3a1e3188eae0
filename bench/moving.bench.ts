// Moving in from Redis and back. Needs Linux, `redis-server` and `redis-benchmark`.
//
//   node dist/bench/moving.bench.js [--only copy|in|out] [--groups 1] [--pairs 5] [--port 21500]

import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs, promisify } from 'node:util';
import { Redis } from 'ioredis';
import { holtProgram } from '../cluster-scripts/local-cluster.js';
import { atEnd } from './cleanup.js';
import { cpuSeconds } from './cpu-time.js';
import { makeDirectory } from './directory.js';
import { median } from './median.js';

const { values: options } = parseArgs({
  options: {
    only: { type: 'string' },
    groups: { type: 'string', default: '1' },
    pairs: { type: 'string', default: '5' },
    port: { type: 'string', default: '21500' },
  },
});
const run = promisify(execFile);
const host = '127.0.0.1';
const ports = [0, 100, 200].map((offset) => Number(options.port) + offset);
const redisPort = Number(options.port) + 300;
const directory = makeDirectory(join(import.meta.dirname, '../..'));

function start(program: string, args: string): ChildProcess {
  const child = spawn(program, args.split(' '), { cwd: directory, stdio: 'ignore' });
  atEnd(() => void child.kill('SIGKILL'));
  return child;
}

async function holt(line: string): Promise<string> {
  return (await run(process.execPath, [holtProgram, ...line.split(' ')])).stdout;
}

const clients = new Map<number, Redis>();

/** An underscore stands for a space within an argument. */
async function call(port: number, line: string): Promise<string> {
  if (!clients.has(port))
    clients.set(
      port,
      new Redis(port, host).on('error', () => {}),
    );
  const [name, ...args] = line.split(' ').map((word) => word.replaceAll('_', ' '));
  return String(await clients.get(port)!.call(name!, ...args));
}

async function until(port: number, line: string, pattern: RegExp): Promise<void> {
  for (const endMs = performance.now() + 120_000; performance.now() < endMs; await sleep(30)) {
    if (pattern.test(await call(port, line).catch(String))) return;
  }
  throw new Error(`${line} does not give ${pattern}`);
}

async function seconds(work: () => Promise<unknown>): Promise<number> {
  const begunMs = performance.now();
  await work();
  return (performance.now() - begunMs) / 1000;
}

function sets(port: number, count: number, pipeline: number): Promise<unknown> {
  const args = `-p ${port} -t set -d 64 -r 100000 -c 200 -n ${count} -P ${pipeline} -q`;
  return run('redis-benchmark', args.split(' '));
}

/** The first round warms up. */
async function measure(one: (round: number) => Promise<Record<string, number>>): Promise<void> {
  const rounds: Record<string, number>[] = [];
  for (let round = 0; round <= Number(options.pairs); round++) rounds.push(await one(round));
  for (const name of Object.keys(rounds.shift()!)) {
    const values = rounds.map((each) => each[name]!);
    const [middle, least, most] = [median(values), Math.min(...values), Math.max(...values)];
    console.log(`${name}: ${middle.toFixed(2)} (${least.toFixed(2)} to ${most.toFixed(2)})`);
  }
}

const layout = ports.map((each) => `--server ${host}:${each}`).join(' ');
await holt(`init --dir ${join(directory, 'holt')} ${layout} --groups ${options.groups}`);
const servers = ports.map((_, at) =>
  start(process.execPath, `${holtProgram} server --dir holt/server-${at + 1}`),
);
start('redis-server', `--port ${redisPort} --bind ${host} --save  --appendonly no`);
await until(ports[0]!, 'FLUSHALL', /^OK/);
// The leaders are balanced by then.
await sleep(8000);
const roles = await Promise.all(ports.map((each) => call(each + 1, 'INFO raft')));
const leader = roles.findIndex((info) => info.includes('raft_serving:1'));
const port = ports[leader]!;
const sides = `redis://${host}:${redisPort} --to ${host}:${port}`;

async function follow(): Promise<ChildProcess> {
  const importer = start(process.execPath, `${holtProgram} import ${sides} --follow`);
  // This key is in slot 0, whose group stores the end of the copy.
  await until(port, 'HOLT IMPORT-STATUS 3560', /following/);
  return importer;
}

/** Under 10,000 writes a second. Returns the time from the first refusal to Holt's first write. */
async function cutOver(importer: ChildProcess): Promise<number> {
  const done = sleep(2000).then(() =>
    Promise.all([once(importer, 'exit'), holt(`cutover ${sides}`)]),
  );
  const client = clients.get(redisPort)!;
  const write = () => ['set', `key:${Math.floor(Math.random() * 1e5)}`, 'v'.repeat(64)];
  for (let dueMs = performance.now(); ; await sleep(Math.max(0, dueMs - performance.now()))) {
    const replies = await client.pipeline(Array.from({ length: 100 }, write)).exec();
    if (replies!.some(([error]) => error)) break;
    dueMs += 10;
  }
  const pause = await seconds(() => until(port, 'SET a 1', /^OK/));
  await done;
  await call(redisPort, 'CONFIG SET min-replicas-to-write 0');
  return pause;
}

if ((options.only ?? 'copy') === 'copy') {
  // Random values do not compress.
  const fill = `for i = 1, 1e6 do local s = redis.sha1hex(i)
    redis.call('set', 'key:' .. i, (s .. redis.sha1hex(s) .. s:reverse()):sub(1, 100)) end`;
  await run('redis-cli', ['-p', String(redisPort), 'EVAL', fill, '0']);
  // By default, Redis waits five seconds for further replicas.
  for (const delay of [5, 0]) {
    await call(redisPort, `CONFIG SET repl-diskless-sync-delay ${delay}`);
    await measure(async () => {
      await call(port, 'FLUSHALL');
      await sleep(3000);
      const following = follow();
      return {
        [`first copy with a delay of ${delay} s`]: await seconds(() => following),
        'pause at the cut-over, s': await cutOver(await following),
      };
    });
  }
  await call(redisPort, 'FLUSHALL');
}

if ((options.only ?? 'in') === 'in') {
  const count = 1_500_000;
  await call(redisPort, 'CONFIG SET repl-diskless-sync-delay 0');
  await measure(async (round) => {
    await call(port, 'FLUSHALL');
    const importer = await follow();
    const imported = await seconds(async () => {
      await sets(redisPort, count, 16);
      await call(redisPort, `SET last ${round}`);
      await until(port, 'GET last', new RegExp(`^${round}$`));
    });
    await Promise.all([once(importer, 'exit'), holt(`end-import --to ${host}:${port}`)]);
    const own = await seconds(() => sets(port, count, 16));
    return { 'imported SET/s': count / imported, 'own SET/s': count / own, ratio: own / imported };
  });
}

if ((options.only ?? 'out') === 'out') {
  await call(port, 'FLUSHALL');
  const microseconds = async (count: number, pipeline: number): Promise<number> => {
    const before = cpuSeconds([servers[leader]!.pid!]);
    await sets(port, count, pipeline);
    return (1e6 * (cpuSeconds([servers[leader]!.pid!]) - before)) / count;
  };
  await measure(async () => {
    const alone = [await microseconds(100_000, 1), await microseconds(500_000, 16)];
    await call(redisPort, `REPLICAOF ${host} ${port}`);
    await until(port, 'HOLT WAIT-FOLLOWERS 1000', /^1/);
    const followed = [await microseconds(100_000, 1), await microseconds(500_000, 16)];
    await until(port, 'HOLT WAIT-FOLLOWERS 1000', /^1/);
    await call(redisPort, 'REPLICAOF NO ONE');
    // Effects are derived for as long as it could resume.
    await call(port, 'CONFIG SET client-output-buffer-limit replica_1_0_0');
    await call(port, 'SET a 1');
    await until(port, 'INFO replication', /^(?!.*holt_follower)/s);
    await call(port, 'CONFIG SET client-output-buffer-limit replica_256mb_0_0');
    return {
      "leader's µs per SET": alone[0]!,
      'rate with a follower': alone[0]! / followed[0]!,
      "leader's µs per pipelined SET": alone[1]!,
      'pipelined rate with a follower': alone[1]! / followed[1]!,
    };
  });
}
process.exit();
