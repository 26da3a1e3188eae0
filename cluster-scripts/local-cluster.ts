// A cluster on this machine's disk: DIR/server-N/identity.json, one per server.
//
// The script keeps no notes of its own. It reads the servers, their ports and their cluster from
// the files that `holt init` wrote. So a cluster that was made by hand works as well, and the
// script and the servers always agree.

import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Failure, UsageError } from './failure.js';

export interface LocalServer {
  /** From 1. */
  readonly number: number;
  /** An absolute path without symbolic links, to be compared with the arguments of processes. */
  readonly directory: string;
  readonly host: string;
  /** The ports of its replicas follow this one. */
  readonly basePort: number;
  /** By group. */
  readonly replicas: readonly LocalReplica[];
}

export interface LocalReplica {
  readonly group: number;
  readonly clientPort: number;
  readonly busPort: number;
}

export interface LocalGroup {
  readonly group: number;
  /** Numbers of the servers that the group began with, and of those here that joined it. */
  readonly servers: readonly number[];
}

export interface LocalCluster {
  /** As the user gave it. */
  readonly directory: string;
  readonly clusterId: string;
  /** The servers whose directories are here, by number. Never empty. */
  readonly servers: readonly LocalServer[];
  /** By number. */
  readonly groups: readonly LocalGroup[];
  /** Servers that the cluster began with and whose directories are not here. */
  readonly missing: readonly number[];
}

/** The difference between a client port and its bus port, as in Redis Cluster. */
export const busPortOffset = 10_000;
/** The distance between the base ports of neighbouring servers. */
const basePortStep = 100;
/** The highest base port that `holt init` accepts: bus ports must stay below 65536. */
const basePortMax = 55_000;
/** With more servers, client ports would collide with the bus ports of earlier ones. */
const serversMax = 99;

const replicasUsual = 3;
const loopback = '127.0.0.1';

/** The `holt` command next to this script. */
export const holtProgram = fileURLToPath(new URL('../src/holt.cjs', import.meta.url));

interface MemberOnDisk extends Omit<LocalReplica, 'group'> {
  readonly serverNumber: number;
}

/** The part of `identity.json` that this file uses. */
interface Identity {
  readonly format: number;
  readonly clusterId: string;
  readonly serverNumber: number;
  readonly replicas: readonly {
    readonly group: number;
    /** Only for a replica that joined its group later. */
    readonly joinsAs?: MemberOnDisk;
  }[];
  /** Only for a server that joined later: its own address. */
  readonly joinedAs?: { readonly host: string; readonly basePort: number };
  /** The servers that the cluster began with; empty when this server joined later. */
  readonly servers: readonly {
    readonly serverNumber: number;
    readonly host: string;
    readonly basePort: number;
  }[];
  /** The groups that the cluster began with. */
  readonly groups: readonly { readonly group: number; readonly members: readonly MemberOnDisk[] }[];
}

/**
 * Undefined when there is no server in `directory`. Throws `Failure` when the files are
 * inconsistent.
 */
export function readCluster(directory: string): LocalCluster | undefined {
  const found = recognisedServers(directory);
  if (found.length === 0) return undefined;
  const identities = found.map((name) => readIdentity(join(directory, name)));
  const first = identities[0]!;
  for (const [at, identity] of identities.entries()) {
    if (identity.clusterId !== first.clusterId) {
      throw new Failure(
        `"${join(directory, found[at]!)}" belongs to another cluster than ` +
          `"${join(directory, found[0]!)}": move one of them away`,
      );
    }
  }
  const servers = identities.map((identity, at) => {
    const { serverNumber } = identity;
    if (found[at] !== `server-${serverNumber}`) {
      throw new Failure(
        `"${join(directory, found[at]!)}" holds server ${serverNumber}: ` +
          `rename it to "server-${serverNumber}"`,
      );
    }
    return localServer(fs.realpathSync(join(directory, found[at]!)), identity);
  });
  const present = new Set(servers.map(({ number }) => number));
  return {
    directory,
    clusterId: first.clusterId,
    servers: servers.sort((one, other) => one.number - other.number),
    groups: localGroups(identities),
    missing: first.servers
      .map((server) => server.serverNumber)
      .filter((number) => !present.has(number)),
  };
}

function localServer(directory: string, identity: Identity): LocalServer {
  const { serverNumber: number, servers, joinedAs, groups } = identity;
  const replicas = identity.replicas.map(({ group, joinsAs }) => {
    const { members } = groups.find((candidate) => candidate.group === group)!;
    const own = joinsAs ?? members.find((member) => member.serverNumber === number)!;
    return { group, clientPort: own.clientPort, busPort: own.busPort };
  });
  const { host, basePort } = joinedAs ?? servers.find((server) => server.serverNumber === number)!;
  return { number, directory, host, basePort, replicas };
}

function localGroups(identities: readonly Identity[]): LocalGroup[] {
  const servers = new Map<number, Set<number>>();
  for (const { serverNumber, replicas, groups } of identities) {
    for (const { group, members } of groups) {
      const known = servers.get(group) ?? new Set();
      for (const member of members) known.add(member.serverNumber);
      if (replicas.some((replica) => replica.group === group)) known.add(serverNumber);
      servers.set(group, known);
    }
  }
  return [...servers]
    .map(([group, numbers]) => ({ group, servers: [...numbers].sort((a, b) => a - b) }))
    .sort((one, other) => one.group - other.group);
}

/** Throws `Failure` when there is no cluster. */
export function requireCluster(directory: string): LocalCluster {
  const cluster = readCluster(directory);
  if (cluster !== undefined) return cluster;
  throw new Failure(
    `no cluster in "${directory}": \`cluster start\` makes one, --dir names another directory`,
  );
}

/** The server `number`, or all servers when it is undefined. Throws `UsageError`. */
export function chosenServers(
  cluster: LocalCluster,
  number: number | undefined,
): readonly LocalServer[] {
  if (number === undefined) return cluster.servers;
  const server = cluster.servers.find((candidate) => candidate.number === number);
  if (server !== undefined) return [server];
  const known = cluster.servers.map((candidate) => candidate.number).join(', ');
  throw new UsageError(
    `no server ${number} in "${cluster.directory}": the servers there are ${known}`,
  );
}

/**
 * The next server, at a base port that is followed by a port for each group. Base ports are
 * `basePortStep` apart, as in a new cluster. `numbers`: those that are taken. Throws `Failure` when
 * no such port is left.
 */
export function nextServer(cluster: LocalCluster, numbers: readonly number[]): LocalServer {
  const { directory, servers, groups, missing } = cluster;
  const number = 1 + Math.max(...servers.map((server) => server.number), ...missing, ...numbers);
  const basePort = firstBasePort(cluster) + (number - 1) * basePortStep;
  if (number > serversMax || basePort > basePortMax) {
    throw new Failure(`no ports left for server ${number}: its base port would be ${basePort}`);
  }
  return {
    number,
    directory: join(fs.realpathSync(directory), `server-${number}`),
    host: servers[0]!.host,
    basePort,
    replicas: groups.map(({ group }) => replicaAt(basePort + group, group)),
  };
}

/** The base port of server 1. */
export function firstBasePort({ servers }: LocalCluster): number {
  const { number, basePort } = servers[0]!;
  return basePort - (number - 1) * basePortStep;
}

export interface ClusterSize {
  readonly servers: number;
  readonly groups: number;
  /** The base port of server 1. */
  readonly port: number;
}

/**
 * The servers that `makeCluster` would make, with as many replicas. Makes nothing. Throws `Failure`
 * or `UsageError`.
 */
export function planCluster(directory: string, size: ClusterSize): readonly LocalServer[] {
  const { servers, groups, port } = size;
  if (!Number.isInteger(servers) || servers < 1 || servers > serversMax) {
    throw new UsageError(`--servers takes a number from 1 to ${serversMax}`);
  }
  if (!Number.isInteger(groups) || groups < 1) {
    throw new UsageError('--groups takes a number from 1');
  }
  const portMax = basePortMax - (servers - 1) * basePortStep;
  if (!Number.isInteger(port) || port < 1 || port > portMax) {
    throw new UsageError(`--port takes a number from 1 to ${portMax} with --servers ${servers}`);
  }
  refuseForeignDirectory(directory);
  const planned = Array.from({ length: servers }, (_, at) => ({
    number: at + 1,
    directory: join(directory, `server-${at + 1}`),
    host: loopback,
    basePort: port + at * basePortStep,
    replicas: [] as LocalReplica[],
  }));
  // As `holt init` places them: the replicas of each group after those of the previous one.
  const ofEach = replicasOfEach(size);
  for (let at = 0; at < groups * ofEach; at += 1) {
    const { basePort, replicas } = planned[at % servers]!;
    replicas.push(replicaAt(basePort + replicas.length + 1, 1 + Math.floor(at / ofEach)));
  }
  return planned;
}

/**
 * Three, as `holt init` does by default, and more when a server would otherwise have no replica.
 */
function replicasOfEach({ servers, groups }: ClusterSize): number {
  return Math.min(servers, Math.max(replicasUsual, Math.ceil(servers / groups)));
}

function replicaAt(clientPort: number, group: number): LocalReplica {
  return { group, clientPort, busPort: clientPort + busPortOffset };
}

/**
 * Makes the directories of a new cluster on loopback, with the `holt` command at `program`. Throws
 * `Failure` or `UsageError`.
 */
export function makeCluster(
  directory: string,
  size: ClusterSize,
  program = holtProgram,
): LocalCluster {
  const addresses = planCluster(directory, size).map(({ host, basePort }) => [
    '--server',
    `${host}:${basePort}`,
  ]);
  // HOLT_* variables are meant for the servers. `holt init` would refuse those that it does not
  // know.
  const environment = Object.fromEntries(
    Object.entries(process.env).filter(([name]) => !name.startsWith('HOLT_')),
  );
  const { status, stderr, error } = spawnSync(
    process.execPath,
    [
      program,
      'init',
      `--dir=${directory}`,
      ...addresses.flat(),
      '--groups',
      `${size.groups}`,
      '--replicas',
      `${replicasOfEach(size)}`,
    ],
    { env: environment, encoding: 'utf8' },
  );
  if (error !== undefined) throw error;
  if (status !== 0) throw new Failure(`cannot make a cluster in "${directory}":\n${stderr.trim()}`);
  // Warnings, for example about ports that are not safe.
  process.stderr.write(stderr);
  return requireCluster(directory);
}

/** Names of `server-N` directories with an `identity.json` inside. The script touches no others. */
export function recognisedServers(directory: string): string[] {
  return entriesOf(directory).filter(
    (name) =>
      /^server-[1-9]\d*$/.test(name) && fs.existsSync(join(directory, name, 'identity.json')),
  );
}

function refuseForeignDirectory(directory: string): void {
  // Storage systems create names such as .snapshot, #recycle and @eaDir.
  const neutral = /^([.~#@$]|lost\+found$|console-enabled$)/;
  const entries = entriesOf(directory).filter((name) => !neutral.test(name));
  if (entries.length === 0) return;
  const named = entries.slice(0, 3).join(', ') + (entries.length > 3 ? ', …' : '');
  throw new Failure(
    `"${directory}" holds something else (${named}) and no cluster: ` +
      'give an empty or a new directory with --dir',
  );
}

/** Empty when there is no such directory. */
function entriesOf(directory: string): string[] {
  try {
    return fs.readdirSync(directory);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT') return [];
    if (code === 'ENOTDIR') {
      throw new Failure(`"${directory}" is not a directory: give another with --dir`);
    }
    throw error;
  }
}

function readIdentity(directory: string): Identity {
  const path = join(directory, 'identity.json');
  let parsed: Partial<Identity>;
  try {
    parsed = JSON.parse(fs.readFileSync(path, 'utf8'));
  } catch (cause) {
    throw new Failure(`cannot read "${path}": ${(cause as Error).message}`, { cause });
  }
  if (parsed.format !== 1) {
    throw new Failure(
      `"${path}" has format ${parsed.format}, this version reads 1: ` +
        'use the version of Holt that made it',
    );
  }
  if (!Array.isArray(parsed.servers)) {
    throw new Failure(`"${path}" does not say which servers there are: it has been changed`);
  }
  return parsed as Identity;
}
