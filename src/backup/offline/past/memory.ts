// Bounds the memory of a replay, by evicting values that the scratch database has. A server evicts
// in the background, between two entries. A replay applies entries in a tight loop, so it has to
// stop and wait for the eviction.

import { setTimeout as sleep } from 'node:timers/promises';
import { MemoryBudget, type SqliteStateMachine } from '../../../../sqlite-sm/internal.js';

const keptValueBytes = 16 * 1024 * 1024;
const growthBytesMin = 48 * 1024 * 1024;

export class ReplayMemory {
  readonly budget = new MemoryBudget(keptValueBytes);
  /** The memory use at which the next release is due. */
  #dueBytes = 0;

  get isReleaseDue(): boolean {
    return this.budget.usedBytes >= this.#dueBytes;
  }

  async release(machine: SqliteStateMachine): Promise<void> {
    const { budget } = this;
    budget.limitBytes = budget.neededBytes + keptValueBytes;
    if (budget.isFull) machine.save();
    for (const reclaim of budget.reclaimers) if (budget.isFull) reclaim();
    while (budget.isFull && budget.reclaimers.size > 0) await sleep(1);
    // Each release visits all keys, so the interval between two grows with the memory in use.
    this.#dueBytes = budget.usedBytes + Math.max(growthBytesMin, budget.usedBytes / 4);
    budget.limitBytes = this.#dueBytes;
  }
}
