// A replica's view of its server's disk account: what `plan.ts` means for it at the moment.
//
//   room for the log      writes go on, at the rate of `log-pace.ts`
//   no room               writes wait for a snapshot; a follower stops after its reserve
//   low                   the data does not fit: only commands that need no space are taken,
//                         from the reserve
//   full                  no command is taken
//
// With `min-free-disk 0` nothing is refused or slowed, and only history and spares give way.

import assert from 'node:assert/strict';
import type { LogDiskUse } from '../../../raft/internal.js';
import { CapacityGauge } from './capacity-gauge.js';
import type { ClaimRow } from './claim-table.js';
import {
  type Claims,
  type DiskPlan,
  databasePerDataByte,
  floorBytes,
  leastAllowanceBytes,
  leastDiskBytes,
  planDisk,
  reserveBytes,
} from './plan.js';

/** The files of a replica and its file system, at one moment. */
export interface DiskReading {
  readonly freeBytes: number;
  readonly totalBytes: number;
  /** Keys and values, whether or not live.db has them yet. */
  readonly dataBytes: number;
  /** Those that live.db has. Undefined while a write-back changes it. */
  readonly savedDataBytes?: number | undefined;
  readonly liveBytes: number;
  readonly walBytes: number;
  readonly newestSnapshotBytes: number;
  /** The newest and the other snapshots that stay, such as held ones. */
  readonly keptSnapshotBytes: number;
  /** What a snapshot that is being taken or received has written so far; undefined without one. */
  readonly unfinishedBytes: number | undefined;
  readonly log: LogDiskUse;
  readonly historyBytes: number;
  readonly logRate: number;
  /** The log after the newest snapshot. */
  readonly tailBytes: number;
  /** How long a snapshot of this replica usually takes. */
  readonly snapshotSeconds: number;
  /** For how long this replica has been taking a snapshot; undefined if it takes none. */
  readonly takingSeconds: number | undefined;
}

export interface DiskAccountOptions {
  readonly row: Pick<ClaimRow, 'exchange'>;
  /** Read for each use, because CONFIG SET changes it. */
  readonly minFreeBytes: () => number;
  readonly onLowChange: (isLow: boolean) => void;
}

/** The figures of the last update. */
export interface Balance extends DiskPlan {
  readonly reading: DiskReading;
  readonly own: Claims;
  readonly total: Claims;
  readonly capacityBytes: number;
}

/** With this share of its largest size, the data is taken to fill live.db. */
const filledShare = 0.95;
/** Slower logs do not compete for the room. Bytes per second. */
const growingRateMin = 16 * 1024;

export class DiskAccount {
  readonly #options: DiskAccountOptions;
  readonly #gauge = new CapacityGauge();
  #balance: Balance | undefined;
  #isLow = false;
  #fitsData = true;
  /** The most data that live.db has held at its present size. */
  #mostDataBytes = 0;
  /** The size of live.db and of the data in it, when no write-back was last under way. */
  #saved = { liveBytes: 0, dataBytes: 0 };
  /** What data and logs took when the room ran out; undefined while there is some. */
  #claimedAtShortage: number | undefined;
  #usedReserveBytes = 0;

  constructor(options: DiskAccountOptions) {
    this.#options = options;
  }

  /** Undefined until the first update. */
  get balance(): Balance | undefined {
    return this.#balance;
  }

  /** The same, but only while the account limits anything. */
  get limits(): Balance | undefined {
    return this.#options.minFreeBytes() > 0 ? this.#balance : undefined;
  }

  get freeBytes(): number | undefined {
    return this.#balance?.reading.freeBytes;
  }

  get totalBytes(): number | undefined {
    return this.#balance?.reading.totalBytes;
  }

  /** The space that docs/sizing.md asks for the data of this server. */
  get neededBytes(): number {
    if (this.#balance === undefined) return 0;
    const { databaseBytes, replicaCount } = this.#balance.total;
    const dataBytes = databaseBytes / databasePerDataByte;
    return Math.round(leastDiskBytes(dataBytes, replicaCount, this.#options.minFreeBytes()));
  }

  /** With a short log, the disk would have the space that the data needs. */
  get fitsData(): boolean {
    return this.#fitsData;
  }

  /** The data does not fit or nothing is free, so commands that need space are refused. */
  get isLow(): boolean {
    return this.#isLow;
  }

  /** Not even a delete can be stored. */
  get isFull(): boolean {
    return this.#isLow && this.#obtainableBytes < floorBytes(this.#options.minFreeBytes());
  }

  /**
   * A leader stops at half of the reserve. So its followers can store all of its entries, even if
   * their room has run out a little earlier.
   */
  get isLeaderReserveSpent(): boolean {
    return this.#usedReserveBytes > reserveBytes(this.#options.minFreeBytes()) / 2;
  }

  /** Whether this replica stores the commands that its leader sends. */
  get takesCommands(): boolean {
    return !this.isFull && this.#usedReserveBytes <= reserveBytes(this.#options.minFreeBytes());
  }

  /** How much this replica's log may grow, if no other one does. */
  get roomBytes(): number {
    const { limits } = this;
    if (limits === undefined) return Number.POSITIVE_INFINITY;
    return limits.roomBytes + limits.reading.log.unwrittenBytes;
  }

  /** The free space, with what is given up as soon as it is needed. */
  get #obtainableBytes(): number {
    const { reading, total } = this.#balance!;
    return reading.freeBytes + total.spareBytes + total.historyBytes;
  }

  update(reading: DiskReading, nowMs: number): void {
    const minFreeBytes = this.#options.minFreeBytes();
    const hasShrunk = reading.liveBytes < (this.#balance?.reading.liveBytes ?? 0);
    this.#mostDataBytes = Math.max(reading.dataBytes, hasShrunk ? 0 : this.#mostDataBytes);
    const own = claimsOf(reading, this.#databaseBytesOf(reading));
    const total = this.#options.row.exchange(own);
    const capacityBytes = this.#gauge.measure(reading.freeBytes, total.usedBytes, nowMs);
    const plan = planDisk(capacityBytes, total, minFreeBytes);
    this.#balance = { ...plan, reading, own, total, capacityBytes };
    const wasLow = this.#isLow;
    this.#fitsData = minFreeBytes === 0 || this.#judgeFit(this.#balance, minFreeBytes);
    const isExhausted = minFreeBytes > 0 && this.#obtainableBytes < floorBytes(minFreeBytes);
    this.#isLow = isExhausted || !this.#fitsData;
    this.#countReserve(this.#balance);
    if (this.#isLow !== wasLow) this.#options.onLowChange(this.#isLow);
  }

  /** Tells the other replicas at once. They might otherwise begin theirs before the next update. */
  onSnapshotBegun(): void {
    assert(this.#balance !== undefined, 'The keeper begins snapshots only after an update');
    const { own } = this.#balance;
    this.#options.row.exchange({ ...own, takingCount: 1, takingBytes: own.databaseBytes });
  }

  /**
   * Why there is no space for a snapshot of this replica, as the end of a sentence; undefined when
   * there is. That happens only if another program or an earlier release has taken the reservation.
   */
  whyNoRoomFor(snapshotBytes: number): string | undefined {
    const { limits } = this;
    if (limits === undefined) return undefined;
    const othersWriting = limits.total.writingBytes - limits.own.writingBytes;
    const deletingBytes = limits.capacityBytes - limits.total.usedBytes - limits.reading.freeBytes;
    const freeBytes = Math.round(this.#obtainableBytes + deletingBytes - othersWriting);
    const keptBytes = Math.floor(this.#options.minFreeBytes() / 8);
    if (freeBytes - snapshotBytes >= keptBytes) return undefined;
    return (
      `it takes about ${Math.round(snapshotBytes)} bytes, ${freeBytes} are free, ` +
      `and ${keptBytes} must stay so, an eighth of min-free-disk`
    );
  }

  /** The same for a snapshot of the leader, which is then copied to replace everything here. */
  whyNoRoomToReceive(snapshotBytes: number): string | undefined {
    const { limits } = this;
    if (limits === undefined) return undefined;
    const { liveBytes, newestSnapshotBytes } = limits.reading;
    const copyBytes = Math.max(0, snapshotBytes - liveBytes - newestSnapshotBytes);
    const why = this.whyNoRoomFor(snapshotBytes + copyBytes);
    return why && `the disk has no room for it: ${why}`;
  }

  /**
   * The size of live.db once it has all data. Only the data that it lacks is estimated, because an
   * error counts three times: for the file, its snapshot and the next one.
   */
  #databaseBytesOf({ dataBytes, savedDataBytes, liveBytes }: DiskReading): number {
    if (savedDataBytes !== undefined) this.#saved = { liveBytes, dataBytes: savedDataBytes };
    const growthBytes = Math.max(0, dataBytes - this.#saved.dataBytes);
    const grownBytes = this.#saved.liveBytes + databasePerDataByte * growthBytes;
    // After deletes, new data first fills the free pages of the file.
    return Math.max(liveBytes, Math.min(grownBytes, databasePerDataByte * dataBytes));
  }

  #judgeFit({ allowanceBytes, reading }: Balance, minFreeBytes: number): boolean {
    // live.db keeps its size when keys are deleted. New keys then use its free pages, so they are
    // accepted as long as the log has any room to work in.
    const isFilled = reading.dataBytes >= filledShare * this.#mostDataBytes;
    const leastBytes = leastAllowanceBytes(minFreeBytes) / (isFilled ? 1 : 4);
    // The margin keeps the state from changing with every segment.
    return allowanceBytes >= (this.#isLow ? 1.5 : 1) * leastBytes;
  }

  /** Only this server's own growth counts, so another program cannot use up the reserve. */
  #countReserve({ total }: Balance): void {
    const claimedBytes = total.dataBytes + total.logBytes;
    if (this.roomBytes > 0) this.#claimedAtShortage = undefined;
    else this.#claimedAtShortage ??= claimedBytes;
    this.#usedReserveBytes = claimedBytes - (this.#claimedAtShortage ?? claimedBytes);
  }
}

function claimsOf(reading: DiskReading, databaseBytes: number): Claims {
  const { liveBytes, walBytes, keptSnapshotBytes, unfinishedBytes, log, historyBytes } = reading;
  // Otherwise the data could grow until the next snapshot fits, but the one after it does not.
  const snapshotGrowthBytes = Math.max(0, databaseBytes - reading.newestSnapshotBytes);
  const ofSnapshots = keptSnapshotBytes + (unfinishedBytes ?? 0);
  const ofLog = log.closedBytes + log.openBytes + log.spareBytes;
  const isTaking = reading.takingSeconds !== undefined;
  return {
    usedBytes: liveBytes + walBytes + ofSnapshots + ofLog + historyBytes,
    databaseBytes,
    dataBytes: 2 * databaseBytes + keptSnapshotBytes + snapshotGrowthBytes + log.openBytes,
    logBytes: log.closedBytes,
    historyBytes,
    spareBytes: log.spareBytes,
    writingBytes: unfinishedBytes === undefined ? 0 : Math.max(0, liveBytes - unfinishedBytes),
    logRate: reading.logRate,
    logRateSquared: reading.logRate ** 2,
    logPerSnapshotBytes: reading.logRate * reading.snapshotSeconds,
    longestTailBytes: reading.tailBytes,
    takingCount: Number(isTaking),
    takingBytes: isTaking ? databaseBytes : 0,
    takingSeconds: reading.takingSeconds ?? 0,
    withLogCount: Number(log.closedBytes > 0),
    growingCount: Number(reading.logRate >= growingRateMin),
    replicaCount: 1,
  };
}
