// Words, phrases and patterns in text fields.

import type { Work } from '../../base/work.js';
import { type Bytes, shown } from '../base/bytes.js';
import { SearchError, unsupported } from '../base/errors.js';
import type { IndexDefinition } from '../schema/definition.js';
import { hasSlowStemmer, isLanguage, queryStemOf } from '../text/stems.js';
import { stopWordsOf } from '../text/stop-words.js';
import { isWordByte, normalWord, Words } from '../text/words.js';
import { emptyNotIndexed, type Scope } from './fields.js';
import { FuzzyPattern, fuzzyDistanceMax } from './fuzzy.js';
import { none } from './nodes.js';
import type { QueryOptions } from './options.js';
import { affixPattern, wildcardPattern } from './patterns.js';
import { near } from './proximity.js';
import type { Scanner } from './scanner.js';
import type { Pattern, Query, TextTerm } from './syntax.js';

/** As in Redis, a number is one word with its sign and its point: `-20` is no negation. */
const number = /-?\d+(?:\.\d+)?(?:[eE]-?\d+)?/y;
const quotedWildcard = /^w'.*'$/s;
/** Words that are stemmed. The stemmer for English is much faster than the others. */
const englishWordCountMax = 4096;
const otherWordCountMax = 512;
const noStopWords: ReadonlySet<Bytes> = new Set();
/** Of the last phrase, for the next one. Each needs its own while it is paused. */
let spareWords: Words | undefined;

export class TextTerms {
  readonly #scanner: Scanner;
  readonly #definition: IndexDefinition;
  readonly #stopWords: ReadonlySet<Bytes>;
  /** Undefined: words are not stemmed. */
  readonly #language: string | undefined;
  #stemmedCount = 0;

  constructor(scanner: Scanner, definition: IndexDefinition, options: QueryOptions) {
    const language = options.language ?? definition.language;
    if (!isLanguage(language)) throw unsupported(`No such language: \`${shown(language)}\``);
    this.#scanner = scanner;
    this.#definition = definition;
    this.#stopWords = options.keepsStopWords ? noStopWords : stopWordsOf(definition);
    this.#language = options.isVerbatim ? undefined : language;
  }

  /** The end of the word or number at the position, or the position. */
  wordEnd(): number {
    const { text, at, current } = this.#scanner;
    const end = this.#scanner.wordEnd(at);
    if (current !== '-' && !(current >= '0' && current <= '9')) return end;
    number.lastIndex = at;
    return number.test(text) ? Math.max(end, number.lastIndex) : end;
  }

  /** Reads the term at the position. Undefined for a stop word. */
  *read(scope: Scope): Work<Query | undefined> {
    const scanner = this.#scanner;
    scanner.countItem();
    const first = scanner.current;
    if (first === '"' || first === "'") return yield* this.#quoted(scope);
    if (first === '%') return this.#fuzzy(scope);
    if (first === 'w' && scanner.isAtWildcard) return this.#wildcard(scanner.wildcard(), scope);
    const isOpenAtStart = scanner.acceptHere('*');
    const isParameter = scanner.current === '$';
    const word = this.#word();
    const isOpenAtEnd = scanner.acceptHere('*');
    if (isOpenAtStart || isOpenAtEnd) {
      return this.#pattern(affixPattern(word, isOpenAtStart, isOpenAtEnd), scope);
    }
    if (word === '') return emptyValue(scope);
    if (!isParameter && this.#stopWords.has(word)) return undefined;
    if (this.#language !== undefined && hasSlowStemmer(this.#language)) yield;
    return this.#withStems(word, scope);
  }

  #word(): Bytes {
    const scanner = this.#scanner;
    const isParameter = scanner.current === '$';
    return normalWord(isParameter ? scanner.termParameter() : scanner.takeUpTo(this.wordEnd()));
  }

  /** The word, the words that have its stem, and its stem as a word. */
  #withStems(word: Bytes, scope: Scope): Query {
    const exact = term(word, scope);
    const fields = scope.stemmed;
    if (this.#language === undefined || fields?.length === 0) return exact;
    const countMax = hasSlowStemmer(this.#language) ? otherWordCountMax : englishWordCountMax;
    if (++this.#stemmedCount > countMax) {
      throw new SearchError(`A query in ${this.#language} is limited to ${countMax} stemmed words`);
    }
    const stem = queryStemOf(word, this.#language, this.#definition.isLegacy);
    const parts: Query[] = [exact, { kind: 'stem', text: stem, fields }];
    if (stem !== word) parts.push({ kind: 'word', text: stem, fields });
    return { kind: 'or', parts };
  }

  /** The words of a phrase are cut as those of a document, and not stemmed. */
  *#quoted(scope: Scope): Work<Query> {
    const scanner = this.#scanner;
    const start = scanner.at;
    // Redis refuses two words with apostrophes, and does not take what is between as a phrase.
    if (scanner.current === "'" && start > 0 && isWordByte(scanner.text.charCodeAt(start - 1))) {
      throw scanner.error();
    }
    const raw = scanner.quoted();
    if (raw === '' && scanner.isDialect1) throw scanner.error(start);
    if (!scanner.isDialect1 && quotedWildcard.test(raw)) {
      const pattern = raw.slice(2, -1);
      return this.#wildcard(scanner.wholeParameter(pattern) ?? pattern, scope);
    }
    const contents = scanner.wholeParameter(raw) ?? raw;
    if (contents === '') return emptyValue(scope);
    const parts: TextTerm[][] = [];
    const words = spareWords ?? new Words();
    spareWords = undefined;
    for (words.reset(contents); words.next(); ) {
      const { word } = words;
      scanner.countItem();
      if (word === '' || scanner.isPauseDue(word.length)) yield;
      if (word === '' || this.#stopWords.has(word)) continue;
      parts.push([{ kind: 'word', text: word, fields: scope.fields }]);
    }
    spareWords = words;
    if (parts.length === 0 || scope.fields?.length === 0) return none;
    return parts.length === 1 ? parts[0]![0]! : near(parts, 0, true, this.#definition);
  }

  #fuzzy(scope: Scope): Query {
    const scanner = this.#scanner;
    let distance = 0;
    while (distance < fuzzyDistanceMax && scanner.accept('%')) distance++;
    scanner.peek();
    const word = this.#word();
    for (let left = distance; left > 0; left--) scanner.expect('%');
    return this.#pattern(new FuzzyPattern(word, distance), scope);
  }

  #wildcard(pattern: Bytes, scope: Scope): Query {
    if (pattern === '') return emptyValue(scope);
    return this.#pattern(wildcardPattern(normalWord(pattern)), scope);
  }

  #pattern(pattern: Pattern, scope: Scope): Query {
    this.#scanner.countPattern();
    return term(pattern, scope);
  }
}

function term(text: Bytes | Pattern, { fields }: Scope): Query {
  return fields?.length === 0 ? none : { kind: 'word', text, fields };
}

function emptyValue(scope: Scope): Query {
  if (!scope.indexesEmpty && scope.fields?.length !== 0) throw emptyNotIndexed();
  return term('', scope);
}
