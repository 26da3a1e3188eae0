// `cluster add | remove`: adds and removes servers while the cluster runs.
//
// `holt cluster` changes the members; this script adds a data directory, a process and ports. A new
// server gets the cluster's bus secret as a file in its directory, where `holt server` looks for
// it, because other users of the machine can see its arguments.

import { execFile } from 'node:child_process';
import fs from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Failure } from './failure.js';
import { Launch, untilSpread } from './launch.js';
import {
  chosenServers,
  holtProgram,
  type LocalCluster,
  type LocalServer,
  nextServer,
  readCluster,
  requireCluster,
} from './local-cluster.js';
import { assertPortsFree, httpArguments } from './ports.js';
import { stopServers } from './server-process.js';
import { clusterStatus } from './status.js';

/** Enough time for an election. */
const leaderTimeoutMs = 20_000;
const pollMs = 200;
const joinTimeoutMs = 30_000;

export interface AddArguments {
  readonly dir: string;
  /** The replicas stay learners. */
  readonly learner: boolean;
}

export interface RemoveArguments {
  readonly dir: string;
  readonly server: number;
  /** Also removes its directory. */
  readonly clean: boolean;
}

/**
 * Makes the next server and starts it. If the cluster has one group, the server gets a replica of
 * it; otherwise replicas of about as many groups as the others have. Returns when all changes are
 * complete.
 */
export async function add(args: AddArguments): Promise<void> {
  const cluster = requireCluster(args.dir);
  const address = await requireServer(cluster);
  const server = nextServer(cluster, await knownServers(address));
  const launch = new Launch(cluster);
  await startJoining(launch, { cluster, server, address }, await httpArguments(cluster, server));
  try {
    if (args.learner || cluster.groups.length === 1) {
      const learner = args.learner ? ['--learner'] : [];
      for (const { group } of cluster.groups) {
        await holtCluster(['add-replica', `${group}`, `${server.number}`, ...learner], address);
      }
    } else await holtCluster(['rebalance'], address);
    await launch.untilServing();
    await untilSpread(cluster);
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    throw new Failure(
      `server ${server.number} runs, but: ${error.message}\n` +
        `see \`cluster status\`; \`cluster remove ${server.number} --clean\` undoes it`,
    );
  }
  const role = args.learner ? 'learner' : 'voter';
  const { replicas } = readCluster(args.dir)!.servers.find(
    ({ number }) => number === server.number,
  )!;
  const groups = replicas.map(({ group, clientPort }) => `group ${group} (port ${clientPort})`);
  say(`server ${server.number} is a ${role} of ${groups.join(', ')}`);
}

/** Makes `server`, which has no data, and starts it. Returns when the cluster knows it. */
export async function startJoining(
  launch: Launch,
  to: { readonly cluster: LocalCluster; readonly server: LocalServer; readonly address: string },
  more: readonly string[] = [],
): Promise<void> {
  const { cluster, server, address } = to;
  await assertPortsFree([server]);
  fs.mkdirSync(server.directory, { recursive: true });
  copyBusSecret(cluster.servers[0]!, server);
  launch.start(server, ['--join', address, '--join-as', baseAddress(server), ...more]);
  const deadline = performance.now() + joinTimeoutMs;
  while (!(await knownServers(address)).includes(server.number)) {
    launch.assertAlive();
    if (performance.now() > deadline) throw new Failure(`server ${server.number} does not join`);
    await sleep(pollMs);
  }
}

/**
 * Removes a server from the cluster and stops it. Also works when the cluster does not know it, or
 * when it does not run.
 */
export async function remove(args: RemoveArguments): Promise<void> {
  const cluster = requireCluster(args.dir);
  const [server] = chosenServers(cluster, args.server);
  const { number, directory } = server!;
  const address = await requireServer(cluster, number);
  const { groups, servers } = await holtStatus(address);
  if (servers.some((known) => known.server === number)) {
    for (const { group, replicas } of groups) {
      const has = (at: number): boolean => replicas.some((replica) => replica.server === at);
      // Replicas are moved to servers that do not have one of the same group.
      if (!has(number) || servers.some((other) => !has(other.server))) continue;
      await holtCluster(['remove-replica', `${group}`, `${number}`], address);
    }
    await holtCluster(['remove-server', `${number}`], address);
    say(`server ${number} is removed from the cluster`);
  } else say(`server ${number} has already been removed from the cluster`);
  await stopServers([server!]);
  if (args.clean) fs.rmSync(directory, { recursive: true });
  say(`server ${number} stopped; its directory ${args.clean ? 'is gone' : `stays: ${directory}`}`);
}

/**
 * The address of a running server, once every group has a leader, which may take an election.
 * Avoids `except` if there is another server. Throws `Failure`.
 */
async function requireServer(cluster: LocalCluster, except?: number): Promise<string> {
  const deadline = performance.now() + leaderTimeoutMs;
  for (;;) {
    const { servers, groups } = await clusterStatus(cluster);
    const running = cluster.servers.filter(({ number }) =>
      servers.some(({ server, state }) => server === number && state === 'running'),
    );
    const asked = running.find(({ number }) => number !== except) ?? running[0];
    if (asked !== undefined && groups.every(({ leader }) => leader !== null)) {
      return baseAddress(asked);
    }
    if (asked === undefined || performance.now() > deadline) {
      throw new Failure(
        'a group has no leader: servers can be added and removed only while a majority runs',
      );
    }
    await sleep(pollMs);
  }
}

/** For `holt cluster` and plain clients. */
export function baseAddress({ host, basePort }: LocalServer): string {
  return `${host}:${basePort}`;
}

function copyBusSecret(source: LocalServer, target: LocalServer): void {
  const path = join(source.directory, 'bus-secret');
  if (!fs.existsSync(path)) return;
  const secret = fs.readFileSync(path);
  fs.writeFileSync(join(target.directory, 'bus-secret'), secret, { mode: 0o600 });
}

// ------------------------------------------------------------------------------ holt cluster

interface HoltStatus {
  readonly servers: readonly { readonly server: number }[];
  readonly groups: readonly {
    readonly group: number;
    readonly replicas: readonly { readonly server: number }[];
  }[];
}

async function holtStatus(address: string): Promise<HoltStatus> {
  return JSON.parse(await holtCluster(['status', '--json'], address));
}

async function knownServers(address: string): Promise<number[]> {
  return (await holtStatus(address)).servers.map(({ server }) => server);
}

/** Runs `holt cluster` at any server. Throws `Failure`. */
function holtCluster(args: readonly string[], address: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const all = [holtProgram, 'cluster', ...args, '--connect', address];
    execFile(process.execPath, all, (error, stdout, stderr) => {
      if (error === null) resolve(stdout);
      else reject(new Failure(stderr.trim().replace(/^holt: /, '') || error.message));
    });
  });
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}
