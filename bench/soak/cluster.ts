// The servers of a soak test: real processes, each on a disk of its own. Their logs are kept
// elsewhere, so that they survive a full disk.

import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { Failure } from '../../cluster-scripts/failure.js';
import {
  type LocalCluster,
  type LocalServer,
  makeCluster,
  nextServer,
} from '../../cluster-scripts/local-cluster.js';
import { assertPortsFree } from '../../cluster-scripts/ports.js';
import { parseInfo } from '../../cluster-scripts/replica-info.js';
import { AdminClient } from '../../src/client/index.js';
import { atEnd } from '../cleanup.js';
import { FixedDisk } from '../hosts/disk.js';

export interface ClusterSetup {
  /** For the images of the disks, and their mount points. */
  readonly directory: string;
  readonly logDirectory: string;
  readonly basePort: number;
  readonly groups: number;
  /** By server. The last one also counts for all further servers. */
  readonly diskBytes: readonly number[];
  /** The `holt` commands, likewise. */
  readonly programs: readonly string[];
  readonly options: readonly string[];
}

export interface SoakServer extends LocalServer {
  readonly disk: FixedDisk;
  program: string;
  /** Undefined while it does not run. */
  child: ChildProcess | undefined;
}

const answerTimeoutMs = 2000;
const startTimeoutMs = 300_000;

export class SoakCluster {
  readonly servers: SoakServer[] = [];
  /** The numbers of the servers that have exited by themselves. */
  readonly exits: number[] = [];
  readonly #setup: ClusterSetup;
  readonly #cluster: LocalCluster;

  static async start(setup: ClusterSetup): Promise<SoakCluster> {
    const cluster = new SoakCluster(setup);
    await assertPortsFree(cluster.servers);
    for (const server of cluster.servers) cluster.startServer(server);
    for (let group = 1; group <= setup.groups; group += 1) await cluster.leader(group);
    return cluster;
  }

  private constructor(setup: ClusterSetup) {
    this.#setup = setup;
    const size = { servers: 3, groups: setup.groups, port: setup.basePort };
    this.#cluster = makeCluster(join(setup.directory, 'cluster'), size, setup.programs[0]);
    for (const server of this.#cluster.servers) {
      const aside = `${server.directory}.new`;
      fs.renameSync(server.directory, aside);
      this.#addServer(server);
      fs.cpSync(aside, server.directory, { recursive: true });
      fs.rmSync(aside, { recursive: true });
    }
  }

  get running(): SoakServer[] {
    return this.servers.filter(({ child }) => child !== undefined);
  }

  startServer(server: SoakServer, more: readonly string[] = []): void {
    const { logDirectory, options } = this.#setup;
    const log = fs.openSync(join(logDirectory, `server-${server.number}.log`), 'a');
    const args = [server.program, 'server', '--dir', server.directory, ...options, ...more];
    const child = spawn(process.execPath, args, { stdio: ['ignore', log, log], detached: true });
    fs.closeSync(log);
    server.child = child;
    child.unref();
    child.on('exit', () => {
      if (server.child !== child) return;
      server.child = undefined;
      this.exits.push(server.number);
    });
  }

  async stopServer(server: SoakServer, signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    const { child } = server;
    if (child === undefined) return;
    server.child = undefined;
    child.ref();
    child.kill(signal);
    await once(child, 'exit');
  }

  /** Starts an empty server, and resolves when it votes in every group. */
  async join(): Promise<void> {
    const contact = await this.leader(1);
    const numbers = this.servers.map(({ number }) => number);
    const server = this.#addServer(nextServer(this.#cluster, numbers));
    fs.copyFileSync(join(contact.directory, 'bus-secret'), join(server.directory, 'bus-secret'));
    this.startServer(server, ['--join', addressOf(contact), '--join-as', addressOf(server)]);
    while ((await this.info(server.basePort, 'server')) === undefined) await sleep(200);
    for (const { group } of server.replicas) {
      await this.holt(contact, 'cluster', 'add-replica', String(group), String(server.number));
    }
  }

  /** Runs a `holt` command against a server, and returns what it has printed. */
  async holt(server: SoakServer, ...words: readonly string[]): Promise<string> {
    const args = [server.program, ...words, '--connect', addressOf(server)];
    return (await promisify(execFile)(process.execPath, args)).stdout;
  }

  /** Waits for one if there is none. */
  async leader(group: number): Promise<SoakServer> {
    for (const deadline = performance.now() + startTimeoutMs; performance.now() < deadline;) {
      for (const server of this.running) {
        const info = await this.info(portOf(server, group), 'raft');
        if (info?.get('raft_role') === 'leader') return server;
      }
      await sleep(200);
    }
    throw new Failure(`group ${group} has no leader`);
  }

  /** The sum of the terms of all groups, which every election and handover raises. */
  async terms(): Promise<number> {
    let sum = 0;
    for (let group = 1; group <= this.#setup.groups; group += 1) {
      const info = await this.info(portOf(await this.leader(group), group), 'raft');
      sum += Number(info?.get('raft_term'));
    }
    return sum;
  }

  /** Undefined when the port does not answer. */
  async info(port: number, ...sections: string[]): Promise<Map<string, string> | undefined> {
    const client = new AdminClient({ host: '127.0.0.1', port }, answerTimeoutMs);
    try {
      return parseInfo(String(await client.command('INFO', ...sections)));
    } catch {
      return undefined;
    } finally {
      client.close();
    }
  }

  #addServer(local: LocalServer): SoakServer {
    const { directory, diskBytes, programs } = this.#setup;
    const ofServer = <Value>(values: readonly Value[]): Value =>
      values[Math.min(local.number, values.length) - 1]!;
    const image = join(directory, `disk-${local.number}.img`);
    const disk = new FixedDisk(image, local.directory, ofServer(diskBytes));
    const server: SoakServer = { ...local, disk, program: ofServer(programs), child: undefined };
    this.servers.push(server);
    atEnd(() => server.child?.kill('SIGKILL'));
    return server;
  }
}

export function portOf({ replicas }: LocalServer, group: number): number {
  return replicas.find((replica) => replica.group === group)!.clientPort;
}

function addressOf({ host, basePort }: LocalServer): string {
  return `${host}:${basePort}`;
}
