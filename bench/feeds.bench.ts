// What do change feeds cost? Each ratio is the median of alternating pairs.
//
//   node dist/bench/feeds.bench.js [--rows latency,matching,others,initial] [--groups 1]
//                                  [--servers 3] [--pairs 9] [--keys 1000000] [--port 7500]

import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { holtProgram } from '../cluster-scripts/local-cluster.js';
import { AdminClient } from '../src/client/index.js';
import type { Exchange } from './beyond-memory/client.js';
import { runLoad } from './beyond-memory/load.js';
import { command } from './beyond-memory/requests.js';
import { cpuSeconds } from './cpu-time.js';
import { makeDirectory } from './directory.js';
import { longestPauseMs, resetPauses } from './group/pauses.js';
import { RunningGroup } from './group/running-group.js';
import { median } from './median.js';
import { ratioText } from './scaling/clusters.js';

const { values: options } = parseArgs({
  options: {
    rows: { type: 'string', default: 'latency,matching,others,initial' },
    servers: { type: 'string', default: '3' },
    groups: { type: 'string', default: '1' },
    pairs: { type: 'string', default: '9' },
    keys: { type: 'string', default: '1000000' },
    port: { type: 'string', default: '7500' },
  },
});
const warmUpPairs = 3;
const requestsPerTurn = 20_000;
const value = 'v'.repeat(64);

const directory = makeDirectory(resolve(import.meta.dirname, '../..'));

function startCluster(basePort: number): Promise<RunningGroup> {
  return RunningGroup.start({
    directory: join(directory, `cluster-${basePort}`),
    basePort,
    servers: Number(options.servers),
    groups: Number(options.groups),
    program: holtProgram,
    options: [],
  });
}

const cluster = await startCluster(Number(options.port));
const { host, basePort: port } = await cluster.settledLeader();
const client = new AdminClient({ host, port }, 60_000);
const reader = new AdminClient({ host, port }, 60_000);

const feed = (words: string) => client.command('HOLT', 'FEED', ...words.split(' '));
const set = (key: string) => command(['SET', key, value], '+OK\r\n');

async function infoOf(name: string, field: string): Promise<string> {
  const info = ((await feed(`INFO ${name}`)) as unknown[]).map(String);
  if (info[info.indexOf('gaps') + 1] !== '0') throw new Error(`The feed ${name} has a gap`);
  return info[info.indexOf(field) + 1]!;
}

async function compare(
  title: string,
  pairOf: () => Promise<[number, number]>,
  factor = 1,
): Promise<void> {
  const pairs: [number, number][] = [];
  while (pairs.length < factor * (warmUpPairs + Number(options.pairs))) pairs.push(await pairOf());
  const [own, base] = [0, 1].map((at) =>
    pairs.slice(factor * warmUpPairs).map((pair) => pair[at]!),
  );
  const medians = [own!, base!].map((figures) => median(figures).toPrecision(3)).join(' ÷ ');
  console.log(`${title}: ${medians}, ${ratioText(own!, base!)}`);
}

/** Of all servers, for each request. It includes the delivery of the named feed's events. */
async function cpuMicros(
  target: RunningGroup,
  exchange: (number: number) => Exchange,
  name?: string,
): Promise<number> {
  const pids = target.servers.map((server) => target.pid(server));
  const { basePort } = await target.leader();
  const before = cpuSeconds(pids);
  await runLoad(basePort, { clients: 200, requests: requestsPerTurn, exchange });
  while (name !== undefined && (await infoOf(name, 'backlog')) !== '0') await sleep(50);
  return ((cpuSeconds(pids) - before) / requestsPerTurn) * 1e6;
}

async function millisecondsOf(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await work();
  return performance.now() - startMs;
}

async function latency(): Promise<void> {
  await feed('CREATE latency PREFIX seen: VALUES BOTH MAXLEN 1000');
  let lastId = '0';
  await compare('from a SET to its event ÷ a SET without a feed, ms', async () => {
    const [events, sets]: [number[], number[]] = [[], []];
    for (let at = 0; at < 200; at++) {
      const read = reader.command('XREAD', 'BLOCK', '0', 'STREAMS', 'latency', lastId);
      await sleep(3);
      sets.push(await millisecondsOf(() => client.command('SET', `unseen:${at}`, value)));
      await sleep(3);
      const write = () => Promise.all([client.command('SET', `seen:${at}`, value), read]);
      events.push(await millisecondsOf(write));
      lastId = String(((await read) as string[][][][])[0]![1]![0]![0]);
    }
    return [median(events), median(sets)];
  });
  await feed('DROP latency');
}

async function matching(): Promise<void> {
  await feed('CREATE {a}feed PREFIX {a}seen: VALUES BOTH MAXLEN 100000');
  const byHand = (number: number): Exchange => {
    const key = `{a}unseen:${number % 10_000}`;
    const add = ['XADD', '{a}stream', 'MAXLEN', '100000', '1-*', 'key', key, 'new', value];
    const lines = [['MULTI'], ['SET', key, value], add, ['EXEC']];
    const reply = ['+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n+OK\r\n$12\r\n', 14];
    return { request: lines.flatMap((line) => command(line, '').request), reply };
  };
  // All later ids have this length, which the load's client has to know.
  await client.command('XADD', '{a}stream', '1-1000000000', 'key', '');
  await compare('a SET with a feed ÷ MULTI, SET, XADD and EXEC, µs of processor time', async () => [
    await cpuMicros(cluster, (number) => set(`{a}seen:${number % 10_000}`), '{a}feed'),
    await cpuMicros(cluster, byHand),
  ]);
  await feed('DROP {a}feed');
}

async function others(): Promise<void> {
  const write = (number: number) => set(`key:${number % 10_000}`);
  const without = await startCluster(Number(options.port) + 50);
  await without.settledLeader();
  for (let at = 0; at < 100; at++) await feed(`CREATE feed${at} PREFIX key:${at}: VALUES BOTH`);
  const pair = async (): Promise<[number, number]> => [
    await cpuMicros(cluster, write),
    await cpuMicros(without, write),
  ];
  // The difference is small, so it needs more pairs.
  await compare('a SET that matches none of 100 feeds ÷ without feeds, µs', pair, 3);
  await without.dispose();
  for (let at = 0; at < 100; at++) await feed(`DROP feed${at}`);
}

async function initial(): Promise<void> {
  const exchange = (number: number) => set(`old:${number}`);
  await runLoad(port, { clients: 4, pipeline: 500, requests: Number(options.keys), exchange });
  // The write-back of these keys is not part of the measurement.
  await cluster.snapshot(cluster.servers);
  await resetPauses(cluster);
  const waits: number[] = [];
  const durationMs = await millisecondsOf(async () => {
    await feed('CREATE existing PREFIX old: VALUES NEW INITIAL');
    while (waits.length % 100 > 0 || (await infoOf('existing', 'initial')) !== 'done') {
      waits.push(await millisecondsOf(() => reader.command('GET', `old:${waits.length}`)));
    }
  });
  const long = waits.flatMap((ms, at) => (ms > 30 ? [`${at}: ${ms.toFixed(0)}`] : []));
  console.log(`Of ${waits.length} GETs, these took over 30 ms: ${long.join(', ')}`);
  console.log(`The longest pause of a server's event loop: ${await longestPauseMs(cluster)} ms`);
  waits.sort((one, other) => one - other);
  const at = (share: number) => waits[Math.ceil(share * waits.length) - 1]!.toFixed(1);
  const events = `${await infoOf('existing', 'seq')} events in ${Math.round(durationMs)} ms`;
  console.log(`INITIAL: ${events}; GET: median ${at(0.5)}, p99 ${at(0.99)}, longest ${at(1)} ms`);
}

for (const [name, row] of Object.entries({ others, matching, latency, initial })) {
  if (options.rows.split(',').includes(name)) await row();
}
client.close();
reader.close();
await cluster.dispose();
