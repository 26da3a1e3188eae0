// Words, phrases and patterns in text fields.

import type { Work } from '../../base/work.js';
import type { Bytes } from '../base/bytes.js';
import { unsupported } from '../base/errors.js';
import type { IndexDefinition } from '../schema/definition.js';
import { isWordByte } from '../text/words.js';
import { emptyNotIndexed, type Scope } from './fields.js';
import { FuzzyPattern, fuzzyDistanceMax } from './fuzzy.js';
import { combined, expanded, none } from './nodes.js';
import type { QueryOptions } from './options.js';
import { affixPattern, wildcardPattern } from './patterns.js';
import { near } from './proximity.js';
import type { Scanner } from './scanner.js';
import type { Pattern, Query } from './syntax.js';
import { WordExpander } from './word-expander.js';

/** As in Redis, a number is one word with its sign and its point: `-20` is no negation. */
const number = /-?\d+(?:\.\d+)?(?:[eE]-?\d+)?/y;
const quotedWildcard = /^w'.*'$/s;

interface UnquotedWord {
  readonly text: Bytes;
  readonly isParameter: boolean;
  /** A `*` stands there. */
  readonly isOpenAtStart: boolean;
  readonly isOpenAtEnd: boolean;
}

export class TextTerms {
  readonly #scanner: Scanner;
  readonly #definition: IndexDefinition;
  readonly #expander: WordExpander;

  constructor(scanner: Scanner, definition: IndexDefinition, options: QueryOptions) {
    this.#scanner = scanner;
    this.#definition = definition;
    this.#expander = new WordExpander(scanner, definition, options);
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
    if (first === '%') return yield* this.#fuzzy(scope);
    if (first === 'w' && scanner.isAtWildcard)
      return yield* this.#wildcard(scanner.wildcard(), scope);
    const isOpenAtStart = scanner.acceptHere('*');
    const isParameter = scanner.current === '$';
    const word = {
      text: this.#word(),
      isParameter,
      isOpenAtStart,
      isOpenAtEnd: scanner.acceptHere('*'),
    };
    const own = yield* this.#unquoted(this.#expander, word, scope);
    const other = this.#expander.otherFor(word.text);
    if (own === undefined || other === undefined) return own;
    return expanded([own, (yield* this.#unquoted(other, word, scope)) ?? none]);
  }

  *#unquoted(expander: WordExpander, word: UnquotedWord, scope: Scope): Work<Query | undefined> {
    const { isParameter, isOpenAtStart, isOpenAtEnd } = word;
    const pieces = yield* expander.piecesOf(word.text);
    const parts: Query[] = [];
    for (const piece of pieces) {
      const { text, isCjk } = piece;
      const isSuffix = isOpenAtStart && piece === pieces[0];
      const isPrefix = isOpenAtEnd && piece === pieces.at(-1);
      // Characters of Chinese, Japanese and Korean match within longer words anyway.
      if ((isSuffix || isPrefix) && !isCjk) {
        parts.push(this.#pattern(affixPattern(text, isSuffix, isPrefix), scope));
      } else if (text === '') parts.push(emptyValue(scope));
      else if (isParameter || !expander.stopWords.has(text)) {
        parts.push(yield* expander.expand(piece, scope));
      }
      if (pieces.length > 1) yield;
    }
    return combined('and', parts);
  }

  #word(): Bytes {
    const scanner = this.#scanner;
    if (scanner.current === '$') return scanner.termParameter();
    return scanner.takeUpTo(this.wordEnd(), this.#definition.hasUnicodeWords);
  }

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
      return yield* this.#wildcard(scanner.wholeParameter(pattern) ?? pattern, scope);
    }
    const contents = scanner.wholeParameter(raw) ?? raw;
    if (contents === '') return emptyValue(scope);
    const phrase = yield* this.#expander.phrase(contents, scope);
    const own = phrase.kind === 'near' ? near(phrase.parts, 0, true, this.#definition) : phrase;
    const other = this.#expander.otherFor(contents);
    return other ? expanded([own, yield* other.phrase(contents, scope)]) : own;
  }

  *#fuzzy(scope: Scope): Work<Query> {
    const scanner = this.#scanner;
    let distance = 0;
    while (distance < fuzzyDistanceMax && scanner.accept('%')) distance++;
    scanner.peek();
    const word = this.#word();
    for (let left = distance; left > 0; left--) scanner.expect('%');
    return this.#pattern(new FuzzyPattern(yield* this.#patternText(word), distance), scope);
  }

  *#wildcard(pattern: Bytes, scope: Scope): Work<Query> {
    if (pattern === '') return emptyValue(scope);
    return this.#pattern(wildcardPattern(yield* this.#patternText(pattern)), scope);
  }

  *#patternText(text: Bytes): Work<Bytes> {
    if (this.#expander.splits(text)) {
      throw unsupported('A fuzzy word or wildcard with Chinese, Japanese or Korean characters');
    }
    return (yield* this.#expander.piecesOf(text)).map((piece) => piece.text).join('');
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
