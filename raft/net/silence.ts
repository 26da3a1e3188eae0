// How long another process has been silent, as far as this one could have heard it.
//
// A loop that was blocked finds its clocks ahead before it has read its sockets, where an answer
// may wait. So the time for which it was blocked does not count. It is even added to the patience
// with the other side, which probably executes the same command (`core/patience.ts`).
//
// A check that comes late tells that the loop was blocked, so there have to be regular ones.

/** The most that is added while nothing is heard, in milliseconds. */
const patienceMsMax = 10_000;

export class Silence {
  /** Between two checks. */
  readonly #periodMs: number;
  #checkedMs: number;
  #sinceMs: number;
  /** For how long the loop was blocked since then. */
  #deafMs = 0;
  #patienceMs = 0;
  /** For how long it was blocked before the last check. */
  #lateMs = 0;

  /** `nowMs` is the monotonic clock, here and below. */
  constructor(periodMs: number, nowMs: number) {
    this.#periodMs = periodMs;
    this.#checkedMs = nowMs;
    this.#sinceMs = nowMs;
  }

  /** Something was heard, or nothing is expected. */
  end(nowMs: number): void {
    this.#sinceMs = nowMs;
    this.#deafMs = 0;
    // It may have waited in the socket, and does not say who is there now.
    this.#patienceMs = this.#lateMs;
  }

  /**
   * To be called once a period, before the questions below. Returns for how long the loop was
   * blocked since the last time: the sockets are not read yet. `periodMs`: of a timer whose period
   * varies.
   */
  check(nowMs: number, periodMs = this.#periodMs): number {
    this.#lateMs = Math.max(0, nowMs - this.#checkedMs - periodMs);
    this.#checkedMs = nowMs;
    this.#deafMs += this.#lateMs;
    this.#patienceMs += this.#lateMs;
    return this.#lateMs;
  }

  /** How long nothing was heard, without the time for which the loop was blocked. */
  ms(nowMs: number): number {
    return Math.max(0, nowMs - this.#sinceMs - this.#deafMs);
  }

  isLongerThan(ms: number, nowMs: number): boolean {
    return this.ms(nowMs) > ms + Math.min(this.#patienceMs, patienceMsMax);
  }
}
