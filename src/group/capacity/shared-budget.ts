// A memory budget whose counts cover the replicas of all threads.

import { nodeClock, nodeTimers } from '../../../raft/internal.js';
import { ColdCounts, MemoryBudget } from '../../../sqlite-sm/internal.js';

const counts = ['usedBytes', 'neededBytes', 'dataBytes', 'volatileCount'] as const;
const rowLength = counts.length + ColdCounts.rowLength;
const checkMs = 100;

export class SharedBudget extends MemoryBudget {
  /** This thread's row of the table. Only it writes there, and aligned doubles do not tear. */
  #own: Float64Array | undefined;

  static table(threadCount: number): Float64Array {
    return new Float64Array(new SharedArrayBuffer(8 * rowLength * threadCount));
  }

  /** To be called before the first replica starts. Each count becomes the sum of its column. */
  share(tables: Float64Array, thread: number): void {
    const table = tables.subarray(0, (tables.length / rowLength) * counts.length);
    this.cold.share(tables.subarray(table.length), thread);
    this.#own = table.subarray(thread * counts.length);
    for (const [column, name] of counts.entries()) {
      Object.defineProperty(this, name, { get: () => sumOf(table, column) });
    }
    // An idle replica has to drop values when those of other threads grow.
    nodeTimers.every(checkMs, () => {
      this.timeExcess(nodeClock);
      if (this.isFull) for (const reclaim of this.reclaimers) reclaim();
    });
  }

  override add(count: (typeof counts)[number], change: number): void {
    if (this.#own === undefined) super.add(count, change);
    else this.#own[counts.indexOf(count)]! += change;
  }
}

function sumOf(table: Float64Array, column: number): number {
  let sum = 0;
  for (let at = column; at < table.length; at += counts.length) sum += table[at]!;
  return sum;
}
