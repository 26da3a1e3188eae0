// PHONETIC: words that sound alike have the same Double Metaphone code.

import { lazyPackage } from '../../base/lazy-package.js';
import { type Bytes, textOfBytes } from '../base/bytes.js';

/** As in Redis, they all name the same algorithm. */
export const phoneticMatchers = ['dm:en', 'dm:fr', 'dm:pt', 'dm:es'];

/** A code is indexed like a stem. No stem has capitals, so none begins like this. */
export const soundPrefix = 'SOUND:';

/** Redis' default of MINPHONETICTERMLEN. */
const wordBytesMin = 3;
const wordBytesMax = 128;

const load = lazyPackage<{ doubleMetaphone(word: string): readonly [string, string] }>(
  'double-metaphone',
  'doubleMetaphone',
);

/** Undefined if the word has no code, such as a number. */
export function soundOf(word: Bytes): Bytes | undefined {
  if (word.length < wordBytesMin || word.length > wordBytesMax) return undefined;
  const [code] = load().doubleMetaphone(textOfBytes(word));
  return code === '' ? undefined : soundPrefix + code;
}
