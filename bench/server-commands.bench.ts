// How long other clients wait while one client sends expensive server commands.
//
//   node dist/bench/server-commands.bench.js [base port] [part of the names of the cases]
//
// A second client of the same base port sends PING after PING. Beside the longest wait, the table
// has the most processor time that the server's main thread used during one wait (Linux only),
// which depends less on other work of the machine.

import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import os from 'node:os';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { holt } from './peers/holt.js';

type Commands = readonly (readonly string[])[];

const times = <Item>(count: number, item: (at: number) => Item): Item[] =>
  Array.from({ length: count }, (_, at) => item(at));

function transaction(count: number, ...command: string[]): Commands {
  return [['MULTI'], ...times(count, () => command), ['EXEC']];
}

const longName = ['CLIENT', 'SETNAME', 'n'.repeat(1024 * 1024)];
const login = (user: string): string[] => ['AUTH', user, 'secret'];
const names = times(10_000, (at) => `{k}999:${at}`);
const prefixes = times(20_000, (at) => ['PREFIX', `p${at}:`]).flat();

const MiB = 1024 * 1024;
const inBatches = (command: string, item: (at: number) => string): Commands =>
  times(200, (batch) => [command, ...times(1000, (at) => item(1000 * batch + at))]);

/** What another client sends before a case. It stays connected meanwhile. */
const patterns = inBatches('PSUBSCRIBE', (at) => `*x${at}*`);
const channels = inBatches('SUBSCRIBE', (at) => `channel:${at}`.padEnd(100, 'c'));
const setups: Readonly<Record<string, Commands>> = {
  'PUBLISH, 200,000 patterns': patterns,
  'PUBLISH, a channel of 1 MiB': [['PSUBSCRIBE', `*${'c'.repeat(200)}x`]],
  'PUBSUB CHANNELS, none of 200,000': channels,
  'PUBSUB CHANNELS, all of 200,000': channels,
  'MSET, 10,000 keys, BCAST, 1,000 patterns': [
    login('~'),
    ['HELLO', '3'],
    ['CLIENT', 'TRACKING', 'ON', 'BCAST'],
  ],
};

const cases: Readonly<Record<string, Commands>> = {
  'EXEC, 1,000 CLIENT GETNAME of 1 MiB': [longName, ...transaction(1000, 'CLIENT', 'GETNAME')],
  'EXEC, 2,000 INFO everything': transaction(2000, 'INFO', 'everything'),
  'EXEC, 1,000 COMMAND DOCS': transaction(1000, 'COMMAND', 'DOCS'),
  'EXEC, 20,000 CLIENT LIST': transaction(20_000, 'CLIENT', 'LIST'),
  'EXEC, 2,000 ACL LIST': transaction(2000, 'ACL', 'LIST'),
  'EXEC, 20,000 PUBLISH': transaction(20_000, 'PUBLISH', 'channel', 'text'),
  'CLIENT TRACKING, 20,000 prefixes': [['CLIENT', 'TRACKING', 'ON', 'BCAST', ...prefixes]],
  'CONFIG GET, 20,000 patterns': [['CONFIG', 'GET', ...times(20_000, (at) => `*x${at}*`)]],
  'EXISTS, 10,000 keys, 1,000 patterns': [login('~'), ['EXISTS', ...names]],
  'SUBSCRIBE, 10,000 channels, 1,000 patterns': [login('&'), ['SUBSCRIBE', ...names]],
  'PUBLISH, 200,000 patterns': [['PUBLISH', 'c'.repeat(100), 'text']],
  'PUBLISH, a channel of 1 MiB': [['PUBLISH', 'c'.repeat(MiB), 'text']],
  'PUBSUB CHANNELS, none of 200,000': [['PUBSUB', 'CHANNELS', '*cccccx*']],
  'PUBSUB CHANNELS, all of 200,000': [['PUBSUB', 'CHANNELS']],
  'MSET, 10,000 keys, BCAST, 1,000 patterns': [['MSET', ...names.flatMap((name) => [name, ''])]],
};

function processorMs(pid: number): number {
  const path = `/proc/${pid}/task/${pid}/schedstat`;
  return fs.existsSync(path) ? Number.parseInt(fs.readFileSync(path, 'latin1'), 10) / 1e6 : 0;
}

function encode(args: readonly string[]): string {
  return `*${args.length}\r\n${args.map((arg) => `$${arg.length}\r\n${arg}\r\n`).join('')}`;
}

/** Resolves with the number of bytes of the replies. */
function send(port: number, commands: Commands): Promise<number> {
  const request = [...commands, ['QUIT']].map(encode).join('');
  const socket = net.connect(port, '127.0.0.1');
  socket.write(request);
  return new Promise((resolve, reject) => {
    socket.on('error', reject).on('close', () => resolve(socket.bytesRead));
    socket.resume();
  });
}

async function setUp(port: number, commands: Commands): Promise<net.Socket> {
  const socket = net.connect(port, '127.0.0.1');
  socket.write([...commands, ['PING', 'is set up']].map(encode).join(''));
  await new Promise<void>((resolve) =>
    socket.on('data', (chunk) => chunk.includes('is set up') && resolve()),
  );
  return socket;
}

async function measure(other: Redis, port: number, pid: number, commands: Commands) {
  let replyBytes: number | undefined;
  let [waitMs, busyMs] = [0, 0];
  const sent = send(port, commands).then((byteLength) => {
    replyBytes = byteLength;
  });
  while (replyBytes === undefined) {
    const [startedMs, usedMs] = [performance.now(), processorMs(pid)];
    await other.call('PING');
    waitMs = Math.max(waitMs, performance.now() - startedMs);
    busyMs = Math.max(busyMs, processorMs(pid) - usedMs);
  }
  await sent;
  return {
    'longest wait, ms': Math.round(waitMs),
    'processor, ms': Math.round(busyMs),
    'replies, KiB': Math.round(replyBytes / 1024),
  };
}

const directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-bench-'));
const running = await holt.start(directory, Number(process.argv[2] ?? 29_500), {});
try {
  const server = running.group!.servers[0]!;
  const [port, pid] = [server.basePort, running.group!.pid(server)];
  const other = new Redis(port, '127.0.0.1');
  for (const sign of ['~', '&']) {
    const rules = times(1000, (at) => `${sign}{k}${at}:*`);
    await other.call('ACL', 'SETUSER', sign, 'on', '>secret', '+@all', ...rules);
  }
  const rows: Record<string, object> = {};
  for (const [name, commands] of Object.entries(cases)) {
    if (!new RegExp(process.argv[3] ?? '').test(name)) continue;
    const listener = await setUp(port, setups[name] ?? []);
    rows[name] = await measure(other, port, pid, commands);
    listener.end(encode(['QUIT']));
    await once(listener, 'close');
    await other.call('PING');
  }
  console.table(rows);
  other.disconnect();
} finally {
  await running.dispose();
  fs.rmSync(directory, { recursive: true, force: true });
}
