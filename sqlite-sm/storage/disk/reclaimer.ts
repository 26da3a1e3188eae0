// Frees the space of deleted keys, between write-backs.
//
// 1. Dead rows are deleted in slices (dead-rows.ts).
// 2. Their pages are free then, and live.db uses them for new rows. When little else is left in the
//    file, it is written anew (VACUUM) and becomes shorter. So a full disk has space again after
//    FLUSHALL, and the next snapshot is small.
//
// A large file is not written anew, however much of it is free, because that would hold up
// write-backs.

import type { MachineClock, MachineTimers } from '../../base/effects.js';
import { type Database, pageBytes, sqliteErrorCode } from '../database.js';
import type { DeadRows } from './dead-rows.js';

/** The duration of a slice, and of the pause after it. */
const sliceMs = 10;
const pauseMs = 5;
const retryMs = 10_000;

const MiB = 1024 * 1024;
/** Less free space is soon used again. */
const freeBytesMin = 4 * MiB;
/** Takes a second or two to write, and is in memory meanwhile. */
const usedBytesMax = 128 * MiB;
const freePerUsed = 3;

export interface ReclaimerOptions {
  readonly timers: MachineTimers;
  readonly clock: MachineClock;
  readonly database: Database;
  readonly dead: DeadRows;
  /** When it is not idle, `start` is called as soon as it is. */
  readonly isIdle: () => boolean;
  /** A copy of the file is under way, which makes every changed page more expensive. */
  readonly isCopying: () => boolean;
  /** Runs `work`, and handles its errors like those of the disk's other operations. */
  readonly attempt: (work: () => void) => void;
  readonly onCommit: () => void;
}

export class Reclaimer {
  readonly #options: ReclaimerOptions;
  #cancel: (() => void) | undefined;
  /**
   * The file was not idle when the next slice was due. Write-backs may follow each other without a
   * pause.
   */
  #isLate = false;
  /** The disk recently had no free space for a new file. */
  #isDiskFull = false;

  constructor(options: ReclaimerOptions) {
    this.#options = options;
    this.start();
  }

  /** The file is about to become much smaller. */
  get isShrinking(): boolean {
    return this.#options.dead.hasTables || this.#isMostlyFree();
  }

  /** To be called after every commit, and whenever the file becomes idle. */
  start(): void {
    if (this.#cancel !== undefined || !this.#hasWork()) return;
    if (this.#isLate) this.#run();
    else this.#after(pauseMs, () => this.#run());
  }

  #run(): void {
    const { isIdle, attempt, onCommit } = this.#options;
    this.#isLate = !isIdle();
    // During the pause the file may have filled again, and a copy of it may have begun.
    if (this.#isLate || !this.#hasWork()) return;
    attempt(() => this.#work());
    onCommit();
    this.start();
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }

  #after(milliseconds: number, callback: () => void): void {
    this.#cancel = this.#options.timers.after(milliseconds, () => {
      this.#cancel = undefined;
      callback();
    });
  }

  #hasWork(): boolean {
    const { dead, isCopying } = this.#options;
    return !dead.isEmpty || (!isCopying() && this.#isMostlyFree());
  }

  #work(): void {
    if (this.#options.dead.isEmpty) this.#shrink();
    else this.#deleteSlice();
    if (this.#options.dead.isEmpty) this.#options.database.freeCache();
  }

  #deleteSlice(): void {
    const { database, dead, clock } = this.#options;
    const endMs = clock.monotonicMs() + sliceMs;
    database.execute('BEGIN IMMEDIATE');
    do dead.reclaim();
    while (!dead.isEmpty && clock.monotonicMs() < endMs);
    database.execute('COMMIT');
    database.finishCheckpoint();
  }

  #shrink(): void {
    const { database } = this.#options;
    try {
      database.execute('VACUUM');
      // The file becomes shorter when everything in the WAL was copied: now, or at a later
      // checkpoint.
      database.checkpoint('TRUNCATE');
    } catch (error) {
      if (sqliteErrorCode(error) !== 'SQLITE_FULL') throw error;
      this.#isDiskFull = true;
      this.#after(retryMs, () => {
        this.#isDiskFull = false;
        this.start();
      });
    }
  }

  #isMostlyFree(): boolean {
    if (this.#isDiskFull) return false;
    const { pageCount, freePageCount } = this.#options.database;
    const used = pageCount - freePageCount;
    return (
      freePageCount * pageBytes >= freeBytesMin &&
      used * pageBytes <= usedBytesMax &&
      freePageCount >= freePerUsed * used
    );
  }
}
