// `npm run bench -- --rows applications`: the loads of applications on one server of Holt, on
// three, and on Redis. bench/README.md has the method.

import fs from 'node:fs';
import { join, resolve } from 'node:path';
import { UsageError } from '../../cluster-scripts/failure.js';
import { holtProgram } from '../../cluster-scripts/local-cluster.js';
import { AdminClient } from '../../src/client/index.js';
import { commitText } from '../commit.js';
import { say } from '../contest.js';
import { cpuSeconds } from '../cpu-time.js';
import { makeDirectory } from '../directory.js';
import { RunningGroup } from '../group/running-group.js';
import { describeMachine } from '../machine.js';
import { programOf } from '../peers/holt.js';
import { redis } from '../peers/redis.js';
import { withTable } from '../report.js';
import { type ApplicationLoad, applicationLoads } from './loads.js';
import { pictureOf } from './picture.js';
import { type LoadResult, type Turn, tableOf } from './results.js';

const root = resolve(import.meta.dirname, '../../..');
const page = join(root, 'docs/benchmarks.md');
const picture = join(root, 'docs/applications.svg');
const usualRounds = 3;
/** Enough that Linux counts some ticks of processor time for Redis. */
const quickShare = 1 / 10;
/** Between the base ports of two clusters. Redis listens between the first two. */
const portStep = 400;
const answerTimeoutMs = 60_000;

export interface ApplicationArguments {
  readonly port: number;
  readonly quick: boolean;
  readonly rounds: number | undefined;
  /** Another checkout, which is measured too. */
  readonly holt: string | undefined;
}

interface Contestant {
  readonly title: string;
  readonly port: number;
  /** Of the server at that port. */
  readonly pid: number;
  dispose(): Promise<void>;
}

/** Measures the loads whose names have `part` in them. A full run updates the manual. */
export async function measureApplications(part: string, args: ApplicationArguments): Promise<void> {
  const { quick, rounds = quick ? 1 : usualRounds } = args;
  const loads = applicationLoads.filter(({ name }) =>
    name.toLowerCase().includes(part.toLowerCase()),
  );
  if (loads.length === 0) {
    const names = applicationLoads.map(({ name }) => `  ${name}`).join('\n');
    throw new UsageError(`--rows: no load has "${part}" in its name; there are\n${names}`);
  }
  const directory = makeDirectory(root);
  const contestants = await startContestants(directory, args);
  const results: LoadResult[] = [];
  for (const load of loads) {
    say(load.name);
    results.push(await measure(load, contestants, rounds, quick ? quickShare : 1));
  }
  for (const contestant of contestants) await contestant.dispose();

  const titles = contestants.map(({ title }) => title);
  const count = rounds === 1 ? 'one round' : `medians of ${rounds} rounds`;
  // The lines of the manual have at most 100 columns.
  const machine = describeMachine(directory).replace(', Node.js', ',\nNode.js');
  const date = new Date().toISOString().slice(0, 10);
  const caption = `Measured on ${date}, ${commitText(root)}: ${count}.\n${machine}.`;
  const text = `${tableOf(titles, results)}\n\n${caption}`;
  process.stdout.write(`${text}\n`);
  if (part !== '' || quick || rounds < usualRounds || args.holt !== undefined) return;
  fs.writeFileSync(page, withTable(fs.readFileSync(page, 'utf8'), text, 'applications'));
  fs.writeFileSync(picture, pictureOf(titles, results));
  say('wrote the table into docs/benchmarks.md, and its picture');
}

/** Redis is the last. */
async function startContestants(
  directory: string,
  { port, holt }: ApplicationArguments,
): Promise<Contestant[]> {
  const builds = [{ name: 'Holt', program: holtProgram }];
  if (holt !== undefined) builds.push({ name: commitText(holt), program: programOf(holt) });
  const contestants: Contestant[] = [];
  const nextDirectory = (): string => fs.mkdtempSync(join(directory, 'contestant-'));
  for (const servers of [1, 3]) {
    for (const { name, program } of builds) {
      const basePort = port + portStep * contestants.length;
      const setup = { basePort, servers, groups: 1, program, options: [] };
      const group = await RunningGroup.start({ ...setup, directory: nextDirectory() });
      const leader = await group.settledLeader();
      contestants.push({
        title: `${name}, ${servers === 1 ? '1 server' : `${servers} servers`}`,
        port: leader.basePort,
        pid: group.pid(leader),
        dispose: () => group.dispose(),
      });
    }
  }
  const peer = await redis.start(nextDirectory(), port, {});
  const { version: title, pids, dispose } = peer;
  return [...contestants, { title, port: peer.port, pid: pids[0]!, dispose }];
}

async function measure(
  load: ApplicationLoad,
  contestants: readonly Contestant[],
  roundCount: number,
  share: number,
): Promise<LoadResult> {
  const rounds: Turn[][] = [];
  // The first round only lets V8 compile the code that this load uses.
  for (let round = 0; round <= roundCount; round++) {
    const turns: Turn[] = [];
    for (const contestant of contestants) turns.push(await takeTurn(load, contestant, share));
    if (round > 0) rounds.push(turns);
  }
  return { name: load.name, rounds };
}

async function takeTurn(
  load: ApplicationLoad,
  { port, pid }: Contestant,
  share: number,
): Promise<Turn> {
  const client = new AdminClient({ host: '127.0.0.1', port }, answerTimeoutMs);
  await client.command('FLUSHALL').finally(() => client.close());
  const count = Math.ceil(share * load.count);
  const [secondsBefore, beganMs] = [cpuSeconds([pid]), performance.now()];
  await load.run(port, count);
  const perSecond = (1000 * count) / (performance.now() - beganMs);
  return { cpuMicros: (1e6 * (cpuSeconds([pid]) - secondsBefore)) / count, perSecond };
}
