// Runs a query on all segments of a view, and reports the documents that a client may see.

import assert from 'node:assert/strict';
import type { Work } from '../../base/work.js';
import type { Bytes } from '../base/bytes.js';
import { SearchError } from '../base/errors.js';
import { allFields } from '../contents/postings.js';
import type { Segment } from '../contents/segment.js';
import type { Keep } from '../documents/kept-values.js';
import type { StoredDocument, StoredHash } from '../documents/stored-document.js';
import { none } from '../query/nodes.js';
import type { QueryOptions } from '../query/options.js';
import type { ParsedQuery, Query, VectorRange } from '../query/syntax.js';
import type { IndexDefinition, VectorField } from '../schema/definition.js';
import { VectorQuery } from '../vectors/distances.js';
import { type Documents, noDocuments } from './document-sets.js';
import { HammingScorer } from './hamming.js';
import { type MatchContext, Matcher, matchersOf } from './matcher.js';
import type { Matches } from './matches.js';
import { documentsOfKeys } from './named-documents.js';
import { NearestMatches } from './nearest.js';
import type { Profile } from './profile.js';
import { type ScoredTerms, Scorer, scoredTerms, type TermCounts } from './scoring.js';
import { type IndexView, visible } from './visibility.js';

const vectorRangesMax = 16;
const noDistances: readonly number[] = [];

export class Selection {
  /** The names of the distances that matches have. That of KNN is the first. */
  readonly aliases: readonly Bytes[];
  readonly query: ParsedQuery;
  /** If it returns a score, the caller needs only the number of the matches with a lower one. */
  leastScore: (() => number | undefined) | undefined;
  profile: Profile | undefined;
  /** For the scorer HAMMING. */
  payload: Bytes | undefined;
  readonly #scorer: QueryOptions['scorer'] | undefined;
  readonly #keys: ReadonlySet<Bytes> | undefined;
  readonly #terms: ScoredTerms;
  readonly #context: MatchContext;
  readonly #namedRanges: readonly VectorRange[];
  readonly #nearest: VectorQuery | undefined;
  /** For the queries of fields that may have a graph. */
  readonly #comparers = new Map<VectorQuery, ((key: Bytes) => { compared: number }) | undefined>();
  #hasBegun = false;
  /** That of `run`. */
  #lastScorer: Scorer | HammingScorer | undefined;

  /** `scorer`: undefined if no scores are needed. `keys`: only these can match. */
  constructor(
    query: ParsedQuery,
    definition: IndexDefinition,
    scorer: QueryOptions['scorer'] | undefined,
    keys?: ReadonlySet<Bytes>,
  ) {
    const { filter, nearest } = query;
    const vectorOf = ({ field, vector }: { field: number; vector: Bytes }) =>
      new VectorQuery(definition.fields[field] as VectorField, vector);
    const ranges = vectorRanges(filter);
    if (ranges.length > vectorRangesMax) {
      throw new SearchError(`A query can have at most ${vectorRangesMax} vector ranges`);
    }
    const vectorQueries = new Map<VectorRange, VectorQuery>();
    for (const range of ranges) {
      vectorQueries.set(range, Object.assign(vectorOf(range), { limit: range.radius }));
    }
    this.query = query;
    this.#keys = keys;
    this.#scorer = scorer;
    const isConstant = scorer === undefined || scorer === 'DOCSCORE' || scorer === 'HAMMING';
    this.#terms = scoredTerms(isConstant ? none : filter, definition);
    this.#context = { definition, vectorQueries };
    this.#namedRanges = ranges.filter(({ alias }) => alias !== undefined);
    this.#nearest = nearest && vectorOf(nearest);
    this.aliases = [...(nearest ? [nearest] : []), ...this.#namedRanges].map(({ alias }) => alias!);
  }

  /** To be called at the moment of the view. */
  begin(keep: Keep): void {
    this.#hasBegun = true;
    const { definition, vectorQueries } = this.#context;
    const all = [...vectorQueries].map(([{ field }, query]) => ({ field, query }));
    if (this.#nearest) all.push({ field: this.query.nearest!.field, query: this.#nearest });
    for (const { field, query } of all) {
      const { identifier, algorithm } = definition.fields[field] as VectorField;
      if (algorithm !== 'HNSW') continue;
      const load = (document: StoredDocument) => ({
        compared: query.compare((document as StoredHash).view(identifier)),
        byteLength: 0,
      });
      this.#comparers.set(query, definition.keyType === 'JSON' ? undefined : keep(load));
    }
  }

  /** Whether its scores depend on more of the other documents than these counts tell. */
  lacksCounts(counts: TermCounts | undefined): boolean {
    const { size } = this.#terms.words;
    if (this.#scorer === 'BM25STD.NORM') return (counts?.length ?? 0) <= 2 + size;
    return counts === undefined && size > 0 && this.#scorer !== 'DISMAX';
  }

  /** The counts of this group; or the given ones, followed by its highest score. */
  *nextCounts(
    view: IndexView,
    counts: TermCounts | undefined,
    matchers = this.#matchers(view),
  ): Work<TermCounts> {
    if (counts === undefined) return yield* this.#countTerms(view, matchers);
    const { filter } = this.query;
    const scorer = new Scorer('BM25STD', filter, this.#terms, counts);
    this.#prepareVectors(view);
    let highest = 0;
    const candidatesIn = yield* this.#candidates(view);
    for (const matcher of matchers) {
      const { segment } = matcher;
      const all = visible(view, segment, yield* matcher.match(filter, candidatesIn(segment)));
      const scores = yield* scorer.scores(matcher, scorer.competitive(matcher, all, highest));
      for (const score of scores) if (score > highest) highest = score;
      matcher.releaseExpansions();
      matcher.distances = undefined;
    }
    return [...counts, Math.min(highest, Number.MAX_VALUE)];
  }

  *#countTerms(view: IndexView, matchers: readonly Matcher[]): Work<TermCounts> {
    const { indexedCount, totalLength } = view.contents;
    const counts = [indexedCount, totalLength];
    for (const query of this.#terms.words.keys()) {
      let count = 0;
      for (const matcher of matchers) {
        const { segment } = matcher;
        if (typeof query.text === 'string') {
          const term = matcher.termOf(query);
          if (term >= 0) count += segment.postings.liveCounts[term] ?? 0;
          continue;
        }
        const found = yield* matcher.withAnyOf(yield* matcher.termsOf(query), allFields);
        matcher.releaseExpansions();
        count += visible(view, segment, found).length;
      }
      counts.push(count);
      yield;
    }
    return counts;
  }

  /** Ends when `onMatches` returns false. `counts`: those of all groups, if there are others. */
  *run(
    view: IndexView,
    counts: TermCounts | undefined,
    onMatches: (matches: Matches) => Work<boolean>,
  ): Work {
    const matchers = this.#matchers(view);
    while (this.lacksCounts(counts)) counts = yield* this.nextCounts(view, counts, matchers);
    const scorer =
      this.#scorer === 'HAMMING'
        ? new HammingScorer(this.payload)
        : this.#scorer && new Scorer(this.#scorer, this.query.filter, this.#terms, counts ?? []);
    this.#lastScorer = scorer;
    const nearest = this.#nearestIn(view);
    yield* this.#match(
      view,
      matchers,
      scorer,
      nearest ? (matches) => nearest.add(matches) : onMatches,
    );
    if (nearest !== undefined) yield* nearest.finish(onMatches);
  }

  /** After `run` with a scorer, for one of its matches. */
  explainScore(segment: Segment, document: number): Work<Bytes> {
    return this.#lastScorer!.explain(new Matcher(segment, document + 1, this.#context), document);
  }

  /** For a query with KNN: how it would find the nearest matches. */
  *explainNearest(view: IndexView): Work<string> {
    const nearest = this.#nearestIn(view);
    assert(nearest !== undefined, 'The query has no KNN');
    yield* this.#match(view, this.#matchers(view), undefined, (matches) => nearest.add(matches));
    return nearest.plan;
  }

  #nearestIn(view: IndexView): NearestMatches | undefined {
    const { nearest } = this.query;
    const field = nearest && (this.#context.definition.fields[nearest.field] as VectorField);
    return field && new NearestMatches(nearest!, field, this.#nearest!, view);
  }

  /** KNN also gets documents that are not visible, because it looks at few of them. */
  *#match(
    view: IndexView,
    matchers: Matcher[],
    scorer: Scorer | HammingScorer | undefined,
    onMatches: (matches: Matches) => Work<boolean>,
  ): Work {
    const { filter, nearest } = this.query;
    this.#prepareVectors(view);
    const candidatesIn = yield* this.#candidates(view);
    for (let matcher = matchers.pop(); matcher !== undefined; matcher = matchers.pop()) {
      const { segment } = matcher;
      if (matcher.estimate(filter) === 0) continue;
      matcher.profile = this.profile;
      const matched = yield* matcher.match(filter, candidatesIn(segment));
      matcher.profile = undefined;
      const all = nearest === undefined ? visible(view, segment, matched) : matched;
      if (all.length === 0) continue;
      const least = this.leastScore?.();
      const documents = scorer && least ? scorer.competitive(matcher, all, least) : all;
      const skippedCount = all.length - documents.length;
      const scoring = scorer?.scores(matcher, documents);
      const scores = scoring && (yield* this.profile?.measureMatch('scoring', scoring) ?? scoring);
      const ofRanges = this.#namedRanges.map((range) => matcher.distances?.get(range));
      const distancesAt = (at: number) =>
        ofRanges.length === 0 ? noDistances : ofRanges.map((each) => known(each?.[documents[at]!]));
      if (!(yield* onMatches({ segment, documents, skippedCount, scores, distancesAt }))) return;
    }
  }

  #prepareVectors({ contents: { removalCount } }: IndexView): void {
    assert(this.#hasBegun, 'A selection begins at the moment of its view');
    for (const [query, load] of this.#comparers) {
      query.documents = { removalCount, compare: (key) => load!(key).compared };
    }
  }

  /** Undefined stands for all documents of a segment. */
  *#candidates({ contents }: IndexView): Work<(segment: Segment) => Documents | undefined> {
    const named = this.#keys && (yield* documentsOfKeys(contents, this.#keys));
    return (segment) => named && (named.get(segment) ?? noDocuments);
  }

  #matchers({ contents }: IndexView): Matcher[] {
    return matchersOf(contents, this.#context);
  }
}

function known(distance: number | undefined): number | undefined {
  return Number.isNaN(distance) ? undefined : distance;
}

function vectorRanges(query: Query, found: VectorRange[] = []): VectorRange[] {
  if (query.kind === 'vectorRange') found.push(query);
  else if ('part' in query) vectorRanges(query.part, found);
  else if (query.kind === 'and' || query.kind === 'or') {
    for (const part of query.parts) vectorRanges(part, found);
  }
  return found;
}
