// The latency of a single client with three groups, compared with another build.

import { AdminClient } from '../../src/client/index.js';
import { median } from '../median.js';
import { threeDigits } from '../number-text.js';
import { ratioText, type ScalingRun, startCluster, tableText } from './clusters.js';

const roundMs = 2000;
const warmUpRounds = 3;
const value = 'v'.repeat(64);
/** `b` belongs to group 1, and `a` to group 3. */
const [setA, setB] = [
  ['SET', 'a', value],
  ['SET', 'b', value],
];
const requests = {
  'SET, local leader': [setB],
  'SET, remote leader': [setA],
  'GET, remote leader': [['GET', 'a']],
  'transaction over two groups': [['MULTI'], setA, setB, ['EXEC']],
};

export async function measureLatency(run: ScalingRun, otherProgram: string): Promise<string> {
  const clusters = await Promise.all([
    startCluster(run, { groups: 3 }),
    startCluster(run, { groups: 3, basePort: run.basePort + 20, program: otherProgram }),
  ]);
  const leaders = await Promise.all(clusters.map((cluster) => cluster.leader()));
  const clients = leaders.map(
    ({ host, basePort: port }) => new AdminClient({ host, port }, 10_000),
  );
  const rows: string[][] = [];
  for (const [title, commands] of Object.entries(requests)) {
    const rounds: number[][] = [];
    while (rounds.length < warmUpRounds + run.rounds) {
      rounds.push(await medianLatencies(clients, commands, roundMs * run.timeScale));
    }
    const of = (build: number) => rounds.slice(warmUpRounds).map((round) => round[build]!);
    const medians = [of(0), of(1)].map((each) => threeDigits(median(each)));
    rows.push([title, ...medians, ratioText(of(0), of(1))]);
  }
  for (const client of clients) client.close();
  for (const cluster of clusters) await cluster.dispose();
  return tableText(['one client at a base port', 'ms', 'other build, ms', 'ratio'], rows);
}

/** The clients alternate, so that both see the same state of the machine. */
async function medianLatencies(
  clients: readonly AdminClient[],
  commands: readonly string[][],
  durationMs: number,
): Promise<number[]> {
  const latencies = clients.map((): number[] => []);
  for (const endMs = performance.now() + durationMs; performance.now() < endMs;) {
    for (const [at, client] of clients.entries()) {
      for (let repeat = 0; repeat < 10; repeat += 1) {
        const beganMs = performance.now();
        await Promise.all(commands.map((args) => client.command(...args)));
        latencies[at]!.push(performance.now() - beganMs);
      }
    }
  }
  return latencies.map(median);
}
