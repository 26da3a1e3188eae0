// How long clients wait when the leader of three servers is killed, paused or stopped.
//
//   node dist/bench/failover.bench.js [rounds] [base port] [holt program]
//
// Exits with 1 if a wait was above its limit, which holds on a machine without other work.

import fs from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { Launch } from '../cluster-scripts/launch.js';
import { type LocalServer, makeCluster } from '../cluster-scripts/local-cluster.js';
import { findProcess, signalServer } from '../cluster-scripts/server-process.js';
import { AdminClient } from '../src/client/index.js';
import { atEnd } from './cleanup.js';
import { makeDirectory } from './directory.js';

/** An election takes one to two election timeouts of 1 s. */
const writeMsMax = 3000;
/** `follower-read-timeout-ms`, and some slack. */
const redirectMsMax = 1200;
const pollMs = 10;
const timeoutMs = 60_000;

const [rounds = '5', basePort = '7500', program] = process.argv.slice(2);
const root = fileURLToPath(new URL('../..', import.meta.url));
const layout = { servers: 3, groups: 1, port: Number(basePort) };
const cluster = makeCluster(join(makeDirectory(root), 'cluster'), layout, program);
let launch = new Launch(cluster, program);
atEnd(() => launch.kill());

await report('a write after SIGKILL', writeMsMax, 'SIGKILL', leaderAmong);
await report('a write after SIGSTOP', writeMsMax, 'SIGSTOP', leaderAmong);
await report('a write after SIGTERM', writeMsMax, 'SIGTERM', leaderAmong);
await report('MOVED for a follower read after SIGSTOP', redirectMsMax, 'SIGSTOP', ([follower]) =>
  lastReply(follower!, 'READONLY', 'GET key'),
);

async function report(
  title: string,
  limitMs: number,
  signal: NodeJS.Signals,
  wait: (followers: readonly LocalServer[]) => Promise<unknown>,
): Promise<void> {
  const times: number[] = [];
  for (let round = 0; round < Number(rounds); round += 1) {
    launch = new Launch(cluster, program);
    for (const server of cluster.servers) launch.start(server);
    await launch.untilServing();
    const leader = await leaderAmong(cluster.servers);
    const begunMs = performance.now();
    signalServer(leader, signal);
    await wait(cluster.servers.filter((server) => server !== leader));
    times.push(Math.round(performance.now() - begunMs));
    await killAll();
  }
  times.sort((a, b) => a - b);
  const [median, longest] = [times[times.length >> 1]!, times.at(-1)!];
  console.log(`${title}: median ${median} ms, longest ${longest} ms, limit ${limitMs} ms`);
  if (longest > limitMs) process.exitCode = 1;
}

/** Returns when one of them has acknowledged a write. */
async function leaderAmong(servers: readonly LocalServer[]): Promise<LocalServer> {
  for (const endMs = performance.now() + timeoutMs; performance.now() < endMs;) {
    const attempts = servers.map(async (server) => {
      const reply = await lastReply(server, 'SET key value');
      if (reply instanceof Error) throw reply;
      return server;
    });
    const leader = await Promise.any(attempts).catch(() => undefined);
    if (leader !== undefined) return leader;
    await sleep(pollMs);
  }
  throw new Error('No server takes writes');
}

async function lastReply(server: LocalServer, ...lines: readonly string[]): Promise<unknown> {
  const port = server.replicas.find(({ group }) => group === 1)!.clientPort;
  const client = new AdminClient({ host: server.host, port }, timeoutMs);
  const replies = lines.map((line) => client.command(...line.split(' ')).catch((error) => error));
  return (await Promise.all(replies).finally(() => client.close())).at(-1);
}

async function killAll(): Promise<void> {
  const pids = cluster.servers.flatMap((server) => {
    const found = findProcess(server);
    return found.state === 'stopped' ? [] : [signalServer(server, 'SIGKILL')];
  });
  while (pids.some((pid) => fs.existsSync(`/proc/${pid}`))) await sleep(pollMs);
}
