// The real clock, timers and random numbers. Only the files `nodejs*.ts` of this folder use Node's
// own modules for effects: files, sockets and encryption are in the others.

import { randomBytes } from 'node:crypto';
// The global of this name is a getter, which optimised code has to call.
import { performance } from 'node:perf_hooks';
import type { Chance, Clock, Timers } from './effects.js';

export const nodeClock: Clock = {
  wallMs: () => Date.now(),
  monotonicMs: () => performance.now(),
};

/**
 * One timer for all callbacks with the same period. A process has many replicas, each with some of
 * these. With timers of their own they would wake it up thousands of times a second.
 */
class Beat {
  readonly #ms: number;
  /** Each callback has an object of its own, because the same function may be added twice. */
  readonly #listeners = new Set<{ readonly callback: () => void }>();
  #timer: NodeJS.Timeout | undefined;

  constructor(ms: number) {
    this.#ms = ms;
  }

  add(callback: () => void): () => void {
    const listener = { callback };
    this.#listeners.add(listener);
    this.#timer ??= setInterval(() => {
      // A callback that is added during the calls waits for the next time, and one that was removed
      // is not called.
      for (const each of [...this.#listeners]) if (this.#listeners.has(each)) each.callback();
    }, this.#ms);
    return () => {
      this.#listeners.delete(listener);
      if (this.#listeners.size > 0) return;
      clearInterval(this.#timer);
      this.#timer = undefined;
    };
  }
}

const beats = new Map<number, Beat>();

function beatOf(ms: number): Beat {
  let beat = beats.get(ms);
  if (beat === undefined) {
    beat = new Beat(ms);
    beats.set(ms, beat);
  }
  return beat;
}

export const nodeTimers: Timers = {
  after(ms, callback) {
    const timer = setTimeout(callback, ms);
    return () => clearTimeout(timer);
  },
  every: (ms, callback) => beatOf(ms).add(callback),
  // The check phase: after every socket and file event that this turn of the loop had.
  atTurnEnd(callback) {
    setImmediate(callback);
  },
};

export const nodeChance: Chance = {
  random: () => Math.random(),
  bytes: (length) => randomBytes(length),
};
