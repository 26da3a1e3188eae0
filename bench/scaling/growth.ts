// Throughput over time while `holt cluster scale` grows a cluster with slow disks under load.

import { execFile } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { baseAddress } from '../../cluster-scripts/members.js';
import { say } from '../contest.js';
import { faultlessLoad } from '../drive.js';
import type { RunningGroup } from '../group/running-group.js';
import { type ScalingRun, startCluster } from './clusters.js';
import { clientsPerServer, diskLoad, slowDisk } from './disks.js';
import type { Growth, Step } from './picture.js';

const steadyMs = 25_000;

/** Throws `Failure` if a client gets an error. */
export async function measureGrowth(run: ScalingRun): Promise<Growth> {
  const cluster = await startCluster(run, { groups: 3, environment: slowDisk() });
  const ended = new AbortController();
  const load = { ...diskLoad, clients: 9 * clientsPerServer, seconds: Number.POSITIVE_INFINITY };
  const [{ repliesBySecond, maxMs }, steps] = await Promise.all([
    faultlessLoad({ port: cluster.servers[0]!.basePort }, load, ended.signal),
    grow(run, cluster).finally(() => ended.abort()),
  ]);
  await cluster.dispose();
  say(`SETs in each second: ${repliesBySecond.join(' ')}; slowest: ${Math.round(maxMs)} ms`);
  return { rates: repliesBySecond, steps };
}

async function grow({ program, timeScale }: ScalingRun, cluster: RunningGroup): Promise<Step[]> {
  const beganMs = performance.now();
  const seconds = (): number => Math.round((performance.now() - beganMs) / 1000);
  const scale = ['cluster', 'scale', '--yes', '--connect', baseAddress(cluster.servers[0]!)];
  const steps: Step[] = [];
  await sleep(steadyMs * timeScale);
  for (const servers of [6, 9]) {
    const fromSecond = seconds();
    for (let added = 0; added < 3; added += 1) await cluster.startEmptyServer(cluster.servers[0]);
    await promisify(execFile)(process.execPath, [program, ...scale]);
    steps.push({ title: `to ${servers} servers`, fromSecond, toSecond: seconds() });
    say(`scaled to ${servers} servers from second ${fromSecond} to ${seconds()}`);
    await sleep(steadyMs * timeScale);
  }
  return steps;
}
