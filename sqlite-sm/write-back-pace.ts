// When live.db is brought to the state in memory.
//
// A key that changes ten times between two write-backs is written once, so rare write-backs are
// better. But after a crash everything that live.db lacks is applied again. So a write-back begins
//
// - when a restart would have to apply some seconds of log; how many is left to chance, because
//   replicas apply the same entries, and without a majority that is not busy all writes are slow
// - when nothing was applied for a second, because then it does not slow down clients
// - after a minute at the latest

import type { MachineClock, MachineTimers } from './effects.js';

/**
 * Size of the entries that a restart would apply again, at most. Each entry counts for a little
 * more than its payload.
 */
export const unsavedBytesMax = 256 * 1024 * 1024;
/** The size at which it begins is at least this share of the maximum. */
const unsavedShareMin = 0.75;
const entryBytes = 256;
/**
 * Long values are applied again more than three times as fast as short commands, so this share of
 * their size need not count.
 */
const longShareFree = 0.6;
/**
 * But waiting saves work only where they change again before they are written, so no more is free
 * than this many times the size of such changes. In a large state there are few, and its start,
 * which is the longest, stays as it is.
 */
const freePerRepeated = 2;
export const waitMsMax = 60_000;

export interface WriteBackLimits {
  readonly unsavedBytesMax: number;
  readonly waitMsMax: number;
  /** How often to check whether something was applied. */
  readonly lookMs: number;
}

const limitsDefault: WriteBackLimits = { unsavedBytesMax, waitMsMax, lookMs: 1000 };

/** The size of the long strings that an entry has changed. */
export interface LongChanges {
  readonly bytes: number;
  /** Of those that had changed before, since the last write-back began. */
  readonly repeatedBytes: number;
}

const noLongChanges: LongChanges = { bytes: 0, repeatedBytes: 0 };

export interface WriteBackPaceOptions {
  readonly clock: MachineClock;
  readonly timers: MachineTimers;
  readonly random: () => number;
  readonly limits?: WriteBackLimits | undefined;
}

export class WriteBackPace {
  readonly #options: WriteBackPaceOptions;
  readonly #limits: WriteBackLimits;
  readonly #begin: () => void;
  /** A write-back begins when there are so many unsaved bytes. */
  #bytesMax: number;
  #unsavedBytes = 0;
  #longBytes = 0;
  #repeatedBytes = 0;
  /** The value at the last check. */
  #seenBytes = 0;
  #firstMs = 0;
  #cancelLook: (() => void) | undefined;

  constructor(options: WriteBackPaceOptions, begin: () => void) {
    this.#options = options;
    this.#limits = options.limits ?? limitsDefault;
    this.#begin = begin;
    this.#bytesMax = this.#chooseBytesMax();
  }

  onApplied(payloadBytes: number, long: LongChanges = noLongChanges): void {
    if (this.#cancelLook === undefined) {
      this.#firstMs = this.#options.clock.monotonicMs();
      this.#lookLater();
    }
    this.#unsavedBytes += entryBytes + payloadBytes;
    // A short command, such as EXPIRE, may change a long value, too.
    this.#longBytes += Math.min(payloadBytes, long.bytes);
    this.#repeatedBytes += Math.min(payloadBytes, long.repeatedBytes);
    const free = Math.min(longShareFree * this.#longBytes, freePerRepeated * this.#repeatedBytes);
    if (this.#unsavedBytes - free >= this.#bytesMax) this.#begin();
  }

  /** A write-back has begun that includes everything applied so far. */
  onBegun(): void {
    this.stop();
    this.#bytesMax = this.#chooseBytesMax();
    this.#unsavedBytes = 0;
    this.#longBytes = 0;
    this.#repeatedBytes = 0;
    this.#seenBytes = 0;
  }

  stop(): void {
    this.#cancelLook?.();
    this.#cancelLook = undefined;
  }

  #chooseBytesMax(): number {
    const share = unsavedShareMin + (1 - unsavedShareMin) * this.#options.random();
    return share * this.#limits.unsavedBytesMax;
  }

  #lookLater(): void {
    const { lookMs, waitMsMax } = this.#limits;
    this.#cancelLook = this.#options.timers.after(lookMs, () => {
      const isIdle = this.#unsavedBytes === this.#seenBytes;
      const isLate = this.#options.clock.monotonicMs() - this.#firstMs >= waitMsMax;
      this.#seenBytes = this.#unsavedBytes;
      this.#cancelLook = undefined;
      if (isIdle || isLate) this.#begin();
      // If an earlier write-back is still under way it lacks these entries, and there may be no
      // further ones.
      if (this.#unsavedBytes > 0 && this.#cancelLook === undefined) this.#lookLater();
    });
  }
}
