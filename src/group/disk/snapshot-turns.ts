// The replicas of a server take turns with the snapshots that free room for their logs
// (docs/decisions/flow-control.md#several-groups). It has no clock: the caller passes the time.
//
// They share a disk, and usually the threads that copy and check snapshots. Three snapshots that
// begin together all end after three times the duration of one, and no log is freed until then.
// One after another, they take the same time in total, but the first frees its log after a third.
//
//     together    a ░░░░░░░░│░░░░░░░░│        in turns    a ░░│      ░░│
//                 b ░░░░░░░░│░░░░░░░░│                    b    ░░│      ░░│
//                 c ░░░░░░░░│░░░░░░░░│                    c       ░░│      ░░│

import type { Balance } from './account.js';
import { lastingFactor, type SnapshotTiming } from './log-pace.js';

/** A replica does not wait for the snapshot of a database that is this much larger than its own. */
const awaitedSizeFactor = 2;
/**
 * The replica with the longest log may be unable to take a snapshot, for example while it receives
 * one. So the others leave the turn to it for only this long.
 */
const precedenceMs = 1000;
/** Below this rate, in bytes per second, the logs count as idle. */
const idleRate = 1;

/**
 * The log of a single busy replica peaks at what is written during 2 snapshots. The logs of n
 * equally busy replicas that take turns peak at what is written during (n + 3) / 2 snapshots. So
 * they need as much room as one replica whose snapshots take longer by this factor.
 */
export function turnFactor({ total }: Balance): number {
  if (total.logRate < idleRate) return 1;
  // This counts n equal rates as n, and one high rate beside many low ones as little more than 1.
  const busyCount = total.logRate ** 2 / total.logRateSquared;
  return (busyCount + 3) / 4;
}

/**
 * All replicas of a server get the same timing. Otherwise the one with the worst estimate would be
 * slowed most, and clients that use the keys of all groups would all end up waiting for it.
 */
export function sharedTiming(balance: Balance): Omit<SnapshotTiming, 'transferSeconds'> {
  const { total, reading } = balance;
  const secondsOfOne =
    total.logRate < idleRate ? reading.snapshotSeconds : total.logPerSnapshotBytes / total.logRate;
  const expectedSeconds = secondsOfOne * turnFactor(balance);
  const elapsedSeconds = reading.takingSeconds ?? awaitedSeconds(balance, expectedSeconds) ?? 0;
  return { expectedSeconds, elapsedSeconds };
}

export class SnapshotTurns {
  /** Since when this replica has left a free turn to one with a longer log. */
  #yieldsSinceMs: number | undefined;

  onUnneeded(): void {
    this.#yieldsSinceMs = undefined;
  }

  /** Whether this replica, which needs a snapshot, may begin it now. */
  isOurs(balance: Balance, nowMs: number): boolean {
    const { own, total } = balance;
    const { expectedSeconds } = sharedTiming(balance);
    if (awaitedSeconds(balance, expectedSeconds) !== undefined) {
      this.#yieldsSinceMs = undefined;
      return false;
    }
    if (own.longestTailBytes >= total.longestTailBytes) return true;
    this.#yieldsSinceMs ??= nowMs;
    return nowMs - this.#yieldsSinceMs >= precedenceMs;
  }
}

/** For how long the snapshots that this replica waits for have run; undefined without any. */
function awaitedSeconds({ own, total }: Balance, expectedSeconds: number): number | undefined {
  if (total.takingCount === 0) return undefined;
  const isFarLarger = total.takingBytes / total.takingCount > awaitedSizeFactor * own.databaseBytes;
  const seconds = total.takingSeconds / total.takingCount;
  // The logs have room for about this time. Waiting for a snapshot that hangs would stop writes.
  const isOverdue = seconds > lastingFactor * expectedSeconds;
  return isFarLarger || isOverdue ? undefined : seconds;
}
