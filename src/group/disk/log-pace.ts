// When a snapshot has to begin, and how fast the log may grow, so that the room lasts until that
// snapshot has ended (docs/decisions/flow-control.md#the-log). Pure functions.
//
// A snapshot frees only the log from before its start. So when snapshots follow each other without
// a pause, the log holds what was written during two of them, and each may take half of the
// allowance. Spending all room during one snapshot would leave none for the next.

import type { Balance } from './account.js';

export interface SnapshotTiming {
  /** How long a snapshot of this replica is expected to take. */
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

/** Below this share of the allowance, writes are never slowed. */
const softShare = 1 / 4;
/** From this share on, snapshots are taken whether they are due or not. */
const earlyShare = 0.65;
/** The share of the allowance for the time of one snapshot. */
const cycleShare = 0.55;
/** The room is to last this much longer than expected. If it does not, the rate falls gradually. */
const lateShare = 0.7;
/** Until one was timed: a write-back, a copy and a check, beside a heavy load. */
const assumedBytesPerSecond = 40 * 1024 * 1024;

/** The groups of a server share the threads for snapshots, and often begin theirs together. */
export function assumedSnapshotSeconds({ total }: Balance): number {
  return 1 + total.databaseBytes / assumedBytesPerSecond;
}

/** A time says little about a database that has grown or shrunk much since. */
export function isComparable(timed: TimedSnapshot, databaseBytes: number): boolean {
  const ratio = databaseBytes / timed.bytes;
  return ratio > 1 / 2 && ratio < 2;
}

/**
 * How long a snapshot of `live.db` takes now. The first one of a growing database is quick, and the
 * next would begin too late by its time. The result must not be kept as a time that was measured:
 * it would be scaled again with each snapshot, and slow writes more and more.
 */
export function scaledSeconds({ seconds, bytes }: TimedSnapshot, liveBytes: number): number {
  return seconds * Math.min(Math.max(liveBytes / bytes, 1), 2);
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
  const neededBytes = (1 + lateShare) * expectedSeconds * total.logRate;
  return isPastSoftLimit(balance) && roomBytes < neededBytes;
}

/** `roomBytes`: as `DiskAccount.roomBytes`. */
export function logBytesPerSecond(balance: Balance, roomBytes: number, timing: SnapshotTiming) {
  if (roomBytes > 0 && !isPastSoftLimit(balance)) return Number.POSITIVE_INFINITY;
  return lastingBytesPerSecond(balance, roomBytes, timing);
}

/** The rate at which the room lasts. It applies to writes only above the soft limit. */
export function lastingBytesPerSecond(balance: Balance, roomBytes: number, timing: SnapshotTiming) {
  if (roomBytes <= 0) return 0;
  const { own, total, allowanceBytes } = balance;
  const seconds = Math.max(timing.expectedSeconds, timing.elapsedSeconds);
  const leftSeconds = Math.max(seconds - timing.elapsedSeconds, timing.transferSeconds);
  const ofServer = Math.min(
    roomBytes / (leftSeconds + lateShare * seconds),
    (cycleShare * Math.max(allowanceBytes, roomBytes)) / seconds,
  );
  // A replica gets an equal share, and whatever the others leave.
  const othersRate = total.logRate - own.logRate;
  return Math.max(ofServer / Math.max(1, total.growingCount), ofServer - othersRate);
}
