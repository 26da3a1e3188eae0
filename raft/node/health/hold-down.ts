// The time for which a replica that has handed over because of an ailment does not want the
// leadership back. It doubles when the ailment returns, because some faults show only in a leader.

import type { Ailment } from '../../core/index.js';

const firstMs = 60_000;
const longestMs = 32 * firstMs;
/** After this long without a hold-down, the next one is the first again. */
const forgottenMs = 10 * firstMs;
const extensionMs = 5000;

export class HoldDown {
  #ailment: Ailment | undefined;
  #untilMs = Number.NEGATIVE_INFINITY;
  #durationMs = 0;

  ailmentAt(nowMs: number): Ailment | undefined {
    return nowMs < this.#untilMs ? this.#ailment : undefined;
  }

  begin(ailment: Ailment, nowMs: number): void {
    const isRelapse = nowMs - this.#untilMs < forgottenMs;
    this.#durationMs = isRelapse ? Math.min(2 * this.#durationMs, longestMs) : firstMs;
    this.#untilMs = nowMs + this.#durationMs;
    this.#ailment = ailment;
  }

  /** The ailment is still there. */
  extend(nowMs: number): void {
    if (nowMs < this.#untilMs) this.#untilMs = Math.max(this.#untilMs, nowMs + extensionMs);
  }

  /** The replica leads nevertheless. */
  end(nowMs: number): void {
    this.#untilMs = Math.min(this.#untilMs, nowMs);
  }
}
