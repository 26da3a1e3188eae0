// A cluster of three servers that a measurement may fill, kill and start again. When it has several
// groups, methods without a group number are about the first.

import fs from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Failure } from '../../cluster-scripts/failure.js';
import { isSpread, Launch } from '../../cluster-scripts/launch.js';
import {
  type LocalCluster,
  type LocalServer,
  makeCluster,
  nextServer,
} from '../../cluster-scripts/local-cluster.js';
import { baseAddress, startJoining } from '../../cluster-scripts/members.js';
import { assertPortsFree } from '../../cluster-scripts/ports.js';
import { parseInfo } from '../../cluster-scripts/replica-info.js';
import { findProcess, signalServer } from '../../cluster-scripts/server-process.js';
import { clusterStatus, type ServerStatus } from '../../cluster-scripts/status.js';
import { AdminClient } from '../../src/client/index.js';
import { atEnd } from '../cleanup.js';

const answerTimeoutMs = 60_000;
const catchUpTimeoutMs = 600_000;
const pollMs = 20;
const settledMs = 1000;

export interface GroupSetup {
  /** Its own. */
  readonly directory: string;
  readonly basePort: number;
  readonly groups: number;
  /** Default: 3. */
  readonly servers?: number;
  /** The `holt` command. */
  readonly program: string;
  /** Arguments of `holt server`. */
  readonly options: readonly string[];
  /** Of the servers; by default that of this process. */
  readonly environment?: NodeJS.ProcessEnv;
}

export class RunningGroup {
  readonly #cluster: LocalCluster;
  readonly #setup: GroupSetup;
  readonly #launches = new Map<number, Launch>();
  readonly #clients = new Map<number, AdminClient>();
  readonly #release: () => void;

  /** Resolves when a leader serves. */
  static async start(setup: GroupSetup): Promise<RunningGroup> {
    const { directory, basePort, groups, servers = 3, program } = setup;
    const cluster = makeCluster(directory, { servers, groups, port: basePort }, program);
    await assertPortsFree(cluster.servers);
    const group = new RunningGroup(cluster, setup);
    await Promise.all(cluster.servers.map((server) => group.startServer(server)));
    return group;
  }

  private constructor(cluster: LocalCluster, setup: GroupSetup) {
    this.#cluster = cluster;
    this.#setup = setup;
    this.#release = atEnd(() => this.#kill());
  }

  get servers(): readonly LocalServer[] {
    return this.#cluster.servers;
  }

  pid(server: LocalServer): number {
    const found = findProcess(server);
    if (found.state === 'stopped') throw new Failure(`server ${server.number} does not run`);
    return found.pid;
  }

  /** For clients. */
  portOf({ replicas }: LocalServer, number = 1): number {
    return replicas.find(({ group }) => group === number)!.clientPort;
  }

  /** The server that leads and serves. On a busy machine there may be none for a moment. */
  async leader(number = 1): Promise<LocalServer> {
    const deadline = performance.now() + answerTimeoutMs;
    for (;;) {
      const { groups } = await clusterStatus(this.#cluster);
      const { leader } = groups.find(({ group }) => group === number)!;
      const server = this.servers.find((each) => each.number === leader);
      if (server !== undefined) return server;
      if (performance.now() > deadline) throw new Failure('the group has no leader');
      await sleep(pollMs);
    }
  }

  /**
   * Resolves when all leaders have stayed the same for a while: on a busy machine the first ones
   * may be replaced before all servers have found each other.
   */
  async settledLeader(): Promise<LocalServer> {
    const deadline = performance.now() + answerTimeoutMs;
    for (let before = ''; ; await sleep(settledMs)) {
      const status = await clusterStatus(this.#cluster);
      const leaders = status.groups.map(({ leader, term }) => `${leader} ${term}`).join();
      if (leaders === before && isSpread(status)) return this.leader();
      if (performance.now() > deadline) throw new Failure('the leaders of Holt do not stay');
      before = leaders;
    }
  }

  /** The server that leads most groups, and the numbers of these groups. */
  async mostLeading(): Promise<{
    readonly server: LocalServer;
    readonly leads: readonly number[];
  }> {
    const { servers } = await clusterStatus(this.#cluster);
    const [{ server, leads }] = servers.toSorted((a, b) => b.leads.length - a.leads.length) as [
      ServerStatus,
    ];
    return { server: this.servers.find(({ number }) => number === server)!, leads };
  }

  async followers(): Promise<LocalServer[]> {
    const leader = await this.leader();
    return this.servers.filter((server) => server !== leader);
  }

  /** Resolves when it answers and a leader serves. */
  async startServer(server: LocalServer): Promise<void> {
    const launch = new Launch(this.#cluster, this.#setup.program, this.#setup.environment);
    this.#launches.set(server.number, launch);
    launch.start(server, this.#setup.options);
    await launch.untilServing();
  }

  /**
   * Starts an empty server that was never part of the group. Resolves when the cluster knows it.
   * It joins at `contact`, by default the leader.
   */
  async startEmptyServer(contact?: LocalServer): Promise<LocalServer> {
    const server = nextServer(this.#cluster, [...this.#launches.keys()]);
    const launch = new Launch(this.#cluster, this.#setup.program, this.#setup.environment);
    this.#launches.set(server.number, launch);
    const address = baseAddress(contact ?? (await this.leader()));
    await startJoining(launch, { cluster: this.#cluster, server, address });
    return server;
  }

  /** Resolves when the server has its replica, which may still be empty. */
  async addLearner(server: LocalServer): Promise<void> {
    await this.#changeCluster('ADD-LEARNER', '1', String(server.number));
    const deadline = performance.now() + answerTimeoutMs;
    while (!(await this.#answers(server))) {
      if (performance.now() > deadline) {
        throw new Failure(`server ${server.number} has no replica`);
      }
      await sleep(pollMs);
    }
  }

  /** Removes a server that was added, and stops its process. */
  async removeServer(server: LocalServer): Promise<void> {
    await this.#changeCluster('REMOVE-REPLICA', '1', String(server.number));
    await this.#changeCluster('REMOVE-SERVER', String(server.number));
    await this.killServer(server);
    fs.rmSync(server.directory, { recursive: true });
  }

  async #changeCluster(...words: readonly string[]): Promise<void> {
    await this.command(await this.leader(), 'HOLT', 'CLUSTER', ...words);
  }

  async killServer(server: LocalServer): Promise<void> {
    const pid = signalServer(server, 'SIGKILL');
    this.#forgetClient(server);
    while (fs.existsSync(`/proc/${pid}`)) await sleep(pollMs);
  }

  command(server: LocalServer, ...args: readonly string[]): Promise<unknown> {
    return this.#client(server).command(...args);
  }

  /** Whether its replica takes commands. */
  async #answers(server: LocalServer): Promise<boolean> {
    try {
      await this.command(server, 'PING');
      return true;
    } catch {
      return false;
    }
  }

  async info(server: LocalServer, section: string): Promise<Map<string, string>> {
    return parseInfo(String(await this.command(server, 'INFO', section)));
  }

  async raftIndex(server: LocalServer, field: 'applied' | 'commit'): Promise<number> {
    return Number((await this.info(server, 'raft')).get(`raft_${field}_index`));
  }

  /** Resolves when `server` has applied what the leader has committed by now. */
  async untilCaughtUp(server: LocalServer): Promise<void> {
    const wanted = await this.raftIndex(await this.leader(), 'commit');
    const deadline = performance.now() + catchUpTimeoutMs;
    while ((await this.raftIndex(server, 'applied')) < wanted) {
      if (performance.now() > deadline) {
        throw new Failure(`server ${server.number} does not catch up`);
      }
      await sleep(pollMs);
    }
  }

  /** Takes a snapshot on each of the servers, and resolves when all are durable. */
  async snapshot(servers: readonly LocalServer[]): Promise<void> {
    await Promise.all(servers.map((server) => this.#snapshotOf(server)));
  }

  async #snapshotOf(server: LocalServer): Promise<void> {
    // A snapshot that is already under way would refuse a second one.
    await this.#untilSnapshotEnded(server);
    await this.command(server, 'BGSAVE');
    const status = await this.#untilSnapshotEnded(server);
    if (status === 'ok') return;
    throw new Failure(`the snapshot of server ${server.number} ended with "${status}"`);
  }

  async #untilSnapshotEnded(server: LocalServer): Promise<string | undefined> {
    for (;;) {
      const info = await this.info(server, 'persistence');
      if (info.get('rdb_bgsave_in_progress') === '0') return info.get('rdb_last_bgsave_status');
      await sleep(pollMs);
    }
  }

  groupDirectory(server: LocalServer): string {
    return join(server.directory, 'group-1');
  }

  async dispose(): Promise<void> {
    this.#kill();
    for (const launch of this.#launches.values()) await launch.stop();
    this.#release();
    fs.rmSync(this.#cluster.directory, { recursive: true, maxRetries: 10, retryDelay: 100 });
  }

  #kill(): void {
    for (const server of this.servers) this.#forgetClient(server);
    for (const launch of this.#launches.values()) launch.kill();
  }

  #client(server: LocalServer): AdminClient {
    const known = this.#clients.get(server.number);
    if (known !== undefined && !known.isClosed) return known;
    const address = { host: server.host, port: this.portOf(server) };
    const client = new AdminClient(address, answerTimeoutMs);
    this.#clients.set(server.number, client);
    return client;
  }

  #forgetClient(server: LocalServer): void {
    this.#clients.get(server.number)?.close();
    this.#clients.delete(server.number);
  }
}
