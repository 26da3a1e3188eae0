// A client that increments counters, and follows them in a change feed. Every increment must appear
// there exactly once and in order, whether or not the client has heard of it.

import assert from 'node:assert/strict';
import { randomInteger, seededRandom } from '../faults/seeded-random.js';
import { pause, within } from '../interop/eventually.js';
import type { RespConnection } from '../interop/resp-connection.js';
import { type ChaosCluster, healMsMax } from './chaos-cluster.js';
import {
  openConnection,
  password,
  pipelineWithin,
  throwUnlessUnreachable,
} from './chaos-server.js';
import { drawOf } from './drawing.js';
import { basePortGroup } from './layout.js';

const stream = 'changes';
const keys = Array.from({ length: 20 }, (_, at) => `fed:${at}`);
const pauseMs = 40;
const answerMsMax = 8_000;

/** The counters as the events describe them. */
export class Mirror {
  readonly values = new Map<string, number>();
  sequence = 0;

  /** Returns what is wrong with the event. */
  apply(fields: readonly string[]): string | undefined {
    const field = (name: string) => fields.find((_, at) => at % 2 === 1 && fields[at - 1] === name);
    const key = field('key') ?? '';
    const [sequence, known] = [this.sequence, this.values.get(key) ?? 0];
    this.sequence = Number(field('seq'));
    this.values.set(key, Number(field('new')));
    const follows = Number(field('old') ?? 0) === known && Number(field('new')) === known + 1;
    if (follows && this.sequence === sequence + 1) return undefined;
    return `after event ${sequence} and ${key} = ${known}, the feed has ${fields.join(' ')}`;
  }
}

export class FeedReader {
  completed = 0;
  readonly #cluster: ChaosCluster;
  readonly #random: () => number;
  readonly #onFinding: (words: string) => void;
  readonly #mirror = new Mirror();
  readonly #acknowledged = new Map<string, number>();
  #lastId = '0-0';
  #connection: RespConnection | undefined;
  #isStopped = false;
  #running: Promise<void> | undefined;

  constructor(cluster: ChaosCluster, seed: number, onFinding: (words: string) => void) {
    this.#cluster = cluster;
    this.#random = seededRandom(seed * 61);
    this.#onFinding = onFinding;
  }

  get summary(): string {
    return `change feed: ${this.#mirror.sequence} events for ${this.completed} acknowledged writes`;
  }

  /** Before the first fault. */
  async open(): Promise<void> {
    const create = `HOLT FEED CREATE ${stream} PREFIX fed: VALUES BOTH`.split(' ');
    await within(healMsMax, 'the feed is created', async () => {
      const answer = String(await this.#cluster.servers[0]!.call(basePortGroup, ...create));
      assert(answer === 'OK' || /exists/.test(answer), answer);
      return true;
    });
  }

  start(): void {
    this.#isStopped = false;
    this.#running = (async () => {
      while (!this.#isStopped) {
        await this.#step(randomInteger(this.#random, 1, 6));
        await pause(pauseMs);
      }
    })();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
    this.#disconnect();
  }

  /** While it is stopped. `read` gives what all replicas agree on. */
  async audit(read: (keys: readonly string[]) => Promise<ReadonlyMap<string, string>>) {
    await within(healMsMax, 'the feed has delivered all changes', async () => {
      await this.#step(0);
      const contents = await read(keys);
      for (const key of keys) {
        const value = Number(contents.get(key) ?? 0);
        assert(value >= (this.#acknowledged.get(key) ?? 0), `${key} has fallen to ${value}`);
        assert.equal(this.#mirror.values.get(key) ?? 0, value, `${key} is ${value}`);
      }
      return true;
    }).catch(({ message, cause }) => this.#onFinding(`${message}: ${cause}`));
    this.#disconnect();
  }

  async #step(writeCount: number): Promise<void> {
    const address = drawOf(this.#cluster.addressesFor('plain'), this.#random);
    this.#connection ??= await openConnection(address);
    if (this.#connection === undefined) return;
    const written = Array.from({ length: writeCount }, () => drawOf(keys, this.#random));
    const replies = await pipelineWithin(answerMsMax, this.#connection, [
      ['AUTH', password],
      ['XTRIM', stream, 'MINID', this.#lastId],
      ['XRANGE', stream, `(${this.#lastId}`, '+', 'COUNT', '1000'],
      ...written.map((key) => ['INCR', key]),
    ]).catch(throwUnlessUnreachable);
    const [, , entries, ...counts] = replies ?? [];
    for (const [at, count] of counts.entries()) {
      if (typeof count !== 'number') continue;
      this.#acknowledged.set(written[at]!, count);
      this.completed += 1;
    }
    if (!Array.isArray(entries)) return this.#disconnect();
    for (const [id, fields] of entries as [string, string[]][]) {
      this.#lastId = id;
      const fault = this.#mirror.apply(fields);
      if (fault !== undefined) this.#onFinding(fault);
    }
  }

  #disconnect(): void {
    this.#connection?.close();
    this.#connection = undefined;
  }
}
