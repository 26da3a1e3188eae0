// Whether the leader takes more writes now, or they wait in their sockets.
//
// What is committed is applied whatever memory it takes, so memory can be limited only before a
// command enters the log. Writes wait while
//
// - the commands that are not applied yet fill their share of the memory
// - entries are committed faster than they are applied
// - pending commands may take the data beyond `maxmemory`, which shows only when they are applied
// - changed values exceed `value-memory`, because they stay in memory until they are written back

import type { RaftNode, Timers } from '../../../raft/internal.js';
import type { MemoryBudget, SqliteStateMachine } from '../../../sqlite-sm/internal.js';
import type { MemoryShares } from '../../options/index.js';

export interface BackpressureOptions {
  readonly log: Pick<RaftNode, 'lagEntries' | 'pendingBytes'>;
  readonly machine: Pick<SqliteStateMachine, 'appliedIndex' | 'savedIndex' | 'awaitsWriteBack'>;
  readonly budget: Pick<MemoryBudget, 'limitBytes' | 'neededBytes' | 'usedBytes'>;
  readonly shares: Readonly<Pick<MemoryShares, 'commandBytes' | 'unsavedBytes'>>;
  /** How many bytes of commands may be pending as far as `maxmemory` is concerned. */
  readonly pendingBytesMax: () => number;
  readonly timers: Pick<Timers, 'after'>;
  /** Writes that waited for a write-back should try again. Others do when an entry is applied. */
  readonly onSpace: () => void;
}

/**
 * A longer backlog of committed entries gains nothing. A few small writes still pass while a slow
 * entry is applied.
 */
const backlogEntriesMax = 2;
const backlogBytesMax = 256 * 1024;
/** A low `value-memory` also bounds the changed values beyond it, however large the machine is. */
const unsavedShare = 1 / 4;
const unsavedBytesMin = 32 * 1024 * 1024;
const retryMs = 2;

export class Backpressure {
  readonly #options: BackpressureOptions;
  #cancelRetry: (() => void) | undefined;

  constructor(options: BackpressureOptions) {
    this.#options = options;
  }

  /** Asked before each write. A single command of any size is taken when none is pending. */
  holdsWrites(): boolean {
    const { log, shares, pendingBytesMax } = this.#options;
    const { pendingBytes } = log;
    if (pendingBytes > shares.commandBytes || pendingBytes > pendingBytesMax()) return true;
    if (pendingBytes > backlogBytesMax && log.lagEntries > backlogEntriesMax) return true;
    if (!this.#awaitsWriteBack()) return false;
    this.#retryLater();
    return true;
  }

  stop(): void {
    this.#cancelRetry?.();
    this.#cancelRetry = undefined;
  }

  #awaitsWriteBack(): boolean {
    const { budget, shares, machine } = this.#options;
    if (machine.awaitsWriteBack) return true;
    const keptBytes = Math.max(budget.limitBytes, budget.neededBytes);
    const ofLimit = Math.max(unsavedBytesMin, unsavedShare * keptBytes);
    if (budget.usedBytes <= keptBytes + Math.min(shares.unsavedBytes, ofLimit)) return false;
    // Otherwise the excess is that of other groups or of reads, and could hold writes for ever.
    return machine.savedIndex < machine.appliedIndex;
  }

  #retryLater(): void {
    this.#cancelRetry ??= this.#options.timers.after(retryMs, () => {
      this.#cancelRetry = undefined;
      if (this.#awaitsWriteBack()) this.#retryLater();
      else this.#options.onSpace();
    });
  }
}
