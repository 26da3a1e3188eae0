// Checks snapshots in a thread of their own, one at a time. SQLite's check is a single statement
// that reads the whole file, so it would block the event loop, or the write-backs of all replicas
// in the disk thread.

import { Worker } from 'node:worker_threads';

export interface CheckRequest {
  readonly directory: string;
  /** The check of a large database should leave the processors to commands. */
  readonly mayBeSlow: boolean;
}

export interface CheckResult {
  readonly damage?: string | undefined;
  /** Why the snapshot could not be checked. */
  readonly failure?: string;
  /** The failure is that a newer release wrote it. It has passed SQLite's own check. */
  readonly isNewer?: true;
}

/** An idle thread exits after this long, to free its memory. */
const idleMs = 5000;

class CheckThread {
  readonly #worker = new Worker(new URL('./check-worker.js', import.meta.url), {
    // The buffers of the rows that it has read are freed only when this is full.
    resourceLimits: { maxYoungGenerationSizeMb: 2 },
  });
  readonly #waiting: ((result: CheckResult) => void)[] = [];
  #idleTimer: NodeJS.Timeout | undefined;
  isUsable = true;

  constructor() {
    this.#worker.on('message', (result: CheckResult) => this.#onResult(result));
    this.#worker.on('error', ({ message }) => this.#end(message));
    this.#worker.on('exit', (code) => this.#end(`the thread exited with code ${code}`));
  }

  check(request: CheckRequest): Promise<CheckResult> {
    clearTimeout(this.#idleTimer);
    this.#worker.ref();
    this.#worker.postMessage(request);
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  #onResult(result: CheckResult): void {
    this.#waiting.shift()?.(result);
    if (this.#waiting.length > 0) return;
    this.#worker.unref();
    this.#idleTimer = setTimeout(() => {
      this.isUsable = false;
      void this.#worker.terminate();
    }, idleMs).unref();
  }

  #end(failure: string): void {
    this.isUsable = false;
    for (const resolve of this.#waiting.splice(0)) resolve({ failure });
  }
}

let thread: CheckThread | undefined;

/** Checks the database in the directory of a snapshot. Never rejects. */
export async function checkInThread(directory: string, mayBeSlow = false): Promise<CheckResult> {
  try {
    if (thread?.isUsable !== true) thread = new CheckThread();
    return await thread.check({ directory, mayBeSlow });
  } catch (error) {
    return { failure: (error as Error).message };
  }
}
