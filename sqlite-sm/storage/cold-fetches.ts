// Has other threads read cold data, and brings it into memory between two entries.
//
// Callers limit how much they fetch at a time. After `done` they look at the state again, because
// their data may have changed, or may still be cold.

import assert from 'node:assert/strict';
import type { Buffer } from 'node:buffer';
import { ChurnMap } from '../base/churn-map.js';
import type { ColdData } from '../base/cold-data.js';
import type { MachineClock, MachineTimers } from '../base/effects.js';
import type { ColdCounts } from './cold-counts.js';
import type { Disk } from './disk/disk.js';

export interface ColdFetchesOptions {
  readonly disk: Disk;
  readonly clock: MachineClock;
  readonly timers: MachineTimers;
  readonly counts: ColdCounts;
  /**
   * Returns another object after each flush. A flush deletes rows without touching their keys, so
   * only this shows that a fetch from before it must not be brought into memory.
   */
  readonly databases: () => object;
  readonly isMidEntry: () => boolean;
  /** Memory has grown, or pinned data can be evicted again. */
  readonly onMemoryChange: () => void;
  /** Stops the machine, and returns the error for its owner. */
  readonly fail: (error: unknown) => Error;
}

interface Fetch {
  readonly databases: object;
  readonly done: () => void;
  readonly cancel: () => void;
  /** How many pieces are not in memory yet. */
  left: number;
}

const sliceMs = 2;
/**
 * The disk counts as stalled if it has answered nothing for this many checks. Checks are counted
 * instead of time, so that a blocked event loop is not taken for a stalled disk.
 */
const silentChecksMax = 10;
/**
 * After this many further checks, the disk is tried again. Its fetches were cancelled, so there may
 * be no read left whose answer would show that it has recovered.
 */
const stalledChecksMax = 5;
const checkMs = 1000;

export class ColdFetches {
  readonly #options: ColdFetchesOptions;
  readonly #running = new ChurnMap<Fetch, true>();
  /** Work that waits for the end of an entry, or for the next slice. */
  #steps: (() => void)[] = [];
  #isScheduled = false;
  #isRunningSteps = false;
  /**
   * Data was unpinned since the last `onMemoryChange`. That call counts the memory, which takes
   * longer than a small read, so one call covers many releases.
   */
  #hasReleased = false;
  #failure: Error | undefined;
  #silentChecks = 0;
  #cancelCheck: (() => void) | undefined;

  constructor(options: ColdFetchesOptions) {
    this.#options = options;
  }

  /** From when fetches were given up for lack of an answer, until an answer or a retry. */
  get isStalled(): boolean {
    return this.#silentChecks >= silentChecksMax;
  }

  /**
   * Calls `done` later, between two entries: when the data is in memory, the disk hangs, or the
   * state is replaced or closed. The data is pinned until the returned function is called, which
   * also cancels the fetch.
   */
  start(wanted: readonly ColdData[], done: () => void, isUrgent: boolean): () => void {
    const { disk, clock, counts, databases } = this.#options;
    for (const data of wanted) data.pin();
    const startMs = clock.monotonicMs();
    const onRows = (at: number, bytes: Buffer): void => {
      this.#silentChecks = 0;
      counts.onRead(bytes.length, clock.monotonicMs() - startMs);
      this.#steps.push(() => this.#keep(fetch, wanted[at]!, bytes));
      if (this.#steps.length === 1) this.goOn();
    };
    assert(disk.fetchRows !== undefined, 'Data is fetched only from a disk that can fetch rows');
    const cancel = disk.fetchRows({ wanted, isUrgent, onRows });
    let isReleased = false;
    const fetch: Fetch = {
      databases: databases(),
      done: () => {
        if (!isReleased) done();
      },
      cancel,
      left: wanted.length,
    };
    this.#running.set(fetch, true);
    if (wanted.length === 0) this.#giveUp(fetch);
    this.#checkLater();
    return () => {
      if (isReleased) return;
      isReleased = true;
      const wasRunning = this.#running.delete(fetch);
      if (wasRunning) cancel();
      for (const data of wanted) data.unpin();
      this.#hasReleased = true;
      this.#schedule();
    };
  }

  /** The owner calls this after an entry, because a timer may never fire between two long ones. */
  goOn(): void {
    if (this.#steps.length === 0 || this.#isRunningSteps) return;
    const { clock, isMidEntry } = this.#options;
    const endMs = clock.monotonicMs() + sliceMs;
    this.#isRunningSteps = true;
    try {
      while (this.#steps.length > 0 && !isMidEntry()) {
        const step = this.#steps.shift();
        assert(step !== undefined, 'A list that is not empty has a first step');
        step();
        if (clock.monotonicMs() >= endMs) break;
      }
    } finally {
      this.#isRunningSteps = false;
      this.#schedule();
    }
  }

  /** The state is being replaced or closed, or has failed. */
  stop(): void {
    this.#cancelCheck?.();
    this.#cancelCheck = undefined;
    this.#silentChecks = 0;
    for (const fetch of this.#running.keys()) this.#giveUp(fetch);
  }

  /** Stops the machine, and has the owner's timers report the error that it returns. */
  fail(error: unknown): Error {
    const failure = this.#options.fail(error);
    this.#failure = failure;
    this.#options.timers.after(0, () => {
      throw failure;
    });
    return failure;
  }

  #keep(fetch: Fetch, data: ColdData, bytes: Buffer): void {
    // A fetch that has ended may have lost its pins. The data may then have changed and been
    // evicted again, and these bytes would bring back the old value.
    if (!this.#running.has(fetch)) return;
    try {
      if (fetch.databases === this.#options.databases()) data.keep(bytes);
    } catch (error) {
      if (error !== this.#failure) this.fail(error);
      return;
    }
    fetch.left -= 1;
    if (fetch.left > 0) return;
    this.#running.delete(fetch);
    fetch.done();
  }

  #giveUp(fetch: Fetch): void {
    this.#running.delete(fetch);
    fetch.cancel();
    this.#steps.push(fetch.done);
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled || (this.#steps.length === 0 && !this.#hasReleased)) return;
    this.#isScheduled = true;
    this.#options.timers.after(1, () => {
      this.#isScheduled = false;
      if (this.#hasReleased) this.#options.onMemoryChange();
      this.#hasReleased = false;
      this.goOn();
    });
  }

  #checkLater(): void {
    this.#cancelCheck ??= this.#options.timers.after(checkMs, () => {
      this.#cancelCheck = undefined;
      if (this.#silentChecks >= silentChecksMax + stalledChecksMax) this.#silentChecks = 0;
      if (this.#running.size === 0 && !this.isStalled) return;
      // Waiting steps mean that the disk has answered, and that a long entry holds them up.
      if (this.#steps.length === 0) this.#silentChecks += 1;
      this.#checkLater();
      if (this.isStalled) for (const fetch of this.#running.keys()) this.#giveUp(fetch);
    });
  }
}
