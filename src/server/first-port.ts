// The port of a server's first replica, base port + 1, is what cluster clients are given as an
// address. Replicas come and go, and new ones may have other ports. While none has this one,
// another replica of the server answers there as well, and so clients learn where the slots are.

import type { Logger } from '../group/index.js';
import type { Replica } from './replica/replica.js';

type Listening = Pick<Replica, 'listenAlso'>;

export class FirstPort {
  readonly #port: number;
  readonly #log: Pick<Logger, 'info' | 'warn'>;
  #standIn: { readonly replica: Listening; readonly end: () => void } | undefined;

  constructor(basePort: number, log: Pick<Logger, 'info' | 'warn'>) {
    this.#port = basePort + 1;
    this.#log = log;
  }

  /** A replica is about to listen on `port`. */
  giveBack(port: number): void {
    if (port !== this.#port) return;
    this.#standIn?.end();
    this.#standIn = undefined;
  }

  /** `ports`: those that belong to replicas of the server, whether they run or not. */
  async keep(ports: readonly number[], running: readonly Listening[]): Promise<void> {
    if (this.#standIn !== undefined && running.includes(this.#standIn.replica)) return;
    this.#standIn = undefined;
    const [replica] = running;
    if (replica === undefined || ports.includes(this.#port)) return;
    const port = this.#port;
    try {
      this.#standIn = { replica, end: await replica.listenAlso(port) };
      this.#log.info({ port }, 'no replica has the first port now: another one answers there');
    } catch (error) {
      const { message: reason } = error as Error;
      this.#log.warn({ port, reason }, 'no replica answers cluster clients at the first port');
    }
  }
}
