import type { Bytes } from '../base/bytes.js';

/** The part of an index's definition that selects its stop words. */
interface StopWordOptions {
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
export function stopWordsOf({ stopWords }: StopWordOptions): ReadonlySet<Bytes> {
  if (stopWords === undefined) return defaultStopWords;
  let set = sets.get(stopWords);
  if (set === undefined) {
    set = new Set(stopWords);
    sets.set(stopWords, set);
  }
  return set;
}
