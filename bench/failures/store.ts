// What the benchmark needs of a store that it compares.

import { setTimeout as sleep } from 'node:timers/promises';
import { Failure } from '../../cluster-scripts/failure.js';
import type { Host } from './hosts.js';

export interface Client {
  /** Rejects if the write has failed or was given up. */
  write(key: string, value: string): Promise<unknown>;
  close(): void;
}

export interface Store {
  /** Starts a new cluster, and resolves with the host that leads once it has settled. */
  start(hosts: readonly Host[]): Promise<Host>;
  /** Starts the server of this host again. Only rows without a counterpart in etcd need it. */
  launch?(host: Host): void;
  /** A client that connects to this host first. */
  connect(host: Host, hosts: readonly Host[]): Client;
  /** How many elections and handovers there have been, as this host knows it. */
  terms(host: Host): Promise<number>;
}

const waitMsMax = 60_000;

/** Asks until there is an answer. Throws `Failure`. */
export async function until<T>(what: string, ask: () => Promise<T | undefined>): Promise<T> {
  for (const endMs = performance.now() + waitMsMax; performance.now() < endMs; await sleep(50)) {
    const answer = await ask().catch(() => undefined);
    if (answer !== undefined) return answer;
  }
  throw new Failure(`waited in vain until ${what}`);
}
