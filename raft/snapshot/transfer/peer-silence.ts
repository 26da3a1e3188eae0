// Both ends of a transfer send a sign of life once a second, also while one of them reads gigabytes
// to verify them. A silent end is given up, because TCP alone would wait for minutes.

import type { Clock } from '../../effects/effects.js';

export const aliveMs = 1_000;
/** Long enough for an event loop that is blocked for some seconds. */
const silentMsMax = 15_000;

export class PeerSilence {
  readonly #clock: Clock;
  #heardAtMs: number;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#heardAtMs = clock.monotonicMs();
  }

  onHeard(): void {
    this.#heardAtMs = this.#clock.monotonicMs();
  }

  /** The end of a sentence, once the silence has lasted too long. */
  get problem(): string | undefined {
    const silentMs = this.#clock.monotonicMs() - this.#heardAtMs;
    if (silentMs < silentMsMax) return undefined;
    return `nothing was heard from the other side for ${Math.round(silentMs / 1000)} s`;
  }
}
