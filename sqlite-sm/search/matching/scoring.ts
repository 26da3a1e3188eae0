// Scores the matches of a text query.
//
// A score is a sum over the words of the query. It depends on the document and on `TermCounts`,
// which are summed over all groups, so it does not depend on the sharding. A prefix, pattern or
// fuzzy word counts as one word, which all its expansions are occurrences of.

import type { Work } from '../../base/work.js';
import { columns } from '../contents/document-table.js';
import { frequencyUnit } from '../contents/postings.js';
import type { Segment } from '../contents/segment.js';
import type { QueryOptions } from '../query/options.js';
import type { Query, TextTerm } from '../query/syntax.js';
import { competitive } from './block-skipping.js';
import { bm25, idfOf } from './bm25.js';
import { type Documents, findCommon, inList, seek } from './document-sets.js';
import type { Matcher } from './matcher.js';

/** The number of documents, their total length, and for each word the documents that have it. */
export type TermCounts = readonly number[];

const tanhFactor = 4;

/** The words that add to scores with their weights, in a fixed order. */
export function scoredTerms(query: Query, weight = 1, found = new Map<TextTerm, number>()) {
  if (query.kind === 'word' || query.kind === 'stem') found.set(query, weight);
  else if (query.kind === 'near') for (const term of query.parts.flat()) found.set(term, weight);
  else if (query.kind === 'optional') scoredTerms(query.part, weight, found);
  else if (query.kind === 'weighted') scoredTerms(query.part, weight * query.weight, found);
  else if ('parts' in query) for (const part of query.parts) scoredTerms(part, weight, found);
  return found;
}

export class Scorer {
  readonly #name: QueryOptions['scorer'];
  readonly #isBm25: boolean;
  /** The inverse document frequency of each word, times its weight. */
  readonly #factors = new Map<TextTerm, number>();
  readonly #averageLength: number;

  constructor(
    name: QueryOptions['scorer'],
    terms: ReadonlyMap<TextTerm, number>,
    counts: TermCounts,
  ) {
    const [documentCount = 0, totalLength = 0] = counts;
    this.#name = name;
    this.#isBm25 = name.startsWith('BM25');
    this.#averageLength = totalLength / documentCount || 1;
    for (const [term, weight] of terms) {
      // The counts may be of a moment before the word arrived.
      const count = Math.max(1, counts[2 + this.#factors.size] ?? 0);
      const others = Math.max(0, documentCount - count);
      const idf = this.#isBm25 ? idfOf(documentCount, count) : Math.log2(2 + others / count);
      this.#factors.set(term, weight * (name === 'DISMAX' ? 1 : idf));
    }
  }

  /** Those of the matches whose score may be at least `least`. */
  competitive(matcher: Matcher, documents: Documents, least: number): Documents {
    const { scoreField, score } = matcher.definition;
    const isSum = this.#name === 'BM25STD' || this.#name === 'BM25';
    if (!isSum || this.#factors.size === 0 || scoreField !== undefined) return documents;
    return competitive(matcher, documents, this.#factors, this.#averageLength, least / score);
  }

  /** For each of the documents, all of which match the query. */
  *scores(matcher: Matcher, query: Query, documents: Documents): Work<Float64Array> {
    const scores = new Float64Array(documents.length);
    const isConstant = this.#factors.size === 0;
    const { scoreField, score: usualScore } = matcher.definition;
    if (isConstant && scoreField === undefined) return scores.fill(usualScore);
    if (isConstant) scores.fill(1);
    else yield* this.#add(matcher, query, documents, scores);
    const table = matcher.segment.documents;
    const name = isConstant ? 'DOCSCORE' : this.#name;
    const divisor = name === 'TFIDF' ? columns.frequencyMax : columns.length;
    const isDivided = name.startsWith('TFIDF');
    for (let at = 0; at < scores.length; at++) {
      const document = documents[at]!;
      let score =
        name === 'DISMAX' ? scores[at]! : scores[at]! * table.get(document, columns.score);
      if (isDivided) score *= frequencyUnit / (table.get(document, divisor) || 1);
      scores[at] = name === 'BM25STD.TANH' ? Math.tanh(score / tanhFactor) : score;
    }
    return scores;
  }

  /** All documents match the query, unless it is a word. */
  *#add(matcher: Matcher, query: Query, documents: Documents, scores: Float64Array): Work {
    switch (query.kind) {
      case 'word':
      case 'stem':
        return yield* this.#addTerm(matcher, query, documents, scores);
      case 'weighted':
        return yield* this.#add(matcher, query.part, documents, scores);
      case 'and':
        for (const part of query.parts) yield* this.#add(matcher, part, documents, scores);
        return;
      case 'near':
        for (const parts of query.parts) {
          yield* this.#addAlternatives(matcher, parts, documents, scores);
        }
        return;
      case 'or':
        return yield* this.#addAlternatives(matcher, query.parts, documents, scores);
      case 'optional':
        return yield* this.#addAlternatives(matcher, [query.part], documents, scores);
      default:
        return;
    }
  }

  /** Each adds only to the documents that match it. With DISMAX only the best one does. */
  *#addAlternatives(
    matcher: Matcher,
    parts: readonly Query[],
    documents: Documents,
    scores: Float64Array,
  ): Work {
    const before = this.#name === 'DISMAX' ? scores.slice() : undefined;
    for (const part of parts) {
      const isWord = part.kind === 'word' || part.kind === 'stem';
      if (isWord && part.fields === undefined && before === undefined) {
        yield* this.#addTerm(matcher, part, documents, scores);
        continue;
      }
      if (!isWord && scoredTerms(part).size === 0) continue;
      const matches = yield* matcher.match(part, documents);
      if (matches.length === 0) continue;
      const added = new Float64Array(matches.length);
      yield* this.#add(matcher, part, matches, added);
      const count = findCommon(documents, 0, documents.length, matches);
      for (let from = 0; from < count; from++) {
        const to = inList[from]!;
        if (before === undefined) scores[to]! += added[from]!;
        else scores[to] = Math.max(scores[to]!, before[to]! + added[from]!);
      }
    }
  }

  *#addTerm(matcher: Matcher, query: TextTerm, documents: Documents, scores: Float64Array): Work {
    const { segment } = matcher;
    const factor = this.#factors.get(query)!;
    if (typeof query.text === 'string') {
      const term = matcher.termOf(query);
      if (term < 0) return;
      visitFrequencies(segment, term, documents, (at, frequency) => {
        scores[at]! += this.#scoreOf(segment, documents[at]!, factor, frequency);
      });
      return yield;
    }
    const terms = yield* matcher.termsOf(query);
    if (terms.length === 0) return;
    const frequencies = new Float64Array(documents.length);
    let steps = 0;
    for (const term of terms) {
      visitFrequencies(segment, term, documents, (at, frequency) => {
        frequencies[at]! += frequency;
      });
      steps += 20 + Math.min(segment.postings.lengths[term] ?? 0, documents.length);
      if (steps < 20_000) continue;
      steps = 0;
      yield;
    }
    for (let at = 0; at < frequencies.length; at++) {
      const frequency = frequencies[at]!;
      if (frequency > 0) scores[at]! += this.#scoreOf(segment, documents[at]!, factor, frequency);
    }
    yield;
  }

  #scoreOf(segment: Segment, document: number, factor: number, frequency: number): number {
    if (!this.#isBm25) return factor * frequency;
    const length = segment.documents.get(document, columns.length) / this.#averageLength;
    return bm25(factor, frequency, length);
  }
}

/** Calls back for those of the documents that have the term, with their positions. */
function visitFrequencies(
  { postings }: Segment,
  term: number,
  documents: Documents,
  onFound: (at: number, frequency: number) => void,
): void {
  const start = postings.starts[term] ?? 0;
  const end = start + (postings.lengths[term] ?? 0);
  const count = findCommon(postings.documents, start, end, documents);
  for (let next = 0, at = 0; next < count; next++, at++) {
    const from = inList[next]!;
    const document = postings.documents[from]!;
    if (documents[at] !== document) at = seek(documents, at, documents.length, document);
    const frequency = postings.frequencyAt(from) / frequencyUnit;
    if (frequency > 0) onFound(at, frequency);
  }
}
