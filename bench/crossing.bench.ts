// Measures what transactions over two groups cost, at the base ports of three servers with three
// groups.
//
//   node dist/bench/crossing.bench.js [seconds of a measurement] [pairs] [base port]
//
// Each figure compares two loads, measured one after the other, in changing order. It is the median
// of six such pairs of four seconds each, which takes four minutes in all. `1 1` shows in a quarter
// of a minute whether it works.

import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import os from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { encodeReply } from '../resp/internal.js';
import { keySlot, type SlotRange } from '../sqlite-sm/internal.js';
import { atEnd } from './cleanup.js';
import { RunningGroup } from './group/running-group.js';
import { ReplyScanner } from './load/reply-scanner.js';
import { median } from './median.js';

interface Request {
  readonly bytes: Uint8Array;
  readonly replyCount: number;
}

interface Load {
  readonly clients: number;
  /** Chosen from at random. */
  readonly requests: readonly Request[];
  /** Sent instead of a tenth of them, and not counted. */
  readonly others?: readonly Request[];
}

interface Figure {
  readonly title: string;
  readonly wanted: string;
  readonly unit: 'ms' | 'requests/s';
  readonly load: Load;
  /** What `load` is divided by. */
  readonly base: Load;
}

const seconds = Number(process.argv[2] ?? 4);
const pairCount = Number(process.argv[3] ?? 6);
const basePort = Number(process.argv[4] ?? 21_000);
if (!(seconds > 0 && Number.isInteger(pairCount) && pairCount > 0 && basePort > 0)) {
  console.error('usage: crossing.bench.js [seconds of a measurement] [pairs] [base port]');
  process.exit(2);
}
const warmUpShare = 0.2;
const keyCount = 100_000;
const manyClients = 200;
const otherShare = 0.1;
const value = 'x'.repeat(16);
const program = fileURLToPath(new URL('../src/holt.cjs', import.meta.url));

const directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-crossing-'));
atEnd(() => fs.rmSync(directory, { recursive: true, force: true, maxRetries: 10 }));
const cluster = await RunningGroup.start({
  directory: join(directory, 'cluster'),
  basePort,
  groups: 3,
  program,
  options: [],
});
try {
  for (const figure of figuresOf(await keysByGroup())) await report(figure);
} finally {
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

function figuresOf(groups: readonly (readonly string[])[]): Figure[] {
  /** Each key with another one, of the group that is `step` further. */
  const transactions = (step: number): Request[] =>
    groups.flatMap((keys, at) =>
      keys.map((key) => transactionOf(key, pick(groups[(at + step) % groups.length]!))),
    );
  const [within, across] = [transactions(0), transactions(1)];
  const sets = groups.flat().map((key) => requestOf([['SET', key, value]]));
  const clients = manyClients;
  return [
    {
      title: 'one client: a transaction of two SETs in two groups ÷ a SET',
      wanted: 'ratio ≤ 3.5',
      unit: 'ms',
      load: { clients: 1, requests: across },
      base: { clients: 1, requests: sets },
    },
    {
      title: `${clients} clients, the same two keys: in two groups ÷ in one`,
      wanted: '5,000 requests/s in two groups',
      unit: 'requests/s',
      // Neither is of the crossing group, so three groups take part.
      load: { clients, requests: [across.at(groups[0]!.length)!] },
      base: { clients, requests: [within.at(groups[0]!.length)!] },
    },
    {
      title: `${clients} clients, ${keyCount} keys: transactions in two groups ÷ in one`,
      wanted: 'ratio ≥ 0.3',
      unit: 'requests/s',
      load: { clients, requests: across },
      base: { clients, requests: within },
    },
    {
      title: `${clients} clients: SETs, while a tenth of all requests spans two groups ÷ without`,
      wanted: 'ratio ≥ 0.8',
      unit: 'requests/s',
      load: { clients, requests: sets, others: across },
      base: { clients, requests: sets },
    },
  ];
}

async function report({ title, wanted, unit, load, base }: Figure): Promise<void> {
  const pairs: (readonly [number, number])[] = [];
  for (let pair = 0; pair < pairCount; pair += 1) {
    const found = new Map<Load, number>();
    for (const each of pair % 2 === 0 ? [base, load] : [load, base]) {
      const times = await measure(each, pair);
      found.set(each, unit === 'ms' ? median(times) : times.length / seconds);
    }
    pairs.push([found.get(load)!, found.get(base)!]);
  }
  const side = (at: 0 | 1): string =>
    median(pairs.map((pair) => pair[at])).toFixed(unit === 'ms' ? 2 : 0);
  const ratios = pairs.map(([one, other]) => one / other);
  const each = ratios.map((ratio) => ratio.toFixed(2)).join(' ');
  console.log(`${title}\n  wanted: ${wanted}`);
  console.log(`  ${side(0)} ÷ ${side(1)} ${unit}; ratio ${median(ratios).toFixed(2)} (${each})`);
}

/**
 * Returns the milliseconds of each request that counts. Clients take the servers in turn, from the
 * one at `first` on. An error reply ends the benchmark: refusals are quick, and would flatter it.
 */
async function measure({ clients, requests, others }: Load, first: number): Promise<number[]> {
  const { servers } = cluster;
  const sockets = Array.from({ length: clients }, (_, at) => {
    const { host, basePort: port } = servers[(first + at) % servers.length]!;
    return net.connect({ host, port, noDelay: true });
  });
  await Promise.all(sockets.map((socket) => once(socket, 'connect')));
  const fromMs = performance.now() + warmUpShare * seconds * 1000;
  const untilMs = fromMs + seconds * 1000;
  const times: number[] = [];
  const run = (socket: net.Socket, done: () => void, fail: (error: Error) => void): void => {
    const scanner = new ReplyScanner();
    let [left, sentMs, isOther] = [0, 0, false];
    const send = (nowMs: number): void => {
      isOther = others !== undefined && Math.random() < otherShare;
      const request = pick(isOther ? others! : requests);
      left = request.replyCount;
      sentMs = nowMs;
      socket.write(request.bytes);
    };
    socket.on('error', fail).on('close', () => fail(new Error('a server has closed a connection')));
    socket.on('data', (bytes: Buffer) => {
      for (let at = 0; at < bytes.length; left -= 1) {
        at = scanner.next(bytes, at, bytes.length);
        if (at < 0) return;
        if (scanner.errorText !== undefined) return fail(new Error(scanner.errorText));
      }
      if (left > 0) return;
      const nowMs = performance.now();
      if (nowMs >= untilMs) return done();
      if (nowMs >= fromMs && !isOther) times.push(nowMs - sentMs);
      send(nowMs);
    });
    send(performance.now());
  };
  try {
    await Promise.all(
      sockets.map((socket) => new Promise<void>((done, fail) => run(socket, done, fail))),
    );
  } finally {
    for (const socket of sockets) socket.destroy();
  }
  return times;
}

function transactionOf(one: string, other: string): Request {
  return requestOf([['MULTI'], ['SET', one, value], ['SET', other, value], ['EXEC']]);
}

function requestOf(commands: readonly (readonly string[])[]): Request {
  // A request is an array of bulk strings, which is encoded like a reply of that form.
  const bytes = Buffer.concat(commands.map((words) => Buffer.from(encodeReply(words, 2))));
  return { bytes, replyCount: commands.length };
}

function pick<T>(choices: readonly T[]): T {
  return choices[Math.floor(Math.random() * choices.length)]!;
}
