// The threads that read cold data for the replicas of one thread.
//
// SQLite reads one page at a time, so a disk gets as many requests at once as there are threads.
// They start while reads have to wait, and exit when they are not needed, because each takes some
// megabytes. They take their reads from shared slots (fetch-slots.ts). A fetch gets only some slots
// at a time, so that a large one does not delay the others.

import { Worker } from 'node:worker_threads';
import { ChurnMap, type RowFetch, type RowFetcher } from '../../sqlite-sm/internal.js';
import { FetchSlots, OpenFiles, slotCount } from './fetch-slots.js';
import type { FetchCommand, FetchMessage, FetchWorkerData } from './fetch-worker.js';
import { noteFetchedBytes } from './garbage.js';
import { ShortTurns } from './short-turns.js';

const slotsPerFetchMax = 32;
/** Beyond this size of its reads in slots, a fetch has only one read for each thread. */
const bytesPerFetchMax = 1024 * 1024;
/** Only for urgent fetches. */
const reservedSlots = slotsPerFetchMax;
/** Subtracted from the rank of an urgent read. */
const urgency = 2 ** 52;
const idleMs = 30_000;
/**
 * Segments of collections are read in the order of the file, and so many threads fill a disk with
 * them. Otherwise the read-ahead of a single queue would keep all threads, with 11 MB each.
 */
const segmentThreadsMax = 3;
const segmentBytesMin = 32 * 1024;

interface Queued {
  readonly path: string;
  readonly fetch: RowFetch<Buffer | undefined>;
  readonly isOfSegments: boolean;
  /** The first of its reads that has no slot yet. */
  next: number;
  /** Of its reads in slots. */
  slotCount: number;
  byteLength: number;
}

/** By their mean size, because a collection also has some short segments. */
function areSegments({ wanted }: Queued['fetch']): boolean {
  let sum = 0;
  for (const { rows, byteLength } of wanted) {
    if (typeof rows === 'number' || !('collection' in rows)) return false;
    sum += byteLength;
  }
  return sum >= wanted.length * segmentBytesMin;
}

class FetchThread {
  hasStarted = false;
  isExiting = false;
  readonly number: number;
  readonly worker: Worker;
  readonly openFiles = new OpenFiles();
  readonly #slots: FetchSlots;
  /** The callbacks of `close`. */
  readonly #closing: (() => void)[] = [];

  constructor(program: URL, number: number, slots: FetchSlots) {
    const openFiles = this.openFiles.counts;
    const workerData: FetchWorkerData = { thread: number, memory: slots.memory, openFiles };
    const resourceLimits = { maxYoungGenerationSizeMb: 2 };
    this.number = number;
    this.#slots = slots;
    this.worker = new Worker(program, { workerData, resourceLimits });
    this.worker.on('message', (message: FetchMessage) => {
      this.hasStarted = true;
      if (message === 'closed') this.#closing.shift()!();
    });
    // `exit` follows, and the read of this thread fails.
    this.worker.on('error', () => {});
    this.worker.on('exit', () => {
      for (const done of this.#closing.splice(0)) done();
    });
  }

  get isClosing(): boolean {
    return this.#closing.length > 0;
  }

  /** Calls back when the thread does not have this file open. */
  close(path: string, done: () => void): void {
    this.#closing.push(done);
    this.#post({ close: path });
  }

  exit(): void {
    this.isExiting = true;
    this.#post('exit');
  }

  #post(command: FetchCommand): void {
    this.worker.postMessage(command);
    this.#slots.announceMail();
  }
}

export class FetchThreads implements RowFetcher {
  readonly #countMax: () => number;
  readonly #program: URL;
  /** Its memory is untouched until the first read. */
  readonly #slots = new FetchSlots();
  readonly #freeSlots = Array.from({ length: slotCount }, (_, slot) => slot);
  /** By slot, in the order in which they were offered. */
  readonly #reads = new ChurnMap<number, readonly [Queued, at: number]>();
  /** The fetches with reads that have no slot yet. */
  readonly #urgent = new ChurnMap<Queued, true>();
  readonly #ordinary = new ChurnMap<Queued, true>();
  readonly #threads = new Set<FetchThread>();
  #lastThreadNumber = 0;
  #lastRank = 0;
  /** How many of `#reads` are of segments. */
  #segmentReads = 0;
  /** The highest `#usefulThreads` since `#idleTimer` was set. */
  #peakThreads = 0;
  #idleTimer: NodeJS.Timeout | undefined;
  /** No thread is started before then, because the last one could not start. */
  #retryAtMs = 0;
  #isDispatchDue = false;
  readonly #turns = new ShortTurns();

  constructor(countMax: () => number, program = new URL('./fetch-worker.js', import.meta.url)) {
    this.#countMax = countMax;
    this.#program = program;
  }

  fetch(path: string, fetch: RowFetch<Buffer | undefined>): () => void {
    const isOfSegments = areSegments(fetch);
    const queued = { path, fetch, isOfSegments, next: 0, slotCount: 0, byteLength: 0 };
    if (fetch.wanted.length > 0) this.#queueOf(queued).set(queued, true);
    this.#dispatchSoon();
    return () => this.#cancel((other) => other === queued, [queued]);
  }

  close(path: string, done: () => void): void {
    const waiting = [...this.#urgent.keys(), ...this.#ordinary.keys()];
    this.#cancel((queued) => queued.path === path, waiting);
    if (this.#threads.size === 0) return done();
    // One of the others may hang on the read of another group.
    const users = [...this.#threads].filter((thread) => this.#mayUse(thread, path));
    const finish = (): void => {
      this.#collect();
      this.#turns.add(done);
    };
    let left = users.length;
    if (left === 0) finish();
    for (const thread of users) thread.close(path, () => --left === 0 && finish());
    this.#keepProcessAlive();
  }

  /** Slots come first: a thread notes that it has opened a file before it finishes the slot. */
  #mayUse({ number, openFiles }: FetchThread, path: string): boolean {
    const isReading = [...this.#reads.keys()].some(
      (slot) => this.#reads.get(slot)![0].path === path && this.#slots.isTakenBy(slot, number),
    );
    return isReading || openFiles.mayHave(path);
  }

  #queueOf({ fetch }: Queued): ChurnMap<Queued, true> {
    return fetch.isUrgent ? this.#urgent : this.#ordinary;
  }

  #cancel(isCancelled: (queued: Queued) => boolean, waiting: readonly Queued[]): void {
    for (const queued of waiting) if (isCancelled(queued)) this.#queueOf(queued).delete(queued);
    for (const slot of this.#reads.keys()) {
      const [queued] = this.#reads.get(slot)!;
      if (isCancelled(queued) && this.#slots.withdraw(slot)) this.#release(slot);
    }
    this.#dispatchSoon();
  }

  // ---------------------------------------------------------------------------- offering reads

  /** The reads that were confirmed together leave together. */
  #dispatchSoon(): void {
    if (!this.#isDispatchDue) queueMicrotask(() => this.#dispatch());
    this.#isDispatchDue = true;
  }

  #dispatch(): void {
    this.#isDispatchDue = false;
    this.#offerFrom(this.#urgent, 0);
    this.#offerFrom(this.#ordinary, reservedSlots);
    this.#peakThreads = Math.max(this.#peakThreads, this.#usefulThreads);
    const offered = [...this.#reads.keys()].filter((slot) => this.#slots.isOffered(slot));
    if (offered.length > 0 && this.#slots.wake(offered.length) === 0) this.#grow();
    if (this.#threads.size === 0) for (const slot of offered) this.#fail(slot);
    this.#keepProcessAlive();
  }

  #offerFrom(queue: ChurnMap<Queued, true>, freeSlotsMin: number): void {
    const served: Queued[] = [];
    for (const queued of queue.keys()) {
      if (this.#freeSlots.length <= freeSlotsMin) break;
      while (this.#freeSlots.length > freeSlotsMin && this.#mayOffer(queued)) this.#offer(queued);
      queue.delete(queued);
      if (queued.next < queued.fetch.wanted.length) served.push(queued);
    }
    for (const queued of served) queue.set(queued, true);
  }

  #mayOffer({ fetch, next, slotCount, byteLength }: Queued): boolean {
    if (next === fetch.wanted.length || slotCount === slotsPerFetchMax) return false;
    return byteLength < bytesPerFetchMax || slotCount < this.#countMax();
  }

  #offer(queued: Queued): void {
    const { path, fetch } = queued;
    const slot = this.#freeSlots.pop()!;
    const { rows, byteLength } = fetch.wanted[queued.next]!;
    if (queued.isOfSegments) this.#segmentReads += 1;
    this.#reads.set(slot, [queued, queued.next++]);
    queued.slotCount += 1;
    queued.byteLength += byteLength;
    this.#slots.offer(slot, ++this.#lastRank - (fetch.isUrgent ? urgency : 0), path, rows);
  }

  // ---------------------------------------------------------------------------- results

  /** Copies the results of all finished slots into one buffer. */
  #collect(): void {
    this.#slots.resetReport();
    const results: [slot: number, rows: Buffer][] = [];
    let byteLength = 0;
    for (const slot of this.#reads.keys()) {
      const rows = this.#slots.resultOf(slot);
      if (rows === undefined) continue;
      results.push([slot, rows]);
      byteLength += rows.length;
    }
    const copy = Buffer.allocUnsafeSlow(byteLength);
    let end = 0;
    for (const [slot, rows] of results) {
      copy.set(rows, end);
      this.#answer(slot, copy.subarray(end, end + rows.length));
      end += rows.length;
    }
    this.#dispatchSoon();
  }

  #fail(slot: number): void {
    this.#slots.withdraw(slot);
    this.#answer(slot, undefined);
  }

  #answer(slot: number, rows: Buffer | undefined): void {
    const [{ fetch }, at] = this.#reads.get(slot)!;
    this.#release(slot);
    this.#dispatchSoon();
    this.#turns.add(() => {
      noteFetchedBytes(rows?.length ?? 0);
      fetch.onRows(at, rows);
    });
  }

  #release(slot: number): void {
    const [queued, at] = this.#reads.get(slot)!;
    queued.slotCount -= 1;
    queued.byteLength -= queued.fetch.wanted[at]!.byteLength;
    if (queued.isOfSegments) this.#segmentReads -= 1;
    this.#reads.delete(slot);
    this.#freeSlots.push(slot);
  }

  // ---------------------------------------------------------------------------- threads

  get #usefulThreads(): number {
    return this.#reads.size - Math.max(0, this.#segmentReads - segmentThreadsMax);
  }

  /** One at a time, because a start takes the processor for tens of milliseconds. */
  #grow(): void {
    if (this.#threads.size >= Math.min(this.#usefulThreads, this.#countMax())) return;
    if (performance.now() < this.#retryAtMs) return;
    for (const { hasStarted } of this.#threads) if (!hasStarted) return;
    const number = ++this.#lastThreadNumber;
    let thread: FetchThread;
    try {
      thread = new FetchThread(this.#program, number, this.#slots);
    } catch {
      this.#retryAtMs = performance.now() + idleMs;
      return;
    }
    thread.worker.on('message', (message: FetchMessage) => {
      // Also for a long result, or a series of them would keep short ones waiting.
      this.#collect();
      if (typeof message !== 'string')
        this.#answer(message[0], message[1] && Buffer.from(message[1]));
    });
    thread.worker.on('exit', () => this.#onExit(thread, number));
    this.#threads.add(thread);
    this.#idleTimer ??= setInterval(() => this.#shrink(), idleMs).unref();
  }

  #onExit(thread: FetchThread, number: number): void {
    this.#threads.delete(thread);
    if (!thread.hasStarted) this.#retryAtMs = performance.now() + idleMs;
    for (const slot of this.#reads.keys())
      if (this.#slots.isTakenBy(slot, number)) this.#fail(slot);
    this.#collect();
    if (this.#threads.size > 0) return;
    clearInterval(this.#idleTimer);
    this.#idleTimer = undefined;
  }

  #shrink(): void {
    const running = [...this.#threads].filter(({ isExiting }) => !isExiting);
    for (const thread of running.slice(this.#peakThreads)) thread.exit();
    this.#peakThreads = this.#usefulThreads;
  }

  #keepProcessAlive(): void {
    for (const { worker, isClosing } of this.#threads) {
      if (this.#reads.size > 0 || isClosing) worker.ref();
      else worker.unref();
    }
  }
}
