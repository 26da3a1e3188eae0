// Keeps a replica within its server's disk account. It measures the files and the free space, and
// acts on the balance:
//
//   - Spare segments, history and older snapshots are given up when their room is needed.
//   - A snapshot begins early and is not throttled when the log is running out of room.
//   - The write gate and the leader are told how fast the log may grow.
//
// Files and time are injected, so the simulator runs it on disks of a finite size.

import {
  type BacklogReport,
  type Clock,
  type LogSpace,
  type RaftNode,
  type ReplicaId,
  type SnapshotStore,
  type Storage,
  snapshotBytes,
} from '../../../raft/internal.js';
import type { SqliteStateMachine } from '../../../sqlite-sm/internal.js';
import type { Backlog } from '../write-gate/write-gate.js';
import { type Balance, DiskAccount, type DiskReading } from './account.js';
import type { ClaimRow } from './claim-table.js';
import {
  isPastSoftLimit,
  lastingBytesPerSecond,
  logBytesPerSecond,
  needsSnapshot,
  type SnapshotTiming,
} from './log-pace.js';
import { SnapshotTimes } from './snapshot-times.js';
import { SnapshotTurns, sharedTiming } from './snapshot-turns.js';

/** What only the file system can tell. */
export type Measured = Pick<
  DiskReading,
  'freeBytes' | 'totalBytes' | 'liveBytes' | 'walBytes' | 'unfinishedBytes'
>;

export interface DiskKeeperOptions {
  /**
   * `unfinishedBytes` is needed only with `hasUnfinished`. Undefined if the disk cannot be read.
   */
  readonly measure: (hasUnfinished: boolean, done: (found: Measured | undefined) => void) => void;
  readonly row: Pick<ClaimRow, 'exchange'>;
  readonly minFreeBytes: () => number;
  readonly journal: Storage['journal'];
  readonly store: Pick<SnapshotStore, 'all' | 'newest' | 'superseded'>;
  readonly machine: Pick<SqliteStateMachine, 'dataBytes' | 'savedDataBytes' | 'hurrySnapshot'>;
  readonly history: {
    readonly byteLength: number;
    /** The history together with the log may take this much. */
    limitTo(bytes: number): void;
  };
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly onLowChange: (isLow: boolean) => void;
}

/** The parts that are made from the Raft node, which is made from the keeper. */
export interface KeptParts {
  readonly node: Pick<
    RaftNode,
    | 'compactLog'
    | 'isReceivingSnapshot'
    | 'proposedBytes'
    | 'releaseOlderSnapshots'
    | 'snapshotStatus'
    | 'takeSnapshotEarly'
  >;
  readonly followers: {
    isAwaited(member: ReplicaId): boolean;
    isHeard(member: ReplicaId): boolean;
    /** Until the awaited members have the snapshots that they are being sent. */
    readonly transferSeconds: number;
  };
  /** Backups and exports lose all snapshots but the newest. */
  readonly endOlderPins: () => void;
  /** The data fits, but the snapshot that would free the log has found no room for this long. */
  readonly onStuck: (milliseconds: number) => void;
}

/** A replica whose log does not grow measures only so often. */
const idleMeasureMs = 950;
/** With less of the allowance left, log that others still want is given up. */
const tightShare = 0.4;
/** The same for a follower that the group waits for. */
const exhaustedShare = 1 / 32;
/** A snapshot that has failed is tried again this soon, because writes depend on it. */
const retryMs = 5000;
const rateSeconds = 2;
/** A copy yields to clients until the log comes this close to the rate at which they are slowed. */
const hurryFactor = 1.25;
/** If the log may grow this much faster than it does, a snapshot can take longer than usual. */
const spareFactor = 2;

export class DiskKeeper implements LogSpace, Backlog {
  readonly name = 'log';
  readonly account: DiskAccount;
  report: Omit<BacklogReport, 'appliedIndex'> = {
    logBytesPerSecond: Number.POSITIVE_INFINITY,
    disk: 'ok',
  };
  takesCommands = true;
  /** A snapshot has ended since the last measurement, which still counts its predecessor. */
  isOutdated = false;
  readonly #options: DiskKeeperOptions;
  readonly #times = new SnapshotTimes();
  readonly #turns = new SnapshotTurns();
  #parts: KeptParts | undefined;
  #isMeasuring = false;
  #measuredAtMs = Number.NEGATIVE_INFINITY;
  /** The end of the log, and the leader's running total of it, at that time. */
  #measuredIndex: number;
  #measuredProposedBytes = 0;
  #logRate = 0;
  /** How fast the logs of all replicas could grow without running out of room. */
  #lastingRate = Number.POSITIVE_INFINITY;
  #begunAtMs = Number.NEGATIVE_INFINITY;
  #stuckSinceMs: number | undefined;

  constructor(options: DiskKeeperOptions) {
    this.#options = options;
    this.account = new DiskAccount(options);
    this.#measuredIndex = options.journal.lastIndex;
  }

  start(parts: KeptParts): void {
    this.#parts = parts;
    this.measure();
  }

  /** Nothing is done after this. */
  stop(): void {
    this.#parts = undefined;
  }

  // ---------------------------------------------------------------------------- for the write gate

  /** While the disk is low, commands that need space are refused, and the others do not wait. */
  roomBytes(): number {
    if (this.account.isLow || this.#parts === undefined) return Number.POSITIVE_INFINITY;
    return this.account.roomBytes - (this.#parts.node.proposedBytes - this.#measuredProposedBytes);
  }

  get bytesPerSecond(): number {
    return this.report.logBytesPerSecond;
  }

  // ---------------------------------------------------------------------------- for Raft

  get isTight(): boolean {
    return this.#hasLessRoomThan(tightShare);
  }

  keepsLogFor(member: ReplicaId): boolean {
    const followers = this.#parts?.followers;
    if (followers?.isHeard(member) !== true) return false;
    return !this.#hasLessRoomThan(followers.isAwaited(member) ? exhaustedShare : tightShare);
  }

  whyNoRoomToReceive(bytes: number): string | undefined {
    return this.account.whyNoRoomToReceive(bytes);
  }

  /** An older snapshot is still being sent, and takes the space that is reserved for the next. */
  get isReservationLent(): boolean {
    const { limits } = this.account;
    if (limits === undefined || this.#options.store.superseded.length === 0) return false;
    return limits.total.historyBytes > limits.historyBytesMax;
  }

  get isPastSoftLimit(): boolean {
    const { limits } = this.account;
    return limits !== undefined && isPastSoftLimit(limits);
  }

  /** The logs grow almost as fast as they may, so writes depend on the speed of snapshots. */
  get isHurried(): boolean {
    return (
      Number.isFinite(this.bytesPerSecond) && this.#lastingRate <= hurryFactor * this.#totalRate
    );
  }

  /**
   * Clients write, and they will not have to wait for a snapshot that is somewhat late. That
   * nothing slows them yet proves little: a fast log passes its soft limit within seconds.
   */
  get hasTimeToSpare(): boolean {
    return this.#totalRate > 0 && this.#lastingRate >= spareFactor * this.#totalRate;
  }

  /** How fast the logs of all replicas grow. */
  get #totalRate(): number {
    return this.account.balance?.total.logRate ?? 0;
  }

  onSnapshotTaken(bytes: number, milliseconds: number): void {
    this.isOutdated = true;
    this.#times.onTaken(this.account.balance, bytes, milliseconds / 1000);
  }

  #hasLessRoomThan(share: number): boolean {
    const { limits, roomBytes } = this.account;
    return limits !== undefined && roomBytes <= Math.max(0, share * limits.allowanceBytes);
  }

  // ---------------------------------------------------------------------------- measuring

  /** To be called several times a second. */
  look(): void {
    const { journal, clock } = this.#options;
    const isBusy = journal.lastIndex !== this.#measuredIndex || this.#hasUnfinished;
    if (isBusy || clock.monotonicMs() - this.#measuredAtMs >= idleMeasureMs) this.measure();
  }

  measure(): void {
    // A disk that does not answer is asked once, and not again and again.
    if (this.#isMeasuring || this.#parts === undefined) return;
    this.#isMeasuring = true;
    const snapshotCount = this.#times.count;
    this.#options.measure(this.#hasUnfinished, (found) => {
      this.#isMeasuring = false;
      if (this.#parts === undefined || found === undefined) return;
      // Another snapshot may have ended while the disk was being asked.
      this.isOutdated = snapshotCount !== this.#times.count;
      this.#update(found, this.#parts);
      this.#giveWay(this.account.balance!, this.#parts);
      this.#shortenLog(this.#parts);
    });
  }

  get #hasUnfinished(): boolean {
    const node = this.#parts?.node;
    return node !== undefined && (node.snapshotStatus.isTaking || node.isReceivingSnapshot);
  }

  #update(found: Measured, { node }: KeptParts): void {
    const { journal, store, machine, history, clock } = this.#options;
    const nowMs = clock.monotonicMs();
    const seconds = (nowMs - this.#measuredAtMs) / 1000;
    const weight = Math.exp(-seconds / rateSeconds);
    const rate = seconds > 0 ? journal.bytesBehind(this.#measuredIndex) / seconds : 0;
    this.#logRate = weight * this.#logRate + (1 - weight) * rate;
    this.#measuredAtMs = nowMs;
    this.#measuredIndex = journal.lastIndex;
    this.#measuredProposedBytes = node.proposedBytes;
    const supersededBytes = bytesOf(store.superseded);
    const { account } = this;
    const { logBytes, takingMs } = node.snapshotStatus;
    const reading = {
      ...found,
      // It may have been published while it was measured.
      unfinishedBytes: this.#hasUnfinished ? (found.unfinishedBytes ?? 0) : undefined,
      dataBytes: machine.dataBytes,
      savedDataBytes: machine.savedDataBytes,
      newestSnapshotBytes: bytesOf(store.all.slice(-1)),
      keptSnapshotBytes: bytesOf(store.all) - supersededBytes,
      log: journal.diskUse,
      historyBytes: history.byteLength + supersededBytes,
      logRate: this.#logRate,
      tailBytes: logBytes,
      snapshotSeconds: this.#times.expectedSeconds(account.balance),
      takingSeconds: takingMs === undefined ? undefined : takingMs / 1000,
    };
    account.update(reading, nowMs);
    this.#times.update(account.balance!, seconds, this.hasTimeToSpare);
    const { limits } = account;
    this.takesCommands = account.takesCommands;
    let ownRate = Number.POSITIVE_INFINITY;
    this.#lastingRate = Number.POSITIVE_INFINITY;
    if (limits !== undefined && !account.isLow) {
      const timing = this.#timingOf(limits);
      ownRate = logBytesPerSecond(limits, account.roomBytes, timing);
      this.#lastingRate = lastingBytesPerSecond(limits, account.roomBytes, timing);
    }
    this.report = {
      logBytesPerSecond: ownRate,
      disk: !account.isLow ? 'ok' : this.takesCommands ? 'low' : 'full',
    };
  }

  #timingOf(balance: Balance): SnapshotTiming {
    return { ...sharedTiming(balance), transferSeconds: this.#parts!.followers.transferSeconds };
  }

  // ---------------------------------------------------------------------------- acting

  /** What is too much is taken from the replicas in proportion to what they have. */
  #giveWay(balance: Balance, { node, endOlderPins }: KeptParts): void {
    const { own, total, historyBytesMax, spareBytesMax } = balance;
    const { journal, history, store } = this.#options;
    journal.trimSpares(own.spareBytes * shareOf(spareBytesMax, total.spareBytes));
    const keptShare = shareOf(historyBytesMax, total.historyBytes);
    const unusedBytes = Math.max(0, historyBytesMax - total.historyBytes);
    const ownBytesMax = keptShare * own.historyBytes + unusedBytes - bytesOf(store.superseded);
    history.limitTo(ownBytesMax + journal.byteLength);
    if (this.isReservationLent) {
      endOlderPins();
      node.releaseOlderSnapshots();
    }
    node.compactLog();
  }

  #shortenLog({ node, onStuck }: KeptParts): void {
    const { limits } = this.account;
    const { machine, clock } = this.#options;
    const { isTaking, lastError } = node.snapshotStatus;
    if (isTaking && this.isHurried) machine.hurrySnapshot();
    const reason = limits === undefined || isTaking ? undefined : this.#whySnapshot(limits);
    const liveBytes = limits?.reading.liveBytes ?? 0;
    const hasNoRoom = reason !== undefined && this.account.whyNoRoomFor(liveBytes) !== undefined;
    const nowMs = clock.monotonicMs();
    // The disk may be low only because the log has filled it, as 0.23.2 left it.
    const isStuck = hasNoRoom && this.account.fitsData;
    this.#stuckSinceMs = isStuck ? (this.#stuckSinceMs ?? nowMs) : undefined;
    if (this.#stuckSinceMs !== undefined) return onStuck(nowMs - this.#stuckSinceMs);
    const awaitsRetry = lastError !== undefined && nowMs - this.#begunAtMs < retryMs;
    if (limits === undefined || reason === undefined || hasNoRoom || awaitsRetry) {
      return this.#turns.onUnneeded();
    }
    if (!this.#turns.isOurs(limits, nowMs)) return;
    this.#begunAtMs = nowMs;
    node.takeSnapshotEarly(reason);
    if (node.snapshotStatus.isTaking) this.account.onSnapshotBegun();
  }

  #whySnapshot(limits: Balance): string | undefined {
    const { journal, store } = this.#options;
    if (this.isReservationLent) return undefined;
    const { liveBytes, newestSnapshotBytes } = limits.reading;
    if (this.account.isLow && 2 * liveBytes < newestSnapshotBytes) return 'the data has shrunk';
    // Only whole segments are freed.
    const freesLog = journal.closedIndex > (store.newest?.manifest.index ?? 0);
    const isNeeded = freesLog && needsSnapshot(limits, this.#timingOf(limits));
    return isNeeded ? 'the log needs room' : undefined;
  }
}

function bytesOf(snapshots: SnapshotStore['all']): number {
  return snapshots.reduce((sum, { manifest }) => sum + snapshotBytes(manifest), 0);
}

function shareOf(allowedBytes: number, bytes: number): number {
  return bytes <= allowedBytes ? 1 : allowedBytes / bytes;
}
