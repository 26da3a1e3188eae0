// One round: a new cluster, clients at a host that does not lead, and a fault.
//
//   warm-up ├─ rate before ─┤ fault ├──── afterSeconds ────┼─ rate afterwards ─┤

import { setTimeout as sleep } from 'node:timers/promises';
import type { Fault } from './faults.js';
import type { Hosts } from './hosts.js';
import type { Client, Store } from './store.js';

export interface Outcome {
  /** The longest time between two successful writes of one client. */
  readonly pauseMs: number;
  readonly rateBefore: number;
  readonly rateAfter: number;
  readonly errors: number;
  readonly leaderChanges: number;
}

const clientCount = 50;
const keysOfClient = 100;
const value = 'v'.repeat(64);
const rateMs = 1500;
const retryMs = 10;

export async function runRound(hosts: Hosts, store: Store, fault: Fault): Promise<Outcome> {
  const leader = await store.start(hosts.all);
  const others = hosts.all.filter((host) => host !== leader);
  // One of the two will lead next, which saves its clients a hop.
  const contact = others[Math.floor(Math.random() * others.length)]!;
  const load = new Load(Array.from({ length: clientCount }, () => store.connect(contact, others)));
  try {
    await sleep(1000 * fault.warmUpSeconds);
    const termsBefore = await store.terms(contact);
    const rateBefore = await load.rate();
    load.forget();
    await fault.begin(leader, hosts, store, contact);
    await sleep(1000 * fault.afterSeconds);
    const rateAfter = await load.rate();
    const { pauseMs, errors } = load;
    const leaderChanges = (await store.terms(contact)) - termsBefore;
    return { pauseMs, rateBefore, rateAfter, errors, leaderChanges };
  } finally {
    load.stop();
    await hosts.reset();
  }
}

class Load {
  errors = 0;
  readonly #clients: readonly Client[];
  /** By client: when its last write succeeded. */
  readonly #writtenMs: number[];
  #writes = 0;
  #pauseMs = 0;
  #isStopped = false;

  constructor(clients: readonly Client[]) {
    this.#clients = clients;
    this.#writtenMs = clients.map(() => performance.now());
    for (const [at, client] of clients.entries()) void this.#write(client, at);
  }

  /** A client that still waits counts too. */
  get pauseMs(): number {
    return Math.max(this.#pauseMs, performance.now() - Math.min(...this.#writtenMs));
  }

  forget(): void {
    this.#pauseMs = 0;
    this.errors = 0;
  }

  async rate(): Promise<number> {
    const [writes, beganMs] = [this.#writes, performance.now()];
    await sleep(rateMs);
    return (1000 * (this.#writes - writes)) / (performance.now() - beganMs);
  }

  stop(): void {
    this.#isStopped = true;
    for (const client of this.#clients) client.close();
  }

  async #write(client: Client, at: number): Promise<void> {
    for (let count = 0; !this.#isStopped; count += 1) {
      try {
        await client.write(`key:${at}:${count % keysOfClient}`, value);
      } catch {
        this.errors += 1;
        await sleep(retryMs);
        continue;
      }
      const nowMs = performance.now();
      this.#pauseMs = Math.max(this.#pauseMs, nowMs - this.#writtenMs[at]!);
      this.#writtenMs[at] = nowMs;
      this.#writes += 1;
    }
  }
}
