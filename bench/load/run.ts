// One load: all clients connect, warm up, and then the measurement begins.
//
//   free clients ──as many requests as are due──▶ under way ──all replies──▶ free clients
//
// Each phase ends when all its requests are answered, so nothing of the warm-up is counted.

import { setTimeout as sleep } from 'node:timers/promises';
import { Failure } from '../../cluster-scripts/failure.js';
import { Client, type Shared } from './client.js';
import { ClusterNodes, type Nodes, oneNode } from './nodes.js';
import type { LoadOptions } from './options.js';
import { Pace, type PhaseSize } from './pace.js';
import { errorHint, type LoadResult, resultOf } from './result.js';
import { silentError, Tally } from './tally.js';
import { Traffic } from './traffic.js';

/** A server can queue this many connections before it accepts them: Node's backlog is 511. */
const connectionsAtOnce = 500;
const lookMs = 20;
const tickMs = 1;
/** A server that is silent for longer is given up. */
const silenceMsMax = 30_000;
/** When all of the first replies are errors, the load is given up. */
const repliesToJudge = 1000;
const silenceText = `the server has not answered for ${silenceMsMax / 1000} s`;

/**
 * Resolves when the load is over, at the latest soon after `ended` is aborted. Throws `Failure`
 * when the server refuses the clients, answers only with errors, or does not answer.
 */
export async function runLoad(options: LoadOptions, ended?: AbortSignal): Promise<LoadResult> {
  const run = await Run.start(options);
  try {
    const { requests, seconds, warmUpSeconds, ratePerSecond } = options;
    if (warmUpSeconds > 0) {
      const endless = { requests: Number.POSITIVE_INFINITY, seconds: warmUpSeconds, ratePerSecond };
      const { errors } = await run.phase(endless, ended);
      if (silentError in errors) throw new Failure(silenceText);
    }
    return await run.phase({ requests, seconds, ratePerSecond }, ended);
  } finally {
    run.close();
  }
}

/** Connected clients, for one phase after another. */
export class Run implements Shared {
  readonly traffic: Traffic;
  readonly nodes: Nodes;
  readonly pipeline: number;
  readonly greetings: readonly (readonly string[])[];
  pace!: Pace;
  tally!: Tally;
  readonly #clients: readonly Client[];
  /** A ring: the client that has been free for longest is next. */
  readonly #free: Client[];
  #firstFree = 0;
  #freeCount: number;

  static async start(options: LoadOptions): Promise<Run> {
    const { host, port, tls, isCluster } = options;
    let run: Run | undefined;
    try {
      const address = { host, port, tls };
      const nodes = isCluster
        ? await ClusterNodes.at(address, loginOf(options), () => run?.onMapChanged())
        : oneNode(address);
      run = new Run(options, nodes);
      await run.#open();
      return run;
    } catch (cause) {
      run?.close();
      throw new Failure(`${host}:${port}: ${refusalText(cause as Error)}`, { cause });
    }
  }

  private constructor(options: LoadOptions, nodes: Nodes) {
    this.traffic = new Traffic(options);
    this.nodes = nodes;
    this.pipeline = options.pipeline;
    this.greetings = greetingsOf(options);
    this.#clients = Array.from({ length: options.clients }, () => new Client(this));
    this.#free = [...this.#clients];
    this.#freeCount = this.#free.length;
  }

  async #open(): Promise<void> {
    for (let from = 0; from < this.#clients.length; from += connectionsAtOnce) {
      const some = this.#clients.slice(from, from + connectionsAtOnce);
      await Promise.all(some.map((client) => client.open()));
    }
  }

  close(): void {
    this.nodes.close();
    for (const client of this.#clients) client.close();
  }

  onMapChanged(): void {
    for (const client of this.#clients) client.onMapChanged();
  }

  /** All clients are free at the beginning and at the end. */
  async phase(size: PhaseSize, ended?: AbortSignal): Promise<LoadResult> {
    const processorBefore = process.cpuUsage();
    const beganMs = performance.now();
    this.pace = new Pace(size, beganMs);
    this.tally = new Tally(this.traffic.commands, beganMs);
    const ticks = this.pace.hasRate
      ? setInterval(() => this.#send(performance.now()), tickMs)
      : undefined;
    try {
      for (;;) {
        const nowMs = performance.now();
        if (ended?.aborted) this.pace.end(nowMs);
        this.#send(nowMs);
        if (this.#freeCount === this.#clients.length && this.pace.isOver(nowMs)) break;
        if (this.#isSilent(nowMs)) {
          for (const client of this.#clients) client.giveUp(nowMs);
          break;
        }
        this.#assertUseful(repliesToJudge);
        await sleep(lookMs);
      }
    } finally {
      clearInterval(ticks);
    }
    this.#assertUseful(1);
    if (this.tally.replies === 0 && this.tally.errors.size === 0) {
      throw new Failure('the load was ended before anything was measured');
    }
    const { user, system } = process.cpuUsage(processorBefore);
    return resultOf(this.tally, this.pace, (user + system) / 1e6);
  }

  onFree(client: Client, nowMs: number): void {
    this.#free[(this.#firstFree + this.#freeCount) % this.#free.length] = client;
    this.#freeCount += 1;
    this.#send(nowMs);
  }

  /** Sends the requests that are due, spread over the free clients. */
  #send(nowMs: number): void {
    const { pace, pipeline } = this;
    let due = pace.due(nowMs);
    while (due > 0 && this.#freeCount > 0) {
      const each = pace.hasRate ? Math.ceil(due / this.#freeCount) : due;
      const count = Math.min(pipeline, each);
      const client = this.#free[this.#firstFree]!;
      this.#firstFree = (this.#firstFree + 1) % this.#free.length;
      this.#freeCount -= 1;
      client.send(count, nowMs);
      due -= count;
    }
    pace.isBehind = due > 0;
  }

  #isSilent(nowMs: number): boolean {
    const isWaiting = this.#freeCount < this.#clients.length;
    return isWaiting && nowMs - this.tally.lastReplyMs > silenceMsMax;
  }

  /** Throws when there were at least `least` replies, and all of them were errors. */
  #assertUseful(least: number): void {
    const { replies, errorReplies, firstError } = this.tally;
    if (replies < least || errorReplies < replies) return;
    const hint = errorHint(firstError!.split(' ', 1)[0]!);
    throw new Failure(`every reply is an error: ${firstError}${hint}`);
  }
}

/**
 * With PING at the end: a reply shows that the server has accepted the connection, and not only the
 * kernel.
 */
function greetingsOf(options: LoadOptions): string[][] {
  const login = loginOf(options);
  return [...(login ? [login] : []), ...(options.isReadonly ? [['READONLY']] : []), ['PING']];
}

/** The command that logs in, if one is needed. A user with `nopass` takes the empty password. */
function loginOf({ user, password }: LoadOptions): string[] | undefined {
  if (user) return ['AUTH', user, password ?? ''];
  return password ? ['AUTH', password] : undefined;
}

/** Why clients cannot connect, and what to do. */
function refusalText(error: Error): string {
  const { code } = error as NodeJS.ErrnoException;
  if (code === 'ECONNREFUSED') return 'no server listens there';
  if (code === 'EMFILE') return 'too many clients for the limit of open files: raise `ulimit -n`';
  if (error.message.startsWith('NOAUTH')) {
    return 'the server wants a password: give it in the variable REDISCLI_AUTH';
  }
  return error.message;
}
