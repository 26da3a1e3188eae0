// Whether the disk of a leader is much slower than those of its followers.
//
// The leader writes an entry while its followers do, so every entry is a race between the disks:
//
//     the write begins     enough followers have stored it     the write ends
//     ├────────────────────┼───────────────────────────────────┤
//        the others' time      only this disk is waited for
//
// Nothing has to be reported for this, and disks that are all slow do not differ. Only time in
// which the event loop was idle counts as waiting: a busy leader notices the end of its write late,
// and its successor would be just as busy.

import { Evidence } from './evidence.js';
import type { LoopClock } from './loop-clock.js';

/** In a bad second the leader has waited this many times as long as the others took. */
const slowerFactor = 3;
/** A shorter wait for each write, or in the whole second, is not worth a change of leader. */
const waitMsMin = 5;
const waitMsPerSecondMin = 50;

export class DiskLag {
  readonly evidence = new Evidence({ needed: 5, relief: 0.5 });
  /** The mean duration of the writes of the last second, or 0 if there was none. */
  writeMs = 0;
  readonly #clock: LoopClock;
  /** When the followers won the race for the write that is under way. */
  #overtaken: { readonly atMs: number; readonly idleMs: number } | undefined;
  #second = emptySecond();

  constructor(clock: LoopClock) {
    this.#clock = clock;
  }

  get isOvertaken(): boolean {
    return this.#overtaken !== undefined;
  }

  onOvertaken(): void {
    this.#overtaken ??= { atMs: this.#clock.monotonicMs(), idleMs: this.#clock.idleMs() };
  }

  onWritten(milliseconds: number): void {
    const second = this.#second;
    second.writes += 1;
    second.totalMs += milliseconds;
    second.othersMs += milliseconds;
    if (this.#overtaken === undefined) return;
    second.othersMs -= this.#clock.monotonicMs() - this.#overtaken.atMs;
    second.waitedMs += this.#clock.idleMs() - this.#overtaken.idleMs;
    this.#overtaken = undefined;
  }

  /** `weight` as in `Evidence`. */
  onSecond(weight: number): void {
    const { writes, totalMs, othersMs, waitedMs } = this.#second;
    this.#second = emptySecond();
    this.writeMs = writes === 0 ? 0 : totalMs / writes;
    const boundMs = Math.max(slowerFactor * othersMs, waitMsMin * writes, waitMsPerSecondMin);
    this.evidence.onSecond(waitedMs >= boundMs, weight);
  }
}

function emptySecond() {
  return { writes: 0, totalMs: 0, othersMs: 0, waitedMs: 0 };
}
