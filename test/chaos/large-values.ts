// A plain client that overwrites a set of 4 KiB values in turn, so that faults meet large
// write-backs and snapshots. After each round every replica must have each value whole, and either
// the last one that was acknowledged or one whose outcome is unknown.

import { createHash } from 'node:crypto';
import { randomInteger, seededRandom } from '../faults/seeded-random.js';
import { pause } from '../interop/eventually.js';
import type { RespConnection } from '../interop/resp-connection.js';
import {
  openConnection,
  password,
  pipelineWithin,
  throwUnlessUnreachable,
} from './chaos-server.js';

export interface LargeValuesOptions {
  readonly mebibytes: number;
  /** Between two writes of `keysAtOnce` values. */
  readonly pauseMs: number;
  readonly seed: number;
  readonly addresses: () => readonly string[];
  readonly onFinding: (words: string) => void;
}

const valueBytes = 4096;
const keysAtOnce = 64;
const answerMsMax = 8_000;
/** These certainly had no effect. */
const refusal = /^-(?:CLUSTERDOWN|MISCONF|OOM|LOADING|TRYAGAIN|NOAUTH)/;

/** The values that a key may have, by the numbers of the writes. */
export class History {
  /** 0: the key does not exist. */
  #acknowledged = 0;
  /** A write that was given up may take effect after a later one. */
  readonly #uncertain = new Set<number>();

  onReply(write: number, reply: unknown): void {
    if (reply === 'OK') this.#acknowledged = write;
    else if (!refusal.test(String(reply))) this.#uncertain.add(write);
  }

  faultOf(value: string | undefined): string | undefined {
    const write = value === undefined ? 0 : Number.parseInt(value, 10);
    if (value !== undefined && value !== valueOfWrite(write)) return 'is damaged';
    if (write === this.#acknowledged || this.#uncertain.has(write)) return undefined;
    return `has write ${write}, but write ${this.#acknowledged} was acknowledged last`;
  }
}

export function valueOfWrite(write: number): string {
  return `${write}:`.padEnd(valueBytes, createHash('sha256').update(`${write}`).digest('hex'));
}

export class LargeValues {
  /** Acknowledged writes. */
  completed = 0;
  readonly #options: LargeValuesOptions;
  readonly #random: () => number;
  readonly #histories: readonly History[];
  #writeCount = 0;
  #connection: RespConnection | undefined;
  #isStopped = false;
  #running: Promise<void> | undefined;

  constructor(options: LargeValuesOptions) {
    this.#options = options;
    this.#random = seededRandom(options.seed * 59);
    const length = (options.mebibytes * 1024 ** 2) / valueBytes;
    this.#histories = Array.from({ length }, () => new History());
  }

  get summary(): string {
    return `large values: ${this.completed} of ${this.#writeCount} writes acknowledged`;
  }

  get keys(): readonly string[] {
    return this.#histories.map((_, at) => keyAt(at));
  }

  start(): void {
    this.#isStopped = false;
    this.#running = this.#run();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
    this.#disconnect();
  }

  /** While it is stopped. `read` gives what all replicas agree on. */
  async audit(
    read: (keys: readonly string[]) => Promise<ReadonlyMap<string, string>>,
  ): Promise<void> {
    const contents = await read(this.keys);
    for (const [at, history] of this.#histories.entries()) {
      const fault = history.faultOf(contents.get(keyAt(at)));
      if (fault !== undefined) this.#options.onFinding(`${keyAt(at)} ${fault}`);
    }
  }

  async #run(): Promise<void> {
    while (!this.#isStopped) {
      await pause(this.#options.pauseMs);
      const addresses = this.#options.addresses();
      const address = addresses[randomInteger(this.#random, 0, addresses.length - 1)]!;
      this.#connection ??= await openConnection(address);
      if (this.#connection !== undefined) await this.#write(this.#connection);
    }
  }

  async #write(connection: RespConnection): Promise<void> {
    const writes = Array.from({ length: keysAtOnce }, () => ++this.#writeCount);
    const placeOf = (write: number): number => write % this.#histories.length;
    const sets = writes.map((write) => ['SET', keyAt(placeOf(write)), valueOfWrite(write)]);
    const replies = await pipelineWithin(answerMsMax, connection, [
      ['AUTH', password],
      ...sets,
    ]).catch(throwUnlessUnreachable);
    for (const [at, write] of writes.entries()) {
      this.#histories[placeOf(write)]!.onReply(write, replies?.[at + 1]);
    }
    const acknowledged = replies?.slice(1).filter((reply) => reply === 'OK').length ?? 0;
    this.completed += acknowledged;
    if (acknowledged < writes.length) this.#disconnect();
  }

  #disconnect(): void {
    this.#connection?.close();
    this.#connection = undefined;
  }
}

function keyAt(place: number): string {
  return `large:${place}`;
}
