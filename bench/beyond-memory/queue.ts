// The row on one server with a list of 4,000,000 jobs, and 128 MiB of memory for values.

import fs from 'node:fs';
import { join } from 'node:path';
import { besideHotGets, setHotKey } from './hot-gets.js';
import { runLargeCommands } from './large-commands.js';
import { type Load, runLoad } from './load.js';
import { command, popJob, pushJob } from './requests.js';
import type { Run } from './run.js';
import { Server, type Store } from './server.js';

const fullJobs = 4_000_000;
const pipeline = 100;
/** None of them changes the list. */
const largeCommands = [
  'LRANGE queue 0 -1',
  'LREM queue 0 missing',
  'SORT queue ALPHA LIMIT 0 10',
  'COPY queue copy',
];

/** Fills the list, starts again after a reboot, and drains it. */
export async function queue(run: Run, store: Store): Promise<void> {
  const jobs = Math.ceil(fullJobs * run.scale);
  const setup = { ...run, memoryMiB: run.memoryMiB ?? 128 };
  const server = new Server(store, fs.mkdtempSync(join(run.directory, 'server-')));
  await server.run(setup, async () => {
    await setHotKey(server);
    const filling = await besideHotGets(server, loadOf(jobs, pushJob));
    await server.untilIdle();
    run.results.add(store, 'queue', {
      'filling, jobs/s': filling.perSecond,
      'filling, longest wait of a GET, ms': filling.longestGetMs,
      'filling, peak memory, MB': server.peakMemoryBytes / 1e6,
    });
    const report = (figures: Record<string, number>) => run.results.add(store, 'queue', figures);
    if (run.hasLargeCommands) await runLargeCommands(server, largeCommands, report);
  });
  await server.reboot();
  const beganMs = performance.now();
  const coldRate = await server.run(setup, async () => {
    const length = command(['LLEN', 'queue'], `:${jobs}\r\n`);
    await runLoad(server.port, { clients: 1, requests: 1, exchange: () => length });
    const startSeconds = (performance.now() - beganMs) / 1000;
    const draining = await besideHotGets(server, loadOf(jobs, popJob));
    await server.untilIdle();
    run.results.add(store, 'queue', {
      'start, s': startSeconds,
      'draining, jobs/s': draining.perSecond,
      'draining, longest wait of a GET, ms': draining.longestGetMs,
      'draining, peak memory, MB': server.peakMemoryBytes / 1e6,
    });
    return draining.perSecond;
  });
  fs.rmSync(server.directory, { recursive: true });
  const hotRate = await drainInMemory(run, store, Math.ceil(jobs / 4));
  run.results.add(store, 'queue', { 'rate of draining ÷ in memory': coldRate / hotRate });
}

/** Returns the jobs per second at a server with plenty of memory. */
async function drainInMemory(run: Run, store: Store, jobs: number): Promise<number> {
  const server = new Server(store, fs.mkdtempSync(join(run.directory, 'server-')));
  const rate = await server.run({ ...run, memoryMiB: 4096 }, async () => {
    await setHotKey(server);
    await runLoad(server.port, loadOf(jobs, pushJob));
    await server.untilIdle();
    return (await besideHotGets(server, loadOf(jobs, popJob))).perSecond;
  });
  fs.rmSync(server.directory, { recursive: true });
  return rate;
}

function loadOf(requests: number, exchange: Load['exchange']): Load {
  return { clients: 1, pipeline, requests, exchange };
}
