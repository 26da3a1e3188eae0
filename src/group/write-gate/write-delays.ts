// Counts the time for which each backlog has made writes wait, and decides when writes count as
// slowed. Under load the gate closes for some milliseconds all the time, which is no news.

import { type BacklogName, backlogNames, type WriteDelayReport } from '../../link/index.js';

export interface WriteDelaysOptions {
  /** Writes have been slowed for a while, and the log should say so. */
  readonly onSlowed: (name: BacklogName) => void;
  /** That has ended. `seconds`: how long it lasted. */
  readonly onRecovered: (name: BacklogName, seconds: number) => void;
}

const periodMs = 1000;
/** Writes are slowed in a period if they have waited for this share of it. */
const slowedShare = 0.1;
/** The log gets a line after so long, and the slowdown is over after so long without delays. */
const lastingMs = 5000;

export class WriteDelays {
  readonly #options: WriteDelaysOptions;
  readonly #totalMs = new Map<BacklogName, number>();
  /** The backlogs that make writes wait now, and since when. */
  readonly #sinceMs = new Map<BacklogName, number>();
  #period: { readonly startMs: number; readonly totalMs: readonly number[] } | undefined;
  #slowdown: { name: BacklogName; readonly startMs: number; lastMs: number } | undefined;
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
    return (this.#totalMs.get(name) ?? 0) + nowMs - (this.#sinceMs.get(name) ?? nowMs);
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
    this.#slowdown = { name, startMs: this.#slowdown?.startMs ?? before.startMs, lastMs: nowMs };
    if (this.#isTold || nowMs - this.#slowdown.startMs < lastingMs) return;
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
