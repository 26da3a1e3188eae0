// Selects the best matches, by score and then by name. The summary of a block of details gives its
// highest score, so a query scans only the blocks that contain a result.

import { lowerBound } from '../../base/lower-bound.js';
import type { KeyBlock } from '../../memory/sorted-entries.js';
import type { SortedRows } from './dictionary.js';
import type { Matches } from './matching.js';
import { charactersMax, lengthOf, textBytesMax, weightOf } from './rows.js';

export interface Hit {
  readonly rank: number;
  readonly score: number;
}

const equalWeight = 2 ** 31;
/** e^-2. Unlike `Math.sqrt`, `Math.exp` may differ between runtimes. */
const fuzzyFactor = 0.1353352832366127;
/** By the difference of two lengths. */
const divisors = Float64Array.from({ length: textBytesMax + 1 }, (_, at) => Math.sqrt(1 + at));

/** Blocks and cached summaries differ between replicas, so this is the price of the worst case. */
export function rankingSteps(matchCount: number, hitCount: number): number {
  return matchCount + hitCount * (100 + Math.min(matchCount, 1024) / 2);
}

/** There must be at least `count` matches. */
export function bestOf(
  rows: SortedRows,
  matches: readonly Matches[],
  prefixBytes: number,
  count: number,
): Hit[] {
  const queue: Cursor[] = [];
  const enqueue = (cursor: Cursor): void => {
    const place = lowerBound(queue.length, (at) => worstFirst(queue[at]!, cursor) < 0);
    queue.splice(place, 0, cursor);
    if (queue.length > count) queue.shift();
  };
  for (const { first, end, kind } of matches) {
    for (const block of rows.detailBlocks(first, end, heaviestOfEachLength)) {
      const needed = queue.length < count ? Number.NEGATIVE_INFINITY : queue[0]!.score;
      // A positive score is at most its weight.
      const heaviest = kind === 'equal' ? undefined : block.summary?.[0];
      if (heaviest !== undefined && needed > 0 && weightOf(heaviest) < needed) continue;
      const cursor = new Cursor(block, kind, prefixBytes);
      if (cursor.score >= needed) enqueue(cursor);
    }
  }
  const hits: Hit[] = [];
  while (hits.length < count) {
    const cursor = queue.pop()!;
    hits.push(cursor.take());
    if (cursor.left > 0) enqueue(cursor);
  }
  return hits;
}

function worstFirst(a: Cursor, b: Cursor): number {
  if (a.score === b.score) return b.block.firstRank - a.block.firstRank;
  return a.score < b.score ? -1 : 1;
}

/** One of these has the highest score, whatever the prefix. The heaviest comes first. */
function heaviestOfEachLength(details: Float64Array): number[] {
  const heaviest = new Float64Array(charactersMax + 1);
  for (let at = 0; at < details.length; at++) {
    const detail = details[at]!;
    const length = lengthOf(detail);
    const other = heaviest[length]!;
    if (other === 0 || weightOf(detail) > weightOf(other)) heaviest[length] = detail;
  }
  return [...heaviest.filter((detail) => detail !== 0)].sort((a, b) => weightOf(b) - weightOf(a));
}

/** Returns the hits of a block, best first. */
class Cursor {
  readonly block: KeyBlock;
  /** Of the next hit. */
  score = Number.NEGATIVE_INFINITY;
  left: number;
  readonly #isEqual: boolean;
  readonly #factor: number;
  readonly #prefixBytes: number;
  /** Where the hits with `score` begin that have not been taken. */
  #from = 0;

  constructor(block: KeyBlock, kind: Matches['kind'], prefixBytes: number) {
    this.block = block;
    this.left = block.count;
    this.#isEqual = kind === 'equal';
    this.#factor = kind === 'fuzzy' ? fuzzyFactor : 1;
    this.#prefixBytes = prefixBytes;
    const { summary, keys, start, count } = block;
    for (let at = 0; at < (summary?.length ?? count); at++) {
      const score = this.#scoreOf(
        summary === undefined ? keys[start + at]! : summary[at]!,
        this.score,
      );
      if (score > this.score) this.score = score;
    }
  }

  take(): Hit {
    const { score } = this;
    const { keys, start, count, firstRank } = this.block;
    let found = -1;
    let next = Number.NEGATIVE_INFINITY;
    for (let at = 0; at < count; at++) {
      const other = this.#scoreOf(keys[start + at]!, next);
      if (other < score) {
        if (other > next) next = other;
      } else if (other === score && at >= this.#from) {
        if (found >= 0) {
          next = score;
          break;
        }
        found = at;
      }
    }
    this.#from = next === score ? found + 1 : 0;
    this.score = next;
    this.left--;
    // Whether a zero is negative would depend on the other scores in the block.
    return { rank: firstRank + found, score: score === 0 ? 0 : score };
  }

  /** The result is exact only if it is at least `needed`. */
  #scoreOf(detail: number, needed: number): number {
    const weight = this.#isEqual ? equalWeight : Math.fround(weightOf(detail) * this.#factor);
    if (weight < needed && needed > 0) return weight;
    // RediSearch, too, compares the characters of the string with the bytes of the prefix.
    return Math.fround(weight / divisors[Math.abs(lengthOf(detail) - this.#prefixBytes)]!);
  }
}
