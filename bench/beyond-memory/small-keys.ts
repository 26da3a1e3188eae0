// The row on one server with 15,000,000 strings of 72 B, of which a tenth expire, and 400 MiB of
// memory for them.

import fs from 'node:fs';
import { join } from 'node:path';
import { Random } from '../load/random.js';
import { besideHotGets, setHotKey } from './hot-gets.js';
import { runLargeCommands } from './large-commands.js';
import { type Load, runLoad } from './load.js';
import { get, getMissing, setSmall, smallBytes } from './requests.js';
import type { Run } from './run.js';
import { Server, type Store } from './server.js';

const fullKeys = 15_000_000;
const lookups = 200_000;
const largeCommands = ['KEYS key:00000000001*', 'KEYS *'];

/** Fills the server, starts it again after a reboot, and then reads and overwrites random keys. */
export async function smallKeys(run: Run, store: Store): Promise<void> {
  const keys = Math.ceil(fullKeys * run.scale);
  const setup = { ...run, memoryMiB: run.memoryMiB ?? Math.ceil(400 * run.scale) };
  const server = new Server(store, fs.mkdtempSync(join(run.directory, 'server-')));
  const report = (figures: Record<string, number>) => run.results.add(store, 'small-keys', figures);
  await server.run(setup, async () => {
    await setHotKey(server);
    const load = { clients: 4, pipeline: 100, requests: keys, exchange: setSmall };
    const { perSecond, longestGetMs } = await besideHotGets(server, load);
    await server.untilIdle();
    report({
      'filling, SETs/s': perSecond,
      'filling, longest wait of a GET, ms': longestGetMs,
      'filling, peak memory, MB': server.peakMemoryBytes / 1e6,
    });
  });
  await server.reboot();
  const beganMs = performance.now();
  await server.run(setup, async () => {
    report({ 'start, s': (performance.now() - beganMs) / 1000 });
    if (store.kind === 'holt') report(await ofFingerprints(server, keys));
    const random = new Random(1);
    const seconds = run.seconds ?? 10;
    const measure = async (name: string, exchange: Load['exchange']): Promise<void> => {
      const load = { clients: 50, seconds, exchange };
      const figures = await server.withoutPageCache(() => besideHotGets(server, load));
      report({
        [`random ${name}/s`]: figures.perSecond,
        [`random ${name}, longest wait of a GET, ms`]: figures.longestGetMs,
      });
    };
    await measure('GETs', () => get(random.below(keys), smallBytes));
    await measure('SETs', (number) => setSmall(random.below(keys), keys + number));
    await server.untilIdle();
    report({ 'since the start, peak memory, MB': server.peakMemoryBytes / 1e6 });
    if (run.hasLargeCommands) await runLargeCommands(server, largeCommands, report);
  });
  fs.rmSync(server.directory, { recursive: true });
}

async function ofFingerprints(server: Server, keys: number): Promise<Record<string, number>> {
  const readsOf = async (exchange: Load['exchange']): Promise<number> => {
    const before = await server.infoField('memory', 'cold_reads');
    await runLoad(server.port, { clients: 4, pipeline: 100, requests: lookups, exchange });
    return ((await server.infoField('memory', 'cold_reads')) - before) / lookups;
  };
  return {
    'needed memory for each key, B':
      (await server.infoField('memory', 'value_memory_needed')) / keys,
    'disk reads per 1,000 GETs of missing keys':
      1000 * (await readsOf((at) => getMissing(keys + at))),
    'disk reads per 1,000 SETs of new keys': 1000 * (await readsOf((at) => setSmall(keys + at))),
  };
}
