// Lets each client of a read batch go on exactly once, whether its reads have run or not.

import { internalCaller, type ReplyTarget } from '../link/index.js';
import type { BatchedReads } from './batched-reads.js';
import type { DispatchParts } from './dispatch-parts.js';

export class BatchTarget implements ReplyTarget {
  readonly session = internalCaller();
  readonly asksAgain = true;
  isClosed = false;
  isDirty = false;
  readonly #timers: DispatchParts['timers'];
  /** Those that have not left. The batch shares this array, and a link may keep it for long. */
  readonly #clients: BatchedReads[];
  #onFirstFlush: (() => void) | undefined;

  constructor(timers: DispatchParts['timers'], clients: BatchedReads[], onFirstFlush: () => void) {
    this.#timers = timers;
    this.#clients = clients;
    this.#onFirstFlush = onFirstFlush;
  }

  /** The clients have their replies already, or get them from the dispatcher. */
  settle(): void {}

  flush(): void {
    this.isDirty = false;
    this.#onFirstFlush?.();
    this.#onFirstFlush = undefined;
    const all = this.#clients.splice(0);
    for (const reads of all) if (reads.isPostponed) this.#clients.push(reads);
    this.isClosed = this.#clients.length === 0;
    for (const reads of all) if (!reads.isPostponed) reads.connection.onBatchEnd(reads);
  }

  /** The caller is in the middle of losing its leader, and cannot take the reads yet. */
  destroy(): void {
    this.#timers.atTurnEnd(() => {
      for (const reads of this.#clients) reads.isStopped = true;
      this.flush();
    });
  }
}
