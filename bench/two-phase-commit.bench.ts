// Measures writes over two groups, at the base ports of three servers with three groups: their
// cost, and how soon they are back at their full rate after an election.
//
//   node dist/bench/two-phase-commit.bench.js [seconds of a load] [pairs] [base port] [holt.cjs]
//
// Each ratio compares two loads that alternate. By default it is the median of six pairs of three
// seconds. The keys {b}…, {c}… and {a}… are in groups 1, 2 and 3.

import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { holtProgram, type LocalServer } from '../cluster-scripts/local-cluster.js';
import { keySlot, type SlotRange } from '../sqlite-sm/internal.js';
import { AdminClient } from '../src/client/index.js';
import { Client, type Exchange } from './beyond-memory/client.js';
import { command } from './beyond-memory/requests.js';
import { makeDirectory } from './directory.js';
import { RunningGroup } from './group/running-group.js';
import { median } from './median.js';
import { ratioText } from './scaling/clusters.js';

interface Load {
  /** Chosen from at random. */
  readonly requests: readonly Exchange[];
  /** Sent instead of a tenth of them, and not counted. */
  readonly others?: readonly Exchange[];
}

const [seconds = 3, pairCount = 6, basePort = 21_000] = process.argv.slice(2, 5).map(Number);
if (!(seconds > 0 && Number.isInteger(pairCount) && pairCount > 0 && basePort > 0)) {
  console.error('usage: two-phase-commit.bench.js [seconds] [pairs] [base port] [holt.cjs]');
  process.exit(2);
}
const warmUpShare = 0.2;
const otherShare = 0.1;
const keyCount = 100_000;
const manyClients = 200;
const scriptClients = 300;
const value = 'x'.repeat(16);
const script = "redis.call('INCR', KEYS[1]) return redis.call('INCR', KEYS[2])";

const clients: AdminClient[] = [];
const cluster = await RunningGroup.start({
  directory: join(makeDirectory(join(import.meta.dirname, '../..')), 'cluster'),
  basePort,
  groups: 3,
  program: process.argv[5] ?? holtProgram,
  options: [],
});
try {
  await measureTransactions(await keysByGroup());
  await measureElection();
} finally {
  for (const client of clients) client.close();
  await cluster.dispose();
}

async function keysByGroup(): Promise<string[][]> {
  const status = await cluster.command(await cluster.settledLeader(), 'HOLT', 'CLUSTER', 'STATUS');
  const { groups } = JSON.parse(String(status)) as { groups: { slots: SlotRange[] }[] };
  const keys = Array.from({ length: keyCount }, (_, at) => `key:${at}`);
  return groups.map(({ slots }) =>
    keys.filter((key) => {
      const slot = keySlot(Buffer.from(key));
      return slots.some(([first, last]) => first <= slot && slot <= last);
    }),
  );
}

async function measureTransactions(groups: readonly (readonly string[])[]): Promise<void> {
  /** Each key with another one, of the group that is `step` further. */
  const transactions = (step: number): Exchange[] =>
    groups.flatMap((keys, at) =>
      keys.map((key) => transactionOf(key, pick(groups[(at + step) % groups.length]!))),
    );
  const [within, across] = [transactions(0), transactions(1)];
  const sets = groups.flat().map((key) => command(['SET', key, value], '+OK\r\n'));
  // Neither of its keys is in the coordinator's group, so three groups take part.
  const hot = groups[0]!.length;
  await compare('a transaction in two groups ÷ a SET', 1, { requests: across }, { requests: sets });
  await compare(
    'the same two keys, in two groups ÷ in one',
    manyClients,
    { requests: [across[hot]!] },
    { requests: [within[hot]!] },
  );
  await compare(
    `${keyCount} keys, in two groups ÷ in one`,
    manyClients,
    { requests: across },
    { requests: within },
  );
  await compare(
    'SETs, while a tenth of all requests spans two groups ÷ without',
    manyClients,
    { requests: sets, others: across },
    { requests: sets },
  );
}

/** Compares the latency of one client, or the rate of several. */
async function compare(title: string, clientCount: number, load: Load, base: Load): Promise<void> {
  const isLatency = clientCount === 1;
  const [ofLoad, ofBase]: [number[], number[]] = [[], []];
  for (let pair = 0; pair < pairCount; pair += 1) {
    for (const each of pair % 2 === 0 ? [base, load] : [load, base]) {
      const times = await measure(each, clientCount, pair);
      (each === load ? ofLoad : ofBase).push(isLatency ? median(times) : times.length / seconds);
    }
  }
  const text = (all: readonly number[]): string =>
    isLatency ? `${median(all).toFixed(2)} ms` : `${median(all).toFixed(0)}/s`;
  console.log(`${isLatency ? 'one client' : `${clientCount} clients`}: ${title}`);
  console.log(`  ${text(ofLoad)} ÷ ${text(ofBase)}; ratio ${ratioText(ofLoad, ofBase)}`);
}

/**
 * Returns the milliseconds of each request that counts. Clients take the servers in turn, from the
 * one at `first` on. An error reply ends the benchmark: refusals are quick, and would flatter it.
 */
async function measure(
  { requests, others }: Load,
  count: number,
  first: number,
): Promise<number[]> {
  const { servers } = cluster;
  const connections = Array.from(
    { length: count },
    (_, at) => new Client(servers[(first + at) % servers.length]!.basePort),
  );
  await Promise.all(connections.map((client) => client.send(command(['PING'], '+PONG\r\n'))));
  const fromMs = performance.now() + warmUpShare * seconds * 1000;
  const untilMs = fromMs + seconds * 1000;
  const times: number[] = [];
  const loops = connections.map(async (client) => {
    for (;;) {
      const isOther = others !== undefined && Math.random() < otherShare;
      const sentMs = performance.now();
      await client.send(pick(isOther ? others : requests));
      const nowMs = performance.now();
      if (nowMs >= untilMs) return client.close();
      if (nowMs >= fromMs && !isOther) times.push(nowMs - sentMs);
    }
  });
  await Promise.all(loops);
  return times;
}

function transactionOf(...keys: [string, string]): Exchange {
  const all = [
    command(['MULTI'], '+OK\r\n'),
    ...keys.map((key) => command(['SET', key, value], '+QUEUED\r\n')),
    command(['EXEC'], '*2\r\n+OK\r\n+OK\r\n'),
  ];
  return {
    request: [all.flatMap(({ request }) => request).join('')],
    reply: all.flatMap(({ reply }) => reply),
  };
}

function pick<T>(choices: readonly T[]): T {
  return choices[Math.floor(Math.random() * choices.length)]!;
}

function connect({ host, basePort: ofServer }: LocalServer, port = ofServer): AdminClient {
  const client = new AdminClient({ host, port }, 60_000);
  clients.push(client);
  return client;
}

async function measureElection(): Promise<void> {
  const killed = await cluster.leader(3);
  const others = cluster.servers.filter((server) => server !== killed);
  const answeredAt: number[] = [];
  let [isRunning, errorCount] = [true, 0];
  const loops = Array.from({ length: scriptClients }, async (_, at) => {
    const client = connect(others[at % others.length]!);
    while (isRunning) {
      await client.command('EVAL', script, '2', `{c}count${at}`, `{a}count${at}`).then(
        () => answeredAt.push(performance.now()),
        () => (errorCount += 1),
      );
    }
  });
  await sleep(4000);
  const killedMs = performance.now();
  await cluster.killServer(killed);
  await untilElected(others);
  const electedMs = performance.now();
  await connect(others[0]!).command('MSET', '{b}other', '1', '{c}other', '1');
  const otherMs = performance.now() - electedMs;
  await sleep(electedMs + 5000 - performance.now());
  isRunning = false;
  await Promise.all(loops);
  const rate = (fromMs: number, ms: number): number =>
    Math.round((answeredAt.filter((at) => at >= fromMs && at < fromMs + ms).length * 1000) / ms);
  const after = Array.from({ length: 10 }, (_, at) => rate(electedMs + 500 * at, 500));
  console.log(`${scriptClients} clients with scripts over two groups, and a leader is killed`);
  console.log(`  scripts/s before: ${rate(killedMs - 2000, 2000)}`);
  console.log(`  in each half second after the election: ${after.join(' ')}`);
  console.log(`  the election took ${Math.round(electedMs - killedMs)} ms; errors: ${errorCount}`);
  console.log(`  another client's MSET right after it took ${Math.round(otherMs)} ms`);
}

/** Resolves when a replica of group 3 on one of the servers takes a write. */
async function untilElected(servers: readonly LocalServer[]): Promise<void> {
  let isElected = false;
  await Promise.any(
    servers.map(async (server) => {
      const replica = connect(server, cluster.portOf(server, 3));
      while (!isElected) {
        // Another slot than that of the scripts, which may be locked.
        const reply = await replica.command('SET', 'd', '1').catch(() => sleep(10));
        if (reply !== undefined) isElected = true;
      }
    }),
  );
}
