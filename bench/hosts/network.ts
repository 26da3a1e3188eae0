// The wires between test hosts and their clients. To be used in an enclosure (`enclosure.ts`).
//
//   clients ── bridge0 ─┬─ link1 ═══ eth0, namespace of server 1, 10.77.0.1
//    (node 0, .254)     ├─ link2 ═══ eth0, namespace of server 2, 10.77.0.2
//                       └─ …
//
// A server cannot reach another when it has a wrong hardware address for it: what it sends goes
// nowhere, and neither side is told, as when a switch loses it. That works in one direction and
// needs nothing but `ip`. A narrow link is a token bucket on both of its ends; what does not fit
// into it is lost. Packet loss and resets are rules of a host's firewall.

import { DelayLine } from './delay.js';
import { run, succeeds } from './run.js';

/** The clients, among the numbers of servers. */
export const clientNode = 0;

export interface Place {
  readonly host: string;
  readonly basePort: number;
  /** What the command of the server begins with. */
  readonly prefix: readonly string[];
}

/** Longer than this a packet does not wait for a narrow link. */
const queueMsMax = 300;
const unusedHardwareAddress = '02:00:00:00:00:fe';

export function hasFirewall(): boolean {
  return succeeds('nft', 'list', 'tables');
}

export class HostNetwork {
  readonly #servers = new Set<number>();
  readonly #cuts = new Map<string, readonly [number, number]>();
  /** Servers whose links may have a fault. */
  readonly #hurt = new Set<number>();
  readonly #delays = new Map<number, Promise<DelayLine | undefined>>();

  constructor() {
    // Names of namespaces are kept there, and are those of this run alone.
    run('mount', '-t', 'tmpfs', 'tmpfs', '/run');
    run('mkdir', '/run/netns');
    run('ip', 'link', 'set', 'lo', 'up');
    // Otherwise the bridge takes the address of one of its links, and loses it with that link.
    run('ip', 'link', 'add', 'bridge0', 'address', '02:00:00:00:00:01', 'type', 'bridge');
    run('ip', 'addr', 'add', `${hostOf(clientNode)}/24`, 'dev', 'bridge0');
    run('ip', 'link', 'set', 'bridge0', 'up');
  }

  /** Before the server is started for the first time. */
  add(server: number): Place {
    const [namespace, link] = [namespaceOf(server), linkOf(server)];
    run('ip', 'netns', 'add', namespace);
    run('ip', 'link', 'add', link, 'type', 'veth', 'peer', 'name', 'eth0', 'netns', namespace);
    run('ip', 'link', 'set', link, 'master', 'bridge0', 'up');
    run('ip', '-n', namespace, 'addr', 'add', `${hostOf(server)}/24`, 'dev', 'eth0');
    run('ip', '-n', namespace, 'link', 'set', 'eth0', 'up');
    run('ip', '-n', namespace, 'link', 'set', 'lo', 'up');
    this.#servers.add(server);
    return { host: hostOf(server), basePort: 7000, prefix: inside(server) };
  }

  /** When the server has ended for ever. */
  async remove(server: number): Promise<void> {
    await this.setDelay(server, 0);
    this.#servers.delete(server);
    run('ip', 'link', 'del', linkOf(server));
    run('ip', 'netns', 'del', namespaceOf(server));
  }

  /** What `source` sends is lost on its way to `target`. */
  cut(source: number, target: number): void {
    if (!this.#isThere(source)) return;
    this.#cuts.set(`${source} ${target}`, [source, target]);
    run(
      'ip',
      ...neighbour(source, 'replace', target),
      'lladdr',
      unusedHardwareAddress,
      'nud',
      'permanent',
    );
  }

  mend(source: number, target: number): void {
    if (!this.#cuts.delete(`${source} ${target}`) || !this.#isThere(source)) return;
    succeeds('ip', ...neighbour(source, 'del', target));
  }

  plug(server: number, isIn: boolean): void {
    if (this.#mayHurt(server)) run('ip', 'link', 'set', linkOf(server), isIn ? 'up' : 'down');
  }

  /** Undefined: as fast as it can be. */
  setRate(server: number, kbitPerSecond: number | undefined): void {
    if (!this.#mayHurt(server)) return;
    const bucket = `tbf rate ${kbitPerSecond}kbit burst 16kb latency ${queueMsMax}ms`.split(' ');
    const ends = [
      { where: ['-n', namespaceOf(server)], device: 'eth0' },
      { where: [], device: linkOf(server) },
    ];
    for (const { where, device } of ends) {
      const root = ['dev', device, 'root'];
      if (kbitPerSecond === undefined) succeeds('tc', ...where, 'qdisc', 'del', ...root);
      else run('tc', ...where, 'qdisc', 'replace', ...root, ...bucket);
    }
  }

  /** The server loses this share of the packets that reach it; 0 ends that. */
  setLoss(server: number, percent: number): void {
    const rules = percent === 0 ? [] : [`iif eth0 numgen random mod 100 < ${percent} drop`];
    this.#setRules(server, 'loss', { input: rules });
  }

  /** The firewall of the server resets its connections with these others, and refuses new ones. */
  setResets(server: number, others: readonly number[]): void {
    const rules = (end: string): string[] =>
      others.map(
        (other) => `ip ${end} ${hostOf(other)} tcp flags & rst == 0 reject with tcp reset`,
      );
    this.#setRules(server, 'resets', { input: rules('saddr'), output: rules('daddr') });
  }

  /** Delays what the server sends to other servers, but not to clients; 0 ends that. */
  async setDelay(server: number, milliseconds: number): Promise<void> {
    if (!this.#mayHurt(server)) return;
    const diversion = {
      device: linkOf(server),
      direction: 'ingress',
      // The address of the clients is in the other half.
      selectors: ['match ip dst 10.77.0.0/25'],
      exit: 'egress redirect dev bridge0',
    } as const;
    const earlier = this.#delays.get(server);
    const line = (async () => {
      await (await earlier)?.close();
      return milliseconds === 0 ? undefined : DelayLine.open(diversion, milliseconds);
    })();
    this.#delays.set(server, line);
    await line;
  }

  /** Everything is as it was at first. */
  async heal(): Promise<void> {
    for (const [source, target] of [...this.#cuts.values()]) this.mend(source, target);
    for (const server of this.#hurt) {
      if (!this.#servers.has(server)) continue;
      this.plug(server, true);
      this.setRate(server, undefined);
      succeeds('nsenter', ...inside(server).slice(1), 'nft', 'flush', 'ruleset');
      await this.setDelay(server, 0);
    }
    this.#hurt.clear();
  }

  #setRules(server: number, table: string, byHook: Record<string, readonly string[]>): void {
    if (!this.#mayHurt(server)) return;
    const commands = Object.entries(byHook).flatMap(([hook, rules]) => [
      `add chain ip ${table} ${hook} { type filter hook ${hook} priority 0; }`,
      ...rules.map((rule) => `add rule ip ${table} ${hook} ${rule}`),
    ]);
    const script = [`add table ip ${table}`, `flush table ip ${table}`, ...commands].join('; ');
    run('nsenter', ...inside(server).slice(1), 'nft', script);
  }

  /** False if the server was removed while it had a fault. */
  #mayHurt(server: number): boolean {
    if (this.#servers.has(server)) this.#hurt.add(server);
    return this.#servers.has(server);
  }

  #isThere(node: number): boolean {
    return node === clientNode || this.#servers.has(node);
  }
}

function hostOf(node: number): string {
  return `10.77.0.${node === clientNode ? 254 : node}`;
}

function namespaceOf(server: number): string {
  return `server${server}`;
}

function linkOf(server: number): string {
  return `link${server}`;
}

function inside(server: number): string[] {
  return ['nsenter', `--net=/run/netns/${namespaceOf(server)}`];
}

function neighbour(source: number, action: string, target: number): string[] {
  const where = source === clientNode ? [] : ['-n', namespaceOf(source)];
  const device = source === clientNode ? 'bridge0' : 'eth0';
  return [...where, 'neigh', action, hostOf(target), 'dev', device];
}
