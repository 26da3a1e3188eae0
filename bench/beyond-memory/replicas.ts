// The row on overwrites of cold keys where no client names them: on followers, and in a replay of
// the log. All three servers have the cloud disk.

import { execFile } from 'node:child_process';
import fs from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import type { LocalServer } from '../../cluster-scripts/local-cluster.js';
import { signalServer } from '../../cluster-scripts/server-process.js';
import { onlyAskedSnapshots } from '../group/figure.js';
import { RunningGroup } from '../group/running-group.js';
import { Random } from '../load/random.js';
import { runLoad } from './load.js';
import { evictProgram, nativeLibrary } from './native.js';
import { setSmall } from './requests.js';
import type { Run } from './run.js';
import type { Store } from './server.js';

const fullKeys = 3_000_000;
const fullMemoryMiB = 80;
const pollMs = 20;

export async function replicas(run: Run, store: Store): Promise<void> {
  if (store.kind !== 'holt') return;
  const keys = Math.ceil(fullKeys * run.scale);
  const memory = `${run.memoryMiB ?? Math.ceil(fullMemoryMiB * run.scale)}mb`;
  const directory = join(run.directory, 'cluster');
  const group = await RunningGroup.start({
    directory,
    basePort: store.port,
    groups: 1,
    program: store.program,
    options: ['--value-memory', memory, ...onlyAskedSnapshots, ...store.options],
    environment: { ...process.env, LD_PRELOAD: nativeLibrary('cloud-disk') },
  });
  const dropPageCache = () => promisify(execFile)(evictProgram(), [directory]);
  let dropping: NodeJS.Timeout | undefined;
  try {
    const leader = await group.settledLeader();
    const port = group.portOf(leader);
    const allCaughtUp = () => Promise.all(group.servers.map((it) => group.untilCaughtUp(it)));
    await runLoad(port, { clients: 4, pipeline: 100, requests: keys, exchange: setSmall });
    await allCaughtUp();
    await group.snapshot(group.servers);
    await dropPageCache();
    dropping = setInterval(() => void dropPageCache(), 1000);

    const firstIndex = await group.raftIndex(leader, 'commit');
    const random = new Random(1);
    const exchange = (number: number) => setSmall(random.below(keys), keys + number);
    const load = { clients: 50, seconds: run.seconds ?? 20, exchange };
    const beganMs = performance.now();
    const { requests } = await runLoad(port, load);
    await allCaughtUp();
    const seconds = (performance.now() - beganMs) / 1000;
    const lastIndex = await group.raftIndex(leader, 'commit');

    const [follower] = (await group.followers()) as [LocalServer];
    const entriesPerSecond = await replay(group, follower, firstIndex, lastIndex);

    // A follower that catches up has the cores to itself, as it would on a host of its own.
    await allCaughtUp();
    signalServer(follower, 'SIGSTOP');
    const missed = await runLoad(port, load).finally(() => signalServer(follower, 'SIGCONT'));
    const resumedMs = performance.now();
    await group.untilCaughtUp(follower);
    const catchUpSeconds = (performance.now() - resumedMs) / 1000;
    run.results.add(store, 'replicas', {
      'overwrites/s that all three servers apply': requests / seconds,
      'overwrites/s of a follower that catches up': missed.requests / catchUpSeconds,
      'overwrites/s in a replay': (entriesPerSecond * requests) / (lastIndex - firstIndex),
    });
  } finally {
    clearInterval(dropping);
    await group.dispose();
  }
}

/** Starts the server from its snapshot, as after a power loss. Returns the entries per second. */
async function replay(
  group: RunningGroup,
  server: LocalServer,
  firstIndex: number,
  lastIndex: number,
): Promise<number> {
  await group.killServer(server);
  fs.rmSync(join(group.groupDirectory(server), 'live.db.marker'));
  const reach = async (least: number) => {
    for (; ; await sleep(pollMs)) {
      // The port is closed at first.
      const index = await group.raftIndex(server, 'applied').catch(() => 0);
      if (index >= least) return { index, ms: performance.now() };
    }
  };
  const [, begin, end] = await Promise.all([
    group.startServer(server),
    reach(firstIndex + 1),
    reach(lastIndex),
  ]);
  return (1000 * (end.index - begin.index)) / (end.ms - begin.ms);
}
