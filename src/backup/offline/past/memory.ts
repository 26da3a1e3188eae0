// Bounds the memory of a replay. Whatever may leave memory is left to the scratch database. A
// server does that between two entries; a replay never pauses by itself, so it has to wait for it.

import { setTimeout as sleep } from 'node:timers/promises';
import { MemoryBudget, type SqliteStateMachine } from '../../../../sqlite-sm/internal.js';

const keptValueBytes = 16 * 1024 * 1024;
const growthBytesMin = 48 * 1024 * 1024;

export class ReplayMemory {
  readonly budget = new MemoryBudget(keptValueBytes);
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
    // Each release visits all keys, so they become rarer as the keys grow.
    this.#dueBytes = budget.usedBytes + Math.max(growthBytesMin, budget.usedBytes / 4);
    budget.limitBytes = this.#dueBytes;
  }
}
