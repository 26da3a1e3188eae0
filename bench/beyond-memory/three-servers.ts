// The rows on three servers whose values of 4 KiB fit into memory. Each SET has a new value,
// because SQLite does not write a page whose contents stay the same.

import fs from 'node:fs';
import { join } from 'node:path';
import { cpuSeconds } from '../cpu-time.js';
import { onlyAskedSnapshots } from '../group/figure.js';
import { RunningGroup } from '../group/running-group.js';
import { Random } from '../load/random.js';
import { floor } from '../peers/floor.js';
import { type Load, runLoad } from './load.js';
import { getAnyVersion, set, valueBytes } from './requests.js';
import type { Run } from './run.js';
import type { Store } from './server.js';
import { usageOf } from './usage.js';

interface Target {
  readonly port: number;
  readonly pids: readonly number[];
}

/** Half SETs and half GETs from 1,000 clients, at each build, and at the floor between them. */
export async function mixed(run: Run): Promise<void> {
  const keys = Math.ceil(100_000 * run.scale);
  const measure = async (title: string, { port, pids }: Target, isHolt: boolean) => {
    await fill(port, keys);
    // The floor has no background work that a short load could miss.
    const seconds = (run.seconds ?? 90) / (isHolt ? 1 : 9);
    const load = { clients: 1000, seconds, exchange: randomRequests(keys, 0.5) };
    const [before, cpuBefore] = [usageOf(pids), cpuSeconds(pids)];
    const { requests, perSecond, p99Ms } = await runLoad(port, load);
    const written = usageOf(pids, before).writtenBytes / pids.length;
    run.results.add({ title }, 'mixed', {
      'requests/s': perSecond,
      'p99, ms': p99Ms,
      'processor time per request, µs': ((cpuSeconds(pids) - cpuBefore) / requests) * 1e6,
      ...(isHolt && { 'bytes written ÷ values': written / ((requests / 2) * valueBytes) }),
    });
  };
  const measureFloor = async () => {
    const directory = fs.mkdtempSync(join(run.directory, 'floor-'));
    const peer = await floor.start(directory, run.stores[0]!.port, {});
    await measure('floor', peer, false).finally(() => peer.dispose());
  };
  await measureFloor();
  for (const store of run.stores.filter(({ kind }) => kind === 'holt')) {
    await withGroup(run, store, [], (target) => measure(store.title, target, true));
    await measureFloor();
  }
}

/**
 * SETs from 200 clients before, while and after the leader takes a snapshot of 2 GiB. Waiting for
 * the followers' snapshots too would fill most disks with log.
 */
export function snapshot(run: Run, store: Store): Promise<void> {
  return withGroup(run, store, onlyAskedSnapshots, async ({ port }, group) => {
    const keys = Math.ceil((2 ** 31 * run.scale) / valueBytes);
    await fill(port, keys);
    const load = { clients: 200, exchange: randomRequests(keys, 1) };
    // Long enough to include write-backs, which also happen without snapshots.
    const without = () => runLoad(port, { ...load, seconds: run.seconds ?? 20 });
    const before = await without();
    const ended = new AbortController();
    const leader = await group.leader();
    const [during] = await Promise.all([
      runLoad(port, { ...load, ended: ended.signal }),
      group.snapshot([leader]).finally(() => ended.abort()),
    ]);
    const after = await without();
    run.results.add(store, 'snapshot', {
      'rate during ÷ without': (2 * during.perSecond) / (before.perSecond + after.perSecond),
      'SETs/s before': before.perSecond,
      'SETs/s during': during.perSecond,
      'SETs/s after': after.perSecond,
      'p99 during, ms': during.p99Ms,
      'duration, s': during.requests / during.perSecond,
    });
  });
}

async function fill(port: number, keys: number): Promise<void> {
  await runLoad(port, { clients: 20, pipeline: 50, requests: keys, exchange: set });
}

function randomRequests(keys: number, writeShare: number): Load['exchange'] {
  const random = new Random(1);
  let version = keys;
  return () => {
    const key = random.below(keys);
    version += 1;
    return random.unit() < writeShare ? set(key, version) : getAnyVersion(key);
  };
}

async function withGroup(
  run: Run,
  store: Store,
  options: readonly string[],
  work: (target: Target, group: RunningGroup) => Promise<void>,
): Promise<void> {
  if (store.kind !== 'holt') return;
  const group = await RunningGroup.start({
    directory: join(run.directory, 'cluster'),
    basePort: run.stores[0]!.port,
    groups: 1,
    program: store.program,
    options: [...options, ...store.options],
  });
  try {
    const port = group.portOf(await group.settledLeader());
    await work({ port, pids: group.servers.map((server) => group.pid(server)) }, group);
  } finally {
    await group.dispose();
  }
}
