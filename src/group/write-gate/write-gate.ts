// The one place that decides whether a leader takes a write now
// (docs/decisions/flow-control.md#the-write-gate).
//
// What is committed has to be stored and applied whatever it costs, so a backlog can be limited
// only before a command enters the log. Each backlog says how much room is left below its hard
// limit, and how fast it may be filled. That rate is infinite below its soft limit. The gate turns
// the strictest answers into a position in the log up to which it is open, so that most writes cost
// one comparison. A write that finds it closed waits in its socket, and gets no error.
//
// Indexes and feeds slow only the keys that they cover. A link carries the writes of many clients
// in order, so the gate passes these limits to the ports, which enforce them.

import type { Clock, Timers } from '../../../raft/internal.js';
import type { WriteLimit } from '../../../sqlite-sm/internal.js';
import type { BacklogName, WriteDelayReport } from '../../link/index.js';
import { WriteDelays, type WriteDelaysOptions } from './write-delays.js';

export interface Backlog {
  readonly name: BacklogName;
  /** How many more bytes may enter the log now. A single command of any size passes above 0. */
  roomBytes(): number;
  readonly bytesPerSecond: number;
}

export interface WriteGateOptions extends WriteDelaysOptions {
  readonly log: { readonly proposedBytes: number };
  readonly backlogs: readonly Backlog[];
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly timers: Pick<Timers, 'after'>;
  /** Writes that have waited should try again. */
  readonly onOpen: () => void;
  readonly onKeyLimit: (limit: WriteLimit | undefined) => void;
}

/** The backlogs are asked again after this much log at the latest. */
const grantBytesMax = 64 * 1024;
/** Unused rate is kept for so long, because timers are late and writes come in batches. */
const burstSeconds = 0.05;
const retryMs = 5;
/** A batch of two-phase commits may take the rate of this much time in advance. */
const batchDebtSeconds = 0.1;

export class WriteGate {
  readonly #options: WriteGateOptions;
  readonly #log: WriteGateOptions['log'];
  readonly #delays: WriteDelays;
  readonly #keyLimits = new Map<BacklogName, WriteLimit>();
  #openUntil = 0;
  /** What the rate allows, as of the last decision. It is negative after a large command. */
  #creditBytes = 0;
  #decidedAtMs = Number.NEGATIVE_INFINITY;
  #decidedAtBytes = 0;
  /** The backlog that has closed the gate. */
  #closedBy: BacklogName | undefined;
  #areBatchesHeld = false;
  #cancelRetry: (() => void) | undefined;

  constructor(options: WriteGateOptions) {
    this.#options = options;
    this.#log = options.log;
    this.#delays = new WriteDelays(options);
  }

  /** Asked before each write. After `true`, `onOpen` follows. */
  holdsWrites(): boolean {
    return this.#log.proposedBytes >= this.#openUntil && (this.isThrottling || this.#decide());
  }

  /**
   * The gate stays closed until its timer opens it. Otherwise writes that have just arrived would
   * use the rate as it accrues, and those that wait would starve. Unapplied commands are different:
   * each applied entry makes room, and is followed by a turn for those that wait.
   */
  get isThrottling(): boolean {
    return this.#closedBy !== undefined && this.#closedBy !== 'unapplied';
  }

  /**
   * A batch of two-phase commits cannot wait in line, because it has locks in other groups. It is
   * deferred instead, but only if earlier batches have run far ahead of the rate, and then until
   * the gate has been open for others.
   */
  holdsBatches(): boolean {
    return this.holdsWrites() && this.#areBatchesHeld;
  }

  /** A backlog may have less room than it said. */
  reconsider(): void {
    this.#openUntil = 0;
  }

  /** A port has one rate for a group, so the lower one holds for the keys of both backlogs. */
  limitKeys(name: 'indexing' | 'feeds', limit: WriteLimit | undefined): void {
    if (limit === undefined) this.#keyLimits.delete(name);
    else this.#keyLimits.set(name, limit);
    this.#delays.set(name, limit !== undefined, this.#options.clock.monotonicMs());
    const all = [...this.#keyLimits.values()];
    const keysPerSecond = Math.min(...all.map((each) => each.keysPerSecond));
    const prefixes = all.flatMap((each) => each.prefixes);
    this.#options.onKeyLimit(all.length > 0 ? { keysPerSecond, prefixes } : undefined);
  }

  /** To be called several times a second. */
  look(): void {
    this.reconsider();
    this.#delays.look(this.#options.clock.monotonicMs());
  }

  get report(): WriteDelayReport {
    return this.#delays.reportAt(this.#options.clock.monotonicMs());
  }

  /** A running total of the time for which this backlog has made writes wait. */
  delayedMsOf(name: BacklogName): number {
    return this.#delays.totalMsOf(name, this.#options.clock.monotonicMs());
  }

  stop(): void {
    this.#cancelRetry?.();
    this.#cancelRetry = undefined;
  }

  /** Returns whether the gate is closed. */
  #decide(): boolean {
    const { backlogs, clock } = this.#options;
    const nowMs = clock.monotonicMs();
    let [roomBytes, rate] = [grantBytesMax, Number.POSITIVE_INFINITY];
    let fullest: BacklogName | undefined;
    let slowest: BacklogName | undefined;
    for (const backlog of backlogs) {
      const room = backlog.roomBytes();
      const { bytesPerSecond } = backlog;
      if (room <= 0) fullest ??= backlog.name;
      if (bytesPerSecond < rate) slowest = backlog.name;
      roomBytes = Math.min(roomBytes, room);
      rate = Math.min(rate, bytesPerSecond);
    }
    const creditBytes = this.#earn(rate, nowMs);
    const closedBy = fullest ?? (creditBytes > 0 ? undefined : slowest);
    this.#openUntil = closedBy ? 0 : this.#log.proposedBytes + Math.min(roomBytes, creditBytes);
    const isStopped = rate === 0 || (fullest !== undefined && fullest !== 'unapplied');
    const isInDebt = creditBytes < -batchDebtSeconds * rate;
    this.#areBatchesHeld =
      closedBy !== undefined && (this.#areBatchesHeld || isStopped || isInDebt);
    if (closedBy !== this.#closedBy) {
      if (this.#closedBy !== undefined) this.#delays.set(this.#closedBy, false, nowMs);
      if (closedBy !== undefined) this.#delays.set(closedBy, true, nowMs);
      this.#closedBy = closedBy;
    }
    if (closedBy !== undefined) this.#retryLater();
    return closedBy !== undefined;
  }

  /** Returns the bytes that the rate allows now. */
  #earn(rate: number, nowMs: number): number {
    const spentBytes = this.#log.proposedBytes - this.#decidedAtBytes;
    const seconds = (nowMs - this.#decidedAtMs) / 1000;
    this.#decidedAtBytes = this.#log.proposedBytes;
    this.#decidedAtMs = nowMs;
    if (rate === Number.POSITIVE_INFINITY) {
      this.#creditBytes = grantBytesMax;
      return rate;
    }
    const earnedBytes = rate === 0 ? 0 : rate * seconds;
    this.#creditBytes = Math.min(this.#creditBytes - spentBytes + earnedBytes, rate * burstSeconds);
    return this.#creditBytes;
  }

  #retryLater(): void {
    this.#cancelRetry ??= this.#options.timers.after(retryMs, () => {
      this.#cancelRetry = undefined;
      if (!this.#decide()) this.#options.onOpen();
    });
  }
}
