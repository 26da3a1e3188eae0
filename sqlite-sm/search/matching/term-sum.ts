// Sums up what the words, or the tags, of a query add to the scores of its matches in one segment.

import type { Work } from '../../base/work.js';
import { columns } from '../contents/document-table.js';
import { frequencyUnit } from '../contents/postings.js';
import type { Segment } from '../contents/segment.js';
import type { Query, Term, TextTerm } from '../query/syntax.js';
import { bm25 } from './bm25.js';
import { type Documents, findCommon, inList, seek } from './document-sets.js';
import type { Matcher } from './matcher.js';

export interface SumRules {
  /** The terms that count. A tag adds its factor, and a word that times its frequency. */
  readonly factors: ReadonlyMap<Query, number>;
  /** If defined, frequencies are normalized as in BM25. */
  readonly averageLength: number | undefined;
  /** DISMAX: only the best of alternatives counts. */
  readonly takesBest: boolean;
  /** For an explanation. */
  readonly onTerm: ((term: Term, frequency: number, added: number) => void) | undefined;
}

export class TermSum {
  readonly #matcher: Matcher;
  readonly #rules: SumRules;

  constructor(matcher: Matcher, rules: SumRules) {
    this.#matcher = matcher;
    this.#rules = rules;
  }

  /** All documents match the query, unless it is a word. */
  *add(query: Query, documents: Documents, scores: Float64Array): Work {
    switch (query.kind) {
      case 'word':
      case 'stem':
        if (this.#counts(query)) yield* this.#addWord(query, documents, scores);
        return;
      case 'tag': {
        const factor = this.#rules.factors.get(query);
        if (factor === undefined) return;
        for (let at = 0; at < scores.length; at++) scores[at]! += factor;
        this.#rules.onTerm?.(query, 1, factor);
        return yield;
      }
      case 'weighted':
        return yield* this.add(query.part, documents, scores);
      case 'and':
        for (const part of query.parts) yield* this.add(part, documents, scores);
        return;
      case 'near':
        for (const parts of query.parts) yield* this.#addAlternatives(parts, documents, scores);
        return;
      case 'or':
        return yield* this.#addAlternatives(query.parts, documents, scores);
      case 'optional':
        return yield* this.#addAlternatives([query.part], documents, scores);
      default:
        return;
    }
  }

  #counts(query: Query): boolean {
    if (this.#rules.factors.has(query)) return true;
    if ('part' in query) return this.#counts(query.part);
    if (query.kind === 'near') return query.parts.flat().some((part) => this.#counts(part));
    return 'parts' in query && query.parts.some((part) => this.#counts(part));
  }

  /** Each adds only to the documents that match it. */
  *#addAlternatives(parts: readonly Query[], documents: Documents, scores: Float64Array): Work {
    let before: Float64Array | undefined;
    for (const part of parts) {
      if (!this.#counts(part)) continue;
      if (this.#rules.takesBest) before ??= scores.slice();
      const isWord = part.kind === 'word' || part.kind === 'stem';
      if (isWord && part.fields === undefined && before === undefined) {
        yield* this.#addWord(part, documents, scores);
        continue;
      }
      const matches = yield* this.#matcher.match(part, documents);
      if (matches.length === 0) continue;
      const added = new Float64Array(matches.length);
      yield* this.add(part, matches, added);
      const count = findCommon(documents, 0, documents.length, matches);
      for (let from = 0; from < count; from++) {
        const to = inList[from]!;
        if (before === undefined) scores[to]! += added[from]!;
        else scores[to] = Math.max(scores[to]!, before[to]! + added[from]!);
      }
    }
  }

  *#addWord(query: TextTerm, documents: Documents, scores: Float64Array): Work {
    const matcher = this.#matcher;
    const { segment } = matcher;
    const { factors, averageLength, onTerm } = this.#rules;
    const factor = factors.get(query)!;
    const add = (at: number, frequency: number): void => {
      const length = segment.documents.get(documents[at]!, columns.length);
      const added =
        averageLength === undefined
          ? factor * frequency
          : bm25(factor, frequency, length / averageLength);
      scores[at]! += added;
      onTerm?.(query, frequency, added);
    };
    if (typeof query.text === 'string') {
      const term = matcher.termOf(query);
      if (term < 0) return;
      visitFrequencies(segment, term, documents, add);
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
      if (frequencies[at]! > 0) add(at, frequencies[at]!);
    }
    yield;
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
