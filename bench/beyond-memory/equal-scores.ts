// The row on a cold sorted set of 5,000,000 members whose scores are all equal, as an index for
// ranges of names has them.

import fs from 'node:fs';
import { join } from 'node:path';
import { besideHotGets, setHotKey } from './hot-gets.js';
import { runLargeCommands } from './large-commands.js';
import { addTiedMembers } from './requests.js';
import type { Run } from './run.js';
import { Server, type Store } from './server.js';

const fullMembers = 5_000_000;
const membersPerCommand = 100;
const commands = [
  'ZRANGE zset [M + BYLEX LIMIT 0 1000',
  'ZLEXCOUNT zset [A [a',
  'ZRANGE zset 100000 100100',
  'ZPOPMIN zset 1000',
  'ZRANGE zset 0 -1',
  'ZREMRANGEBYLEX zset [A [C',
  'ZREMRANGEBYSCORE zset 0 0',
];

export async function equalScores(run: Run, store: Store): Promise<void> {
  if (store.kind !== 'holt') return;
  const requests = Math.ceil((fullMembers * run.scale) / membersPerCommand);
  const setup = { ...run, memoryMiB: run.memoryMiB ?? Math.ceil(200 * run.scale) };
  const server = new Server(store, fs.mkdtempSync(join(run.directory, 'server-')));
  const report = (figures: Record<string, number>) =>
    run.results.add(store, 'equal-scores', figures);
  await server.run(setup, async () => {
    await setHotKey(server);
    const exchange = (at: number) => addTiedMembers(at * membersPerCommand, membersPerCommand);
    const filling = await besideHotGets(server, { clients: 4, requests, exchange });
    await server.untilIdle();
    report({
      'filling, members/s': filling.perSecond * membersPerCommand,
      'filling, longest wait of a GET, ms': filling.longestGetMs,
      'filling, peak memory, MB': server.peakMemoryBytes / 1e6,
    });
    await runLargeCommands(server, commands, report);
  });
  fs.rmSync(server.directory, { recursive: true });
}
