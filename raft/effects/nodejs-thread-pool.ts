// Shares Node's thread pool among log writes, other file operations and name lookups.
//
// The pool has a fixed size and a single queue, so slow operations could keep a log write waiting.
// Operations therefore wait here until a thread is free. Log writes go first, and a quarter of the
// threads is reserved for them. When log writes wait nevertheless while the event loop is idle, the
// disk is slow and the pool too small for the number of replicas: then extra threads take them.
// See docs/decisions/runtime.md#thread-pool.

import { performance } from 'node:perf_hooks';
import type { Done, Timers } from './effects.js';
import { nodeTimers } from './nodejs.js';
import { type DurableWrite, WriterThreads } from './nodejs-writer-threads.js';

/** Begins an operation in the pool, and calls `release` when it has ended. */
export type Operation = (release: () => void) => void;

export interface ThreadPoolOptions {
  readonly size: number;
  readonly timers: Pick<Timers, 'after'>;
  /** How long the event loop has waited for events since it started. */
  readonly idleMs: () => number;
  readonly writers: Pick<WriterThreads, 'hasIdle' | 'write' | 'grow'>;
}

interface WaitingWrite {
  readonly operation: Operation;
  readonly write: DurableWrite;
  readonly done: Done;
  readonly sinceIdleMs: number;
}

/** A write that has waited this long beside an idle event loop asks for an extra thread. */
const waitMsMax = 1;
const checkMs = 10;

export class ThreadPool {
  readonly #options: ThreadPoolOptions;
  readonly #running = { writes: 0, files: 0, lookups: 0 };
  readonly #writes: WaitingWrite[] = [];
  readonly #waiting = { files: [] as Operation[], lookups: [] as Operation[] };
  #isCheckDue = false;

  constructor(options: ThreadPoolOptions) {
    this.#options = options;
  }

  /** Runs `operation`, or has an extra thread make the same `write` and call `done`. */
  write(operation: Operation, write: DurableWrite, done: Done): void {
    if (this.#writes.length === 0 && this.#hasFreeThread) return this.#begin('writes', operation);
    this.#writes.push({ operation, write, done, sinceIdleMs: this.#options.idleMs() });
    this.dispatch();
    this.#checkLater();
  }

  run(kind: 'files' | 'lookups', operation: Operation): void {
    this.#waiting[kind].push(operation);
    this.dispatch();
  }

  /** Begins what may begin now. To be called when an extra thread has become idle. */
  dispatch(): void {
    const { size, writers } = this.#options;
    this.#growIfSlow();
    while (this.#writes.length > 0 && (this.#hasFreeThread || writers.hasIdle)) {
      const { operation, write, done } = this.#writes.shift()!;
      if (this.#hasFreeThread) this.#begin('writes', operation);
      else writers.write(write, done);
    }
    const { files, lookups } = this.#waiting;
    // The same limit as in libuv, where further lookups would wait without a thread.
    while (lookups.length > 0 && this.#hasUnreservedThread && this.#running.lookups < size / 2) {
      this.#begin('lookups', lookups.shift()!);
    }
    while (files.length > 0 && this.#hasUnreservedThread) this.#begin('files', files.shift()!);
  }

  get #hasFreeThread(): boolean {
    const { writes, files, lookups } = this.#running;
    return writes + files + lookups < this.#options.size;
  }

  /**
   * Running log writes do not count here, or a steady flow of them would starve the rest. In the
   * pool's own queue an operation waits only until one of them ends.
   */
  get #hasUnreservedThread(): boolean {
    const { files, lookups } = this.#running;
    return files + lookups < this.#options.size * 0.75;
  }

  #begin(kind: 'writes' | 'files' | 'lookups', operation: Operation): void {
    this.#running[kind] += 1;
    operation(() => {
      this.#running[kind] -= 1;
      this.dispatch();
    });
  }

  #growIfSlow(): void {
    const oldest = this.#writes[0];
    if (oldest === undefined) return;
    const { idleMs, writers } = this.#options;
    if (!writers.hasIdle && idleMs() - oldest.sinceIdleMs >= waitMsMax) writers.grow();
  }

  /** On a stalled disk no operation ends, so nothing else calls `dispatch`. */
  #checkLater(): void {
    if (this.#isCheckDue || this.#writes.length === 0) return;
    this.#isCheckDue = true;
    this.#options.timers.after(checkMs, () => {
      this.#isCheckDue = false;
      this.#growIfSlow();
      this.#checkLater();
    });
  }
}

let pool: ThreadPool | undefined;

/** The pool of this process. As in libuv, its size is read at the first use. */
export function nodeThreadPool(): ThreadPool {
  pool ??= new ThreadPool({
    size: Math.max(1, Number.parseInt(process.env.UV_THREADPOOL_SIZE ?? '4', 10) || 1),
    timers: nodeTimers,
    idleMs: () => performance.nodeTiming.idleTime,
    writers: new WriterThreads(() => pool?.dispatch()),
  });
  return pool;
}
