// How long a single server with large values needs from its start until a GET returns the last
// write: after `kill -9` at the worst moment, and after a power loss at that moment.
//
//   node dist/bench/restart.bench.js [MiB of values] [base port] [holt program]
//
// The worst moment is during a snapshot, when the log is longest, and late in a write-back, when
// live.db lacks most. A power loss is imitated by another boot id in live.db's marker. The page
// cache stays warm, so after a real one the snapshot takes longer to read.

import fs from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { Launch } from '../cluster-scripts/launch.js';
import { type LocalServer, makeCluster } from '../cluster-scripts/local-cluster.js';
import { parseInfo } from '../cluster-scripts/replica-info.js';
import { RespClient } from '../cluster-scripts/resp-client.js';
import { signalServer } from '../cluster-scripts/server-process.js';
import { atEnd } from './cleanup.js';
import { cpuSeconds } from './cpu-time.js';
import { makeDirectory } from './directory.js';
import { bytes, faultlessLoad, loadKeys } from './drive.js';
import { keysOf, valueBytes } from './group/load.js';

const MiB = 1024 * 1024;
const pollMs = 10;
const timeoutMs = 600_000;

const [mebibytes = '2048', basePort = '7500', program] = process.argv.slice(2);
const keys = keysOf(Number(mebibytes) * MiB);
const root = fileURLToPath(new URL('../..', import.meta.url));
const layout = { servers: 1, groups: 1, port: Number(basePort) };
const cluster = makeCluster(join(makeDirectory(root), 'cluster'), layout, program);
const [server] = cluster.servers as [LocalServer];
const target = {
  port: server.replicas.find(({ group }) => group === 1)!.clientPort,
  isCluster: true,
};
const database = join(server.directory, 'group-1', 'live.db');
const launch = new Launch(cluster, program);
atEnd(() => launch.kill());

launch.start(server);
await launch.untilServing();
await loadKeys(target, valueBytes, keys);
// Write-backs may lag far behind that pipelined load.
await takeSnapshot();
for (const isPowerLost of [false, true]) {
  const written = await writeUntilWorstMoment();
  if (isPowerLost) pretendReboot();
  const seconds = await restartSeconds(written);
  const cpu = cpuSeconds([
    Number.parseInt(fs.readFileSync(join(server.directory, 'pid'), 'utf8'), 10),
  ]);
  const fault = isPowerLost ? 'power loss' : 'kill -9';
  console.log(`${fault}: ${seconds.toFixed(1)} s, with ${cpu.toFixed(1)} s of processor time`);
}
await kill();

function pretendReboot(): void {
  const marker = `${database}.marker`;
  fs.writeFileSync(marker, fs.readFileSync(marker, 'latin1').replace(/^boot .*/m, 'boot earlier'));
}

async function takeSnapshot(): Promise<void> {
  const client = connect();
  for (;;) {
    const reply = await client.command('SAVE').catch((error: Error) => error);
    if (!(reply instanceof Error)) return client.close();
    if (!reply.message.includes('already in progress')) throw reply;
    await sleep(1000);
  }
}

/** Kills the server. Returns the value of the key `last`, the last write that was acknowledged. */
async function writeUntilWorstMoment(): Promise<string> {
  const ended = new AbortController();
  const writes = { mix: { set: 1 }, valueSize: bytes(valueBytes), clients: 200, keys };
  const load = faultlessLoad(target, { ...writes, seconds: timeoutMs / 1000 }, ended.signal);
  const client = connect();
  // The size that the WAL reaches in a write-back is known after the first one.
  let lastPeakBytes = Number.POSITIVE_INFINITY;
  for (let walBytes = 0; ; await sleep(pollMs)) {
    const bytesBefore = walBytes;
    walBytes = fs.statSync(`${database}-wal`).size;
    if (walBytes < bytesBefore / 2) lastPeakBytes = bytesBefore;
    // Only while the WAL grows past this size. Later the write-back may have committed.
    const lateBytes = 0.6 * lastPeakBytes;
    if (bytesBefore >= lateBytes || walBytes < lateBytes) continue;
    const info = parseInfo(String(await client.command('INFO', 'persistence')));
    if (info.get('rdb_bgsave_in_progress') === '1') break;
  }
  ended.abort();
  const written = String(Date.now());
  await Promise.all([client.command('SET', 'last', written), load]);
  client.close();
  await kill();
  return written;
}

async function restartSeconds(written: string): Promise<number> {
  const begunMs = performance.now();
  launch.start(server);
  for (; performance.now() < begunMs + timeoutMs; await sleep(pollMs)) {
    const client = connect();
    // The port is closed at first, and then there is no leader yet.
    const reply = await client.command('GET', 'last').catch((error: Error) => error);
    client.close();
    if (reply instanceof Error) continue;
    if (String(reply) !== written) throw new Error(`The last write is lost: got ${reply}`);
    return (performance.now() - begunMs) / 1000;
  }
  throw new Error('The server does not answer');
}

async function kill(): Promise<void> {
  const pid = signalServer(server, 'SIGKILL');
  while (fs.existsSync(`/proc/${pid}`)) await sleep(pollMs);
}

function connect(): RespClient {
  return new RespClient({ host: server.host, port: target.port }, timeoutMs);
}
