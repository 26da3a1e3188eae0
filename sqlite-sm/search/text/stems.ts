// The stemmers of Snowball 2.1. Their libraries are loaded at their first use.

import { isUtf8 } from 'node:buffer';
import { lazyPackage } from '../../base/lazy-package.js';
import { type Bytes, bufferOf, bytesOfText, isAscii, textOfBytes } from '../base/bytes.js';
import { isCjk } from './cjk.js';

interface Stemmer {
  stem(word: string): string;
}

interface Snowball {
  newStemmer(language: string): Stemmer;
}

interface Orama {
  stemmer(word: string): string;
}

/** Those that every group with search knows. */
export const languages: ReadonlySet<string> = new Set(
  (
    'arabic armenian basque catalan danish dutch english finnish french german hungarian irish ' +
    'italian norwegian portuguese romanian russian spanish swedish tamil turkish'
  ).split(' '),
);

/** These need the feature `extendedSearch`, as do those of cjk.ts. */
const newerLanguages = ['greek', 'indonesian', 'lithuanian', 'nepali', 'serbian'];

/** Redis' default of MINSTEMLEN. */
const stemmedBytesMin = 4;
/** It bounds the time of a call, which cannot be paused. */
const stemmedBytesMax = 128;

const loadEnglish = lazyPackage<Stemmer>('porter2', 'stem');
/** This port of an older Snowball also has the two languages that Orama lacks. */
const loadSnowball = lazyPackage<Snowball>('snowball-stemmers', 'newStemmer');
const oramaLoaders = new Map(
  [...languages, ...newerLanguages]
    .filter((language) => !['english', 'basque', 'catalan'].includes(language))
    .map((language) => [language, lazyPackage<Orama>(`@orama/stemmers/${language}`, 'stemmer')]),
);

const stemmers = new Map<string, Stemmer>();
/** For `isLegacy` of `IndexDefinition`. */
const legacyStemmers = new Map<string, Stemmer>();

/** The name is in lower case. */
export function isLanguage(name: string, index?: { readonly lacksExtensions?: true }): boolean {
  if (languages.has(name)) return true;
  return !index?.lacksExtensions && (isCjk(name) || newerLanguages.includes(name));
}

/** Such a stemmer can take a millisecond for a long word. */
export function hasSlowStemmer(language: string): boolean {
  return language !== 'english' && !isCjk(language);
}

/**
 * The stem under which a word of a document is also indexed. Undefined if none differs from it. The
 * language has passed `isLanguage`.
 */
export function stemOf(word: Bytes, language: string, isLegacy = false): Bytes | undefined {
  if (word.length < stemmedBytesMin) return undefined;
  const stem = queryStemOf(word, language, isLegacy);
  return stem === word ? undefined : stem;
}

/** The stem of a word of a query, or the word. Short ones have one too: `fly` finds `flying`. */
export function queryStemOf(word: Bytes, language: string, isLegacy = false): Bytes {
  if (word.length > stemmedBytesMax) return word;
  if (!isAscii(word) && !isUtf8(bufferOf(word))) return word;
  return bytesOfText(stemmerOf(language, isLegacy).stem(textOfBytes(word))) || word;
}

function stemmerOf(language: string, isLegacy: boolean): Stemmer {
  const loaded = isLegacy ? legacyStemmers : stemmers;
  let stemmer = loaded.get(language);
  if (stemmer === undefined) {
    stemmer = loadStemmer(language, isLegacy);
    loaded.set(language, stemmer);
  }
  return stemmer;
}

function loadStemmer(language: string, isLegacy: boolean): Stemmer {
  // The Latin words in Chinese, Japanese and Korean texts are mostly English.
  if (language === 'english' || isCjk(language)) return loadEnglish();
  const loadOrama = isLegacy ? undefined : oramaLoaders.get(language);
  return loadOrama ? { stem: loadOrama().stemmer } : loadSnowball().newStemmer(language);
}
