// A client that insists: it follows redirections and tries again what was certainly refused, and
// keeps account of every answer. It never sends a command again whose outcome it does not know, so
// what it calls `acknowledged` happened exactly once, `unknown` at most once.

import assert from 'node:assert/strict';
import calculateSlot from 'cluster-key-slot';
import type { ClusterUnderTest, ServerUnderTest } from './cluster-under-test.js';
import { eventually, pause } from './eventually.js';
import { ConnectionLost, RespConnection } from './resp-connection.js';

export type Outcome = 'acknowledged' | 'unknown';

/** Errors that say "never": the command may be sent again. */
const definiteRefusals = ['MOVED', 'CLUSTERDOWN', 'LOADING', 'TRYAGAIN'];
const retryPauseMs = 10;

export interface InsistentOptions {
  /** An answer that takes longer is taken for none, as by most clients. */
  readonly answerDeadlineMs?: number;
  /** The one that all its keys belong to, whose replicas it is connected to. */
  readonly group?: number;
  /** As a plain client at proxies instead: its keys may be of any group. */
  readonly isPlain?: boolean;
}

type Words = readonly (string | number | Buffer)[];

interface Target {
  readonly address: string;
  connect(): Promise<RespConnection>;
}

export class InsistentClient {
  readonly #targets: () => readonly Target[];
  readonly #answerDeadlineMs: number;
  #connection: RespConnection | undefined;
  #nextServer = 0;
  #isClosed = false;
  /**
   * Error answers by their first word, and `lost` for connections lost with a command under way.
   */
  readonly errors = new Map<string, number>();

  constructor(cluster: ClusterUnderTest, options: InsistentOptions = {}) {
    const { group = 1, isPlain = false, answerDeadlineMs = 10_000 } = options;
    this.#targets = () =>
      cluster.servers.map((server) => (isPlain ? proxy(server) : server.replica(group)));
    this.#answerDeadlineMs = answerDeadlineMs;
  }

  async write(...args: Words): Promise<Outcome> {
    return (await this.ask(args)) === undefined ? 'unknown' : 'acknowledged';
  }

  /**
   * Sends the commands at once: one, or those from MULTI to EXEC. The answer to the last;
   * `undefined` when their outcome is unknown. Throws on an answer that no command of the load
   * should ever get, and once it is closed.
   */
  async ask(...commands: readonly Words[]): Promise<unknown> {
    for (;;) {
      if (this.#isClosed) throw new Error('The client was closed');
      const connection = await this.#connected();
      if (connection === undefined) {
        await pause(retryPauseMs);
        continue;
      }
      const answers = await this.#ask(connection, commands);
      if (answers === undefined) return undefined;
      // What is refused before EXEC has that refused, too.
      const refusal = answers.find(isError);
      if (refusal === undefined) return answers.at(-1);
      const code = refusal.slice(1).split(' ', 1)[0]!;
      this.#count(code);
      if (code === 'UNCERTAIN') return undefined;
      if (!definiteRefusals.includes(code)) throw new Error(`Unexpected answer: ${refusal}`);
      if (code === 'MOVED') this.#turnTo(refusal);
      // It may be no member any more, and will never know of a leader.
      if (code === 'CLUSTERDOWN') this.#turnToNext();
      await pause(retryPauseMs);
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#connection?.close();
  }

  /** Undefined when the connection was lost, or given up, with the commands under way. */
  async #ask(
    connection: RespConnection,
    commands: readonly Words[],
  ): Promise<unknown[] | undefined> {
    const timer = setTimeout(() => {
      connection.close();
      this.#nextServer += 1;
    }, this.#answerDeadlineMs);
    try {
      return await connection.pipeline(commands);
    } catch (error) {
      if (!(error instanceof ConnectionLost)) throw error;
      this.#count('lost');
      this.#connection = undefined;
      return undefined;
    } finally {
      clearTimeout(timer);
    }
  }

  async #connected(): Promise<RespConnection | undefined> {
    if (this.#connection !== undefined && !this.#connection.isClosed) return this.#connection;
    const targets = this.#targets();
    try {
      this.#connection = await targets[this.#nextServer % targets.length]!.connect();
      return this.#connection;
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (code !== 'ECONNREFUSED' && code !== 'ECONNRESET') throw error;
      this.#nextServer += 1;
      return undefined;
    }
  }

  #turnTo(moved: string): void {
    const target = this.#targets().findIndex(({ address }) => moved.endsWith(` ${address}`));
    if (target === -1) throw new Error(`Sent to nobody: ${moved}`);
    this.#nextServer = target;
    this.#connection?.close();
    this.#connection = undefined;
  }

  #turnToNext(): void {
    this.#nextServer += 1;
    this.#connection?.close();
    this.#connection = undefined;
  }

  #count(code: string): void {
    this.errors.set(code, (this.errors.get(code) ?? 0) + 1);
  }
}

function isError(answer: unknown): answer is string {
  return typeof answer === 'string' && answer.startsWith('-');
}

function proxy({ basePort, baseAddress }: ServerUnderTest): Target {
  return { address: baseAddress, connect: () => RespConnection.open(basePort) };
}

export interface Write {
  readonly key: string;
  readonly value: string;
  readonly begunAtMs: number;
  readonly outcome: Outcome;
}

/** Clients that write keys of their own, each once, one after another, until they are stopped. */
export class WriteLoad {
  readonly writes: Write[] = [];
  readonly #cluster: ClusterUnderTest;
  readonly #group: number;
  readonly #clients: InsistentClient[];
  readonly #finished: Promise<unknown>;
  readonly #padding: string;
  readonly #prefix: string;
  #isStopping = false;

  constructor(
    cluster: ClusterUnderTest,
    options: {
      readonly clientCount?: number;
      /** Length of the values, about. */
      readonly valueBytes?: number;
    } & InsistentOptions = {},
  ) {
    const { clientCount = 8, valueBytes = 0, ...clientOptions } = options;
    this.#padding = '.'.repeat(valueBytes);
    const { group = 1 } = clientOptions;
    const groupCount = cluster.groups.length;
    this.#cluster = cluster;
    this.#group = group;
    this.#prefix = groupCount === 1 ? 'load' : `load:${hashTag(group, groupCount)}`;
    this.#clients = Array.from(
      { length: clientCount },
      () => new InsistentClient(cluster, clientOptions),
    );
    this.#finished = Promise.all(this.#clients.map((client, at) => this.#run(client, at)));
    // Who awaits `stop` hears of it; until then it is no unhandled rejection.
    this.#finished.catch(() => undefined);
  }

  /** How often each error was answered. */
  get errors(): ReadonlyMap<string, number> {
    const sums = new Map<string, number>();
    for (const client of this.#clients) {
      for (const [code, count] of client.errors) sums.set(code, (sums.get(code) ?? 0) + count);
    }
    return sums;
  }

  /** Waits until `count` writes that begin from now on are acknowledged. */
  async progresses(count = 150): Promise<void> {
    const sinceMs = performance.now();
    const from = this.writes.length;
    await eventually(`${count} more writes are acknowledged`, () => {
      const done = this.writes
        .slice(from)
        .filter(({ begunAtMs, outcome }) => begunAtMs >= sinceMs && outcome === 'acknowledged');
      return done.length >= count;
    });
  }

  /** For after-hooks: ends it in the middle of things. */
  abort(): void {
    this.#isStopping = true;
    for (const client of this.#clients) client.close();
  }

  /** Lets every client finish its last write. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    try {
      await this.#finished;
    } finally {
      for (const client of this.#clients) client.close();
    }
  }

  /** Lets every client finish its last write; fails when one that was acknowledged is not there. */
  async verify(): Promise<void> {
    await this.stop();
    const acknowledged = this.writes.filter(({ outcome }) => outcome === 'acknowledged');
    assert(acknowledged.length > 100, `only ${acknowledged.length} writes were acknowledged`);
    const connection = await (await this.#cluster.leaderOf(this.#group)).connect();
    try {
      const found = await connection.pipeline(acknowledged.map(({ key }) => ['GET', key]));
      const missing = acknowledged.filter(({ value }, at) => found[at] !== value);
      assert.deepEqual(missing, [], 'acknowledged, and not there');
    } finally {
      connection.close();
    }
  }

  async #run(client: InsistentClient, clientNumber: number): Promise<void> {
    for (let at = 0; !this.#isStopping; at += 1) {
      const key = `${this.#prefix}:${clientNumber}:${at}`;
      const value = `value of ${key}${this.#padding}`;
      const begunAtMs = performance.now();
      const outcome = await client.write('SET', key, value);
      this.writes.push({ key, value, begunAtMs, outcome });
    }
  }
}

/**
 * One whose slot belongs to `group` in a cluster that began with `groupCount`: each has an equal
 * share.
 */
export function hashTag(group: number, groupCount: number): string {
  const slotCount = 16_384;
  for (let at = 0; ; at += 1) {
    const share = calculateSlot(`${at}`) / (slotCount / groupCount);
    // The borders are rounded.
    if (Math.abs(share - (group - 0.5)) < 0.4) return `{${at}}`;
  }
}
