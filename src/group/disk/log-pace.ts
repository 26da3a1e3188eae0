// When a snapshot has to begin, and how fast the log may grow, so that the room lasts until that
// snapshot has ended (docs/decisions/flow-control.md#the-log). Pure functions.
//
// A snapshot frees only the log from before its start. So when snapshots follow each other without
// a pause, the log holds what was written during two of them. Spending all room during one snapshot
// would leave none for the next.
//
// The times of snapshots vary with the host's other work. So writers get a steady rate, at which
// two usual snapshots fill half of the allowance. The rest is for a snapshot that takes longer.

import type { Balance } from './account.js';

export interface SnapshotTiming {
  /** How long a snapshot usually takes. It is longer if replicas take turns (`turnFactor`). */
  readonly expectedSeconds: number;
  /** Of the one under way; 0 without one. */
  readonly elapsedSeconds: number;
  /** Until a follower has received the snapshot after which the log has to be kept for it. */
  readonly transferSeconds: number;
}

export interface TimedSnapshot {
  readonly seconds: number;
  readonly bytes: number;
}

/** The usual time of recent snapshots, and the size of the newest. */
export interface SnapshotAverage extends TimedSnapshot {
  /** How many snapshots were timed. */
  readonly count: number;
}

/** Below this share of the allowance, writes are never slowed. */
const softShare = 1 / 4;
/** From this share on, snapshots are taken whether they are due or not. */
const earlyShare = 0.65;
/**
 * The share of the allowance for the usual time of one snapshot. It is above `softShare`, or steady
 * writers would get a burst of full speed after each snapshot.
 */
const cycleShare = 0.26;
/** The rate stays the same until a snapshot has taken this many times as long as expected. */
const slowFactor = 1.875;
/** Room for this share of its time is left even then, so that the rate can fall gradually. */
const lateShare = 1 / 3;
/** Together: the room is to last this many times as long as a snapshot is expected to take. */
export const lastingFactor = (1 + lateShare) * slowFactor;
/** A snapshot begins this much before the room would lower the rate, or it always would. */
const beginFactor = 1.1;
/** The expected time follows about this many snapshots. */
const averagedCount = 8;
/** Until one was timed: a write-back, a copy and a check, beside a heavy load. */
const assumedBytesPerSecond = 40 * 1024 * 1024;

export function assumedSnapshotSeconds(databaseBytes: number): number {
  return 1 + databaseBytes / assumedBytesPerSecond;
}

/** A time says little about a database that has grown or shrunk much since. */
export function isComparable(timed: TimedSnapshot, databaseBytes: number): boolean {
  const ratio = databaseBytes / timed.bytes;
  return ratio > 1 / 2 && ratio < 2;
}

/**
 * How long a snapshot of `live.db` takes now. The first one of a growing database is quick, and the
 * next would begin too late by its time. The result must be kept only together with `liveBytes`:
 * otherwise it would be scaled again with each snapshot, and slow writes more and more.
 */
export function scaledSeconds({ seconds, bytes }: TimedSnapshot, liveBytes: number): number {
  return seconds * Math.min(Math.max(liveBytes / bytes, 1), 2);
}

/**
 * A moving average. If one slow snapshot set the expected time alone, writes would be slowed most
 * just when the host has recovered. But the room is always planned to last as long as the newest
 * snapshot took, because the disk may have turned slow for good.
 */
export function averageOf(earlier: SnapshotAverage, newest: TimedSnapshot): SnapshotAverage {
  const count = earlier.count + 1;
  const earlierSeconds = scaledSeconds(earlier, newest.bytes);
  const step = (newest.seconds - earlierSeconds) / Math.min(count, averagedCount);
  const seconds = Math.max(earlierSeconds + step, newest.seconds / lastingFactor);
  return { seconds, bytes: newest.bytes, count };
}

export function isPastSoftLimit({ total, allowanceBytes }: Balance): boolean {
  return total.logBytes > softShare * allowanceBytes;
}

/** Whether this replica's log has to be shortened now. */
export function needsSnapshot(balance: Balance, { expectedSeconds }: SnapshotTiming): boolean {
  const { own, total, allowanceBytes, roomBytes } = balance;
  // A snapshot of a quiet group would cost as much as any other, and free little.
  if (own.logBytes === 0 || own.logBytes < total.logBytes / total.withLogCount / 2) return false;
  if (total.logBytes > earlyShare * allowanceBytes) return true;
  // As late as possible, because each snapshot writes and checks the whole database.
  const neededBytes = beginFactor * lastingFactor * expectedSeconds * total.logRate;
  return isPastSoftLimit(balance) && roomBytes < neededBytes;
}

/** `roomBytes`: as `DiskAccount.roomBytes`. */
export function logBytesPerSecond(balance: Balance, roomBytes: number, timing: SnapshotTiming) {
  if (roomBytes > 0 && !isPastSoftLimit(balance)) return Number.POSITIVE_INFINITY;
  const { own, total } = balance;
  const ofServer = lastingBytesPerSecond(balance, roomBytes, timing);
  // A replica gets an equal share, and whatever the others leave.
  const othersRate = total.logRate - own.logRate;
  return Math.max(ofServer / Math.max(1, total.growingCount), ofServer - othersRate);
}

/**
 * The rate of all logs of the server at which the room lasts. It applies to writes only above the
 * soft limit.
 */
export function lastingBytesPerSecond(balance: Balance, roomBytes: number, timing: SnapshotTiming) {
  if (roomBytes <= 0) return 0;
  const { allowanceBytes } = balance;
  const { expectedSeconds, elapsedSeconds, transferSeconds } = timing;
  const plannedSeconds = Math.max(slowFactor * expectedSeconds, elapsedSeconds);
  const leftSeconds = Math.max(plannedSeconds - elapsedSeconds, transferSeconds);
  return Math.min(
    roomBytes / (leftSeconds + lateShare * plannedSeconds),
    (cycleShare * Math.max(allowanceBytes, roomBytes)) / expectedSeconds,
  );
}
