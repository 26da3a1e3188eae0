// What further threads gain and cost. Needs Linux and `redis-benchmark`.
//
//   node dist/bench/threads.bench.js [--only groups|scripts] [--pairs 5] [--port 21500]
//
// A server with one thread and one with several take turns. On a machine with few cores, the
// processor time of the busiest thread bounds what more cores would serve.

import { execFile, spawn } from 'node:child_process';
import fs from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs, promisify } from 'node:util';
import { holtProgram } from '../cluster-scripts/local-cluster.js';
import { keySlot, slotCount } from '../sqlite-sm/internal.js';
import { makeDirectory } from './directory.js';
import { RunningGroup } from './group/running-group.js';
import { median } from './median.js';
import { memoryBytes } from './memory.js';

interface Load {
  readonly name: string;
  /** Per group. */
  readonly clients: number;
  readonly pipeline?: number;
  /** `KEY` stands for a random key of the group. */
  readonly command: readonly string[];
}

interface Setup {
  readonly groups: number;
  readonly threads: number;
  readonly loads: readonly Load[];
}

const set = ['SET', 'KEY', 'v'.repeat(64)];
/** About 100 µs on the machine of docs/threads.md. */
const script = ['EVAL', 'local n = 0 for i = 1, 2500 do n = n + i end return n', '1', 'KEY'];
const setups: Readonly<Record<string, Setup>> = {
  groups: {
    groups: 4,
    threads: 4,
    loads: [{ name: 'SET', clients: 200, command: set }],
  },
  scripts: {
    groups: 2,
    threads: 2,
    loads: [
      { name: 'EVAL', clients: 50, command: script },
      { name: 'EVAL in pipelines of 16', clients: 8, pipeline: 16, command: script },
    ],
  },
};

const { values: options } = parseArgs({
  options: {
    only: { type: 'string' },
    pairs: { type: 'string', default: '5' },
    port: { type: 'string', default: '21500' },
  },
});
const root = makeDirectory(resolve(import.meta.dirname, '../..'));
const run = promisify(execFile);
const upTo = (count: number): number[] => Array.from({ length: count }, (_, at) => at);
const sum = (numbers: readonly number[]): number => numbers.reduce((all, each) => all + each);
const ask = (port: number, ...words: string[]): Promise<string> =>
  run('redis-cli', ['-p', `${port}`, ...words]).then(({ stdout }) => stdout, String);
const say = (line: string): boolean => process.stdout.write(`${line}\n`);

async function start({ groups }: Setup, threads: number, port: number) {
  const cluster = await RunningGroup.start({
    directory: fs.mkdtempSync(join(root, 'cluster-')),
    basePort: port,
    servers: 1,
    groups,
    program: holtProgram,
    options: ['--threads', `${threads}`],
  });
  const server = await cluster.settledLeader();
  const ports = upTo(groups).map((at) => cluster.portOf(server, at + 1));
  return { cluster, pid: cluster.pid(server), ports };
}

type Server = Awaited<ReturnType<typeof start>>;

/** Microseconds by thread id. */
function threadTimes(pid: number): Map<string, number> {
  const timeOf = (id: string): number =>
    Number.parseInt(fs.readFileSync(`/proc/${pid}/task/${id}/schedstat`, 'latin1'), 10) / 1000;
  return new Map(fs.readdirSync(`/proc/${pid}/task`).map((id) => [id, timeOf(id)]));
}

/** In microseconds per request, once all clients are connected. */
async function measure({ pid, ports }: Server, { groups }: Setup, load: Load) {
  const groupOf = (tag: number) =>
    Math.floor((keySlot(Buffer.from(`${tag}`)) * groups) / slotCount);
  const drivers = ports.map((each, at) => {
    const key = `{${upTo(100).find((tag) => groupOf(tag) === at)}}__rand_int__`;
    const words = load.command.map((word) => (word === 'KEY' ? key : word));
    const flags = `-q -r 100000 -c ${load.clients} -n 100000000 -p ${each}`.split(' ');
    return spawn('redis-benchmark', [...flags, '-P', `${load.pipeline ?? 1}`, ...words], {
      stdio: 'ignore',
    });
  });
  const sample = async (afterMs: number) => {
    await sleep(afterMs);
    const infos = await Promise.all(ports.map((each) => ask(each, 'INFO', 'stats')));
    const counts = infos.map((info) => Number(/total_commands_processed:(\d+)/.exec(info)![1]));
    return { count: sum(counts), ms: performance.now(), times: threadTimes(pid) };
  };
  const [before, after] = [await sample(500), await sample(3000)];
  for (const driver of drivers) if (!driver.kill()) throw new Error('redis-benchmark has failed');
  const count = after.count - before.count;
  const usedBy = (id: string) => (after.times.get(id)! - (before.times.get(id) ?? 0)) / count;
  const used = [...after.times.keys()].map(usedBy);
  return {
    'main thread': usedBy(`${pid}`),
    'busiest thread': Math.max(...used),
    'all threads': sum(used),
    elapsed: ((after.ms - before.ms) * 1000) / count,
  };
}

async function compare(servers: readonly Server[], setup: Setup, load: Load): Promise<void> {
  const pairs: Record<string, number>[][] = [];
  // The first pair warms up.
  for (const pair of upTo(1 + Number(options.pairs))) {
    const figures: Record<string, number>[] = [];
    for (const at of pair % 2 ? [0, 1] : [1, 0])
      figures[at] = await measure(servers[at]!, setup, load);
    if (pair > 0) pairs.push(figures);
  }
  say(`  ${load.name}, clients per group: ${load.clients}`);
  for (const name of Object.keys(pairs[0]![0]!)) {
    const [one, several] = [0, 1].map((at) =>
      median(pairs.map((pair) => pair[at]![name]!)).toFixed(1),
    );
    const ratios = pairs.map((pair) => pair[1]![name]! / pair[0]![name]!);
    const [ratio, least, most] = [median(ratios), Math.min(...ratios), Math.max(...ratios)].map(
      (each) => each.toFixed(2),
    );
    say(`    ${name}: ${one} and ${several} µs, ratio ${ratio} (${least} to ${most})`);
  }
}

for (const [name, setup] of Object.entries(setups)) {
  if (options.only !== undefined && options.only !== name) continue;
  const port = Number(options.port);
  const servers = [await start(setup, 1, port), await start(setup, setup.threads, port + 300)];
  const reportMemory = (when: string): void => {
    const [one, several] = servers;
    const bytes = (memoryBytes(several!.pid) - memoryBytes(one!.pid)) / (setup.threads - 1);
    say(`  memory per further thread ${when}: ${(bytes / 1e6).toFixed(0)} MB`);
  };
  say(`${name}: 1 and ${setup.threads} threads`);
  reportMemory('at the start');
  for (const load of setup.loads) await compare(servers, setup, load);
  reportMemory('after the load');
  await sleep(20_000);
  reportMemory('20 s later');
  for (const { cluster } of servers) await cluster.dispose();
}
