// What 3 and 16 groups cost three servers whose processors are the limit.
//
// All clusters run at once, and get the load in turns. Each turn has a warm-up, because an idle
// server discards some of its optimized code.

import { Failure } from '../../cluster-scripts/failure.js';
import { parseInfo } from '../../cluster-scripts/replica-info.js';
import { AdminClient } from '../../src/client/index.js';
import { say } from '../contest.js';
import { cpuSeconds } from '../cpu-time.js';
import { faultlessLoad, loadKeys, type Target } from '../drive.js';
import type { RunningGroup } from '../group/running-group.js';
import { loadOptions } from '../load/options.js';
import { Run } from '../load/run.js';
import { median } from '../median.js';
import { grouped } from '../number-text.js';
import { ratioText, type ScalingRun, startCluster, tableText } from './clusters.js';

const groupCounts = [1, 3, 16];
/** The ports of all three clusters fit between the base ports of two servers. */
const portStep = 20;
/** Few, so that the write-back of a waiting cluster hardly disturbs the measured one. */
const keys = 10_000;
/** Replicas take a sample of their state in this period. Shorter turns would overweight it. */
const turnSeconds = 10;
const warmUpSeconds = 5;
const firstWarmUpSeconds = 15;
const answerTimeoutMs = 10_000;
const loads = [
  { title: 'SET, cluster clients', mix: { set: 1 }, isCluster: true },
  { title: 'SET, base port', mix: { set: 1 }, isCluster: false },
  { title: 'GET, base port', mix: { get: 1 }, isCluster: false },
] as const;

interface Turn {
  readonly rate: number;
  readonly cpuMicros: number;
  readonly commandsPerEntry: number;
}

export async function measureGroups(run: ScalingRun): Promise<string> {
  const clusters = await Promise.all(
    groupCounts.map((groups, at) =>
      startCluster(run, { groups, basePort: run.basePort + at * portStep }),
    ),
  );
  for (const cluster of clusters) {
    const target = await targetOf(cluster, false);
    await loadKeys(target, 64, keys);
    await faultlessLoad(target, {
      keys,
      clients: 200,
      seconds: firstWarmUpSeconds * run.timeScale,
    });
  }
  const rows: string[][] = [];
  for (const load of loads) {
    const turns = await takeTurns(run, clusters, load);
    const all = (at: number, figure: keyof Turn) => turns.map((round) => round[at]![figure]);
    for (const [at, groups] of groupCounts.entries()) {
      rows.push([
        load.title,
        `${groups}`,
        grouped(median(all(at, 'rate'))),
        at === 0 ? '' : ratioText(all(at, 'rate'), all(0, 'rate')),
        grouped(median(all(at, 'cpuMicros'))),
        'set' in load.mix ? grouped(median(all(at, 'commandsPerEntry'))) : '',
      ]);
    }
  }
  for (const cluster of clusters) await cluster.dispose();
  const costs = ['µs of CPU per request', 'commands per entry'];
  return tableText(['load', 'groups', 'requests/s', '÷ one group', ...costs], rows);
}

/** Returns the turns by round and cluster. */
async function takeTurns(
  { rounds, timeScale }: ScalingRun,
  clusters: readonly RunningGroup[],
  { title, mix, isCluster }: (typeof loads)[number],
): Promise<Turn[][]> {
  const clients: Run[] = [];
  for (const cluster of clusters) {
    const target = await targetOf(cluster, isCluster);
    clients.push(await Run.start(loadOptions({ ...target, mix, keys, clients: 200 })));
  }
  const turns: Turn[][] = [];
  while (turns.length < rounds) {
    const round: Turn[] = [];
    for (const [at, cluster] of clusters.entries()) {
      await takeTurn(cluster, clients[at]!, warmUpSeconds * timeScale);
      round.push(await takeTurn(cluster, clients[at]!, turnSeconds * timeScale));
    }
    say(`${title}: ${round.map(({ rate }) => grouped(rate)).join('; ')} requests/s`);
    turns.push(round);
  }
  for (const each of clients) each.close();
  return turns;
}

async function takeTurn(cluster: RunningGroup, clients: Run, seconds: number): Promise<Turn> {
  const pids = cluster.servers.map((server) => cluster.pid(server));
  const entriesBefore = await entryCount(cluster);
  const cpuBefore = cpuSeconds(pids);
  const size = { seconds, requests: Number.POSITIVE_INFINITY, ratePerSecond: undefined };
  const { requests, requestsPerSecond, errors } = await clients.phase(size);
  const [error] = Object.keys(errors);
  if (error !== undefined) throw new Failure(`the load was answered with ${error}`);
  return {
    rate: requestsPerSecond,
    cpuMicros: ((cpuSeconds(pids) - cpuBefore) / requests) * 1e6,
    commandsPerEntry: requests / ((await entryCount(cluster)) - entriesBefore),
  };
}

/** At the leader of the first group, which is the best case for a single group. */
async function targetOf(cluster: RunningGroup, isCluster: boolean): Promise<Target> {
  const leader = await cluster.leader();
  return { port: isCluster ? cluster.portOf(leader) : leader.basePort, isCluster };
}

/** The committed entries of all groups. */
async function entryCount({ servers }: RunningGroup): Promise<number> {
  const { host, replicas } = servers[0]!;
  let count = 0;
  for (const { clientPort } of replicas) {
    const client = new AdminClient({ host, port: clientPort }, answerTimeoutMs);
    const info = parseInfo(String(await client.command('INFO', 'raft')));
    client.close();
    count += Number(info.get('raft_commit_index'));
  }
  return count;
}
