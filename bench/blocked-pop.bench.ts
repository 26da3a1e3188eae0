// The time from RPUSH to the reply of a waiting BLPOP, beside the latency of a SET.
//
//   node dist/bench/blocked-pop.bench.js [base port] [rounds]
//
// Three servers with one group. Both clients use the same port, and the two measurements alternate.

import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { holtProgram } from '../cluster-scripts/local-cluster.js';
import { RunningGroup } from './group/running-group.js';
import { median } from './median.js';

const rounds = Number(process.argv[3] ?? 2000);

async function measure(port: number) {
  const [waiter, writer] = [new Redis(port, '127.0.0.1'), new Redis(port, '127.0.0.1')];
  const setMs: number[] = [];
  const popMs: number[] = [];
  for (let round = 0; round < rounds; round += 1) {
    const poppedAtMs = waiter.blpop('queue', 0).then(() => performance.now());
    // Meanwhile the wait reaches the leader.
    await writer.set('key', 'value');
    const setAtMs = performance.now();
    await writer.set('key', 'value');
    const pushedAtMs = performance.now();
    await writer.rpush('queue', 'value');
    setMs.push(pushedAtMs - setAtMs);
    popMs.push((await poppedAtMs) - pushedAtMs);
  }
  waiter.disconnect();
  writer.disconnect();
  const [set, pop] = [median(setMs), median(popMs)];
  const shown = (value: number): number => Number(value.toFixed(2));
  return { 'SET, ms': shown(set), 'RPUSH to BLPOP, ms': shown(pop), ratio: shown(pop / set) };
}

const directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-bench-'));
const group = await RunningGroup.start({
  directory,
  basePort: Number(process.argv[2] ?? 29_500),
  groups: 1,
  program: holtProgram,
  options: [],
});
try {
  const leader = await group.settledLeader();
  const [follower] = await group.followers();
  console.table({
    "the leader's base port": await measure(leader.basePort),
    "a follower's base port": await measure(follower!.basePort),
    "the leader's replica port": await measure(group.portOf(leader)),
  });
} finally {
  await group.dispose();
  fs.rmSync(directory, { recursive: true, force: true });
}
