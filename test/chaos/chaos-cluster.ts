// The servers of a run, and what makes them a healthy cluster again.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { join } from 'node:path';
import { atEnd } from '../../bench/cleanup.js';
import { FixedDisk } from '../../bench/hosts/disk.js';
import type { HostNetwork, Place } from '../../bench/hosts/network.js';
import type { SlotRange } from '../../sqlite-sm/index.js';
import { isSettled } from '../../src/cli/settled.js';
import type { ClusterStatus } from '../../src/metadata/status.js';
import { pause, within } from '../interop/eventually.js';
import { freeBasePorts } from '../interop/free-ports.js';
import type { RespConnection } from '../interop/resp-connection.js';
import { type ProgramResult, runProgram } from '../interop/run-program.js';
import { mountSmallDisk } from '../interop/small-disk.js';
import type { ClientKind } from './chaos-client.js';
import {
  ChaosServer,
  callWithin,
  holtPath,
  password,
  type ServerOptions,
  throwUnlessUnreachable,
} from './chaos-server.js';
import { basePortGroup, Layout } from './layout.js';

export interface ClusterOptions {
  readonly directory: string;
  readonly serverCount: number;
  readonly groupCount: number;
  /** Of each group. */
  readonly replicaCount: number;
  /** Undefined: the servers have ports of this machine. */
  readonly network: HostNetwork | undefined;
  /** Each server gets a file system of its own. */
  readonly hasDisks: boolean;
  /** The `holt` command with which the first servers begin, and more options for all. */
  readonly program: string;
  readonly more: readonly string[];
  /** The server whose disk is small; undefined: none. */
  readonly smallDiskOf: number | undefined;
  /** Large values, for which that disk needs more space. */
  readonly largeMiB: number;
  readonly onDeath: ServerOptions['onDeath'];
}

/** From the end of all faults until all servers serve again. A slow machine takes some seconds. */
export const healMsMax = 60_000;
const leaderMsMax = 5_000;
const ordersMsMax = 20_000;
const appliedMsMax = 10_000;
const pollMs = 100;
const settledStates: readonly string[] = ['leader', 'voter', 'behind'];
/** For each group, with logs and snapshots of the least size, and the keys of some hours. */
const smallDiskMiB = 96;
const diskMiB = 4096;

export function archiveIn(directory: string): string {
  return join(directory, 'archive');
}

export class ChaosCluster {
  /** How many hosts have lost their power. */
  powerCuts = 0;
  readonly #options: ClusterOptions;
  /** Their numbers. */
  readonly groups: readonly number[];
  readonly #servers: ChaosServer[] = [];
  #layout: Layout | undefined;
  #numbers: number;

  static async start(options: ClusterOptions): Promise<ChaosCluster> {
    const { directory, serverCount, groupCount, replicaCount, program } = options;
    const cluster = new ChaosCluster(options);
    for (let number = 1; number <= serverCount; number += 1) await cluster.#add(number, program);
    const addresses = cluster.#servers.flatMap(({ place }) => [
      '--server',
      `${place.host}:${place.basePort}`,
    ]);
    const layout = ['--groups', `${groupCount}`, '--replicas', `${replicaCount}`];
    const made = await runHolt(
      ['init', '--dir', directory, ...layout, ...addresses],
      60_000,
      program,
    );
    assert.equal(made.code, 0, made.stderr);
    for (const server of cluster.#servers) await cluster.#mountDisk(server);
    await cluster.startAll();
    await within(healMsMax, 'a server tells of the cluster', () => cluster.look());
    await cluster.healed();
    return cluster;
  }

  private constructor(options: ClusterOptions) {
    this.#options = options;
    this.groups = Array.from({ length: options.groupCount }, (_, at) => at + 1);
    this.#numbers = options.serverCount;
  }

  async #add(number: number, program: string): Promise<ChaosServer> {
    const { directory: parent, network, more, onDeath } = this.#options;
    const place = network?.add(number) ?? (await this.#placeOnLoopback());
    const server = new ChaosServer({ parent, number, place, program, more, onDeath });
    this.#servers.push(server);
    return server;
  }

  async #placeOnLoopback(): Promise<Place> {
    const [basePort] = await freeBasePorts(1, this.groups.length);
    return { host: '127.0.0.1', basePort: basePort!, prefix: [] };
  }

  /** Moves the directory of a new server to its disk. ext4 and XFS take turns. */
  async #mountDisk(server: ChaosServer): Promise<void> {
    const { hasDisks, groupCount, largeMiB } = this.#options;
    const { directory, number } = server;
    const isSmall = server === this.smallDisk;
    const mebibytes = isSmall ? smallDiskMiB * groupCount + 10 * largeMiB : diskMiB;
    if (!hasDisks) {
      if (!isSmall) return;
      await mountSmallDisk(server, `${mebibytes}m`);
      atEnd(() => spawnSync('umount', ['--lazy', directory]));
      return;
    }
    const aside = `${directory}.aside`;
    fs.renameSync(directory, aside);
    // XFS needs 300 MiB.
    const type = isSmall || number % 2 === 0 ? 'ext4' : 'xfs';
    server.disk = new FixedDisk(`${directory}.img`, directory, mebibytes * 1024 ** 2, type);
    fs.cpSync(aside, directory, { recursive: true });
    fs.rmSync(aside, { recursive: true });
    spawnSync('sync', ['--file-system', directory]);
  }

  get network(): HostNetwork {
    return this.#options.network ?? assert.fail('Nothing can be done to the links of this machine');
  }

  get damaged(): ChaosServer | undefined {
    return this.#servers.find(({ isDamaged, isRetired }) => isDamaged && !isRetired);
  }

  /** Those that are members, or are about to be. */
  get servers(): readonly ChaosServer[] {
    return this.#servers;
  }

  get smallDisk(): ChaosServer | undefined {
    return this.#servers.find(({ number }) => number === this.#options.smallDiskOf);
  }

  /** The hosts lose their power at the same moment. Their servers are not started again. */
  async cutPower(hosts: readonly ChaosServer[]): Promise<void> {
    const servers = hosts.filter(
      ({ disk, isPowerless, isGone }) => disk && !isPowerless && !isGone,
    );
    // A server that ran on would find that its disk fails, and could tell the others.
    for (const server of servers) server.pause();
    for (const server of servers) {
      server.isPowerless = true;
      server.disk!.cutPower();
    }
    await Promise.all(servers.map((server) => server.end('SIGKILL')));
    for (const server of servers) {
      if (!server.isGone) server.disk!.restorePower();
      server.isPowerless = false;
    }
    this.powerCuts += servers.length;
  }

  async startAll(): Promise<void> {
    for (const server of this.#servers) server.launch();
    await Promise.all(this.#servers.map((server) => server.started()));
  }

  async endAll(signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    await Promise.all(this.#servers.map((server) => server.end(signal)));
  }

  addressesFor(kind: ClientKind): readonly string[] {
    if (kind === 'plain') return this.#servers.map(({ baseAddress }) => baseAddress);
    return this.#servers.flatMap(({ replicaAddresses }) => replicaAddresses);
  }

  // ---------------------------------------------------------------------------- layout

  /** Asks the servers in turn what the cluster consists of. False when none answers. */
  async look(): Promise<boolean> {
    for (const server of this.#servers.filter(({ isAwake }) => isAwake)) {
      const status = await server.call(basePortGroup, 'HOLT', 'CLUSTER', 'STATUS');
      if (typeof status !== 'string' || status.startsWith('-')) continue;
      this.#layout = new Layout(JSON.parse(status) as ClusterStatus);
      for (const each of this.#servers) {
        each.addresses = this.#layout.addressesOf(each.baseAddress);
      }
      return true;
    }
    return false;
  }

  /** The group that owned a key when the cluster was looked at last. */
  groupOf(key: string): number {
    return this.#layout!.groupOf(key);
  }

  slotsOf(group: number): readonly SlotRange[] {
    return this.#layout!.slotsOf(group);
  }

  /** A hash tag whose keys `group` owns. One that lost all its slots gets that of another. */
  tagOf(group: number, name: string): string {
    let tag = `{${name}}`;
    if (this.slotsOf(group).length === 0) return tag;
    for (let at = 1; this.groupOf(tag) !== group; at += 1) tag = `{${name}.${at}}`;
    return tag;
  }

  /** Those that have a replica of it. */
  serversOf(group: number): readonly ChaosServer[] {
    return this.#servers.filter(({ addresses }) => addresses.has(group));
  }

  /** The server that leads `group` and serves, if one can be found within some seconds. */
  async leader(group: number): Promise<ChaosServer | undefined> {
    const deadlineMs = performance.now() + leaderMsMax;
    while (performance.now() < deadlineMs) {
      const answers = await Promise.all(
        this.serversOf(group).map(async (server) => {
          return { server, info: await server.info(group, 'raft') };
        }),
      );
      const leader = answers
        .filter(({ info }) => info?.get('raft_serving') === '1')
        .sort((a, b) => Number(b.info!.get('raft_term')) - Number(a.info!.get('raft_term')))[0];
      if (leader !== undefined) return leader.server;
      await pause(pollMs);
      // It may have moved.
      await this.look();
    }
    return undefined;
  }

  // ---------------------------------------------------------------------------- members

  /** Starts a new server, which has no replica yet. */
  async join(member: ChaosServer): Promise<ChaosServer> {
    this.#numbers += 1;
    const server = await this.#add(this.#numbers, holtPath);
    server.isJoining = true;
    fs.mkdirSync(server.directory);
    const secret = fs.readFileSync(join(member.directory, 'bus-secret'));
    fs.writeFileSync(join(server.directory, 'bus-secret'), secret, { mode: 0o600 });
    await this.#mountDisk(server);
    server.launch(['--join', member.baseAddress, '--join-as', server.baseAddress]);
    await server.joined();
    return server;
  }

  /** A new server joins, and `healed` then removes this one, which is not started again. */
  async retire(server: ChaosServer): Promise<void> {
    server.isRetired = true;
    server.isLeaving = true;
    await server.end('SIGKILL');
    const others = this.#servers.filter(({ isLeaving }) => !isLeaving);
    await Promise.all(others.map((other) => other.started()));
    await within(healMsMax, 'the metadata group has a leader', async () => {
      return (await this.look()) && this.#layout!.status.isCurrent;
    });
    (await this.join(others[0]!)).isJoining = false;
  }

  /**
   * `HOLT CLUSTER`, at one that answers. Returns why the change is not recorded; it may be all the
   * same when there was no answer.
   */
  async order(...words: readonly (string | number)[]): Promise<string | undefined> {
    const connection = await this.#anyBasePort();
    if (connection === undefined) return 'no server answers';
    try {
      const command = ['HOLT', 'CLUSTER', ...words.map(String)];
      const answer = String(await callWithin(ordersMsMax, connection, ...command));
      return answer.startsWith('-') ? answer : undefined;
    } catch (error) {
      throwUnlessUnreachable(error);
      return 'no answer';
    } finally {
      connection.close();
    }
  }

  async #anyBasePort(): Promise<RespConnection | undefined> {
    // One that is no member any more hears of nothing.
    for (const server of this.#servers.filter(({ isLeaving }) => !isLeaving)) {
      const connection = await server.connect(basePortGroup);
      if (connection !== undefined) return connection;
    }
    return undefined;
  }

  /** Resolves when nothing is on the move any more. Returns false when that takes too long. */
  async settled(): Promise<boolean> {
    const isQuiet = async (): Promise<boolean> => {
      return (await this.look()) && isSettled(this.#layout!.status);
    };
    return within(ordersMsMax, 'nothing is on the move', isQuiet).catch(() => false);
  }

  /** Its number in the cluster, which is another when a server before it did not get one. */
  numberOf({ baseAddress }: ChaosServer): number | undefined {
    return this.#layout!.numberOf(baseAddress);
  }

  /** What is left of servers that the cluster does not know any more goes. Returns how many. */
  async forgetRemoved(): Promise<number> {
    const removed = this.#servers.filter((server) => {
      return server.isLeaving && this.numberOf(server) === undefined;
    });
    for (const server of removed) {
      // Another fault has removed one, too.
      if (server.isGone) continue;
      this.#servers.splice(this.#servers.indexOf(server), 1);
      server.isGone = true;
      server.disk?.thaw();
      await server.end('SIGKILL');
      server.disk?.dispose();
      fs.rmSync(server.directory, { recursive: true, force: true });
      await this.#options.network?.remove(server.number);
    }
    return removed.length;
  }

  /**
   * There are no more servers and replicas than at first, and nothing is on the move. Each change has
   * its time: there may be several for each group.
   */
  async #reconcile(): Promise<void> {
    const change = () =>
      within(healMsMax, 'members are as they should be', () => this.#changeMembers());
    while ((await change()) !== 'done');
  }

  async #changeMembers(): Promise<'changed' | 'done'> {
    assert(await this.look(), 'No server answers');
    const { status } = this.#layout!;
    assert(status.isCurrent, 'The metadata group has no leader');
    if ((await this.forgetRemoved()) > 0) return 'changed';
    const surplus = this.#surplusReplica(status);
    if (surplus !== undefined) {
      await this.#mustOrder('REMOVE-REPLICA', surplus.group, surplus.server);
      return 'changed';
    }
    const server = this.#surplusServer(status);
    if (server !== undefined) {
      server.isLeaving = true;
      await this.#mustOrder('REMOVE-SERVER', this.numberOf(server)!);
      return 'changed';
    }
    assert(isSettled(status), `Something is on the move: ${JSON.stringify(status)}`);
    return 'done';
  }

  async #mustOrder(...words: readonly (string | number)[]): Promise<void> {
    const refusal = await this.order(...words);
    assert(refusal === undefined, `${words.join(' ')}: ${refusal}`);
  }

  #surplusReplica({
    groups,
  }: ClusterStatus): { readonly group: number; readonly server: number } | undefined {
    for (const { group, replicas } of groups) {
      const staying = replicas.filter(({ state }) => state !== 'leaving');
      if (staying.length <= this.#options.replicaCount) continue;
      const unsettled = staying.find(({ state }) => !settledStates.includes(state));
      const numbers = staying.map(({ server }) => server);
      return { group, server: unsettled?.server ?? this.numberOf(this.#leastWanted(numbers))! };
    }
    return undefined;
  }

  #surplusServer({ servers }: ClusterStatus): ChaosServer | undefined {
    const staying = servers.filter(({ state }) => state !== 'leaving');
    if (staying.length <= this.#options.serverCount) return undefined;
    return this.#leastWanted(staying.map(({ server }) => server));
  }

  /** Among numbers of the cluster. One that is half gone goes; the small disk stays. */
  #leastWanted(numbers: readonly number[]): ChaosServer {
    const here = this.#servers.filter((server) => numbers.includes(this.numberOf(server)!));
    return (
      here.find(({ isLeaving }) => isLeaving) ??
      here.find((server) => server !== this.smallDisk) ??
      assert.fail('The cluster has servers that are not here')
    );
  }

  // ---------------------------------------------------------------------------- healing

  /** Faults are over: undoes what is left of them. */
  async heal(): Promise<void> {
    await this.#options.network?.heal();
    for (const server of this.#servers) {
      server.disk?.heal();
      // How far it came is unknown. It may vote in some groups, so it is removed as others are.
      if (server.isJoining) server.isLeaving = true;
      server.resume();
      server.launch();
    }
  }

  /**
   * Resolves when all run, each group has a leader and all servers what that has. Throws when it
   * takes too long.
   */
  async healed(): Promise<void> {
    const isMember = ({ isLeaving }: ChaosServer): boolean => !isLeaving;
    await Promise.all(this.#servers.filter(isMember).map((server) => server.started()));
    for (const group of this.groups) {
      await within(healMsMax, `a leader of group ${group} serves`, async () => {
        return (await this.leader(group)) !== undefined;
      });
    }
    await this.#reconcile();
    // Those that are still here were not removed.
    for (const server of this.#servers) {
      server.isLeaving = false;
      server.isJoining = false;
    }
    await Promise.all(this.#servers.map((server) => server.started()));
    await Promise.all(this.groups.map((group) => this.#caughtUp(group)));
  }

  async #caughtUp(group: number): Promise<void> {
    await within(healMsMax, `all have caught up in group ${group}`, async () => {
      const leader = await this.leader(group);
      const wanted = Number((await leader?.info(group, 'raft'))?.get('raft_commit_index'));
      assert(wanted > 0, 'Nobody leads');
      const servers = this.serversOf(group);
      await within(appliedMsMax, 'all have applied what was committed', async () => {
        const infos = await Promise.all(servers.map((server) => server.info(group, 'raft')));
        return infos.every((info) => Number(info?.get('raft_applied_index')) >= wanted);
      });
      return true;
    });
  }
}

export function runHolt(
  args: readonly string[],
  deadlineMs = 60_000,
  program = holtPath,
): Promise<ProgramResult> {
  return runProgram(process.execPath, [program, ...args], {
    environment: { ...process.env, HOLT_REQUIREPASS: password },
    deadlineMs,
  });
}
