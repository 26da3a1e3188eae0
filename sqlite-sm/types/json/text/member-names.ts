// The names of the objects that the parser is in. As in Redis, a name that comes twice keeps its
// first position and its last value.

import { Buffer } from 'node:buffer';
import { hash } from 'node:crypto';
import type { Budget } from '../../../base/budget.js';
import { jsonPrices } from '../../../base/prices/types.js';
import { comma, endOfString, hashOf } from './characters.js';

/** Up to so many members, comparing all pairs is quicker than a map. */
const pairedMax = 48;
/** What a member takes here. */
const memberBytes = 32;
/** V8 does not hash the contents of very long strings. */
const mappedBytesMax = 1024;

export class MemberNames {
  count = 0;
  /** Of each member: its position in the output, and the hash of its name. */
  readonly #starts: number[] = [];
  readonly #hashes: number[] = [];
  readonly #budget: Budget;

  constructor(budget: Budget) {
    this.#budget = budget;
  }

  add(output: Buffer, start: number, end: number): void {
    if (this.count % 1024 === 1023) this.#budget.write(1024 * memberBytes);
    this.#starts[this.count] = start;
    this.#hashes[this.count++] = hashOf(output, start, end);
  }

  /**
   * The members from number `first` on are those of an object, and end at `end`. Removes repeated
   * ones from the output, and returns the new end.
   */
  endObject(output: Buffer, first: number, end: number): number {
    const { count } = this;
    this.count = first;
    if (!this.#mayRepeat(first, count)) return end;
    const starts = this.#starts;
    this.#budget.spend(jsonPrices.mappedMember * (count - first) + (end - starts[first]!) / 8);
    this.#budget.copy(0, count - first);
    const lastByName = new Map<string, number>();
    for (let at = first; at < count; at++) lastByName.set(nameAt(output, starts[at]!), at);
    if (lastByName.size === count - first) return end;
    const base = starts[first]!;
    const members = Buffer.from(output.subarray(base, end));
    let to = base;
    for (const at of lastByName.values()) {
      const memberEnd = at + 1 < count ? starts[at + 1]! - 1 : end;
      if (to > base) output[to++] = comma;
      to += members.copy(output, to, starts[at]! - base, memberEnd - base);
    }
    return to;
  }

  /** Whether two hashes are equal. */
  #mayRepeat(first: number, count: number): boolean {
    const hashes = this.#hashes;
    if (count - first <= pairedMax) {
      for (let a = first + 1; a < count; a++) {
        const hashOfA = hashes[a];
        for (let b = first; b < a; b++) if (hashes[b] === hashOfA) return true;
      }
      return false;
    }
    this.#budget.spend(10 * (count - first));
    const sorted = new Int32Array(hashes.slice(first, count)).sort();
    return sorted.some((each, at) => each === sorted[at + 1]);
  }
}

/** The key of a name in a map. */
function nameAt(output: Buffer, start: number): string {
  const end = endOfString(output, start);
  if (end - start <= mappedBytesMax) return output.toString('latin1', start, end);
  // No short name has this first character.
  return `\u0100${hash('sha256', output.subarray(start, end))}`;
}
