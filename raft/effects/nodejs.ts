// The real clock, timers and random numbers. Only the files `nodejs*.ts` of this folder use Node's
// own modules for effects: files, sockets and encryption are in the others.

import { randomBytes } from 'node:crypto';
// The global of this name is a getter, which optimised code has to call.
import { performance } from 'node:perf_hooks';
import { BackgroundScheduler } from './background.js';
import type { Chance, Clock, Timers } from './effects.js';

export const nodeClock: Clock = {
  wallMs: () => Date.now(),
  monotonicMs: () => performance.now(),
  idleMs: () => performance.nodeTiming.idleTime,
};

/** The callbacks of one period. */
interface Beat {
  /** Each callback has an object of its own, because the same function may be added twice. */
  readonly listeners: Set<{ readonly callback: () => void }>;
  dueMs: number;
}

/**
 * One timer for all periodic callbacks of the process, because waking up costs more than they do.
 * They are due at the multiples of their period, so that a period of 100 ms and one of a second
 * share their wake-ups.
 */
class Beats {
  /** By period. */
  readonly #beats = new Map<number, Beat>();
  #timer: NodeJS.Timeout | undefined;
  #timerDueMs = Number.POSITIVE_INFINITY;

  add(ms: number, callback: () => void): () => void {
    const beat = this.#beats.get(ms) ?? {
      listeners: new Set(),
      dueMs: multipleAfter(performance.now(), ms),
    };
    const listener = { callback };
    beat.listeners.add(listener);
    this.#beats.set(ms, beat);
    this.#setTimer();
    return () => {
      if (!beat.listeners.delete(listener) || beat.listeners.size > 0) return;
      this.#beats.delete(ms);
      this.#setTimer();
    };
  }

  readonly #onTimer = (): void => {
    const nowMs = performance.now();
    const due: Beat[] = [];
    for (const [ms, beat] of this.#beats) {
      if (beat.dueMs > nowMs) continue;
      // A late call is not followed at once by the next.
      beat.dueMs = multipleAfter(nowMs + ms / 2, ms);
      due.push(beat);
    }
    // Equal to no time, so that the timer is set again even if it has fired early.
    this.#timerDueMs = Number.NaN;
    this.#setTimer();
    for (const { listeners } of due) {
      // A callback that is added during the calls waits for the next time, and one that was removed
      // is not called.
      for (const each of [...listeners]) if (listeners.has(each)) each.callback();
    }
  };

  #setTimer(): void {
    let dueMs = Number.POSITIVE_INFINITY;
    for (const beat of this.#beats.values()) dueMs = Math.min(dueMs, beat.dueMs);
    if (dueMs === this.#timerDueMs) return;
    this.#timerDueMs = dueMs;
    clearTimeout(this.#timer);
    if (this.#beats.size === 0) return;
    // Node's timers count whole milliseconds, and may be up to one early.
    const ms = Math.max(0, Math.ceil(dueMs - performance.now())) + 1;
    this.#timer = setTimeout(this.#onTimer, ms);
  }
}

function multipleAfter(timeMs: number, periodMs: number): number {
  return (Math.floor(timeMs / periodMs) + 1) * periodMs;
}

const beats = new Beats();

export const nodeTimers: Timers = {
  after(ms, callback) {
    const timer = setTimeout(callback, ms);
    return () => clearTimeout(timer);
  },
  every: (ms, callback) => beats.add(ms, callback),
  // The check phase: after every socket and file event that this turn of the loop had.
  atTurnEnd(callback) {
    setImmediate(callback);
  },
};

/** For all background tasks of this thread. Each thread loads its own copy of this module. */
export const backgroundTimers: Timers = new BackgroundScheduler(nodeTimers, nodeClock.monotonicMs);

export const nodeChance: Chance = {
  random: () => Math.random(),
  bytes: (length) => randomBytes(length),
};
