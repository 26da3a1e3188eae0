// The parser cannot be paused, and most stemmers are too slow to run inside it. So a first pass
// only collects the words, which are then stemmed with a pause after each.

import type { Work } from '../../base/work.js';
import type { Bytes } from '../base/bytes.js';
import type { IndexDefinition } from '../schema/definition.js';
import { hasSlowStemmer, queryStemOf } from '../text/stems.js';
import type { QueryOptions } from './options.js';
import { parseQuery } from './parser.js';

/** Stores the stems in `options`, for `parseQuery`. Throws `SearchError` as that does. */
export function* prepareStems(
  queries: readonly Bytes[],
  definition: IndexDefinition,
  options: QueryOptions,
): Work {
  const language = options.language ?? definition.language;
  if (options.isVerbatim || !hasSlowStemmer(language)) return;
  const stems = new Map<Bytes, Bytes>();
  options.stemOf = (word) => {
    if (!stems.has(word)) stems.set(word, word);
    return stems.get(word)!;
  };
  for (const query of queries) {
    parseQuery(query, definition, options);
    yield;
  }
  for (const word of stems.keys()) {
    stems.set(word, queryStemOf(word, language, definition.isLegacy));
    yield;
  }
}
