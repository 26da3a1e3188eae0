// The terms that the words and phrases of a query stand for.

import type { Work } from '../../base/work.js';
import { type Bytes, isAscii, shown } from '../base/bytes.js';
import { SearchError, unsupported } from '../base/errors.js';
import type { IndexDefinition } from '../schema/definition.js';
import { hasCjkCharacter, isCjk } from '../text/cjk.js';
import { soundOf } from '../text/sounds.js';
import { hasSlowStemmer, isLanguage, queryStemOf } from '../text/stems.js';
import { stopWordsOf } from '../text/stop-words.js';
import { synonymsOf } from '../text/synonyms.js';
import { cut } from '../text/utf8.js';
import { indexedWord, normalWord, Words } from '../text/words.js';
import type { Scope } from './fields.js';
import { expanded, none } from './nodes.js';
import type { QueryOptions } from './options.js';
import { itemCountMax, type Scanner } from './scanner.js';
import type { Query, TextTerm } from './syntax.js';

/** A word, or adjacent characters of Chinese, Japanese or Korean. */
export interface Piece {
  text: Bytes;
  readonly isCjk: boolean;
  /** As FT.SYNUPDATE has stored it, if the case of `text` was folded further. */
  readonly lowerCase?: Bytes;
}

/** Words that are stemmed. The stemmer for English is much faster than the others. */
const englishWordCountMax = 4096;
const otherWordCountMax = 512;
/** More characters would exceed the limit of terms, and a longer word is cut anyway. */
const dividedBytesMax = 64 * 1024;
const noStopWords: ReadonlySet<Bytes> = new Set();
/** Of the last phrase, for the next one. Each needs its own while it is paused. */
let spareWords: Words | undefined;

export class WordExpander {
  readonly stopWords: ReadonlySet<Bytes>;
  readonly #scanner: Scanner;
  readonly #definition: IndexDefinition;
  readonly #options: QueryOptions;
  readonly #language: string;
  #stemmedCount = 0;

  constructor(scanner: Scanner, definition: IndexDefinition, options: QueryOptions) {
    this.#language = options.language ?? definition.language;
    if (!isLanguage(this.#language, definition)) {
      throw unsupported(`No such language: \`${shown(this.#language)}\``);
    }
    this.#scanner = scanner;
    this.#definition = definition;
    this.#options = options;
    this.stopWords = options.keepsStopWords ? noStopWords : stopWordsOf(definition);
  }

  /** Whether this language cuts the text into characters. */
  splits(text: Bytes): boolean {
    return isCjk(this.#language) && hasCjkCharacter(text);
  }

  /** With LANGUAGE_FIELD, some documents may have cut the text as this other expander does. */
  otherFor(text: Bytes): WordExpander | undefined {
    const { languageField, lacksExtensions } = this.#definition;
    if (languageField === undefined || lacksExtensions || isCjk(this.#language)) return undefined;
    if (!hasCjkCharacter(text)) return undefined;
    const options = { ...this.#options, language: 'chinese' };
    return new WordExpander(this.#scanner, this.#definition, options);
  }

  /** Divides what the syntax takes for one word. It has no escapes any more. */
  *piecesOf(text: Bytes): Work<Piece[]> {
    const [language, definition] = [this.#language, this.#definition];
    const isPath = definition.hasUnicodeWords === true && text.includes('\\');
    if (!isPath && (isAscii(text) || !(isCjk(language) || definition.hasUnicodeWords))) {
      return [{ text: indexedWord(text, language, definition), isCjk: false }];
    }
    const pieces: Piece[] = [];
    const escaped = cut(text, dividedBytesMax).replace(/[^\w\x80-\xff]/g, (found) =>
      isPath && found === '\\' ? ' ' : `\\${found}`,
    );
    yield* this.#visitWords(escaped, ({ word, bigram, isCharacter }) => {
      if (bigram !== '') pieces.at(-1)!.text += word;
      else pieces.push({ text: word, isCjk: isCharacter });
    });
    const [only] = pieces;
    if (only === undefined || pieces.length > 1 || !definition.hasUnicodeWords) return pieces;
    return [{ ...only, lowerCase: normalWord(text) }];
  }

  /** The piece, and unless VERBATIM the words with its stem or its sound, and its synonyms. */
  *expand({ text, isCjk: isPhrase, lowerCase = text }: Piece, scope: Scope): Work<Query> {
    const { fields, phonetic } = scope;
    const { isVerbatim, expander } = this.#options;
    const uses = (name: typeof expander) => expander === 'DEFAULT' || expander === name;
    const synonyms = uses('SYNONYM') && this.#options.synonyms;
    if (fields?.length === 0) return none;
    const exact: Query = isPhrase
      ? yield* this.phrase(text, scope)
      : { kind: 'word', text, fields };
    if (isVerbatim) return exact;
    if (hasSlowStemmer(this.#language)) yield;
    const parts = isPhrase || !uses('SBSTEM') ? [exact] : [exact, ...this.#stemsOf(text, scope)];
    const sound = phonetic.length > 0 && uses('PHONETIC') ? soundOf(text) : undefined;
    if (sound !== undefined) parts.push({ kind: 'stem', text: sound, fields: phonetic });
    if (!synonyms) return expanded(parts);
    for (const spelling of new Set([text, lowerCase])) {
      for (const synonym of yield* synonymsOf(synonyms.list, spelling, itemCountMax)) {
        this.#scanner.countItem();
        synonyms.usedCount++;
        parts.push(...(yield* this.#termsOfSynonym(synonym, scope)));
        yield;
      }
    }
    return expanded(parts);
  }

  /** With the Unicode rules, `t-shirt` finds its two words, and also the escaped `t\-shirt`. */
  *#termsOfSynonym(synonym: Bytes, scope: Scope): Work<Query[]> {
    if (synonym.includes(' ') || this.splits(synonym)) return [yield* this.phrase(synonym, scope)];
    const word: Query = { kind: 'word', text: synonym, fields: scope.fields };
    if (!this.#definition.hasUnicodeWords || !/\W/.test(synonym)) return [word];
    const phrase = yield* this.phrase(synonym, scope);
    // Of `c++` only `c` would be left, which means something else.
    if (phrase.kind === 'near' || !/[^\w\x80-\xff]/.test(synonym)) {
      return phrase.kind === 'word' ? [phrase] : [word, phrase];
    }
    return [word];
  }

  /** The words that have its stem, and its stem as a word. */
  #stemsOf(word: Bytes, { stemmed: fields }: Scope): TextTerm[] {
    if (fields?.length === 0) return [];
    const countMax = hasSlowStemmer(this.#language) ? otherWordCountMax : englishWordCountMax;
    if (++this.#stemmedCount > countMax) {
      throw new SearchError(`A query in ${this.#language} is limited to ${countMax} stemmed words`);
    }
    const text = queryStemOf(word, this.#language, this.#definition.isLegacy);
    const stem: TextTerm = { kind: 'stem', text, fields };
    return text === word ? [stem] : [stem, { kind: 'word', text, fields }];
  }

  /** The words of a phrase are cut as those of a document, and not stemmed. */
  *phrase(text: Bytes, { fields }: Scope): Work<Query> {
    const parts: TextTerm[][] = [];
    yield* this.#visitWords(text, ({ word, bigram, isCharacter }) => {
      // A bigram has the position of its second character, and implies the first one.
      if (bigram !== '' && parts.length === 1 && parts[0]![0]!.kind === 'word') parts.pop();
      if (bigram !== '') parts.push([{ kind: 'stem', text: bigram, fields }]);
      else if (isCharacter || !this.stopWords.has(word)) {
        parts.push([{ kind: 'word', text: word, fields }]);
      }
    });
    if (parts.length === 0 || fields?.length === 0) return none;
    return parts.length === 1 ? parts[0]![0]! : { kind: 'near', parts, slop: 0, isInOrder: true };
  }

  *#visitWords(text: Bytes, onWord: (words: Words) => void): Work {
    const words = spareWords ?? new Words();
    spareWords = undefined;
    for (words.reset(text, this.#language, this.#definition); words.next();) {
      this.#scanner.countItem();
      if (words.length === 0 || this.#scanner.isPauseDue(words.length)) yield;
      if (words.length > 0) onWord(words);
    }
    spareWords = words;
  }
}
