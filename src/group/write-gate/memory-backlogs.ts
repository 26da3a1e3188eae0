// The backlogs that take the leader's memory: commands that are not applied yet, and changed values
// that are not in live.db yet.

import type { RaftNode } from '../../../raft/internal.js';
import type { MemoryBudget, SqliteStateMachine } from '../../../sqlite-sm/internal.js';
import { limits, type MemoryShares } from '../../options/index.js';
import type { Backlog } from './write-gate.js';

export interface UnappliedOptions {
  readonly log: Pick<RaftNode, 'lagEntries' | 'pendingBytes'>;
  readonly shares: Readonly<Pick<MemoryShares, 'commandBytes'>>;
  /**
   * More pending commands could take the data beyond `maxmemory` before that shows, or would need
   * too many cold reads.
   */
  readonly pendingBytesMax: () => number;
}

/**
 * If more than `backlogEntriesMax` committed entries wait to be applied, accepting more commands
 * gains no throughput. The pending commands are then limited to `backlogBytesMax`, which still lets
 * a few small writes pass while a slow entry is applied.
 */
const backlogEntriesMax = 2;
const backlogBytesMax = 256 * 1024;

/** It needs no rate: each applied entry makes room for the next, within milliseconds. */
export class UnappliedBacklog implements Backlog {
  readonly name = 'unapplied';
  readonly bytesPerSecond = Number.POSITIVE_INFINITY;
  readonly #options: UnappliedOptions;

  constructor(options: UnappliedOptions) {
    this.#options = options;
  }

  roomBytes(): number {
    const { log, shares, pendingBytesMax } = this.#options;
    const ofLag = log.lagEntries > backlogEntriesMax ? backlogBytesMax : Number.POSITIVE_INFINITY;
    const bytesMax = Math.min(
      shares.commandBytes,
      limits.pendingBytesMax,
      pendingBytesMax(),
      ofLag,
    );
    // The extra byte lets one command at a time pass even if the limit is 0.
    return bytesMax + 1 - log.pendingBytes;
  }
}

export interface UnsavedOptions {
  readonly machine: Pick<SqliteStateMachine, 'appliedIndex' | 'savedIndex' | 'awaitsWriteBack'>;
  readonly budget: Pick<MemoryBudget, 'limitBytes' | 'neededBytes' | 'usedBytes'>;
  readonly shares: Readonly<Pick<MemoryShares, 'unsavedBytes'>>;
}

/**
 * Changed values may exceed `value-memory` by this share of it, or by `unsavedBytesMin` if that is
 * more. Without this bound, a low `value-memory` would be far exceeded on a large machine.
 */
const unsavedShare = 1 / 4;
const unsavedBytesMin = 32 * 1024 * 1024;
/** Memory is freed only when a write-back ends, so the room has to last about as long as one. */
const writeBackSecondsMin = 1;
const writeBackSecondsAtFirst = 4;
/**
 * The share of the estimated duration that remains after a faster write-back. The estimate falls
 * only slowly, because a write-back takes ten times as long while a snapshot is being written.
 */
const keptTimeShare = 0.85;

/** Changed values stay in memory until they are written back, even beyond `value-memory`. */
export class UnsavedBacklog implements Backlog {
  readonly name = 'unsaved';
  readonly #options: UnsavedOptions;
  #writeBackSeconds = writeBackSecondsAtFirst;
  /** Since when the memory has been beyond the soft limit without a write-back ending. */
  #wait: { readonly sinceMs: number; readonly savedIndex: number } | undefined;

  constructor(options: UnsavedOptions) {
    this.#options = options;
  }

  roomBytes(): number {
    return this.#options.machine.awaitsWriteBack ? 0 : this.#memoryRoomBytes;
  }

  get bytesPerSecond(): number {
    return Math.max(0, this.#memoryRoomBytes) / this.#writeBackSeconds;
  }

  /** To be called several times a second. */
  look(nowMs: number): void {
    const { savedIndex } = this.#options.machine;
    const isBeyond = this.#memoryRoomBytes !== Number.POSITIVE_INFINITY;
    const wait = this.#wait;
    if (wait !== undefined) {
      const hasEnded = savedIndex !== wait.savedIndex;
      const keptSeconds = (hasEnded ? keptTimeShare : 1) * this.#writeBackSeconds;
      const waitedSeconds = (nowMs - wait.sinceMs) / 1000;
      this.#writeBackSeconds = Math.max(writeBackSecondsMin, keptSeconds, waitedSeconds);
      if (!hasEnded && isBeyond) return;
    }
    this.#wait = isBeyond ? { sinceMs: nowMs, savedIndex } : undefined;
  }

  /** Infinite within `value-memory`, which is the soft limit. */
  get #memoryRoomBytes(): number {
    const { budget, shares, machine } = this.#options;
    const keptBytes = Math.max(budget.limitBytes, budget.neededBytes);
    const excessBytes = budget.usedBytes - keptBytes;
    // If this group has saved all its changes, the excess comes from other groups or from reads.
    // No write-back of this group would free it, so its writes could be held for ever.
    const hasUnsaved = machine.savedIndex < machine.appliedIndex;
    if (excessBytes <= 0 || !hasUnsaved) return Number.POSITIVE_INFINITY;
    const ofLimit = Math.max(unsavedBytesMin, unsavedShare * keptBytes);
    return Math.min(shares.unsavedBytes, ofLimit) + 1 - excessBytes;
  }
}
