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
/** The queue runs in an earlier turn once it has waited this long, so that tasks do not starve. */
const waitMsMax = 12;
/** After a shorter run, the next follows in the next turn: many slices only pass a message on. */
const noticeableMs = 1;
/**
 * A task may catch up on the turns that it has waited for, until the run has taken this long.
 * Otherwise a read that has waited behind one long command would wait as long again for the tasks.
 */
const catchUpMsMax = 6;

export class BackgroundScheduler implements Timers {
  readonly #timers: Timers;
  readonly #monotonicMs: () => number;
  /** In the order in which they became due. */
  readonly #slices: (() => void)[] = [];
  #isScheduled = false;
  /** When the queue last began to wait for its turn. */
  #waitingSinceMs = 0;
  #wasLastRunLong = false;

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
    this.#awaitTurn(1);
  }

  #awaitTurn(turnCount: number): void {
    this.#timers.atTurnEnd(() => {
      const waitedMs = this.#monotonicMs() - this.#waitingSinceMs;
      const isEarly = this.#wasLastRunLong && turnCount < turnsPerRun && waitedMs < waitMsMax;
      if (isEarly) this.#awaitTurn(turnCount + 1);
      else this.#run(turnCount, waitedMs);
    });
  }

  #run(turnCount: number, waitedMs: number): void {
    const startMs = this.#monotonicMs();
    // On a saturated thread the tasks get as much time as the clients have just had. With a fixed
    // allowance, write-backs and eviction would fall behind the writes that cause them.
    const allowanceMs = Math.max(allowanceMsMin, waitedMs);
    try {
      // What the slices ask for joins the queue, and belongs to the next round.
      for (let round = 0; round < turnCount; round++) {
        const endMs = startMs + (round === 0 ? allowanceMs : Math.min(allowanceMs, catchUpMsMax));
        for (let left = this.#slices.length; left > 0 && this.#monotonicMs() < endMs; left--) {
          this.#slices.shift()?.();
        }
      }
    } finally {
      this.#wasLastRunLong = this.#monotonicMs() - startMs >= noticeableMs;
      this.#isScheduled = false;
      this.#schedule();
    }
  }
}
