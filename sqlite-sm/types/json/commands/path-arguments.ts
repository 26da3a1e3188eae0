// What the paths of a write say about it before it runs.

import type { Buffer } from 'node:buffer';
import { Budget } from '../../../base/budget.js';
import { versionIf } from '../../../base/versions.js';
import { JsonError } from '../errors.js';
import { parsePath } from '../path/parser.js';
import { patternsOf } from '../path/syntax.js';
import { costOf } from '../regex/cost.js';

/** Earlier apply versions charge about enough for a pattern up to this size. */
const harmlessInstructionsMax = 2000;
/** Of the paths with patterns that are examined, which others have to wait for. */
const examinedBytesMax = 8 * 1024;

export function pathArguments(name: string, args: readonly Buffer[]): readonly Buffer[] {
  if (name === 'json.mset') return args.filter((_, at) => at % 3 === 2);
  return name === 'json.strappend' && args.length === 3 ? [] : args.slice(2, 3);
}

/** For `applyVersionFor`: keeps a pattern that may be large from a group that cannot price it. */
export function versionOfPaths(name: string, args: readonly Buffer[]): number {
  if (name !== 'json.mset' && !mayHavePattern(args[2])) return 1;
  const paths = pathArguments(name, args).filter(mayHavePattern);
  const isLong = paths.reduce((sum, { length }) => sum + length, 0) > examinedBytesMax;
  return versionIf(isLong || paths.some(mayHaveLargePattern), 'pricedPatterns');
}

function mayHavePattern(path: Buffer | undefined): boolean {
  return path !== undefined && path.length > '[?@=~@'.length && path.includes('=~');
}

function mayHaveLargePattern(path: Buffer): boolean {
  try {
    return patternsOf(parsePath(path, new Budget())).some(
      (source) => !source || costOf(String(source), false).instructions > harmlessInstructionsMax,
    );
  } catch (error) {
    if (error instanceof JsonError) return false;
    throw error;
  }
}
