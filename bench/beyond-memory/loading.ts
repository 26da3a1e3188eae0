// The row that compares the memory for loading data with the memory for keeping it. One server gets
// a hash and a sorted set of 2,000,000 members each, which fit into its memory.

import fs from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { runLoad } from './load.js';
import { addMembers } from './requests.js';
import type { Run } from './run.js';
import { Server, type Store } from './server.js';

const fullMembers = 2_000_000;
const membersPerCommand = 100;
/** An idle server has returned its unused memory by then. */
const settleMs = 15_000;

export async function loading(run: Run, store: Store): Promise<void> {
  const requests = Math.ceil((fullMembers * run.scale) / membersPerCommand);
  const setup = { ...run, memoryMiB: run.memoryMiB ?? 4096 };
  const server = new Server(store, fs.mkdtempSync(join(run.directory, 'server-')));
  await server.run(setup, async () => {
    const beganMs = performance.now();
    for (const name of ['HSET', 'ZADD'] as const) {
      const exchange = (at: number) => addMembers(name, at * membersPerCommand, membersPerCommand);
      await runLoad(server.port, { clients: 4, requests, exchange });
    }
    const loadSeconds = (performance.now() - beganMs) / 1000;
    await server.untilIdle();
    await sleep(settleMs);
    run.results.add(store, 'loading', {
      'members/s': (2 * requests * membersPerCommand) / loadSeconds,
      'processor time, s': server.usage().cpuSeconds,
      'peak memory, MB': server.peakMemoryBytes / 1e6,
      'memory afterwards, MB': server.memoryBytes / 1e6,
    });
  });
  await server.reboot();
  await server.run(setup, async () => {
    await server.untilIdle();
    run.results.add(store, 'loading', { 'a start, peak memory, MB': server.peakMemoryBytes / 1e6 });
  });
  fs.rmSync(server.directory, { recursive: true });
}
