// Postpones snapshots while a longer log costs little (docs/decisions/snapshots.md#scheduling).
//
// A snapshot copies the whole state. What it saves is disk space, and the time to apply the log
// after a power loss. Long values fill the log quickly and are applied quickly, so with them it
// saves little. Nor does it save much after a few changes to a large state. Snapshots that are
// requested are never postponed, and a limit that the operator has chosen is followed exactly.
// The disk account takes a snapshot regardless when the log needs room (disk/log-pace.ts).

import { type Clock, defaultRaftOptions } from '../../../raft/internal.js';
import { longShareFree, type WriteBackSchedule } from '../../../sqlite-sm/internal.js';
import type { ServerOptions } from '../../options/index.js';
import type { OwnCapacity } from './own-capacity.js';

/** Database and log together, which a start after a power loss has to read. */
const restoredBytesMax = 3 * 1024 ** 3;
/** Replicas allow up to this much more log, by their position, so that they take turns. */
const staggerShare = 0.25;
/** From this share of the limits on, the next write-back serves the snapshot as well. */
const dueSoonShare = 0.6;
/** A start or a bulk load counts as over after this long. */
const settleMs = 10_000;
const hourMs = 3_600_000;
/** A periodic snapshot may copy this much per hour since the last one, and per byte of log. */
const copiedPerHour = 16 * 1024 ** 2;
const copiedPerLogByte = 10;
/** Limits how long deleted values stay on the disk, and how rarely the database is checked. */
const ageMsMax = 24 * hourMs;

export interface PostponementOptions {
  readonly settings: Pick<ServerOptions, 'snapshotMinLogSize' | 'snapshotPeriodSeconds'>;
  readonly machine: { readonly dataBytes: number; readonly writeBacks: WriteBackSchedule };
  readonly capacity: Pick<OwnCapacity, 'isDiskReadingOutdated' | 'liveBytes'>;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  /** Whether the replica has not yet applied the log that it started with. */
  readonly isRecovering: () => boolean;
}

/** Raft asks at each tick while a snapshot is due. `logBytes`: the log since the newest one. */
export class SnapshotPostponement {
  readonly #options: PostponementOptions;
  #recoveringAtMs: number;
  #longBytes = 0;
  #longWrittenAtMs = 0;

  constructor(options: PostponementOptions) {
    this.#options = options;
    this.#recoveringAtMs = options.clock.monotonicMs();
  }

  whenDueBySize(logBytes: number, newestBytes: number): boolean {
    const { settings, capacity, machine } = this.#options;
    // The next one can be due as soon as a snapshot ends, and would fail for lack of space.
    if (capacity.isDiskReadingOutdated) return true;
    const { snapshotMinLogSize } = settings;
    if (snapshotMinLogSize !== defaultRaftOptions.snapshotMinLogSize) return false;
    const { liveBytes } = capacity;
    if (this.#isBulkLoad(logBytes, newestBytes, liveBytes)) return true;
    if (this.#isStarting()) return true;
    const { writeBacks } = machine;
    const replayCost = logBytes - longShareFree * writeBacks.longBytesSinceSnapshot;
    const replayCostMax = snapshotMinLogSize * (1 + staggerShare * writeBacks.position());
    const restoredBytes = Math.max(newestBytes, liveBytes) + logBytes;
    const share = Math.max(replayCost / replayCostMax, restoredBytes / restoredBytesMax);
    return share < (writeBacks.isImminent ? dueSoonShare : 1);
  }

  whenDueByAge(logBytes: number, ageMs: number): boolean {
    const { settings, machine } = this.#options;
    if (settings.snapshotPeriodSeconds !== 0) return false;
    const allowedBytes = (copiedPerHour * ageMs) / hourMs + copiedPerLogByte * logBytes;
    return this.#isStarting() || (ageMs < ageMsMax && machine.dataBytes > allowedBytes);
  }

  /** A snapshot would slow down the replay, and the first reads of values from the disk. */
  #isStarting(): boolean {
    const nowMs = this.#options.clock.monotonicMs();
    if (this.#options.isRecovering()) this.#recoveringAtMs = nowMs;
    return nowMs - this.#recoveringAtMs < settleMs;
  }

  /** Whether long values keep arriving, and the log is long only because they added to the data. */
  #isBulkLoad(logBytes: number, newestBytes: number, liveBytes: number): boolean {
    const { clock, machine } = this.#options;
    const nowMs = clock.monotonicMs();
    const longBytes = machine.writeBacks.longBytesSinceSnapshot;
    if (longBytes !== this.#longBytes) this.#longWrittenAtMs = nowMs;
    this.#longBytes = longBytes;
    // live.db may be a write-back or two behind.
    const dataBytes = Math.max(liveBytes, machine.dataBytes);
    const addedBytes = Math.min(longBytes, dataBytes - newestBytes);
    const isMostlyAdded = logBytes - addedBytes < Math.min(logBytes, dataBytes) / 2;
    return isMostlyAdded && nowMs - this.#longWrittenAtMs < settleMs;
  }
}
