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
// in order, so holding one write here would also hold the writes to other keys behind it. The gate
// therefore passes these limits to the ports, which know the clients and enforce them.

import type { Clock, Timers } from '../../../raft/internal.js';
import type { WriteLimit } from '../../../sqlite-sm/internal.js';
import type { BacklogName, WriteDelayReport } from '../../link/index.js';
import { WriteDelays, type WriteDelaysOptions } from './write-delays.js';

export interface Backlog {
  readonly name: BacklogName;
  /**
   * How many more bytes may enter the log now. While it is above 0, a command of any size passes.
   */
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
/** How often a gate that a hard limit has closed asks the backlogs again. */
const retryMs = 5;
/**
 * A gate that keeps writes to a rate opens only this often, so that the waiting writes form a few
 * large entries. An entry costs as much as tens of commands. With one every few milliseconds,
 * slowed writes would take as much processor time as at full speed, and starve the snapshot that
 * they wait for.
 */
const pacedRetryMs = 25;
/** Unused rate is kept for so long, because timers are late and writes come in batches. */
const burstSeconds = 0.07;
/** A batch of two-phase commits may take the rate of this much time in advance. */
const batchDebtSeconds = 0.1;

export class WriteGate {
  readonly #options: WriteGateOptions;
  readonly #log: WriteGateOptions['log'];
  readonly #delays: WriteDelays;
  readonly #keyLimits = new Map<BacklogName, WriteLimit>();
  /** Writes pass without a new decision while `proposedBytes` of the log is below this. */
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

  /** To be called before each write. If it returns true, the write waits for `onOpen`. */
  holdsWrites(): boolean {
    if (this.#log.proposedBytes < this.#openUntil) return false;
    if (this.isThrottling) return true;
    return this.#decide();
  }

  /**
   * While this is true, only the timer can open the gate. If each new write caused a decision, new
   * writes would use up the rate as it accrues, and the waiting ones would starve. The backlog of
   * unapplied commands needs no such rule: each applied entry makes room, and the waiting writes
   * are tried again right after it.
   */
  get isThrottling(): boolean {
    return this.#closedBy !== undefined && this.#closedBy !== 'unapplied';
  }

  /**
   * Whether a batch of two-phase commits has to be tried again later. It cannot wait in line like
   * other writes, because it holds locks in other groups. So it may pass a closed gate, unless
   * writes are stopped altogether or have run more than `batchDebtSeconds` ahead of the rate. From
   * then on batches are held until the gate opens, or they could starve the waiting writes.
   */
  holdsBatches(): boolean {
    return this.holdsWrites() && this.#areBatchesHeld;
  }

  /** Makes the next write ask the backlogs again, because one may have less room than it said. */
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
    let roomBytes = grantBytesMax;
    let rate = Number.POSITIVE_INFINITY;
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
    const grantedBytes = Math.min(roomBytes, creditBytes);
    this.#openUntil = closedBy ? 0 : this.#log.proposedBytes + grantedBytes;
    const isStopped = rate === 0 || (fullest !== undefined && fullest !== 'unapplied');
    const isInDebt = creditBytes < -batchDebtSeconds * rate;
    this.#areBatchesHeld =
      closedBy !== undefined && (this.#areBatchesHeld || isStopped || isInDebt);
    if (closedBy !== this.#closedBy) {
      if (this.#closedBy !== undefined) this.#delays.set(this.#closedBy, false, nowMs);
      if (closedBy !== undefined) this.#delays.set(closedBy, true, nowMs);
      this.#closedBy = closedBy;
    }
    if (closedBy !== undefined) this.#retryAfter(fullest === undefined ? pacedRetryMs : retryMs);
    return closedBy !== undefined;
  }

  /** Updates the credit, which is a token bucket. Returns the bytes that the rate allows now. */
  #earn(rate: number, nowMs: number): number {
    const spentBytes = this.#log.proposedBytes - this.#decidedAtBytes;
    const seconds = (nowMs - this.#decidedAtMs) / 1000;
    this.#decidedAtBytes = this.#log.proposedBytes;
    this.#decidedAtMs = nowMs;
    if (rate === Number.POSITIVE_INFINITY) {
      this.#creditBytes = grantBytesMax;
      return rate;
    }
    // At the first decision `seconds` is infinite, and 0 times infinity would be NaN.
    const earnedBytes = rate === 0 ? 0 : rate * seconds;
    const balanceBytes = this.#creditBytes - spentBytes + earnedBytes;
    this.#creditBytes = Math.min(balanceBytes, rate * burstSeconds);
    return this.#creditBytes;
  }

  #retryAfter(delayMs: number): void {
    this.#cancelRetry ??= this.#options.timers.after(delayMs, () => {
      this.#cancelRetry = undefined;
      const isClosed = this.#decide();
      if (!isClosed) this.#options.onOpen();
    });
  }
}
