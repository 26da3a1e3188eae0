// Notices when the event loop was blocked, by a timer that comes late.

import type { Timers } from '../../raft/internal.js';

const lookMs = 100;
/** Clients notice a stall of this length. */
const stallMs = 100;

export class LoopWatch {
  #count = 0;
  #totalMs = 0;
  readonly stop: () => void;

  constructor(timers: Pick<Timers, 'every'>, monotonicMs: () => number) {
    let lookedMs = monotonicMs();
    this.stop = timers.every(lookMs, () => {
      const nowMs = monotonicMs();
      const lateMs = nowMs - lookedMs - lookMs;
      lookedMs = nowMs;
      if (lateMs < stallMs) return;
      this.#count += 1;
      this.#totalMs += lateMs;
    });
  }

  get stalls(): { readonly count: number; readonly totalMs: number } {
    return { count: this.#count, totalMs: this.#totalMs };
  }
}
