// Work that comes in faster than it is done, without anybody else having to wait for its end.
//
// Node hands out the messages of another thread until there are none, a thousand and more in one
// turn of the loop. When each answer brings about the next question, that holds up clients for as
// long as the two threads exchange messages.

import { backgroundTimers } from '../../raft/effects/index.js';

/** The time for work in one turn of the loop. Work that has begun is finished. */
const turnMs = 1;

export class ShortTurns {
  #waiting: (() => void)[] = [];
  #isScheduled = false;

  /** Runs it in a later turn, behind what was added before. */
  add(work: () => void): void {
    this.#waiting.push(work);
    this.#schedule();
  }

  /** Drops all work that has not run yet. */
  clear(): void {
    this.#waiting = [];
  }

  #schedule(): void {
    if (this.#isScheduled || this.#waiting.length === 0) return;
    this.#isScheduled = true;
    backgroundTimers.atTurnEnd(() => this.#run());
  }

  #run(): void {
    this.#isScheduled = false;
    const endMs = performance.now() + turnMs;
    try {
      do this.#waiting.shift()?.();
      while (this.#waiting.length > 0 && performance.now() < endMs);
    } finally {
      this.#schedule();
    }
  }
}
