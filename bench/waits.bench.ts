// How long other clients wait while one client sends an expensive request.
//
//   node dist/bench/waits.bench.js [base port] [pattern of the names of the cases] [servers]
//
// A second client of the leader's base port sends PING after PING, or GET during a record. Beside
// the longest wait, the table has the most processor time that the server's main thread used during
// one wait (Linux only). All replicas run a record at the same time, so with more servers than
// cores the wait is longer than the processor time.

import { fork } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import os from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Redis } from 'ioredis';
import { holtProgram } from '../cluster-scripts/local-cluster.js';
import { RunningGroup } from './group/running-group.js';
import { type Commands, cases, times } from './waits/cases.js';
import { encode } from './waits/encode.js';

const sendProgram = fileURLToPath(new URL('waits/send.js', import.meta.url));

function processorMs(pid: number): number {
  const path = `/proc/${pid}/task/${pid}/schedstat`;
  return fs.existsSync(path) ? Number.parseInt(fs.readFileSync(path, 'latin1'), 10) / 1e6 : 0;
}

async function setUp(port: number, commands: Commands): Promise<net.Socket> {
  const socket = net.connect(port, '127.0.0.1');
  socket.write(encode([...commands, ['PING', 'is set up']]));
  await new Promise<void>((resolve) =>
    socket.on('data', (chunk) => chunk.includes('is set up') && resolve()),
  );
  return socket;
}

async function measure(other: Redis, port: number, pid: number, name: string) {
  const sender = fork(sendProgram, [`${port}`, name]);
  await once(sender, 'message');
  let replyBytes: number | undefined;
  let [waitMs, busyMs] = [0, 0];
  sender.once('message', (byteLength: number) => {
    replyBytes = byteLength;
  });
  sender.send('start');
  while (replyBytes === undefined) {
    if (sender.exitCode) throw new Error(`${name}: the sender failed`);
    const [startedMs, usedMs] = [performance.now(), processorMs(pid)];
    await (name.startsWith('record') ? other.get('other') : other.ping());
    waitMs = Math.max(waitMs, performance.now() - startedMs);
    busyMs = Math.max(busyMs, processorMs(pid) - usedMs);
  }
  return {
    'longest wait, ms': Math.round(waitMs),
    'processor, ms': Math.round(busyMs),
    'replies, KiB': Math.round(replyBytes / 1024),
  };
}

async function termOf(client: Redis): Promise<number> {
  return Number(/raft_term:(\d+)/.exec(await client.info('raft'))![1]);
}

const directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-bench-'));
const group = await RunningGroup.start({
  directory,
  basePort: Number(process.argv[2] ?? 29_500),
  servers: Number(process.argv[4] ?? 3),
  groups: 1,
  program: holtProgram,
  options: [],
});
try {
  const leader = await group.settledLeader();
  const [port, pid] = [leader.basePort, group.pid(leader)];
  const other = new Redis(port, '127.0.0.1');
  const replica = new Redis(group.portOf(leader), '127.0.0.1');
  for (const sign of ['~', '&']) {
    const rules = times(1000, (at) => `${sign}{k}${at}:*`);
    await other.call('ACL', 'SETUSER', sign, 'on', '>secret', '+@all', ...rules);
  }
  const rows: Record<string, object> = {};
  for (const [name, { setup }] of Object.entries(cases)) {
    if (!new RegExp(process.argv[3] ?? '').test(name)) continue;
    const listener = await setUp(port, setup?.() ?? []);
    const term = await termOf(replica);
    const row = await measure(other, port, pid, name);
    listener.end(encode([['QUIT']]));
    await once(listener, 'close');
    await other.flushall();
    await group.settledLeader();
    rows[name] = { ...row, elections: (await termOf(replica)) - term };
  }
  console.table(rows);
  other.disconnect();
  replica.disconnect();
} finally {
  await group.dispose();
  fs.rmSync(directory, { recursive: true, force: true });
}
