// Bounds the time for which the core defers entries for a follower (`core/thrifty-appends.ts`), and
// stops deferring when a commit is overdue, because the fastest follower may have stalled.

import type { RaftCore } from '../core/index.js';
import type { Clock, Timers } from '../effects/effects.js';

const deferredMsMax = 20;
/** A commit is overdue after this multiple of its usual time, but not before `overdueMsMin`. */
const overdueFactor = 2;
const overdueMsMin = 4;
/** The weight of the latest commit in the usual time. */
const smoothing = 1 / 8;

export interface DeferredEntriesOptions {
  readonly core: Pick<RaftCore, 'hasDeferredEntries' | 'releaseDeferredEntries' | 'stopDeferring'>;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly timers: Pick<Timers, 'after'>;
  /** When the oldest entry that is not committed was proposed, if it has commands. */
  readonly uncommittedSinceMs: () => number | undefined;
  /** The next `ready()` has entries to send. */
  readonly onReleased: () => void;
}

export class DeferredEntries {
  readonly #options: DeferredEntriesOptions;
  #usualCommitMs = 0;
  /** Since when entries are deferred. */
  #sinceMs: number | undefined;
  #cancel: (() => void) | undefined;

  constructor(options: DeferredEntriesOptions) {
    this.#options = options;
  }

  /** To be called after each `ready()`. */
  onTurn(nowMs: number): void {
    if (!this.#options.core.hasDeferredEntries) this.#sinceMs = undefined;
    else {
      this.#sinceMs ??= nowMs;
      this.#cancel ??= this.#options.timers.after(this.#overdueMs, this.#check);
    }
  }

  onCommitted(milliseconds: number): void {
    this.#usualCommitMs += smoothing * (milliseconds - this.#usualCommitMs);
  }

  stop(): void {
    this.#cancel?.();
  }

  get #overdueMs(): number {
    const ms = Math.ceil(overdueFactor * this.#usualCommitMs);
    return Math.min(Math.max(ms, overdueMsMin), deferredMsMax);
  }

  readonly #check = (): void => {
    const { core, clock, timers, uncommittedSinceMs, onReleased } = this.#options;
    this.#cancel = undefined;
    if (this.#sinceMs === undefined) return;
    const nowMs = clock.monotonicMs();
    const untilOverdueMs = (uncommittedSinceMs() ?? nowMs) + this.#overdueMs - nowMs;
    const leftMs = Math.round(Math.min(untilOverdueMs, this.#sinceMs + deferredMsMax - nowMs));
    if (leftMs > 0) {
      this.#cancel = timers.after(leftMs, this.#check);
      return;
    }
    if (untilOverdueMs < 1) core.stopDeferring();
    else core.releaseDeferredEntries();
    onReleased();
  };
}
