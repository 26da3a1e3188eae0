// The claims of all replicas of a server, in memory that its threads share. Each replica writes
// its own row, and adds up those of the replicas on the same file system. Aligned doubles do not
// tear, and a row that is half updated is no worse than one that is a moment old.

import assert from 'node:assert/strict';
import { type Claims, claimNames } from './plan.js';

/** A server has at most 99 replicas, and some may be restarting. */
const rowCount = 128;
/** The device, and then the claims. */
const rowLength = 1 + claimNames.length;
const flagsBytes = 4 * rowCount;

export interface ClaimRow {
  /** Publishes the claims of this replica, and returns the sum for its file system. */
  exchange(own: Claims): Claims;
  leave(): void;
}

export class ClaimTable {
  #memory = new SharedArrayBuffer(flagsBytes + 8 * rowCount * rowLength);

  get memory(): SharedArrayBuffer {
    return this.#memory;
  }

  /** Uses the `memory` of another thread's table. To be called before the first replica starts. */
  share(memory: SharedArrayBuffer): void {
    this.#memory = memory;
  }

  /** History and spare segments on a file system, which are deleted when others need the space. */
  borrowedBytes(device: number): number {
    const cells = new Float64Array(this.#memory, flagsBytes);
    const columns = (['historyBytes', 'spareBytes'] as const).map(
      (it) => 1 + claimNames.indexOf(it),
    );
    let bytes = 0;
    for (let start = 0; start < cells.length; start += rowLength) {
      if (cells[start] === device) for (const column of columns) bytes += cells[start + column]!;
    }
    return bytes;
  }

  join(device: number): ClaimRow {
    const isTaken = new Int32Array(this.#memory, 0, rowCount);
    const cells = new Float64Array(this.#memory, flagsBytes);
    const row = isTaken.findIndex((_, at) => Atomics.compareExchange(isTaken, at, 0, 1) === 0);
    assert(row >= 0, 'The server has more replicas than its disk account has rows');
    const own = cells.subarray(row * rowLength, (row + 1) * rowLength);
    return {
      exchange(claims) {
        own.set([device, ...claimNames.map((name) => claims[name])]);
        const total = { ...claims };
        for (let other = 0; other < rowCount; other += 1) {
          const start = other * rowLength;
          if (other === row || isTaken[other] === 0 || cells[start] !== device) continue;
          for (const [at, name] of claimNames.entries()) {
            const claim = cells[start + 1 + at]!;
            total[name] =
              name === 'longestTailBytes' ? Math.max(total[name], claim) : total[name] + claim;
          }
        }
        return total;
      },
      leave() {
        own.fill(0);
        Atomics.store(isTaken, row, 0);
      },
    };
  }
}

/** Each thread loads its own copy of this module. */
export const claimTable = new ClaimTable();
