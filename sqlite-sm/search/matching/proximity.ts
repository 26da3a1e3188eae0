// Checks phrases and slop against the tokens of the documents that have all the words.

import type { Work } from '../../base/work.js';
import { SearchError } from '../base/errors.js';
import type { Segment } from '../contents/segment.js';
import { tokenBits, tokenShift } from '../contents/tokens.js';
import { type Near, valueGap } from '../query/syntax.js';
import type { Documents } from './document-sets.js';

/** A part that a term can stand for, in these fields or in all. */
export interface Role {
  readonly part: number;
  readonly fields: readonly number[] | undefined;
}

const stepsPerYield = 20_000;
const unorderedPartsMax = 128;

/** `roles`: by term. */
export function* nearDocuments(
  segment: Segment,
  near: Near,
  roles: ReadonlyMap<number, readonly Role[]>,
  candidates: Documents,
): Work<Documents> {
  const found: number[] = [];
  const partCount = near.parts.length;
  const window = near.isInOrder ? new OrderedWindow(partCount) : new UnorderedWindow(partCount);
  let steps = 0;
  for (const document of candidates) {
    let [field, position] = [-1, 0];
    let parts: number[] = [];
    window.reset();
    for (const tokens = segment.tokensOf(document); !tokens.isAtEnd;) {
      const token = tokens.next();
      const number = token >>> tokenShift;
      if ((token & tokenBits.field) !== 0) {
        if (number === field) position += valueGap;
        field = number;
        continue;
      }
      if ((token & tokenBits.word) !== 0) position++;
      for (const { part, fields } of roles.get(number) ?? noRoles) {
        if (fields === undefined || fields.includes(field)) parts.push(part);
        steps += 10 + partCount;
      }
      if (parts.length > 0 && !tokens.isAtStem) {
        const first = window.advance(position, parts);
        parts = [];
        if (first >= 0 && position - first + 1 - partCount <= near.slop) {
          found.push(document);
          break;
        }
      }
      if (++steps < stepsPerYield) continue;
      steps = 0;
      yield;
    }
  }
  return new Uint16Array(found);
}

const noRoles: readonly Role[] = [];

/** Follows the words of one document. */
interface Window {
  reset(): void;
  /**
   * The word at the next position stands for these parts. Returns the latest position from which
   * the words up to it match all parts, or -1.
   */
  advance(position: number, parts: number[]): number;
}

class OrderedWindow implements Window {
  /** By part: the latest position at which a sequence up to that part has begun. */
  readonly #starts: Int32Array;

  constructor(partCount: number) {
    this.#starts = new Int32Array(partCount);
  }

  reset(): void {
    this.#starts.fill(-1);
  }

  advance(position: number, parts: number[]): number {
    const starts = this.#starts;
    // From the end, so that one word does not stand for two parts.
    parts.sort((a, b) => b - a);
    for (const part of parts) starts[part] = part === 0 ? position : starts[part - 1]!;
    return parts[0] === starts.length - 1 ? starts[parts[0]]! : -1;
  }
}

/**
 * A word may stand for several parts, but for only one at a time. This keeps the latest assignment
 * of words to parts, by an augmenting path for each new word.
 */
class UnorderedWindow implements Window {
  /** By part: its word, with all the parts that this could stand for. */
  readonly #words: { readonly position: number; readonly parts: readonly number[] }[];

  constructor(partCount: number) {
    if (partCount > unorderedPartsMax) {
      throw new SearchError(`SLOP without INORDER can apply to at most ${unorderedPartsMax} words`);
    }
    this.#words = new Array(partCount);
  }

  reset(): void {
    this.#words.fill(noWord);
  }

  advance(position: number, parts: number[]): number {
    const words = this.#words;
    // The parts that can get another word, each with the part whose word that would be.
    const sources = new Map(parts.map((part) => [part, -1]));
    let oldest = parts[0]!;
    for (const part of sources.keys()) {
      if (words[part]!.position < words[oldest]!.position) oldest = part;
      for (const other of words[part]!.parts) if (!sources.has(other)) sources.set(other, part);
    }
    for (let part = oldest; part >= 0; part = sources.get(part)!) {
      words[part] = words[sources.get(part)!] ?? { position, parts };
    }
    return words.reduce((least, word) => Math.min(least, word.position), position);
  }
}

const noWord = { position: -1, parts: [] };
