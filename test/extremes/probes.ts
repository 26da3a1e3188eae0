// Other clients, one at each port: they go on getting answers, whatever somebody else sends.

import { pause } from '../interop/eventually.js';
import { RespConnection } from '../interop/resp-connection.js';
import { tags } from './commands.js';
import type { FairClock } from './fair-clock.js';

const everyMs = 50;
const briefMs = 300;

class Probe {
  readonly port: number;
  readonly #isBase: boolean;
  readonly #clock: FairClock;
  #connection: RespConnection | undefined;
  /** Undefined: it has its answer. */
  #sinceMs: number | undefined;
  #longestMs = 0;
  /** Of the tag whose group is asked next. */
  #place = 0;
  #isStopped = false;
  readonly #done: Promise<void>;

  constructor(port: number, isBase: boolean, clock: FairClock) {
    this.port = port;
    this.#isBase = isBase;
    this.#clock = clock;
    this.#done = this.#run();
  }

  /** Since `takeLongest` was called last, with the answer that is still missing. */
  get longestMs(): number {
    return Math.max(this.#longestMs, this.waitingMs);
  }

  /** For how long it has been waiting. */
  get waitingMs(): number {
    const { nowMs } = this.#clock;
    return nowMs - (this.#sinceMs ?? nowMs);
  }

  forget(): void {
    this.#longestMs = 0;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#done;
  }

  async #run(): Promise<void> {
    while (!this.#isStopped) {
      this.#sinceMs = this.#clock.nowMs;
      // Asked again until it succeeds: a client waits for so long.
      while (!(await this.#ask()) && !this.#isStopped) await pause(everyMs);
      this.#onServed();
      this.#sinceMs = undefined;
      await pause(everyMs);
    }
    this.#connection?.close();
  }

  #onServed(): void {
    this.#longestMs = this.longestMs;
    this.#sinceMs = this.#clock.nowMs;
  }

  async #ask(): Promise<boolean> {
    try {
      if (this.#connection === undefined || this.#connection.isClosed) {
        this.#connection = await RespConnection.open(this.port);
        await this.#connection.call('READONLY');
      }
      const connection = this.#connection;
      // At a replica: whatever it says of a key, also that others have it.
      if (!this.#isBase) {
        const answer = String(await connection.call('GET', `${tags[0]}probe`));
        return !/^-(?:CLUSTERDOWN|LOADING)/.test(answer);
      }
      for (; this.#place < tags.length; this.#place += 1) {
        if ((await connection.call('SET', `${tags[this.#place]}probe`, 'x')) !== 'OK') return false;
        this.#onServed();
      }
      this.#place = 0;
      return true;
    } catch {
      return false;
    }
  }
}

export class Probes {
  readonly #probes: readonly Probe[];

  constructor(basePorts: readonly number[], replicaPorts: readonly number[], clock: FairClock) {
    this.#probes = [
      ...basePorts.map((port) => new Probe(port, true, clock)),
      ...replicaPorts.map((port) => new Probe(port, false, clock)),
    ];
  }

  /** Resolves when no client has been waiting for long. */
  async served(): Promise<void> {
    while (this.#probes.some(({ waitingMs }) => waitingMs > briefMs)) await pause(everyMs);
  }

  /** The port whose client has waited longest since the last call, and for how long. */
  takeLongest(): { readonly port: number; readonly ms: number } {
    const [first] = this.#probes
      .map((probe) => ({ port: probe.port, ms: probe.longestMs }))
      .sort((a, b) => b.ms - a.ms);
    for (const probe of this.#probes) probe.forget();
    return first!;
  }

  async stop(): Promise<void> {
    await Promise.all(this.#probes.map((probe) => probe.stop()));
  }
}
