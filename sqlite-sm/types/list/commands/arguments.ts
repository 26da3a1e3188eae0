// Reads the arguments that several commands of lists have in common.

import type { Buffer } from 'node:buffer';
import { type ErrorReply, errorReply, errors } from '../../../../resp/internal.js';
import { parseInteger } from '../../../base/integers.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';

export const notPositive = errorReply('ERR value is out of range, must be positive');
const notSymmetric = errorReply(
  'ERR value is out of range, value must between -9223372036854775807 and 9223372036854775807',
);
const rankZero = errorReply(
  "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... " +
    'or use negative to start from the end of the list',
);
const countNegative = errorReply("ERR COUNT can't be negative");
const maxlenNegative = errorReply("ERR MAXLEN can't be negative");

const longMin = -(2n ** 63n);

export const ends = ['left', 'right'] as const;

/** Whether the argument names the left end of a list. Undefined when it names neither end. */
export function parseEnd(argument: Buffer): boolean | undefined {
  if (isWord(argument, 'left')) return true;
  return isWord(argument, 'right') ? false : undefined;
}

/**
 * A number whose negative also fits into 64 bits. Beyond 2^53 it is rounded: no list is as long.
 */
export function parseSymmetric(argument: Buffer): number | ErrorReply {
  const number = parseInteger(argument);
  if (number === undefined) return errors.notInteger;
  return number === longMin ? notSymmetric : Number(number);
}

/** Negative indexes count from the end. */
export function fromStart(index: number, count: number): number {
  return index < 0 ? count + index : index;
}

/** The elements between two indexes, both included, in a list with `count` elements. */
export function rangeOf(
  start: number,
  stop: number,
  count: number,
): { readonly first: number; readonly length: number } {
  const first = Math.max(0, fromStart(start, count));
  const last = Math.min(count - 1, fromStart(stop, count));
  return { first, length: Math.max(0, last - first + 1) };
}

export interface PositionOptions {
  /** From which match on; negative: from the end. */
  readonly rank: number;
  /** Matches that are wanted; undefined: one, and not as an array. */
  readonly count: number | undefined;
  /** Elements that are looked at. */
  readonly lengthMax: number;
}

/** The options of LPOS. */
export function parsePositionOptions(args: readonly Buffer[]): PositionOptions | ErrorReply {
  let rank = 1;
  let count: number | undefined;
  let lengthMax = Number.POSITIVE_INFINITY;
  for (let i = 3; i < args.length; i += 2) {
    const option = args[i] as Buffer;
    const value = args[i + 1];
    if (value === undefined) return errors.syntax;
    if (isWord(option, 'rank')) {
      const parsed = parseSymmetric(value);
      if (typeof parsed !== 'number') return parsed;
      if (parsed === 0) return rankZero;
      rank = parsed;
    } else if (isWord(option, 'count')) {
      const parsed = parseInteger(value);
      if (parsed === undefined || parsed < 0) return countNegative;
      count = Number(parsed) || Number.POSITIVE_INFINITY;
    } else if (isWord(option, 'maxlen')) {
      const parsed = parseInteger(value);
      if (parsed === undefined || parsed < 0) return maxlenNegative;
      lengthMax = Number(parsed) || Number.POSITIVE_INFINITY;
    } else {
      return errors.syntax;
    }
  }
  return { rank, count, lengthMax };
}

export const moveArguments: readonly arg.Argument[] = [
  arg.key('source'),
  arg.key('destination', { keySpecIndex: 1 }),
  arg.oneOfTokens('wherefrom', ends),
  arg.oneOfTokens('whereto', ends),
];
