// Paths in the schemas of indexes and in queries.

import { Buffer } from 'node:buffer';
import { Budget } from '../../../base/budget.js';
import { finish, type Work } from '../../../base/work.js';
import { Patterns } from '../regex/patterns.js';
import { parsePathWithPauses } from './parser.js';
import { type Path, patternsOf } from './syntax.js';

/**
 * For compiling the regular expressions of a schema, or of one read of a document. Earlier releases
 * allow the whole budget of a read, and all replicas must find the same documents.
 */
export function searchPatternStepsMax({ features }: Budget): number {
  return features.pricedPatterns ? 1_000_000 : 3_000_000;
}

/** Throws `JsonError`. Commands take `$name` for a member whose name begins with `$`. */
export function parseSearchPath(
  identifier: string,
  budget: Budget,
  patterns?: Patterns,
): Work<Path> {
  const lacksDot = budget.features.correctedPaths && /^\$[^.[]/.test(identifier);
  const text = lacksDot ? `$.${identifier.slice(1)}` : identifier;
  return parsePathWithPauses(Buffer.from(text, 'latin1'), budget, patterns);
}

/** Throws `PatternTooLargeError` if no document could be read with these valid paths. */
export function checkPatterns(identifiers: readonly string[]): void {
  const budget = new Budget();
  const patterns = new Patterns(budget, searchPatternStepsMax(budget));
  for (const identifier of identifiers.filter((each) => each.includes('=~'))) {
    for (const source of patternsOf(finish(parseSearchPath(identifier, budget)))) {
      if (source !== undefined) patterns.admit(source);
    }
  }
}
