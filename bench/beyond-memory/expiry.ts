// The row on 10,000,000 cold keys that all expire at the same moment.

import fs from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { besideOthers, setHotKey } from './hot-gets.js';
import { runLoad } from './load.js';
import { setWith, smallBytes } from './requests.js';
import type { Run } from './run.js';
import { Server, type Store } from './server.js';

const fullKeys = 10_000_000;
/** The server's clock skips this time. */
const lifeSeconds = 3600;

export async function expiry(run: Run, store: Store): Promise<void> {
  if (store.kind !== 'holt') return;
  const keys = Math.ceil(fullKeys * run.scale);
  const clockFile = join(run.directory, 'clock');
  fs.writeFileSync(clockFile, Int32Array.of(0));
  const setup = { ...run, clockFile, memoryMiB: run.memoryMiB ?? Math.ceil(400 * run.scale) };
  const server = new Server(store, fs.mkdtempSync(join(run.directory, 'server-')));
  await server.run(setup, async () => {
    await setHotKey(server);
    const expires = ['PXAT', String(Date.now() + 1000 * lifeSeconds)];
    const exchange = (number: number) => setWith(expires, number, number, smallBytes);
    await runLoad(server.port, { clients: 4, pipeline: 100, requests: keys, exchange });
    await server.untilIdle();
    await server.dropPageCache();
    server.peakMemoryBytes = 0;
    fs.writeFileSync(clockFile, Int32Array.of(lifeSeconds), { flag: 'r+' });
    const beganMs = performance.now();
    const { longestMs } = await besideOthers(server, async () => {
      while ((await server.infoField('stats', 'expired_keys')) < keys) await sleep(500);
    });
    run.results.add(store, 'expiry', {
      'keys/s': keys / ((performance.now() - beganMs) / 1000),
      'longest wait of a GET or SET, ms': longestMs,
      'peak memory, MB': server.peakMemoryBytes / 1e6,
    });
  });
  fs.rmSync(server.directory, { recursive: true });
}
