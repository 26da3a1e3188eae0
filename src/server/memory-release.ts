// Decides when unused memory is returned to the system.
//
// V8 collects garbage only while the program allocates, and glibc keeps what is freed. Without
// this, a server would stay at its peak for ever. A collection pauses the server for some tens of
// milliseconds, so there is one only
//
// - when the process is close to its memory limit
// - when it is idle and has grown by more than its data
// - when much of its data was deleted
//
// A server whose data nears or exceeds `value-memory` needs one every few seconds under load. It
// collects gradually, whenever the process has grown far beyond that memory. So does an idle one.

import type { Timers } from '../../raft/internal.js';
import type { MemoryShares } from '../options/index.js';

export interface MemoryReleaseOptions {
  readonly timers: Pick<Timers, 'after'>;
  readonly monotonicMs: () => number;
  /** The time for which the process has worked so far. */
  readonly busyMs: () => number;
  /** Resident, without mapped files. */
  readonly processBytes: () => number;
  /** Keys and values in memory. */
  readonly dataBytes: () => number;
  readonly shares: Readonly<Pick<MemoryShares, 'collectAtBytes'>>;
  /** The memory for values, if the data takes more than half of it. */
  readonly exceededValueBytes: () => number | undefined;
  readonly collectGarbage: () => void;
  /** It takes longer, and pauses the server much less. */
  readonly collectGradually: (done: () => void) => void;
  /** Makes the allocator return its free pages. */
  readonly trim: () => void;
}

const MiB = 1024 * 1024;

/** What an idle server needs besides its data, until that was measured. */
const overheadBytesAtStart = 62 * MiB;
/** Less is not worth a pause. */
const idleGainBytesMin = 16 * MiB;
const deletedBytesMin = 64 * MiB;
const deletedShareMin = 1 / 4;
/** The process is idle when it works for less than this share of the time. */
const idleShare = 0.1;
/** The young generation has to grow again afterwards, so a short break does not count. */
const idlePeriodsMin = 3;
/**
 * One collection is not enough: the second compacts what the first has swept, and V8 shrinks its
 * young generation only after it has seen a low rate of allocation.
 */
const passCount = 3;
const passMs = 2000;
/** From the end of a series of passes to the next one. */
const restMs = 10_000;
/** The process does not grow faster than this, so a check need not come sooner. */
const bytesPerMsMax = MiB;
const checkMsMin = 5;
/** Above the threshold, the process may grow by this share of it between two collections. */
const regrowthShare = 1 / 8;
const evictingRegrowthShare = 1 / 16;
/**
 * A gradual collection usually ends within this time, and the process may grow by the larger share
 * meanwhile. Finishing it at once would pause the server for two collections in a row.
 */
const gradualMs = 400;
/** Buffers, threads and the allocator need about so much for each byte of values. */
const overheadShare = 3 / 4;
/** A busy server needs this much besides its values, however few they are. */
const busyOverheadBytes = 224 * MiB;

export class MemoryRelease {
  readonly #options: MemoryReleaseOptions;
  /** Memory besides the data when there is no garbage. */
  #overheadBytes = overheadBytesAtStart;
  /** The least size of the process since the last collection near the limit. */
  #leastBytes = 0;
  /** Since the last series of passes. */
  #dataBytesMax = 0;
  #passesLeft = 0;
  #idlePeriods = 0;
  #isTrimDue = false;
  /** When the gradual collection began that is under way. */
  #collectingSinceMs: number | undefined;
  #isOverheadDue = false;
  #restUntilMs = 0;
  #periodStartMs = 0;
  #busyMsAtStart = 0;

  constructor(options: MemoryReleaseOptions) {
    this.#options = options;
  }

  start(): void {
    this.#beginPeriod();
    this.#check();
  }

  #check(): void {
    const { timers, monotonicMs, processBytes, trim } = this.#options;
    // Not with the collection, because V8 frees buffers in another thread afterwards.
    if (this.#isTrimDue) trim();
    this.#isTrimDue = false;
    const bytes = processBytes();
    this.#leastBytes = Math.min(this.#leastBytes, bytes);
    const collectAtBytes = this.#collectAtBytes();
    const isNearLimit = collectAtBytes === this.#options.shares.collectAtBytes;
    const sinceMs = this.#collectingSinceMs;
    const endsSoon = sinceMs !== undefined && monotonicMs() - sinceMs < gradualMs;
    const share = isNearLimit || endsSoon ? regrowthShare : evictingRegrowthShare;
    const regrowthBytes = share * collectAtBytes;
    const freeBytes = Math.max(collectAtBytes, this.#leastBytes + regrowthBytes) - bytes;
    if (freeBytes <= 0) {
      this.#leastBytes = bytes;
      // If garbage comes faster than a gradual collection goes, that is finished at once.
      if (isNearLimit || sinceMs !== undefined) this.#collect();
      else this.#collectGradually();
    } else if (monotonicMs() - this.#periodStartMs >= passMs) this.#endPeriod(bytes);
    const waitMs = Math.min(Math.max(freeBytes / bytesPerMsMax, checkMsMin), passMs);
    timers.after(Math.ceil(waitMs), () => this.#check());
  }

  /** Each evicted collection is garbage, of which V8 would gather hundreds of megabytes. */
  #collectAtBytes(): number {
    const valueBytes = this.#options.exceededValueBytes() ?? Number.POSITIVE_INFINITY;
    const withOverhead = valueBytes + Math.max(overheadShare * valueBytes, busyOverheadBytes);
    return Math.min(this.#options.shares.collectAtBytes, withOverhead);
  }

  #endPeriod(bytes: number): void {
    const { monotonicMs, busyMs } = this.#options;
    const nowMs = monotonicMs();
    const dataBytes = this.#options.dataBytes();
    const overheadBytes = bytes - dataBytes;
    if (this.#isOverheadDue) this.#overheadBytes = overheadBytes;
    this.#isOverheadDue = false;
    this.#dataBytesMax = Math.max(this.#dataBytesMax, dataBytes);
    const usedMs = busyMs() - this.#busyMsAtStart;
    const wasQuiet = usedMs < idleShare * (nowMs - this.#periodStartMs);
    this.#idlePeriods = wasQuiet ? this.#idlePeriods + 1 : 0;
    const isIdle = this.#idlePeriods >= idlePeriodsMin;
    const deletedBytes = this.#dataBytesMax - dataBytes;
    const hasShrunk =
      deletedBytes >= Math.max(deletedBytesMin, deletedShareMin * this.#dataBytesMax);
    // A part of the overhead that was measured has gone with the data.
    if (hasShrunk) this.#overheadBytes = overheadBytesAtStart;
    const hasGarbage = overheadBytes >= this.#overheadBytes + idleGainBytesMin;
    if (isIdle && hasGarbage && this.#passesLeft === 0 && nowMs >= this.#restUntilMs) {
      this.#passesLeft = passCount;
    }
    const isPassDue = isIdle && this.#passesLeft > 0;
    if (isPassDue || hasShrunk) {
      this.#dataBytesMax = dataBytes;
      if (hasShrunk) this.#collect();
      else this.#collectWhileIdle();
    }
    if (isPassDue && --this.#passesLeft === 0) {
      this.#isOverheadDue = true;
      this.#restUntilMs = nowMs + restMs;
    }
    this.#beginPeriod();
  }

  #beginPeriod(): void {
    this.#periodStartMs = this.#options.monotonicMs();
    this.#busyMsAtStart = this.#options.busyMs();
  }

  #collect(): void {
    this.#options.collectGarbage();
    this.#isTrimDue = true;
  }

  /**
   * A forced collection would discard the optimized code of all commands, so that each burst of
   * requests had to compile it again. The time that a pass takes must not count as load.
   */
  #collectWhileIdle(): void {
    this.#collectGradually(() => {
      this.#busyMsAtStart = this.#options.busyMs();
    });
  }

  #collectGradually(done?: () => void): void {
    this.#collectingSinceMs = this.#options.monotonicMs();
    this.#options.collectGradually(() => {
      this.#collectingSinceMs = undefined;
      this.#isTrimDue = true;
      done?.();
    });
  }
}
