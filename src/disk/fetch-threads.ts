// The threads that read cold data for the replicas of one thread.
//
// SQLite reads one page at a time, so a disk gets as many requests at once as there are threads.
// They start while reads have to wait, and exit when they are idle, because each takes some
// megabytes. Fetches take turns, so that a large one does not delay the others.

import { Worker } from 'node:worker_threads';
import type { RowFetch, RowFetcher } from '../../sqlite-sm/internal.js';
import type { FetchAnswer, FetchQuestion } from './fetch-worker.js';
import { noteFetchedBytes } from './garbage.js';
import { ShortTurns } from './short-turns.js';

/**
 * A message costs as much processor time as several reads. So a thread gets as many as it does in
 * this time, and more when many wait.
 */
const batchMs = 4;
const batchReadsMax = 16;
const batchBytesMax = 256 * 1024;
const idleMs = 30_000;

interface Queued {
  readonly path: string;
  readonly fetch: RowFetch<Buffer | undefined>;
  /** The first of its reads that has not begun. */
  next: number;
}

class FetchThread {
  /** The files that it may have open. */
  readonly paths = new Set<string>();
  /** It has answered once. */
  hasStarted = false;
  readonly #worker: Worker;
  readonly #waiting: ((answer: FetchAnswer) => void)[] = [];
  readonly #idleTimer = setTimeout(() => this.#onIdleTime(), idleMs).unref();
  #isExiting = false;

  constructor(program: URL, onExit: () => void) {
    this.#worker = new Worker(program, { resourceLimits: { maxYoungGenerationSizeMb: 2 } });
    this.#worker.on('message', (answer: FetchAnswer) => {
      this.hasStarted = true;
      this.#idleTimer.refresh();
      this.#waiting.shift()!(answer);
      if (this.#waiting.length === 0) this.#worker.unref();
    });
    // `exit` follows, and the reads of this thread fail.
    this.#worker.on('error', () => {});
    this.#worker.on('exit', () => {
      this.#isExiting = true;
      clearTimeout(this.#idleTimer);
      for (const done of this.#waiting.splice(0)) done([]);
      onExit();
    });
  }

  get isIdle(): boolean {
    return this.#waiting.length === 0 && !this.#isExiting;
  }

  ask(question: FetchQuestion, done: (answer: FetchAnswer) => void): void {
    this.#waiting.push(done);
    this.#worker.ref();
    if (!this.#isExiting) this.#worker.postMessage(question);
  }

  #onIdleTime(): void {
    if (!this.isIdle) return;
    this.#isExiting = true;
    void this.#worker.terminate();
  }
}

export class FetchThreads implements RowFetcher {
  readonly #countMax: () => number;
  readonly #program: URL;
  #threads: FetchThread[] = [];
  readonly #urgent = new Set<Queued>();
  readonly #ordinary = new Set<Queued>();
  #queuedReads = 0;
  /** No thread is started before then, because the last one could not start. */
  #retryAtMs = 0;
  /** The moving average of a read's duration. */
  #readMs = batchMs;
  #isDispatchDue = false;
  readonly #turns = new ShortTurns();

  constructor(countMax: () => number, program = new URL('./fetch-worker.js', import.meta.url)) {
    this.#countMax = countMax;
    this.#program = program;
  }

  fetch(path: string, fetch: RowFetch<Buffer | undefined>): () => void {
    const queued = { path, fetch, next: 0 };
    if (fetch.wanted.length > 0) this.#queueOf(queued).add(queued);
    this.#queuedReads += fetch.wanted.length;
    // The reads that were confirmed together leave together.
    if (!this.#isDispatchDue) queueMicrotask(() => this.#dispatch());
    this.#isDispatchDue = true;
    return () => this.#cancel(queued);
  }

  close(path: string, done: () => void): void {
    for (const queued of [...this.#urgent, ...this.#ordinary]) {
      if (queued.path === path) this.#cancel(queued);
    }
    const threads = this.#threads.filter(({ paths }) => paths.has(path));
    let left = threads.length;
    if (left === 0) return done();
    for (const thread of threads) {
      thread.ask([path], () => {
        thread.paths.delete(path);
        if (--left === 0) this.#turns.add(done);
        this.#dispatch();
      });
    }
  }

  #queueOf({ fetch }: Queued): Set<Queued> {
    return fetch.isUrgent ? this.#urgent : this.#ordinary;
  }

  #cancel(queued: Queued): void {
    if (!this.#queueOf(queued).delete(queued)) return;
    this.#queuedReads -= queued.fetch.wanted.length - queued.next;
  }

  #dispatch(): void {
    this.#isDispatchDue = false;
    const idleCount = this.#countMax() - this.#threads.filter(({ isIdle }) => !isIdle).length;
    const even = Math.ceil(this.#queuedReads / Math.max(2, idleCount));
    const share = Math.min(batchReadsMax, Math.max(even, Math.floor(batchMs / this.#readMs)));
    for (const thread of this.#threads) {
      if (this.#queuedReads > 0 && thread.isIdle) this.#send(thread, this.#take(share));
    }
    if (this.#queuedReads === 0) return;
    this.#grow();
    while (this.#threads.length === 0 && this.#queuedReads > 0) this.#answer(this.#take(1), []);
  }

  /** One at a time, because a start takes the processor for tens of milliseconds. */
  #grow(): void {
    if (this.#threads.length >= this.#countMax() || performance.now() < this.#retryAtMs) return;
    if (this.#threads.some(({ hasStarted }) => !hasStarted)) return;
    try {
      const thread = new FetchThread(this.#program, () => {
        this.#threads = this.#threads.filter((other) => other !== thread);
        if (!thread.hasStarted) this.#retryAtMs = performance.now() + idleMs;
        this.#dispatch();
      });
      this.#threads.push(thread);
      thread.ask([''], () => this.#dispatch());
    } catch {
      this.#retryAtMs = performance.now() + idleMs;
    }
  }

  #take(count: number): [Queued, number][] {
    const queue = this.#urgent.size > 0 ? this.#urgent : this.#ordinary;
    const reads: [Queued, number][] = [];
    let bytes = 0;
    for (const queued of queue) {
      bytes += queued.fetch.wanted[queued.next]!.byteLength;
      const fits = reads.length < count && bytes <= batchBytesMax;
      if (reads.length > 0 && !(fits && queued.path === reads[0]![0].path)) break;
      reads.push([queued, queued.next++]);
      queue.delete(queued);
      if (queued.next < queued.fetch.wanted.length) queue.add(queued);
    }
    this.#queuedReads -= reads.length;
    return reads;
  }

  #send(thread: FetchThread, reads: readonly [Queued, number][]): void {
    const { path } = reads[0]![0];
    const sentMs = performance.now();
    thread.paths.add(path);
    thread.ask([path, ...reads.map(([{ fetch }, at]) => fetch.wanted[at]!.rows)], (answer) => {
      this.#readMs += ((performance.now() - sentMs) / reads.length - this.#readMs) / 16;
      this.#answer(reads, answer);
      this.#dispatch();
    });
  }

  #answer(reads: readonly [Queued, number][], [memory, ...lengths]: FetchAnswer): void {
    this.#turns.add(() => {
      noteFetchedBytes(memory?.byteLength ?? 0);
      let start = 0;
      for (const [place, [{ fetch }, at]] of reads.entries()) {
        fetch.onRows(at, memory && Buffer.from(memory, start, lengths[place]));
        start += lengths[place] ?? 0;
      }
    });
  }
}
