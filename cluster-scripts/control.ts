// `cluster stop | restart | kill | pause | resume`: commands for existing servers.

import { setTimeout as sleep } from 'node:timers/promises';
import { Failure } from './failure.js';
import { Launch, untilSpread } from './launch.js';
import {
  chosenServers,
  type LocalCluster,
  type LocalServer,
  requireCluster,
} from './local-cluster.js';
import { assertPortsFree, httpArguments } from './ports.js';
import { runState } from './process-table.js';
import { hasEnded, signalServer, stopServers } from './server-process.js';
import { type ClusterStatus, clusterStatus } from './status.js';

export interface ServerArguments {
  readonly dir: string;
  /** Undefined for all servers. */
  readonly server: number | undefined;
}

export interface OneServerArguments {
  readonly dir: string;
  readonly server: number;
}

/** A signal takes effect a moment after it was sent. */
const signalPollMs = 10;

/** A leader hands over first. Servers that do not run are ignored. */
export async function stop(args: ServerArguments): Promise<void> {
  const servers = chosenServers(requireCluster(args.dir), args.server);
  const stopped = await stopServers(servers);
  for (const server of servers) {
    say(server, stopped.includes(server) ? 'stopped' : 'was not running');
  }
}

/**
 * Restarts the servers one after another. Each waits until the one before has applied everything
 * that was committed when it was stopped, so the groups go on serving. The server with the most
 * leaderships comes last, because it would otherwise hand them over to servers that are stopped
 * next.
 */
export async function restart(args: ServerArguments): Promise<void> {
  const cluster = requireCluster(args.dir);
  const chosen = chosenServers(cluster, args.server);
  const { servers } = await clusterStatus(cluster);
  const groupsLed = new Map(servers.map(({ server, leads }) => [server, leads.length]));
  const followersFirst = [...chosen].sort(
    (one, other) => groupsLed.get(one.number)! - groupsLed.get(other.number)!,
  );
  for (const server of followersFirst) {
    const before = await clusterStatus(cluster);
    await stopServers([server]);
    await assertPortsFree([server]);
    const launch = new Launch(cluster);
    launch.start(server, await httpArguments(cluster, server));
    await launch.untilServing({
      isLed: (group) => isMajority(cluster, group, server, before),
      appliedIndexes: commitIndexes(before),
    });
    say(server, 'restarted');
  }
  await untilSpread(cluster);
}

/** kill -9. */
export async function kill(args: OneServerArguments): Promise<void> {
  const server = oneServer(args);
  const pid = signalServer(server, 'SIGKILL');
  if (!(await hasEnded(server, pid))) {
    throw new Failure(
      `server ${server.number} (pid ${pid}) is still running: is it stuck in the kernel?`,
    );
  }
  say(server, `killed (pid ${pid}); \`restart ${server.number}\` brings it back`);
}

/**
 * The process keeps its connections and sends nothing. To the others this looks like a stall or a
 * partition.
 */
export async function pause(args: OneServerArguments): Promise<void> {
  const server = oneServer(args);
  const pid = signalServer(server, 'SIGSTOP');
  await untilState(pid, 'paused');
  say(server, `paused (pid ${pid}); \`resume ${server.number}\` resumes it`);
}

export async function resume(args: OneServerArguments): Promise<void> {
  const server = oneServer(args);
  const pid = signalServer(server, 'SIGCONT');
  await untilState(pid, 'running');
  say(server, `running (pid ${pid})`);
}

/** Whether enough servers, including `server`, run to elect a leader of `group`. */
function isMajority(
  cluster: LocalCluster,
  group: number,
  server: LocalServer,
  { servers, groups }: ClusterStatus,
): boolean {
  const others = servers.filter(
    ({ server: number, state, replicas }) =>
      number !== server.number &&
      state === 'running' &&
      replicas.some((each) => each.group === group && (each.membership ?? 'voter') === 'voter'),
  );
  const own = Number(server.replicas.some((replica) => replica.group === group));
  const known = cluster.groups.find((each) => each.group === group)?.servers.length ?? 0;
  const voters = groups.find((each) => each.group === group)?.voters ?? known;
  return others.length + own > voters / 2;
}

/** By group: the highest commit index that any replica reports. */
function commitIndexes({ servers }: ClusterStatus): Map<number, number> {
  const indexes = new Map<number, number>();
  for (const { group, commitIndex } of servers.flatMap(({ replicas }) => replicas)) {
    indexes.set(group, Math.max(indexes.get(group) ?? 0, commitIndex ?? 0));
  }
  return indexes;
}

function oneServer(args: OneServerArguments): LocalServer {
  return chosenServers(requireCluster(args.dir), args.server)[0]!;
}

async function untilState(pid: number, state: 'running' | 'paused'): Promise<void> {
  let now = runState(pid);
  while (now !== state && now !== 'gone') {
    await sleep(signalPollMs);
    now = runState(pid);
  }
}

function say({ number }: LocalServer, text: string): void {
  process.stdout.write(`server ${number} ${text}\n`);
}
