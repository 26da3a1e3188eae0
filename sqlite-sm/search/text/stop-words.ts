import type { Bytes } from '../base/bytes.js';
import { indexedWord, type WordRules } from './words.js';

/** The part of an index's definition that selects its stop words. */
interface StopWordOptions extends WordRules {
  readonly stopWords?: readonly Bytes[];
}

const defaultStopWords: ReadonlySet<Bytes> = new Set(
  (
    'a an and are as at be but by for if in into is it no not of on or such that the their then ' +
    'there these they this to was will with'
  ).split(' '),
);

const sets = new WeakMap<readonly Bytes[], ReadonlySet<Bytes>>();

/** The words that vanish from documents and queries. */
export function stopWordsOf(options: StopWordOptions): ReadonlySet<Bytes> {
  const { stopWords } = options;
  if (stopWords === undefined) return defaultStopWords;
  let set = sets.get(stopWords);
  if (set === undefined) {
    set = new Set(stopWords.map((word) => indexedWord(word, '', options)));
    sets.set(stopWords, set);
  }
  return set;
}
