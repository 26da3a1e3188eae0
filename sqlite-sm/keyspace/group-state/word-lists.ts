// The dictionaries of FT.DICTADD and the synonyms of indexes, as the catalog stores them.

import { Buffer } from 'node:buffer';
import { lowerBound } from '../../base/lower-bound.js';

/** Strings are latin1. Its JSON is in live.db, so the names of its members stay. */
export interface WordList {
  readonly db: number;
  readonly kind: 'dictionary' | 'synonyms';
  /** That of the dictionary, or of the index. */
  readonly name: string;
  /** Sorted and distinct. The catalog has no empty list. */
  readonly words: readonly string[];
  /** Of the words as they are stored, where a byte above ASCII takes two. */
  readonly bytes: number;
}

export const termBytesMax = 256;

/** Also for the name of a dictionary or of a synonym group. */
export function isValidTerm(term: string): boolean {
  return term !== '' && term.length <= termBytesMax && !term.includes('\n');
}

/** The number of words that are less than this one. */
export function rankOf(words: readonly string[], word: string): number {
  return lowerBound(words.length, (at) => words[at]! < word);
}

/** A copy with the given words, or without them. */
export function changedList(list: WordList, given: readonly string[], isAdding: boolean): WordList {
  const words: string[] = [];
  let [from, { bytes }] = [0, list];
  for (const word of new Set(given.toSorted())) {
    const at = rankOf(list.words, word);
    if ((list.words[at] === word) === isAdding) continue;
    while (from < at) words.push(list.words[from++]!);
    if (isAdding) words.push(word);
    else from++;
    bytes += (isAdding ? 1 : -1) * (Buffer.byteLength(JSON.stringify(word)) + 1);
  }
  if (bytes === list.bytes) return list;
  return { ...list, words: words.concat(list.words.slice(from)), bytes };
}
