// Shares the time of a thread between its clients and all its background tasks
// (docs/decisions/runtime.md#background-work).
//
// A background task, such as an index build, works in slices of a few milliseconds, and asks these
// timers for its next one. Ordinary timers would run a slice of every task in each turn of the
// event loop: with 16 groups that each build an index and evict values, a GET would wait for 32
// slices in each of its turns. Here the slices wait in one queue, and a run of the queue takes only
// as many as fit into its allowance. A slice that has begun always runs to its end.

import type { Timers } from './effects.js';

/** The allowance of a run while clients leave the thread mostly idle. */
const allowanceMsMin = 4;
/**
 * A read takes about so many turns. The queue runs only in the last of as many, so that a read
 * meets one run instead of one in each of its turns.
 */
const turnsPerRun = 3;
/** After a shorter run, the next follows in the next turn: many slices only pass a message on. */
const noticeableMs = 1;

export class BackgroundScheduler implements Timers {
  readonly #timers: Timers;
  readonly #monotonicMs: () => number;
  /** In the order in which they became due. */
  readonly #slices: (() => void)[] = [];
  #isScheduled = false;
  /** When the queue last began to wait for its turn. */
  #waitingSinceMs = 0;
  /** How many turns the next run waits for. */
  #turnCount = 1;

  constructor(timers: Timers, monotonicMs: () => number) {
    this.#timers = timers;
    this.#monotonicMs = monotonicMs;
  }

  after(ms: number, callback: () => void): () => void {
    return this.#queueWhenDue((onDue) => this.#timers.after(ms, onDue), callback);
  }

  every(ms: number, callback: () => void): () => void {
    return this.#queueWhenDue((onDue) => this.#timers.every(ms, onDue), callback);
  }

  /** Calls back in a run of the queue: at the end of this turn, or later if slices take long. */
  atTurnEnd(callback: () => void): void {
    this.#slices.push(callback);
    this.#schedule();
  }

  #queueWhenDue(startTimer: (onDue: () => void) => () => void, callback: () => void): () => void {
    let isQueued = false;
    let isCancelled = false;
    const cancelTimer = startTimer(() => {
      if (isQueued) return;
      isQueued = true;
      this.atTurnEnd(() => {
        isQueued = false;
        if (!isCancelled) callback();
      });
    });
    return () => {
      isCancelled = true;
      cancelTimer();
    };
  }

  #schedule(): void {
    if (this.#isScheduled || this.#slices.length === 0) return;
    this.#isScheduled = true;
    this.#waitingSinceMs = this.#monotonicMs();
    this.#runAfter(this.#turnCount);
  }

  #runAfter(turnCount: number): void {
    this.#timers.atTurnEnd(() => (turnCount > 1 ? this.#runAfter(turnCount - 1) : this.#run()));
  }

  #run(): void {
    const startMs = this.#monotonicMs();
    // On a saturated thread the tasks get as much time as the clients have just had. With a fixed
    // allowance, write-backs and eviction would fall behind the writes that cause them.
    const allowanceMs = Math.max(allowanceMsMin, startMs - this.#waitingSinceMs);
    // What these slices ask for joins the queue. A task gets at most one slice for each turn that
    // has passed, so one that only polls for something does not use up the allowance.
    let left = this.#turnCount * this.#slices.length;
    try {
      do this.#slices.shift()?.();
      while (--left > 0 && this.#slices.length > 0 && this.#monotonicMs() - startMs < allowanceMs);
    } finally {
      this.#turnCount = this.#monotonicMs() - startMs < noticeableMs ? 1 : turnsPerRun;
      this.#isScheduled = false;
      this.#schedule();
    }
  }
}
