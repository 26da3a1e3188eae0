// Counts the time for which each backlog has made writes wait, and decides when writes count as
// slowed. Under load the gate often closes for some milliseconds, which is not worth reporting.

import { type BacklogName, backlogNames, type WriteDelayReport } from '../../link/index.js';

export interface WriteDelaysOptions {
  /** Writes have been slowed for a while, and the log should say so. */
  readonly onSlowed: (name: BacklogName) => void;
  /** A slowdown that `onSlowed` has reported is over. `seconds`: how long it lasted. */
  readonly onRecovered: (name: BacklogName, seconds: number) => void;
}

const periodMs = 1000;
/** Writes are slowed in a period if they have waited for this share of it. */
const slowedShare = 0.1;
/** A slowdown is logged when it has lasted this long, and ends after this long without delays. */
const lastingMs = 5000;

export class WriteDelays {
  readonly #options: WriteDelaysOptions;
  readonly #totalMs = new Map<BacklogName, number>();
  /** The backlogs that make writes wait now, and since when. */
  readonly #sinceMs = new Map<BacklogName, number>();
  /** The current period, with the totals at its start in the order of `backlogNames`. */
  #period: { readonly startMs: number; readonly totalMs: readonly number[] } | undefined;
  #slowdown: { name: BacklogName; readonly startMs: number; lastMs: number } | undefined;
  /** Whether `onSlowed` was called for `#slowdown`. */
  #isTold = false;

  constructor(options: WriteDelaysOptions) {
    this.#options = options;
  }

  set(name: BacklogName, isDelaying: boolean, nowMs: number): void {
    this.#totalMs.set(name, this.totalMsOf(name, nowMs));
    if (isDelaying) this.#sinceMs.set(name, nowMs);
    else this.#sinceMs.delete(name);
  }

  totalMsOf(name: BacklogName, nowMs: number): number {
    const earlierMs = this.#totalMs.get(name) ?? 0;
    const sinceMs = this.#sinceMs.get(name) ?? nowMs;
    return earlierMs + nowMs - sinceMs;
  }

  look(nowMs: number): void {
    const before = this.#period;
    if (before !== undefined && nowMs - before.startMs < periodMs) return;
    const totalMs = backlogNames.map((name) => this.totalMsOf(name, nowMs));
    this.#period = { startMs: nowMs, totalMs };
    if (before === undefined) return;
    const waitedMs = totalMs.map((total, at) => total - before.totalMs[at]!);
    const mostMs = Math.max(...waitedMs);
    if (mostMs < slowedShare * (nowMs - before.startMs)) return this.#endIfOver(nowMs);
    const name = backlogNames[waitedMs.indexOf(mostMs)]!;
    const startMs = this.#slowdown?.startMs ?? before.startMs;
    this.#slowdown = { name, startMs, lastMs: nowMs };
    if (this.#isTold || nowMs - startMs < lastingMs) return;
    this.#isTold = true;
    this.#options.onSlowed(name);
  }

  reportAt(nowMs: number): WriteDelayReport {
    const slowdown = this.#slowdown;
    const totals = backlogNames.map((name) => [name, Math.round(this.totalMsOf(name, nowMs))]);
    return {
      delayedMs: Object.fromEntries(totals),
      ...(slowdown && {
        slowed: { by: slowdown.name, forMs: Math.round(slowdown.lastMs - slowdown.startMs) },
      }),
    };
  }

  #endIfOver(nowMs: number): void {
    const slowdown = this.#slowdown;
    if (slowdown === undefined || nowMs - slowdown.lastMs < lastingMs) return;
    const seconds = Math.round((slowdown.lastMs - slowdown.startMs) / 1000);
    if (this.#isTold) this.#options.onRecovered(slowdown.name, seconds);
    this.#slowdown = undefined;
    this.#isTold = false;
  }
}
