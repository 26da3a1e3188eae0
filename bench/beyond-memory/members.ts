// The row on one server with a hash, a set and a sorted set of 5,000,000 members each, and 400 MiB
// of memory for them.

import fs from 'node:fs';
import { join } from 'node:path';
import { Random } from '../load/random.js';
import { besideHotGets, setHotKey } from './hot-gets.js';
import { runLargeCommands } from './large-commands.js';
import { addMembers, memberRequests } from './requests.js';
import type { Run } from './run.js';
import { Server, type Store } from './server.js';

const fullMembers = 5_000_000;
const membersPerCommand = 100;
const largeCommands = [
  'HGETALL hash',
  'SMEMBERS set',
  'SORT set ALPHA LIMIT 0 10',
  'ZUNIONSTORE result 2 zset set',
  'ZINTERSTORE result 2 zset set',
  'SINTERCARD 2 set set',
  'DUMP hash',
  'COPY hash copy',
  'DEL hash copy set zset',
];

/** Fills the server, starts it again after a reboot, and then reads and changes random members. */
export async function members(run: Run, store: Store): Promise<void> {
  const requests = Math.ceil((fullMembers * run.scale) / membersPerCommand);
  const count = requests * membersPerCommand;
  const setup = { ...run, memoryMiB: run.memoryMiB ?? Math.ceil(400 * run.scale) };
  const server = new Server(store, fs.mkdtempSync(join(run.directory, 'server-')));
  const report = (figures: Record<string, number>) => run.results.add(store, 'members', figures);
  await server.run(setup, async () => {
    await setHotKey(server);
    for (const name of ['HSET', 'SADD', 'ZADD'] as const) {
      const exchange = (at: number) => addMembers(name, at * membersPerCommand, membersPerCommand);
      const figures = await besideHotGets(server, { clients: 4, requests, exchange });
      report({
        [`filling by ${name}, members/s`]: figures.perSecond * membersPerCommand,
        [`filling by ${name}, longest wait of a GET, ms`]: figures.longestGetMs,
      });
    }
    await server.untilIdle();
    report({ 'filling, peak memory, MB': server.peakMemoryBytes / 1e6 });
    if (store.kind !== 'holt') return;
    const neededBytes = await server.infoField('memory', 'value_memory_needed');
    report({ 'needed memory, MB': neededBytes / 1e6 });
  });
  await server.reboot();
  const beganMs = performance.now();
  await server.run(setup, async () => {
    report({ 'start, s': (performance.now() - beganMs) / 1000 });
    const random = new Random(1);
    for (const [name, request] of Object.entries(memberRequests)) {
      const exchange = (at: number) => request(random.below(count), count + at);
      const load = { clients: 50, seconds: run.seconds ?? 10, exchange };
      const figures = await server.withoutPageCache(() => besideHotGets(server, load));
      report({
        [`random ${name}/s`]: figures.perSecond,
        [`random ${name}, longest wait of a GET, ms`]: figures.longestGetMs,
      });
    }
    await server.untilIdle();
    report({ 'since the start, peak memory, MB': server.peakMemoryBytes / 1e6 });
    if (run.hasLargeCommands) await runLargeCommands(server, largeCommands, report);
  });
  fs.rmSync(server.directory, { recursive: true });
}
