// The status of a cluster: the state of its processes, and what each replica reports in INFO.
//
// All replicas are asked at the same time, and none is waited for longer than `answerTimeoutMs`.
// During a failover their answers differ, and the status shows that. The leader of a group is the
// replica that serves in the highest term.

import fs from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ConnectionOptions } from 'node:tls';
import { AdminClient } from '../src/client/index.js';
import {
  type LocalCluster,
  type LocalReplica,
  type LocalServer,
  readCluster,
} from './local-cluster.js';
import {
  infoNumber,
  type KnownMembers,
  knownMembers,
  parseInfo,
  type ReplicaInfo,
  replicaInfo,
  snapshotNote,
} from './replica-info.js';
import { findProcess } from './server-process.js';

/** The shape of `cluster status --json`. Null, here and below: unknown. */
export interface ClusterStatus {
  readonly directory: string;
  readonly clusterId: string;
  /** Ascending by number, like the servers. */
  readonly groups: readonly GroupStatus[];
  readonly servers: readonly ServerStatus[];
}

export interface GroupStatus {
  readonly group: number;
  /** The number of the server that leads and serves. */
  readonly leader: number | null;
  /** The leader's, like the following fields except for the last one. */
  readonly term: number | null;
  readonly commitIndex: number | null;
  readonly appliedIndex: number | null;
  readonly logBytes: number | null;
  /** Number of voters, on any server. */
  readonly voters: number | null;
  /** The total of all replicas. */
  readonly opsPerSecond: number | null;
}

export interface ServerStatus {
  readonly server: number;
  readonly state: 'running' | 'paused' | 'stopped';
  readonly pid: number | null;
  /** A remark on a problem. */
  readonly note: string | null;
  readonly host: string;
  readonly basePort: number;
  /** Left out when it has none, or does not answer. */
  readonly httpPort?: number;
  readonly memoryBytes: number | null;
  /** The groups that it leads. */
  readonly leads: readonly number[];
  /** By group. */
  readonly replicas: readonly ReplicaStatus[];
}

/** The membership is what the leader reports, or without a leader the replica itself. */
export interface ReplicaStatus extends ReplicaInfo {
  readonly group: number;
  readonly port: number;
  readonly busPort: number;
  /** A remark on a problem. */
  readonly note: string | null;
  readonly opsPerSecond: number | null;
}

/**
 * For connecting to one replica and getting its answer. Less than the interval of the live view.
 */
const answerTimeoutMs = 800;
/** Long enough for a meaningful rate, short enough to wait for. */
const measureMs = 300;

const noInfo: ReplicaInfo = replicaInfo(new Map());

/** A connection to a replica of one process, and its counters at the last request. */
interface Contact {
  readonly pid: number;
  readonly client: AdminClient;
  isAuthenticated: boolean;
  counted: { readonly commands: number; readonly atMs: number } | undefined;
}

/** The report of one replica. */
interface Look {
  readonly replica: ReplicaStatus;
  readonly memoryBytes: number | null;
  readonly httpPort?: number;
  readonly members: KnownMembers;
}

/** Asks for the status repeatedly over the same connections. */
class ClusterProbe {
  #cluster: LocalCluster;
  /** By client port. */
  readonly #contacts = new Map<number, Contact>();

  constructor(cluster: LocalCluster) {
    this.#cluster = cluster;
  }

  async status(): Promise<ClusterStatus> {
    // Servers may be added in the meantime.
    this.#cluster = readCluster(this.#cluster.directory) ?? this.#cluster;
    const { directory, clusterId, groups, servers } = this.#cluster;
    const seen = await Promise.all(servers.map((server) => this.#lookAtServer(server)));
    return {
      directory,
      clusterId,
      ...summary(
        groups.map(({ group }) => group),
        seen,
      ),
    };
  }

  close(): void {
    for (const { client } of this.#contacts.values()) client.close();
    this.#contacts.clear();
  }

  async #lookAtServer(server: LocalServer): Promise<SeenServer> {
    const { number, host, basePort } = server;
    const found = findProcess(server);
    const { state } = found;
    const pid = state === 'stopped' ? null : found.pid;
    const note = state === 'stopped' ? (found.stale ?? null) : null;
    const looks = await Promise.all(
      server.replicas.map((replica) =>
        // A paused server would only use up the time limit.
        state === 'running' ? this.#look(host, replica, found.pid) : unseen(replica, null),
      ),
    );
    const memoryBytes = looks.find((look) => look.memoryBytes !== null)?.memoryBytes ?? null;
    const httpPort = looks.find((look) => look.httpPort !== undefined)?.httpPort;
    const ports = { basePort, ...(httpPort !== undefined && { httpPort }) };
    return { server: number, state, pid, note, host, ...ports, memoryBytes, looks };
  }

  async #look(host: string, replica: LocalReplica, pid: number): Promise<Look> {
    try {
      return await this.#ask(host, replica, pid);
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      return unseen(replica, `does not answer: ${code ?? message}`);
    }
  }

  async #ask(host: string, replica: LocalReplica, pid: number): Promise<Look> {
    const contact = this.#contact(host, replica.clientPort, pid);
    if (!contact.isAuthenticated) {
      const secret = password();
      if (secret !== undefined) await contact.client.command('AUTH', secret);
      contact.isAuthenticated = true;
    }
    const sections = ['raft', 'stats', 'memory', 'server'];
    const info = parseInfo(String(await contact.client.command('INFO', ...sections)));
    const httpPort = infoNumber(info, 'http_port') ?? 0;
    const commands = infoNumber(info, 'total_commands_processed') ?? 0;
    const before = contact.counted;
    contact.counted = { commands, atMs: performance.now() };
    const opsPerSecond =
      before === undefined
        ? infoNumber(info, 'instantaneous_ops_per_sec')
        : opsBetween(before, contact.counted);
    const { replica: seen } = unseen(replica, snapshotNote(info));
    return {
      replica: { ...seen, ...replicaInfo(info), opsPerSecond },
      memoryBytes: infoNumber(info, 'used_memory'),
      ...(httpPort > 0 && { httpPort }),
      members: knownMembers(info),
    };
  }

  #contact(host: string, port: number, pid: number): Contact {
    const known = this.#contacts.get(port);
    if (known !== undefined && known.pid === pid && !known.client.isClosed) return known;
    known?.client.close();
    const client = new AdminClient({ host, port, tls: tlsOfServers() }, answerTimeoutMs);
    const contact = { pid, client, isAuthenticated: false, counted: undefined };
    this.#contacts.set(port, contact);
    return contact;
  }
}

/** Asks again after each pause, over the same connections, until `ended` or the loop ends. */
export async function* pollStatus(
  cluster: LocalCluster,
  pauseMs: number,
  ended?: AbortSignal,
): AsyncGenerator<ClusterStatus, void, void> {
  const probe = new ClusterProbe(cluster);
  try {
    while (ended?.aborted !== true) {
      yield await probe.status();
      // It rejects only when it is aborted.
      await sleep(pauseMs, undefined, { signal: ended }).catch(() => {});
    }
  } finally {
    probe.close();
  }
}

/** Asks once. The rate is then the server's own, over its last full second. */
export async function clusterStatus(cluster: LocalCluster): Promise<ClusterStatus> {
  const probe = new ClusterProbe(cluster);
  try {
    return await probe.status();
  } finally {
    probe.close();
  }
}

/**
 * Asks twice, and computes rates from the difference. These do not include the script's own
 * commands.
 */
export async function measuredStatus(cluster: LocalCluster): Promise<ClusterStatus> {
  const probe = new ClusterProbe(cluster);
  try {
    await probe.status();
    await sleep(measureMs);
    return await probe.status();
  } finally {
    probe.close();
  }
}

/** The status of a server before the leaders are determined. */
export interface SeenServer extends Omit<ServerStatus, 'leads' | 'replicas'> {
  readonly looks: readonly Look[];
}

/** Combines the answers of all replicas. Where they differ, those of the leaders count. */
export function summary(
  groups: readonly number[],
  seen: readonly SeenServer[],
): Pick<ClusterStatus, 'groups' | 'servers'> {
  const leaders = new Map<number, { readonly server: number; readonly look: Look }>();
  for (const { server, looks } of seen) {
    for (const look of looks) {
      const { group, isServing, term } = look.replica;
      // When two replicas claim to lead, the one with the older term has not heard of the other
      // yet.
      const rivalTerm = leaders.get(group)?.look.replica.term ?? -1;
      if (isServing && (term ?? 0) > rivalTerm) leaders.set(group, { server, look });
    }
  }
  const servers = seen.map(({ looks, ...server }) => ({
    ...server,
    leads: groups.filter((group) => leaders.get(group)?.server === server.server),
    replicas: looks.map(({ replica }) =>
      withMembership(replica, leaders.get(replica.group)?.look.members),
    ),
  }));
  const groupStatuses = groups.map((group): GroupStatus => {
    const leader = leaders.get(group);
    const { term, commitIndex, appliedIndex, logBytes, voters } = leader?.look.replica ?? noInfo;
    const rates = servers.flatMap(({ replicas }) =>
      replicas.flatMap((replica) => (replica.group === group ? (replica.opsPerSecond ?? []) : [])),
    );
    const opsPerSecond = rates.length === 0 ? null : rates.reduce((sum, rate) => sum + rate);
    const ofLeader = { term, commitIndex, appliedIndex, logBytes, voters };
    return { group, leader: leader?.server ?? null, ...ofLeader, opsPerSecond };
  });
  return { groups: groupStatuses, servers };
}

/** A replica that was down when it was removed does not know that, but the leader does. */
function withMembership(replica: ReplicaStatus, leaders: KnownMembers | undefined): ReplicaStatus {
  if (replica.replicaId === null || leaders === undefined) return replica;
  return { ...replica, membership: leaders.get(replica.replicaId) ?? 'none' };
}

/** For a replica that does not answer. */
function unseen({ group, clientPort: port, busPort }: LocalReplica, note: string | null): Look {
  const replica = { group, port, busPort, note, opsPerSecond: null, ...noInfo };
  return { replica, memoryBytes: null, members: new Map() };
}

/**
 * Commands a second between two requests, without the second INFO, so that an idle server shows
 * none.
 */
export function opsBetween(
  before: { readonly commands: number; readonly atMs: number },
  after: { readonly commands: number; readonly atMs: number },
): number {
  const others = Math.max(0, after.commands - before.commands - 1);
  return Math.round((others * 1000) / Math.max(1, after.atMs - before.atMs));
}

/** Undefined unless they take nothing else. They are on this machine, whatever their names. */
function tlsOfServers(): ConnectionOptions | undefined {
  const { HOLT_TLS, HOLT_TLS_CERT_FILE: cert, HOLT_TLS_KEY_FILE: key } = process.env;
  if (HOLT_TLS !== 'required' || cert === undefined || key === undefined) return undefined;
  const own = { cert: fs.readFileSync(cert), key: fs.readFileSync(key) };
  return { ...own, rejectUnauthorized: false };
}

/** The servers inherit the same variables. */
function password(): string | undefined {
  const { HOLT_REQUIREPASS: given, HOLT_REQUIREPASS_FILE: file } = process.env;
  if (given || !file) return given;
  return fs
    .readFileSync(file, 'utf8')
    .split(/[\r\n]/, 1)[0]!
    .trim();
}
