// When the next snapshot is due.
//
//   log since the newest one  >  max(snapshotMinLogSize, half of the newest one's size)
//   or snapshotPeriodSeconds since the newest one, and something was applied
//
// A snapshot writes the whole state. With half of its size as a limit, snapshots of a state that
// does not grow write at most twice as much as the log, and log and snapshots stay in proportion.
// The owner may postpone a snapshot that is due, if it knows better what a snapshot and a restart
// cost, and how much disk space is free.

import type { LogIndex } from '../core/index.js';
import type { Clock } from '../effects/effects.js';
import type { RaftOptions } from '../options.js';
import { type SnapshotManifest, snapshotBytes } from './manifest.js';

/**
 * The pause after a failure. A disk that is full or broken is rarely repaired within a second, and
 * each attempt copies the whole state; a minute of log costs little.
 */
export const retryMs = 60_000;

export interface SnapshotState {
  readonly newest: SnapshotManifest | undefined;
  readonly appliedIndex: LogIndex;
  /** Size of the log since the newest snapshot. */
  readonly logBytes: number;
}

/** Whether a snapshot that is due by the size of the log should wait. Called repeatedly. */
export type PostponesSnapshot = (logBytes: number, newestSnapshotBytes: number) => boolean;

/** The same for a snapshot that is due because the newest one has reached `ageMs`. */
export type PostponesPeriodicSnapshot = (logBytes: number, ageMs: number) => boolean;

/**
 * The size that the log will probably reach again, after it has reached `logBytes` between two
 * snapshots of these sizes. A bulk load is unlikely to repeat, so growth counts only up to the
 * usual limit.
 */
export function expectedLogBytes(logBytes: number, olderBytes: number, newerBytes: number): number {
  return Math.min(logBytes, Math.max(logBytes - (newerBytes - olderBytes), newerBytes / 2));
}

export class SnapshotSchedule {
  readonly #options: Pick<RaftOptions, 'snapshotMinLogSize' | 'snapshotPeriodSeconds'>;
  readonly #clock: Clock;
  readonly #postpones: PostponesSnapshot | undefined;
  readonly #postponesPeriodic: PostponesPeriodicSnapshot | undefined;
  #newest: SnapshotManifest | undefined;
  /**
   * When the newest snapshot was taken, or else when this replica started. Monotonic clock,
   * milliseconds.
   */
  #newestAtMs: number;
  #notBeforeMs = Number.NEGATIVE_INFINITY;

  constructor(
    options: Pick<RaftOptions, 'snapshotMinLogSize' | 'snapshotPeriodSeconds'>,
    clock: Clock,
    postpones?: PostponesSnapshot,
    postponesPeriodic?: PostponesPeriodicSnapshot,
  ) {
    this.#options = options;
    this.#clock = clock;
    this.#postpones = postpones;
    this.#postponesPeriodic = postponesPeriodic;
    this.#newestAtMs = clock.monotonicMs();
  }

  onTaken(): void {
    this.#notBeforeMs = Number.NEGATIVE_INFINITY;
  }

  onFailed(): void {
    this.#notBeforeMs = this.#clock.monotonicMs() + retryMs;
  }

  /** Why a snapshot is due now, as a phrase for a log line; undefined when none is. */
  whyDue(state: SnapshotState): string | undefined {
    const { snapshotMinLogSize, snapshotPeriodSeconds } = this.#options;
    const { newest, appliedIndex, logBytes } = state;
    const nowMs = this.#clock.monotonicMs();
    if (newest !== this.#newest) this.#onNewest(newest, nowMs);
    if (appliedIndex <= (newest?.index ?? 0) || nowMs < this.#notBeforeMs) return undefined;
    const newestBytes = newest === undefined ? 0 : snapshotBytes(newest);
    const hasGrown = logBytes > Math.max(snapshotMinLogSize, newestBytes / 2);
    if (hasGrown && !this.#postpones?.(logBytes, newestBytes)) return 'the log has grown';
    const ageMs = nowMs - this.#newestAtMs;
    const isOld = ageMs >= snapshotPeriodSeconds * 1000;
    return isOld && !this.#postponesPeriodic?.(logBytes, ageMs) ? 'the last one is old' : undefined;
  }

  /** The newest snapshot was taken here, found at the start, or received from another replica. */
  #onNewest(newest: SnapshotManifest | undefined, nowMs: number): void {
    this.#newest = newest;
    // A wall clock that was set back must not delay the next snapshot.
    const ageMs = newest === undefined ? 0 : this.#clock.wallMs() - newest.createdMs;
    this.#newestAtMs = nowMs - Math.max(0, ageMs);
  }
}
