// The passing of time, in the ticks by which the core counts.
//
// A timer brings them. It is late when anything has blocked the loop, whichever replica of the
// process that was: this one was deaf as well, and the core has to know for how long.
//
// Idle leaders send their heartbeats in common beats. These are derived from the clock, because
// that is what all replicas of a process have in common.

import type { Clock } from '../effects/effects.js';

/**
 * The number of times, in the shortest election timeout, at which the idle leaders of all groups
 * send their heartbeats together.
 */
const commonBeatsPerTimeout = 4;

/**
 * The most ticks that count at once after a rest: a heartbeat period, and half of one for a timer
 * that is late. Any more were missed.
 */
export const restTicksMax = 6;

export class Ticks {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #tickMs: number;
  readonly #electionTimeoutMs: number;
  /** When the last tick was counted. */
  #lastMs = 0;
  #missed = 0;
  /** Number of the latest common beat. */
  #beat = 0;

  constructor(clock: Pick<Clock, 'monotonicMs'>, tickMs: number, electionTimeoutMs: number) {
    this.#clock = clock;
    this.#tickMs = tickMs;
    this.#electionTimeoutMs = electionTimeoutMs;
  }

  /** The timer begins. */
  start(): void {
    this.#lastMs = this.#clock.monotonicMs();
  }

  /** The timer has fired. Returns whether a common beat is due. */
  next(): boolean {
    const nowMs = this.#clock.monotonicMs();
    this.#missed += Math.max(0, Math.floor((nowMs - this.#lastMs) / this.#tickMs) - 1);
    this.#lastMs = nowMs;
    return this.takeCommonBeat();
  }

  /** While the timer rests: the number of ticks since the last one that was counted. */
  takePassed(): number {
    const nowMs = this.#clock.monotonicMs();
    const count = Math.floor(nowMs / this.#tickMs) - Math.floor(this.#lastMs / this.#tickMs);
    this.#lastMs = nowMs;
    this.#missed += Math.max(0, count - restTicksMax);
    return Math.min(count, restTicksMax);
  }

  /** Whether a common beat has become due up to the last tick. */
  takeCommonBeat(): boolean {
    const beat = Math.floor((this.#lastMs * commonBeatsPerTimeout) / this.#electionTimeoutMs);
    const isCommonBeat = beat !== this.#beat;
    this.#beat = beat;
    return isCommonBeat;
  }

  /** Ticks that did not come because the loop was blocked, and that the core does not know of. */
  get missed(): number {
    return this.#missed;
  }

  takeMissed(): number {
    const missed = this.#missed;
    this.#missed = 0;
    return missed;
  }
}
