// How a server divides its disk (docs/decisions/flow-control.md#the-disk-account). Pure functions.
//
//   ├─ data ─────────────────────────────┼─ kept free ─┼─ allowance of the logs ──────────────┤
//     live.db, snapshots, next snapshot   min-free-disk  logs │ room: history, spare segments
//
// The next snapshot is reserved in advance, because only a snapshot can shorten the log. History
// and spare segments borrow the room that the logs do not use yet, and give it back as they grow.

const MiB = 1024 * 1024;

/**
 * What a replica has and needs on the disk. The claims of several replicas add up, except for
 * `longestTailBytes`, of which the largest counts.
 */
export interface Claims {
  /** All its files that are counted below, as they are now. */
  readonly usedBytes: number;
  /** live.db, once it has everything that was applied. */
  readonly databaseBytes: number;
  /** That, the snapshots that are kept, the next one, and the segments that the log always has. */
  readonly dataBytes: number;
  /** Full segments of the log, which a snapshot frees. */
  readonly logBytes: number;
  /** History, and older snapshots that somebody still reads. */
  readonly historyBytes: number;
  readonly spareBytes: number;
  /** What a snapshot under way has yet to write. */
  readonly writingBytes: number;
  /** How fast the log has grown lately, per second. */
  readonly logRate: number;
  /** Its sum shows whether the writes are spread over the replicas, or go mostly to one. */
  readonly logRateSquared: number;
  /** What the log grows by, at that rate, in the usual time of one snapshot of this replica. */
  readonly logPerSnapshotBytes: number;
  /** The log after the newest snapshot, which the next one would free. */
  readonly longestTailBytes: number;
  /** The snapshots under way: their number, the size of their databases, and their time so far. */
  readonly takingCount: number;
  readonly takingBytes: number;
  readonly takingSeconds: number;
  /** The number of replicas that have full segments, and of those whose log grows. */
  readonly withLogCount: number;
  readonly growingCount: number;
  readonly replicaCount: number;
}

export const claimNames = [
  'usedBytes',
  'databaseBytes',
  'dataBytes',
  'logBytes',
  'historyBytes',
  'spareBytes',
  'writingBytes',
  'logRate',
  'logRateSquared',
  'logPerSnapshotBytes',
  'longestTailBytes',
  'takingCount',
  'takingBytes',
  'takingSeconds',
  'withLogCount',
  'growingCount',
  'replicaCount',
] as const satisfies readonly (keyof Claims)[];

export interface DiskPlan {
  /** What the logs of the server may take together. Negative if the data does not fit. */
  readonly allowanceBytes: number;
  /** How much they may still grow. */
  readonly roomBytes: number;
  /** The limits of `Claims.historyBytes` and `Claims.spareBytes`. */
  readonly historyBytesMax: number;
  readonly spareBytesMax: number;
}

/** live.db has the headers of rows and pages besides the data. */
export const databasePerDataByte = 1.1;
/** A write-back that changes more of the database is divided into parts, which reuse the WAL. */
const walShare = 1 / 4;
/** The history leaves this much of the room to the log's next seconds, and to other programs. */
const historyMarginShare = 1 / 8;
const historyMarginBytes = 256 * MiB;

/** `capacityBytes`: the free space together with `total.usedBytes`. */
export function planDisk(capacityBytes: number, total: Claims, minFreeBytes: number): DiskPlan {
  const allowanceBytes = capacityBytes - total.dataBytes - keptFreeBytes(total, minFreeBytes);
  const roomBytes = allowanceBytes - total.logBytes;
  const marginBytes = Math.max(historyMarginBytes, historyMarginShare * roomBytes);
  const historyBytesMax = Math.max(0, roomBytes - marginBytes);
  const spareBytesMax = Math.max(0, roomBytes - Math.min(total.historyBytes, historyBytesMax));
  return { allowanceBytes, roomBytes, historyBytesMax, spareBytesMax };
}

/** A WAL is short-lived, so it may use half of `min-free-disk`. */
function keptFreeBytes({ databaseBytes }: Pick<Claims, 'databaseBytes'>, minFreeBytes: number) {
  return Math.max(minFreeBytes, minFreeBytes / 2 + walShare * databaseBytes);
}

/** With a smaller allowance, the data counts as too large for the disk. */
export function leastAllowanceBytes(minFreeBytes: number): number {
  return Math.min(minFreeBytes / 4, 256 * MiB);
}

/** The part of `min-free-disk` that the log may use for deletes, when the data does not fit. */
export function reserveBytes(minFreeBytes: number): number {
  return minFreeBytes / 4;
}

/** With less free space, no command is stored. It covers the writes between two measurements. */
export function floorBytes(minFreeBytes: number): number {
  return Math.min(minFreeBytes / 8, 64 * MiB);
}

/**
 * The formula of docs/sizing.md: the least space in which this data can be overwritten without end.
 * A disk of this size has an allowance of at least `leastAllowanceBytes`.
 */
export function leastDiskBytes(dataBytes: number, groups: number, minFreeBytes: number): number {
  return 3.6 * dataBytes + groups * 128 * MiB + minFreeBytes + leastAllowanceBytes(minFreeBytes);
}
