// The parser cannot be paused, and most stemmers are too slow to run inside it. So a first pass
// only collects the words, which are then stemmed with a pause after each.

import type { Work } from '../../base/work.js';
import type { Bytes } from '../base/bytes.js';
import type { IndexDefinition } from '../schema/definition.js';
import { hasSlowStemmer, queryStemOf } from '../text/stems.js';
import type { QueryOptions } from './options.js';
import { parseQuery } from './parser.js';

/** Up to this length, a query in English is stemmed inside the parser. */
const shortBytesMax = 1024;

/** Stores the stems in `options`, for `parseQuery`. Throws `SearchError` as that does. */
export function* prepareStems(
  queries: readonly Bytes[],
  definition: IndexDefinition,
  options: QueryOptions,
): Work {
  const language = options.language ?? definition.language;
  const isSlow = hasSlowStemmer(language) || queries.some(({ length }) => length > shortBytesMax);
  if (options.isVerbatim || !isSlow) return;
  const wordsToStem = new Set<Bytes>();
  for (const query of queries) {
    parseQuery(query, definition, { ...options, wordsToStem });
    yield;
  }
  const stems = new Map<Bytes, Bytes>();
  for (const word of wordsToStem) {
    stems.set(word, queryStemOf(word, language, definition.isLegacy));
    yield;
  }
  options.stems = stems;
}
