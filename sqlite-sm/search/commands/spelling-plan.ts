// A group's part of FT.SPELLCHECK: for each word that none of its documents has, the similar words
// and the number of documents with each.

import type { Buffer } from 'node:buffer';
import type { Reply } from '../../../resp/internal.js';
import type { Work } from '../../base/work.js';
import { rankOf, type WordList } from '../../keyspace/group-state/word-lists.js';
import { Packer } from '../aggregate/packing.js';
import { type Bytes, shown } from '../base/bytes.js';
import { SearchError } from '../base/errors.js';
import { borrowedBytes } from '../base/strings.js';
import { spaces } from '../contents/dictionary.js';
import { type Matcher, matchersOf } from '../matching/matcher.js';
import { type IndexView, visible } from '../matching/visibility.js';
import { FuzzyPattern } from '../query/fuzzy.js';
import type { QueryOptions } from '../query/options.js';
import { parseQuery } from '../query/parser.js';
import { patternBytesMax } from '../query/patterns.js';
import type { Query, TextTerm } from '../query/syntax.js';
import type { IndexDefinition } from '../schema/definition.js';
import { hasCjkCharacter, isCjk } from '../text/cjk.js';
import type { GroupContext, Plan } from './call.js';

export interface SpellingRequest {
  readonly query: Bytes;
  readonly options: QueryOptions;
  readonly distance: number;
  /** Names of dictionaries. */
  readonly included: ReadonlySet<Bytes>;
  readonly excluded: ReadonlySet<Bytes>;
}

/** Each record has a word, the number of its corrections, and each of them with its count. */
export type SpellingPart = readonly [documentCount: number, ...chunks: Buffer[]];

const correctionsMax = 100_000;

/** By word and correction: a number of documents. */
export class Corrections {
  readonly #all = new Map<Bytes, Map<Bytes, number>>();
  #count = 0;

  of(word: Bytes): Map<Bytes, number> {
    if (!this.#all.has(word)) this.#all.set(word, new Map());
    return this.#all.get(word)!;
  }

  add(word: Bytes, correction: Bytes, count: number): void {
    const counts = this.of(word);
    if (!counts.has(correction) && ++this.#count > correctionsMax) {
      throw new SearchError(
        `There are more than ${correctionsMax} suggestions. Use fewer words or a smaller DISTANCE`,
      );
    }
    counts.set(correction, (counts.get(correction) ?? 0) + count);
  }
}

export class SpellingPlan implements Plan {
  readonly #definition: IndexDefinition;
  readonly #distance: number;
  /** Single characters of these languages are neither checked nor suggested. */
  readonly #isCjk: boolean;
  readonly #words: ReadonlyMap<Bytes, TextTerm>;
  readonly #included: readonly WordList[];
  readonly #excluded: readonly WordList[];
  readonly #corrections = new Corrections();

  constructor(request: SpellingRequest, definition: IndexDefinition, group: GroupContext) {
    const dictionaryOf = (name: Bytes): WordList => {
      const list = group.dictionaryOf(name);
      if (list === undefined) throw new SearchError(`Dict does not exist: ${shown(name)}`);
      return list;
    };
    this.#definition = definition;
    this.#distance = request.distance;
    this.#isCjk = isCjk(request.options.language ?? definition.language);
    this.#words = wordsOf(parseQuery(request.query, definition, request.options).filter);
    this.#included = Array.from(request.included, dictionaryOf);
    this.#excluded = Array.from(request.excluded, dictionaryOf);
  }

  begin() {
    return (view: IndexView) => this.#run(view);
  }

  *#run(view: IndexView): Work<Reply> {
    const context = { definition: this.#definition, vectorQueries: new Map() };
    const matchers = matchersOf(view.contents, context);
    const packer = new Packer();
    for (const [word, query] of this.#words) {
      yield;
      if (this.#isCjk && hasCjkCharacter(word)) continue;
      if (this.#excluded.some(({ words }) => words[rankOf(words, word)] === word)) continue;
      if ((yield* countOf(view, matchers, query)) > 0) continue;
      if (word.length <= patternBytesMax) yield* this.#correct(view, matchers, word, query);
      packer.text(word);
      packer.count(this.#corrections.of(word).size);
      for (const [correction, count] of this.#corrections.of(word)) {
        packer.text(correction);
        packer.count(count);
        yield;
      }
      packer.endRecord();
    }
    return [view.contents.indexedCount, ...packer.finish()] satisfies SpellingPart;
  }

  *#correct(view: IndexView, matchers: readonly Matcher[], word: Bytes, query: TextTerm): Work {
    const pattern = new FuzzyPattern(word, this.#distance);
    for (const matcher of matchers) {
      const { dictionary } = matcher.segment;
      for (const term of yield* dictionary.select(spaces.word, pattern)) {
        const text = dictionary.terms.at(term);
        const count = yield* countOf(view, [matcher], { ...query, text });
        const isWord = text !== '' && !(this.#isCjk && hasCjkCharacter(text));
        if (count > 0 && isWord) this.#corrections.add(word, text, count);
      }
    }
    for (const { words } of this.#included) {
      for (let at = 0; at < words.length; at++) {
        const text = words[at]!;
        if (pattern.matches(borrowedBytes(text), 0, text.length))
          this.#corrections.add(word, text, 0);
        if (at % 128 === 0) yield;
      }
    }
  }
}

function* countOf(view: IndexView, matchers: readonly Matcher[], query: TextTerm): Work<number> {
  let count = 0;
  for (const matcher of matchers) {
    count += visible(view, matcher.segment, yield* matcher.match(query)).length;
  }
  return count;
}

/** A repeated word is checked once, in the fields of its first occurrence. */
function wordsOf(query: Query, found = new Map<Bytes, TextTerm>()): Map<Bytes, TextTerm> {
  if ('part' in query) wordsOf(query.part, found);
  else if ('parts' in query) for (const part of query.parts.flat()) wordsOf(part, found);
  else if (query.kind === 'word' && typeof query.text === 'string') {
    if (query.text !== '' && !found.has(query.text)) found.set(query.text, query);
  }
  return found;
}
