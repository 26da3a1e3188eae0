// Sums up what the words, or the tags, of a query add to the scores of its matches in one segment.

import type { Work } from '../../base/work.js';
import { seek } from '../base/positions.js';
import { columns } from '../contents/document-table.js';
import { type Segment, segmentDocumentsMax } from '../contents/segment.js';
import type { Query, Term, TextTerm } from '../query/syntax.js';
import { bm25 } from './bm25.js';
import { type Documents, findCommon, inList } from './document-sets.js';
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

/** The result of `findFrequencies` for each position in `inList`, until the next yield. */
const foundFrequencies = new Float64Array(segmentDocumentsMax);
const inPostings = new Int32Array(segmentDocumentsMax);

const stepsPerTerm = 100;
const stepsPerPause = 10_000;

export class TermSum {
  readonly #matcher: Matcher;
  readonly #rules: SumRules;
  #steps = 0;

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
    if (typeof query.text === 'string') {
      const term = matcher.termOf(query);
      if (term < 0) return;
      this.#addFound(query, findFrequencies(segment, term, documents), documents, scores);
      if (this.#isPauseDue(documents.length)) yield;
      return;
    }
    const terms = yield* matcher.termsOf(query);
    if (terms.length === 0) return;
    const frequencies = new Float64Array(documents.length);
    for (const term of terms) {
      const count = findFrequencies(segment, term, documents);
      for (let next = 0; next < count; next++)
        frequencies[inList[next]!]! += foundFrequencies[next]!;
      if (this.#isPauseDue(Math.min(segment.postings.lengths[term] ?? 0, documents.length))) yield;
    }
    foundFrequencies.set(frequencies);
    for (let at = 0; at < frequencies.length; at++) inList[at] = at;
    this.#addFound(query, frequencies.length, documents, scores);
    yield;
  }

  /** A pause after each word would take longer than scoring a few hundred matches. */
  #isPauseDue(documentCount: number): boolean {
    this.#steps += stepsPerTerm + documentCount;
    if (this.#steps < stepsPerPause) return false;
    this.#steps = 0;
    return true;
  }

  #addFound(query: TextTerm, count: number, documents: Documents, scores: Float64Array): void {
    const { factors, averageLength, onTerm } = this.#rules;
    const factor = factors.get(query)!;
    const lengths = this.#matcher.segment.documents.column(columns.length);
    const [positions, frequencies] = [inList, foundFrequencies];
    for (let next = 0; next < count; next++) {
      const at = positions[next]!;
      const frequency = frequencies[next]!;
      if (frequency === 0) continue;
      const added =
        averageLength === undefined
          ? factor * frequency
          : bm25(factor, frequency, lengths[documents[at]!]! / averageLength);
      scores[at]! += added;
      onTerm?.(query, frequency, added);
    }
  }
}

/** Returns how many of the documents have the term, and writes their positions to `inList`. */
function findFrequencies(segment: Segment, term: number, documents: Documents): number {
  const { postings, bitmaps } = segment;
  const start = postings.starts[term] ?? 0;
  const bitmap = bitmaps?.of(term, documents.length);
  if (bitmap !== undefined) {
    const count = bitmap.find(documents, inList);
    for (let next = 0; next < count; next++)
      inPostings[next] = start + bitmap.rankOf(documents[inList[next]!]!);
    postings.readFrequencies(inPostings, count, foundFrequencies);
    return count;
  }
  const end = start + (postings.lengths[term] ?? 0);
  const count = findCommon(postings.documents, start, end, documents);
  for (let next = 0, at = 0; next < count; next++, at++) {
    const from = inList[next]!;
    const document = postings.documents[from]!;
    if (documents[at] !== document) at = seek(documents, at, documents.length, document);
    inList[next] = at;
    inPostings[next] = from;
  }
  postings.readFrequencies(inPostings, count, foundFrequencies);
  return count;
}
