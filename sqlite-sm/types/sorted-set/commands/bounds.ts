// Ranges of sorted sets: by score, by the bytes of members, by rank.

import { Buffer } from 'node:buffer';
import type { ErrorReply } from '../../../../resp/internal.js';
import { errorReply, errors } from '../../../../resp/internal.js';
import { parseRangeEnd } from '../../../base/doubles.js';
import { parseInteger } from '../../../base/integers.js';
import type { Bound, SortedSet } from '../sorted-set.js';

/** Ranks from `first` up to `end`, which is excluded. Empty when `first >= end`. */
export interface Ranks {
  readonly first: number;
  readonly end: number;
}

export type Ranked = Pick<SortedSet, 'count' | 'countBefore' | 'countBeforeByLex'>;

/** Finds the ranks of a range in a sorted set. */
export type Range = (set: Ranked) => Ranks;

const notFloats = errorReply('ERR min or max is not a float');
const notStrings = errorReply('ERR min or max not valid string range item');

const openParenthesis = 0x28;
const openBracket = 0x5b;
const plus = 0x2b;
const minus = 0x2d;

/** `1.5`, `(1.5`, `-inf`. */
export function parseScoreRange(min: Buffer, max: Buffer): Range | ErrorReply {
  const from = parseScoreBound(min, true);
  const to = parseScoreBound(max, false);
  if (from === undefined || to === undefined) return notFloats;
  return (set) => ({ first: set.countBefore(from), end: set.countBefore(to) });
}

function parseScoreBound(text: Buffer, isMin: boolean): Bound | undefined {
  const isOpen = text[0] === openParenthesis;
  const score = parseRangeEnd(isOpen ? text.subarray(1) : text);
  if (score === undefined) return undefined;
  // Members with exactly this score are before an open beginning, and before a closed end.
  return isOpen === isMin
    ? { isAfter: (other) => other <= score }
    : { isAfter: (other) => other < score };
}

/** `[a`, `(a`, `-`, `+`. The result is only meaningful when all scores are equal, as in Redis. */
export function parseMemberRange(min: Buffer, max: Buffer): Range | ErrorReply {
  const from = parseMemberBound(min, true);
  const to = parseMemberBound(max, false);
  if (from === undefined || to === undefined) return notStrings;
  return (set) => ({ first: set.countBeforeByLex(from), end: set.countBeforeByLex(to) });
}

function parseMemberBound(text: Buffer, isMin: boolean): Bound | undefined {
  const [sign] = text;
  if (text.length === 1 && (sign === plus || sign === minus)) {
    return { isAfter: () => sign === plus };
  }
  if (sign !== openParenthesis && sign !== openBracket) return undefined;
  const member = text.subarray(1);
  const limit = (sign === openParenthesis) === isMin ? 0 : -1;
  return { member, isAfter: (_score, memberOf) => Buffer.compare(memberOf(), member) <= limit };
}

/** Both ends are included, and negative ones count from the last member. */
export function parseRankRange(start: Buffer, stop: Buffer): Range | ErrorReply {
  const first = parseInteger(start);
  const last = parseInteger(stop);
  if (first === undefined || last === undefined) return errors.notInteger;
  return ({ count }) => ({
    first: Math.max(0, fromStart(Number(first), count)),
    end: Math.max(0, Math.min(count, fromStart(Number(last), count) + 1)),
  });
}

function fromStart(rank: number, count: number): number {
  return rank < 0 ? rank + count : rank;
}
