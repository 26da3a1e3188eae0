// Scores the matches of a text query.
//
// A score is a sum over the words of the query. It depends on the document and on `TermCounts`,
// which are summed over all groups, so it does not depend on the sharding. A prefix, pattern or
// fuzzy word counts as one word, which all its expansions are occurrences of.
// A tag adds its weight, if the query makes it optional or gives it a weight.

import type { Work } from '../../base/work.js';
import type { Bytes } from '../base/bytes.js';
import { columns } from '../contents/document-table.js';
import { frequencyUnit } from '../contents/postings.js';
import { textOf } from '../query/explain.js';
import type { QueryOptions } from '../query/options.js';
import type { Query, TagTerm, TextTerm } from '../query/syntax.js';
import type { IndexDefinition } from '../schema/definition.js';
import { competitive } from './block-skipping.js';
import { b, idfOf, k1 } from './bm25.js';
import type { Documents } from './document-sets.js';
import type { Matcher } from './matcher.js';
import { type SumRules, TermSum } from './term-sum.js';

/**
 * The number of documents, their total length, and for each word the documents that have it. For
 * BM25STD.NORM, the highest score follows once it is known.
 */
export type TermCounts = readonly number[];

/** The terms that add to scores with their weights, in a fixed order. */
export interface ScoredTerms {
  readonly words: Map<TextTerm, number>;
  readonly tags: Map<TagTerm, number>;
}

const tanhFactor = 4;

export function scoredTerms(filter: Query, definition: IndexDefinition): ScoredTerms {
  const { lacksExtensions } = definition;
  const found: ScoredTerms = { words: new Map(), tags: new Map() };
  const visit = (query: Query, weight: number, hasTags: boolean): void => {
    if (query.kind === 'word' || query.kind === 'stem') found.words.set(query, weight);
    else if (query.kind === 'tag' && hasTags && !lacksExtensions) found.tags.set(query, weight);
    else if (query.kind === 'optional') visit(query.part, weight, true);
    else if (query.kind === 'weighted') visit(query.part, weight * query.weight, true);
    else if (query.kind === 'near')
      for (const part of query.parts.flat()) visit(part, weight, false);
    else if ('parts' in query) for (const part of query.parts) visit(part, weight, hasTags);
  };
  visit(filter, 1, false);
  return found;
}

export class Scorer {
  readonly #name: QueryOptions['scorer'];
  readonly #query: Query;
  readonly #terms: ScoredTerms;
  /** The inverse document frequency of each word, times its weight. */
  readonly #factors = new Map<TextTerm, number>();
  /** Undefined unless it is a kind of BM25. */
  readonly #averageLength: number | undefined;
  /** Scores are divided by it. */
  readonly #highest: number | undefined;

  constructor(name: QueryOptions['scorer'], query: Query, terms: ScoredTerms, counts: TermCounts) {
    const [documentCount = 0, totalLength = 0] = counts;
    const isBm25 = name.startsWith('BM25');
    this.#name = name;
    this.#query = query;
    this.#terms = terms;
    this.#averageLength = isBm25 ? totalLength / documentCount || 1 : undefined;
    this.#highest = (name === 'BM25STD.NORM' && counts[2 + terms.words.size]) || undefined;
    for (const [term, weight] of terms.words) {
      // The counts may be of a moment before the word arrived.
      const count = Math.max(1, counts[2 + this.#factors.size] ?? 0);
      const others = Math.max(0, documentCount - count);
      const idf = isBm25 ? idfOf(documentCount, count) : Math.log2(2 + others / count);
      this.#factors.set(term, weight * (name === 'DISMAX' ? 1 : idf));
    }
  }

  /** Those of the matches whose score may be at least `least`. */
  competitive(matcher: Matcher, documents: Documents, least: number): Documents {
    const { scoreField, score } = matcher.definition;
    const { words, tags } = this.#terms;
    const isSum = this.#averageLength !== undefined && this.#name !== 'BM25STD.TANH';
    if (!isSum || words.size === 0 || tags.size > 0 || scoreField !== undefined) return documents;
    const leastSum = (least * (this.#highest ?? 1)) / score;
    return competitive(matcher, documents, this.#factors, this.#averageLength!, leastSum);
  }

  /** For each of the documents, all of which match the query. */
  *scores(matcher: Matcher, documents: Documents, onTerm?: SumRules['onTerm']): Work<Float64Array> {
    const { words, tags } = this.#terms;
    const { scoreField, score: usualScore } = matcher.definition;
    const highest = this.#highest;
    const isConstant = words.size + tags.size === 0;
    if (
      documents.length === 0 ||
      (isConstant && scoreField === undefined && highest === undefined)
    ) {
      return new Float64Array(documents.length).fill(usualScore);
    }
    const scores =
      (yield* this.#sums(matcher, documents, this.#factors, onTerm)) ??
      new Float64Array(documents.length).fill(1);
    const ofTags = yield* this.#sums(matcher, documents, tags, onTerm);
    const table = matcher.segment.documents;
    const name = this.#formula;
    const divisor = name === 'TFIDF' ? columns.frequencyMax : columns.length;
    // Reading the score of a document is a cache miss.
    const ownScores = scoreField === undefined ? undefined : table.column(columns.score);
    const [isDivided, hasOwn] = [name.startsWith('TFIDF'), name !== 'DISMAX'];
    const isBounded = name === 'BM25STD.TANH';
    for (let at = 0; at < scores.length; at++) {
      const document = documents[at]!;
      const own = hasOwn ? (ownScores?.[document] ?? usualScore) : 1;
      let score = scores[at]! * own;
      if (isDivided) score *= frequencyUnit / (table.get(document, divisor) || 1);
      if (ofTags !== undefined) score += ofTags[at]! * own;
      // A better document may have arrived since the highest score was found.
      if (highest !== undefined) score = score >= highest ? 1 : score / highest;
      scores[at] = isBounded ? Math.tanh(score / tanhFactor) : score;
    }
    return scores;
  }

  /** Without words, each match begins with the score of its document. */
  get #formula(): QueryOptions['scorer'] {
    return this.#factors.size === 0 ? 'DOCSCORE' : this.#name;
  }

  *#sums(
    matcher: Matcher,
    documents: Documents,
    factors: SumRules['factors'],
    onTerm: SumRules['onTerm'],
  ): Work<Float64Array | undefined> {
    if (factors.size === 0) return undefined;
    const takesBest = this.#name === 'DISMAX';
    const rules = { factors, averageLength: this.#averageLength, takesBest, onTerm };
    const sums = new Float64Array(documents.length);
    yield* new TermSum(matcher, rules).add(this.#query, documents, sums);
    return sums;
  }

  /** For EXPLAINSCORE: a line with the formula, and one for each term that the document has. */
  *explain(matcher: Matcher, document: number): Work<Bytes> {
    const { words, tags } = this.#terms;
    const table = matcher.segment.documents;
    const counted = (column: number) => shown(table.get(document, column) / frequencyUnit);
    const lines: Bytes[] = [];
    const documents = Uint16Array.of(document);
    const [score] = yield* this.scores(matcher, documents, (term, frequency, added) => {
      const text = textOf(term).replaceAll('\n', ' ');
      if (term.kind === 'tag')
        return void lines.push(`${shown(added)} = weight of the tag ${text}`);
      const weight = words.get(term)!;
      const idf = weight > 0 ? ` * IDF ${shown(this.#factors.get(term)! / weight)}` : '';
      const f = `frequency ${shown(frequency)}`;
      const average = this.#averageLength && shown(this.#averageLength / frequencyUnit);
      const length = `${1 - b} + ${b} * length ${counted(columns.length)} / average ${average}`;
      const rest = average ? ` * ${k1 + 1} / (${f} + ${k1} * (${length}))` : '';
      lines.push(`${shown(added)} = ${term.kind} ${text}: weight ${weight}${idf} * ${f}${rest}`);
    });
    const name = this.#formula;
    let formula = name === 'DOCSCORE' ? '1' : name === 'DISMAX' ? 'best words' : 'words';
    if (name === 'TFIDF') formula += ` / highest frequency ${counted(columns.frequencyMax)}`;
    if (name === 'TFIDF.DOCNORM') formula += ` / length ${counted(columns.length)}`;
    if (tags.size > 0) formula = `(${formula} + tags)`;
    if (name !== 'DISMAX') formula += ` * document score ${table.get(document, columns.score)}`;
    if (this.#highest !== undefined) formula += ` / highest score ${shown(this.#highest)}`;
    if (name === 'BM25STD.TANH') formula = `tanh(${formula} / ${tanhFactor})`;
    return [`${shown(score!)} = ${this.#name}: ${formula}`, ...lines].join('\n');
  }
}

function shown(value: number): string {
  return String(Number(value.toPrecision(4)));
}
