// How long a snapshot of one replica takes when writes depend on it
// (docs/decisions/flow-control.md#the-log). It has no clock: the caller passes the time.
//
// The measured duration can be several times longer than that, for two reasons. Snapshots of other
// replicas may run at the same time, and a snapshot yields to clients while the log has room to
// spare. Writes would then be slowed for minutes because of a snapshot that was in no hurry.

import type { Balance } from './account.js';
import {
  assumedSnapshotSeconds,
  averageOf,
  isComparable,
  type SnapshotAverage,
  scaledSeconds,
} from './log-pace.js';
import { turnFactor } from './snapshot-turns.js';

/**
 * The first snapshot that is timed is often a quick one before the load. So it lowers the expected
 * time only to this share of the assumed time.
 */
const keptAssumptionShare = 0.5;

export class SnapshotTimes {
  /** The number of snapshots that have ended. */
  count = 0;
  #average: SnapshotAverage | undefined;
  /** Parts of the duration of the snapshot under way: of other snapshots, and of yielding. */
  #othersSeconds = 0;
  #yieldedSeconds = 0;

  /**
   * To be called with each new balance, `seconds` after the previous one. `isYielding` must be true
   * only while the log has much room to spare. On busy processors, a snapshot that is merely not
   * urgent yet is no slower than an urgent one, and leaving out its time would begin the next too
   * late.
   */
  update({ own, total }: Balance, seconds: number, isYielding: boolean): void {
    if (own.takingCount === 0) return this.#forgetParts();
    const takingSeconds = Math.min(seconds, own.takingSeconds);
    const ownSeconds = takingSeconds / total.takingCount;
    this.#othersSeconds += takingSeconds - ownSeconds;
    if (isYielding) this.#yieldedSeconds += ownSeconds;
  }

  onTaken(balance: Balance | undefined, bytes: number, measuredSeconds: number): void {
    const aloneSeconds = measuredSeconds - this.#othersSeconds;
    const hurriedSeconds = aloneSeconds - this.#yieldedSeconds;
    // The time in which it has yielded can lower the estimate, but not raise it.
    const seconds = Math.min(aloneSeconds, Math.max(this.expectedSeconds(balance), hurriedSeconds));
    const databaseBytes = balance?.own.databaseBytes ?? bytes;
    const earlier = this.#averageFor(databaseBytes);
    const leastSeconds = keptAssumptionShare * assumedSnapshotSeconds(databaseBytes);
    this.#average =
      earlier === undefined
        ? { seconds: Math.max(seconds, leastSeconds), bytes, count: 1 }
        : averageOf(earlier, { seconds, bytes });
    this.count += 1;
    this.#forgetParts();
  }

  expectedSeconds(balance: Balance | undefined): number {
    if (balance === undefined) return assumedSnapshotSeconds(0);
    const average = this.#averageFor(balance.own.databaseBytes);
    if (average !== undefined) return scaledSeconds(average, balance.reading.liveBytes);
    // After a bulk load, the first snapshot also waits for the write-backs of all other replicas.
    return assumedSnapshotSeconds(balance.total.databaseBytes) / turnFactor(balance);
  }

  #averageFor(databaseBytes: number): SnapshotAverage | undefined {
    return this.#average && isComparable(this.#average, databaseBytes) ? this.#average : undefined;
  }

  #forgetParts(): void {
    this.#othersSeconds = 0;
    this.#yieldedSeconds = 0;
  }
}
