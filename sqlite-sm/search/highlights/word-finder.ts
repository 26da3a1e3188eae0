// Finds the words of a query in a text. The index stores no offsets, so the text is cut again.

import type { Work } from '../../base/work.js';
import { grown } from '../base/arrays.js';
import type { Bytes } from '../base/bytes.js';
import type { Pattern, TextTerm } from '../query/syntax.js';
import type { IndexDefinition, TextField } from '../schema/definition.js';
import { soundOf } from '../text/sounds.js';
import { stemOf } from '../text/stems.js';
import { stopWordsOf } from '../text/stop-words.js';
import { Words } from '../text/words.js';

/** The words of a text, by their numbers. */
export class FoundWords {
  starts: Uint32Array = new Uint32Array(0);
  ends: Uint32Array = new Uint32Array(0);
  /** Which term of the query each matches, counted from 1. 0: none. */
  terms: Uint16Array = new Uint16Array(0);
  /** 1 if the word before it, apart from stop words, matches the term before its own. */
  follows: Uint8Array = new Uint8Array(0);
  count = 0;

  add(start: number, end: number, term: number, follows: boolean): void {
    if (this.count === this.starts.length) {
      this.starts = grown(this.starts, 0);
      this.ends = grown(this.ends, 0);
      this.terms = grown(this.terms, 0);
      this.follows = grown(this.follows, 0);
    }
    this.follows[this.count] = Number(follows);
    this.starts[this.count] = start;
    this.ends[this.count] = end;
    this.terms[this.count++] = term;
  }
}

/** Stemming is slow, so the results for so many words of a text are kept. */
const knownWordsMax = 10_000;

type Numbered = { readonly number: number; readonly fields: Set<TextTerm['fields']> };

export class WordFinder {
  readonly #definition: IndexDefinition;
  readonly #words = new Words();
  readonly #terms = { word: new Map<Bytes, Numbered>(), stem: new Map<Bytes, Numbered>() };
  readonly #patterns = new Map<Pattern, Numbered>();

  constructor(definition: IndexDefinition, terms: Iterable<TextTerm>) {
    this.#definition = definition;
    let number = 0;
    for (const { kind, text, fields } of terms) {
      const all: Map<unknown, Numbered> =
        typeof text === 'string' ? this.#terms[kind] : this.#patterns;
      if (!all.has(text)) all.set(text, { number: ++number, fields: new Set() });
      all.get(text)!.fields.add(fields);
    }
  }

  /** One call at a time. `field`: the position of a text field. */
  *find(text: Bytes, field: number, language: string): Work<FoundWords> {
    const words = this.#words;
    const found = new FoundWords();
    const known = new Map<Bytes, number>();
    const stopWords = stopWordsOf(this.#definition);
    let previous = 0;
    for (words.reset(text, language, this.#definition); words.next();) {
      if (words.length === 0 || found.count % 128 === 127) yield;
      if (words.length === 0) continue;
      const { word, bigram } = words;
      let term = known.get(word);
      if (term === undefined) {
        term = this.#termOf(word, field, language);
        if (known.size < knownWordsMax) known.set(word, term);
        yield;
      }
      const ofBigram = bigram === '' ? 0 : numberIn(this.#terms.stem.get(bigram), field);
      if (ofBigram > 0) found.terms[found.count - 1] ||= ofBigram;
      const number = ofBigram || term;
      found.add(words.start, words.end, number, previous > 0 && number === previous + 1);
      if (number > 0 || !stopWords.has(word)) previous = number;
    }
    return found;
  }

  /** For the current word, by the rules of `SegmentWriter`. */
  #termOf(word: Bytes, field: number, language: string): number {
    const definition = this.#definition;
    const { bytes, length, isCharacter } = this.#words;
    const { isUnstemmed, isUnindexed, phonetic } = definition.fields[field] as TextField;
    if (isUnindexed || (!isCharacter && stopWordsOf(definition).has(word))) return 0;
    const { word: exact, stem: stems } = this.#terms;
    let number = numberIn(exact.get(word), field);
    if (!isUnstemmed && stems.size > 0) {
      number ||= numberIn(stems.get(stemOf(word, language, definition.isLegacy) ?? ''), field);
    }
    if (phonetic !== undefined) number ||= numberIn(stems.get(soundOf(word) ?? ''), field);
    for (const [pattern, term] of this.#patterns) {
      if (number === 0 && pattern.matches(bytes, 0, length)) number = numberIn(term, field);
    }
    return number;
  }
}

/** 0 unless the query looks for the term in this field. */
function numberIn(term: Numbered | undefined, field: number): number {
  for (const fields of term?.fields ?? []) if (fields?.includes(field) ?? true) return term!.number;
  return 0;
}
