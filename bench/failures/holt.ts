// Holt on the test hosts, with default options. The servers are in the zones a, b and c.

import fs from 'node:fs';
import { join } from 'node:path';
import { Cluster, Redis } from 'ioredis';
import { parseInfo } from '../../cluster-scripts/replica-info.js';
import { run } from '../hosts/run.js';
import type { Host } from './hosts.js';
import { type Client, type Store, until } from './store.js';

export interface HoltSetup {
  readonly program: string;
  readonly groups: number;
  readonly client: 'plain' | 'cluster' | 'sentinel';
  /** Zone a is preferred, so that its server leads the groups and is the master of Sentinel. */
  readonly prefersZone: boolean;
}

interface Status {
  readonly directory: readonly number[];
  readonly groups: readonly { leader: number | null; replicas: readonly { state: string }[] }[];
}

/** Addresses beyond loopback need one. */
const password = 'failures';
const zones = ['a', 'b', 'c'];

export class Holt implements Store {
  readonly #setup: HoltSetup;

  constructor(setup: HoltSetup) {
    this.#setup = setup;
  }

  start(hosts: readonly Host[]): Promise<Host> {
    const { program, groups } = this.#setup;
    const made = join(hosts[0]!.disk.mountPoint, 'made');
    const servers = hosts.flatMap(({ place }, at) => [
      ...['--server', `${place.host}:${place.basePort}`],
      ...['--zone', zones[at]!],
    ]);
    run(process.execPath, program, 'init', '--dir', made, '--groups', `${groups}`, ...servers);
    for (const host of hosts) {
      fs.cpSync(join(made, `server-${host.number}`), host.dataDirectory, { recursive: true });
      this.launch(host);
    }
    fs.rmSync(made, { recursive: true });
    return this.settled(hosts);
  }

  launch(host: Host): void {
    const { program, prefersZone } = this.#setup;
    const options = ['--bind', host.place.host, ...(prefersZone ? ['--leader-zone', 'a'] : [])];
    host.start([process.execPath, program, 'server', '--dir', host.dataDirectory, ...options], {
      HOLT_REQUIREPASS: password,
    });
  }

  /** Resolves with the leader of group 1, when all replicas are well and their leaders in place. */
  settled(hosts: readonly Host[]): Promise<Host> {
    return until('the cluster has settled', async () => {
      const text = await ask(hosts[0]!, 0, 'HOLT', 'CLUSTER', 'STATUS');
      const { directory, groups } = JSON.parse(text) as Status;
      const states = groups.flatMap(({ replicas }) => replicas.map(({ state }) => state));
      if (states.some((state) => state !== 'leader' && state !== 'voter')) return undefined;
      const leaders = groups.map(({ leader }) => leader);
      if (leaders.includes(null)) return undefined;
      const isInZone = [directory[0], ...leaders].every((leader) => leader === 1);
      if (this.#setup.prefersZone && !isInZone) return undefined;
      return hosts.find(({ number }) => number === leaders[0]);
    });
  }

  connect(host: Host, hosts: readonly Host[]): Client {
    const client = this.#clientAt(host, hosts);
    // The writes that fail are counted.
    client.on('error', () => {});
    return { write: (key, value) => client.set(key, value), close: () => client.disconnect() };
  }

  #clientAt(host: Host, hosts: readonly Host[]): Redis | Cluster {
    const addresses = (offset: number) =>
      [host, ...hosts.filter((other) => other !== host)].map((each) => addressOf(each, offset));
    switch (this.#setup.client) {
      case 'plain':
        return plainClient(host);
      case 'cluster':
        return new Cluster(addresses(1), { redisOptions: { password } });
      case 'sentinel':
        return new Redis({
          sentinels: addresses(0),
          name: 'mymaster',
          password,
          sentinelPassword: password,
        });
    }
  }

  async terms(host: Host): Promise<number> {
    let sum = 0;
    for (let group = 1; group <= this.#setup.groups; group += 1) {
      sum += Number(parseInfo(await ask(host, group, 'INFO', 'raft')).get('raft_term'));
    }
    return sum;
  }
}

/** `offset` is 0 for the base port, and otherwise the group. */
export function plainClient(host: Host, offset = 0): Redis {
  return new Redis({ ...addressOf(host, offset), password });
}

function addressOf({ place }: Host, offset: number): { host: string; port: number } {
  return { host: place.host, port: place.basePort + offset };
}

async function ask(host: Host, offset: number, name: string, ...args: string[]): Promise<string> {
  const client = new Redis({ ...addressOf(host, offset), password, retryStrategy: () => null });
  client.on('error', () => {});
  return String(await client.call(name, ...args).finally(() => client.disconnect()));
}
