// The targets of requests: one address, or the leaders of a cluster with their slots.
//
// CLUSTER SLOTS names the leaders. It is sent again when a leader redirects a request, and while
// one cannot be reached, until its slots have another.

import { setTimeout as sleep } from 'node:timers/promises';
import { keySlot, slotCount } from '../../sqlite-sm/internal.js';
import { AdminClient } from '../../src/client/index.js';
import { type Command, digits } from './commands.js';
import type { Address } from './connection.js';
import { writeNumber } from './request-writer.js';

export interface Nodes {
  /** Present and former leaders. The connections of a client have the same numbers. */
  readonly addresses: readonly Address[];
  /** Number of the node that a request belongs to. */
  nodeOf(command: Command, key: number): number;
  /**
   * A node has answered MOVED; `text` is the whole reply. False when redirections are not
   * supported.
   */
  onMoved(text: string): boolean;
  /** A node cannot be reached. */
  onUnreachable(): void;
  close(): void;
}

/** One server for all requests. Redirections are errors. */
export function oneNode(address: Address): Nodes {
  return {
    addresses: [address],
    nodeOf: () => 0,
    onMoved: () => false,
    onUnreachable: () => undefined,
    close: () => undefined,
  };
}

const answerTimeoutMs = 2000;
const askAgainMs = 200;

type SlotsReply = readonly [number, number, readonly [string | null, number]][];

export class ClusterNodes implements Nodes {
  readonly addresses: Address[] = [];
  /** The address that was given. It need not be a leader. */
  readonly #known: Address;
  readonly #login: readonly string[] | undefined;
  readonly #onChange: () => void;
  readonly #owners = new Uint16Array(slotCount);
  /** By prefix, with space for the number. */
  readonly #names = new Map<string, Uint8Array>();
  #isAsking = false;
  #isOver = false;

  /**
   * `login` is the command AUTH. `onChange` is called when slots have a new leader. Rejects when
   * `address` is not a node of a cluster.
   */
  static async at(
    address: Address,
    login: readonly string[] | undefined,
    onChange: () => void,
  ): Promise<ClusterNodes> {
    const nodes = new ClusterNodes(address, login, onChange);
    await nodes.#ask(address);
    if (nodes.addresses.length === 0) throw new Error('no node has any slots');
    return nodes;
  }

  private constructor(
    address: Address,
    login: readonly string[] | undefined,
    onChange: () => void,
  ) {
    this.#known = address;
    this.#login = login;
    this.#onChange = onChange;
  }

  nodeOf({ keyPrefix }: Command, key: number): number {
    if (keyPrefix === undefined) return this.#owners[0]!;
    let name = this.#names.get(keyPrefix);
    if (name === undefined) {
      name = new Uint8Array(keyPrefix.length + digits);
      Buffer.from(name.buffer).write(keyPrefix, 'latin1');
      this.#names.set(keyPrefix, name);
    }
    writeNumber(name, keyPrefix.length, key);
    return this.#owners[keySlot(name)]!;
  }

  /** `MOVED slot host:port` */
  onMoved(text: string): boolean {
    const [, slot, host, port] = /^MOVED (\d+) (.*):(\d+)$/.exec(text) ?? [];
    if (port === undefined) return false;
    this.#owners[Number(slot)] = this.#numberOf({ host: host!, port: Number(port) });
    this.#askAgain();
    return true;
  }

  onUnreachable(): void {
    this.#askAgain();
  }

  close(): void {
    this.#isOver = true;
  }

  #numberOf(address: Address): number {
    const { host, port } = address;
    const known = this.addresses.findIndex((one) => one.host === host && one.port === port);
    return known >= 0 ? known : this.addresses.push({ host, port, tls: this.#known.tls }) - 1;
  }

  /** Asks one node after another until one answers. */
  async #askAgain(): Promise<void> {
    if (this.#isAsking) return;
    this.#isAsking = true;
    await sleep(askAgainMs);
    for (const address of [...this.addresses, this.#known]) {
      if (this.#isOver) return;
      const hasAnswered = await this.#ask(address).then(
        () => true,
        () => false,
      );
      if (hasAnswered) break;
    }
    this.#isAsking = false;
    if (!this.#isOver) this.#onChange();
  }

  async #ask(address: Address): Promise<void> {
    const client = new AdminClient(address, answerTimeoutMs);
    try {
      if (this.#login !== undefined) await client.command(...this.#login);
      const ranges = (await client.command('CLUSTER', 'SLOTS')) as SlotsReply;
      for (const [first, last, [host, port]] of ranges) {
        // A node that does not know its own name returns an empty one.
        const owner = this.#numberOf({ host: host || address.host, port });
        this.#owners.fill(owner, first, last + 1);
      }
    } finally {
      client.close();
    }
  }
}
