// The arguments of LMPOP, ZMPOP and their blocking forms: `numkeys key [key …] end [COUNT count]`.

import type { Buffer } from 'node:buffer';
import { type ErrorReply, errorReply, errors } from '../../../resp/internal.js';
import { parseInteger } from '../../base/integers.js';
import * as arg from './argument-docs.js';
import { isWord } from './arguments.js';

export const noKeys = errorReply('ERR numkeys should be greater than 0');
const noCount = errorReply('ERR count should be greater than 0');

export interface MultiplePop<End> {
  readonly names: readonly Buffer[];
  readonly end: End;
  readonly count: number;
}

/** `at`: the position of `numkeys`. `ends`: the words for the two ends, in lower case. */
export function parseMultiplePop<End extends string>(
  args: readonly Buffer[],
  at: number,
  ends: readonly End[],
): MultiplePop<End> | ErrorReply {
  const keyCount = parseInteger(args[at] as Buffer);
  if (keyCount === undefined || keyCount < 1) return noKeys;
  const endAt = at + 1 + Number(keyCount);
  const [where, word, countText, ...more] = args.slice(endAt);
  const end = where && ends.find((each) => isWord(where, each));
  if (end === undefined) return errors.syntax;
  const names = args.slice(at + 1, endAt);
  if (word === undefined) return { names, end, count: 1 };
  if (!isWord(word, 'count') || countText === undefined) return errors.syntax;
  const count = parseInteger(countText);
  if (count === undefined || count < 1) return noCount;
  return more.length > 0 ? errors.syntax : { names, end, count: Number(count) };
}

export function multiplePopArguments(ends: readonly string[]): readonly arg.Argument[] {
  return [
    arg.integer('numkeys'),
    arg.key('key', arg.multiple),
    arg.oneOfTokens('where', ends),
    arg.integer('count', { token: 'COUNT', ...arg.optional }),
  ];
}
