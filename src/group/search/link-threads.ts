// The threads that make the links of graphs. All replicas of a thread share them.

import { Worker } from 'node:worker_threads';
import type { LinkJob, LinkThreads } from '../../../sqlite-sm/internal.js';
import { ProcessCounter } from '../../threads/index.js';

type Done = (error?: unknown) => void;

/** An idle thread exits after this long, which also frees the graphs that it has seen. */
const idleMs = 5000;
/** The next job is there when a thread has finished one. */
const jobsPerThread = 2;

/** In the whole process. Each thread with replicas may start one beyond the limit. */
const running = new ProcessCounter('link threads');

class LinkThread {
  readonly #worker: Worker;
  readonly #waiting: Done[] = [];
  readonly #onEnd: () => void;
  #idleTimer: NodeJS.Timeout | undefined;
  #hasEnded = false;

  constructor(workspace: number, onEnd: () => void) {
    this.#onEnd = onEnd;
    this.#worker = new Worker(new URL('./link-worker.js', import.meta.url), {
      workerData: workspace,
    });
    this.#worker.on('message', () => this.#onDone());
    this.#worker.on('error', (error) => this.#end(error));
    this.#worker.on('exit', (code) => this.#end(new Error(`A thread exited with code ${code}`)));
    this.#worker.unref();
    running.add(1);
  }

  get jobCount(): number {
    return this.#waiting.length;
  }

  run(job: LinkJob, done: Done): void {
    clearTimeout(this.#idleTimer);
    this.#waiting.push(done);
    this.#worker.postMessage(job);
  }

  #onDone(): void {
    const done = this.#waiting.shift();
    if (this.#waiting.length === 0) this.#idleTimer = setTimeout(() => this.#end(), idleMs).unref();
    done?.();
  }

  #end(error?: unknown): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    running.add(-1);
    void this.#worker.terminate();
    this.#onEnd();
    for (const done of this.#waiting.splice(0)) done(error);
  }
}

/** By their workspaces, which begin at 1. */
const threads = new Map<number, LinkThread>();
const queue: (readonly [LinkJob, Done])[] = [];

/** `count`: how many threads the server may use. */
export function linkThreads(count: number): LinkThreads {
  return {
    count,
    run(job, done) {
      queue.push([job, done]);
      dispatch(count);
    },
  };
}

function dispatch(countMax: number): void {
  while (queue.length > 0) {
    const [job, done] = queue[0]!;
    try {
      const thread = nextThread(countMax);
      if (thread === undefined) return;
      thread.run(job, (error) => {
        dispatch(countMax);
        done(error);
      });
    } catch (error) {
      setImmediate(done, error);
    }
    queue.shift();
  }
}

/** The one with the fewest jobs, or a new one. Undefined if all are busy. */
function nextThread(countMax: number): LinkThread | undefined {
  const [least] = [...threads.values()].sort((a, b) => a.jobCount - b.jobCount);
  if (least !== undefined && (least.jobCount === 0 || running.add(0) >= countMax)) {
    return least.jobCount < jobsPerThread ? least : undefined;
  }
  let workspace = 1;
  while (threads.has(workspace)) workspace++;
  threads.set(workspace, new LinkThread(workspace, () => threads.delete(workspace)));
  return threads.get(workspace);
}
