// The processor time of small commands whose data is in memory. All builds run at the same time,
// and take short turns, because the speed of the machine varies.

import fs from 'node:fs';
import { join } from 'node:path';
import type { Exchange } from './client.js';
import { runLoad } from './load.js';
import { addEntry, command, getAnyVersion, set } from './requests.js';
import type { Run } from './run.js';
import { Server } from './server.js';

const smallBytes = 64;
const warmUpTurns = 5;
const turns = 30;

export async function inMemory(run: Run): Promise<void> {
  const stores = run.stores.filter(({ kind }) => kind === 'holt');
  const servers = stores.map((it) => new Server(it, fs.mkdtempSync(join(run.directory, 'hot-'))));
  const requests = Math.ceil(20_000 * run.scale);
  const keys = warmUpTurns * requests;
  const keyOf = (number: number) => (number * 1_000_003) % keys;
  const commands: Record<string, (number: number) => Exchange> = {
    SET: (number) => set(keyOf(number), number, smallBytes),
    GET: (number) => getAnyVersion(keyOf(number), smallBytes),
    HSET: (number) => {
      const [field, value] = [keyOf(number), String(number).padStart(smallBytes)];
      const reply = number < keys ? ':1\r\n' : ':0\r\n';
      return command(['HSET', `hash:${field % 100}`, `field:${field}`, value], reply);
    },
    ZADD: (number) => {
      const member = keyOf(number);
      const args = ['ZADD', `zset:${member % 100}`, String(number), `member:${member}`];
      return command(args, number < keys ? ':1\r\n' : ':0\r\n');
    },
    LPUSH: (number) =>
      command(['LPUSH', 'list', String(number).padStart(smallBytes, 'x')], `:${number + 1}\r\n`),
    XADD: (number) => addEntry(number, smallBytes),
  };
  await whileRunning(servers, async () => {
    for (const [name, exchangeOf] of Object.entries(commands)) {
      let before = servers.map((server) => server.usage());
      for (let turn = 0; turn < warmUpTurns + turns; turn += 1) {
        if (turn === warmUpTurns) before = servers.map((server) => server.usage());
        const exchange = (number: number) => exchangeOf(turn * requests + number);
        for (const { port } of servers) {
          await runLoad(port, { clients: 1, pipeline: 500, requests, exchange });
        }
      }
      // The write-back is part of the cost.
      await Promise.all(servers.map((server) => server.untilIdle()));
      for (const [at, server] of servers.entries()) {
        const micros = (server.usage(before[at]).cpuSeconds / (turns * requests)) * 1e6;
        run.results.add(stores[at]!, 'in-memory', { [`processor time per ${name}, µs`]: micros });
      }
    }
  });
  for (const { directory } of servers) fs.rmSync(directory, { recursive: true });
}

function whileRunning([first, ...rest]: Server[], work: () => Promise<void>): Promise<void> {
  if (first === undefined) return work();
  return first.run({ memoryMiB: 4096, hasCloudDisk: false }, () => whileRunning(rest, work));
}
