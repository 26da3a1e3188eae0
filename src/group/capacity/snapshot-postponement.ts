// Postpones snapshots while a longer log costs little (decision 64).
//
// A snapshot copies the whole state. What it saves is disk space, and the time to apply the log
// after a power loss. Long values fill the log quickly and are applied quickly, so with them it
// saves little. Snapshots that are requested, or due by their age, are never postponed.

import { defaultRaftOptions } from '../../../raft/internal.js';
import { longShareFree, type WriteBackSchedule } from '../../../sqlite-sm/internal.js';

/** Database and log together, which a start after a power loss has to read. */
const restoredBytesMax = 3 * 1024 ** 3;
/** Replicas allow up to this much more log, by their position, so that they take turns. */
const staggerShare = 0.25;
/** From this share of the limits on, the next write-back serves the snapshot as well. */
const dueSoonShare = 0.6;
/**
 * Free space must be this many times the size of data and log, in addition to `min-free-disk`. A
 * snapshot and the log that grows meanwhile need 1.5 times the data, and other groups on the disk
 * may need theirs at the same moment.
 */
const freeSpaceFactor = 4;

export interface PostponementFacts {
  /** The log since the newest snapshot. */
  readonly logBytes: number;
  /** The size of live.db or of the newest snapshot, whichever is larger. */
  readonly databaseBytes: number;
  readonly snapshotMinLogSize: number;
  readonly writeBacks: WriteBackSchedule;
  /** Free disk space above `min-free-disk`; 0 when it is unknown. */
  readonly spareDiskBytes: number;
  /** The data of all groups of this server. */
  readonly dataBytes: number;
  /** The replica has not yet applied the log that it started with. */
  readonly isRecovering: boolean;
}

/** For a snapshot that is due by the size of the log. */
export function postponesSnapshot(facts: PostponementFacts): boolean {
  const { logBytes, databaseBytes, snapshotMinLogSize, writeBacks } = facts;
  // A size that the operator has chosen is followed exactly.
  if (snapshotMinLogSize !== defaultRaftOptions.snapshotMinLogSize) return false;
  if (facts.spareDiskBytes < freeSpaceFactor * (facts.dataBytes + logBytes)) return false;
  // A snapshot would slow the start down, and replace little of the log.
  if (facts.isRecovering) return true;
  const replayCost = logBytes - longShareFree * writeBacks.longBytesSinceSnapshot;
  const replayCostMax = snapshotMinLogSize * (1 + staggerShare * writeBacks.position());
  const share = Math.max(replayCost / replayCostMax, (databaseBytes + logBytes) / restoredBytesMax);
  return share < (writeBacks.isImminent ? dueSoonShare : 1);
}
