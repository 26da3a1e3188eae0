// Runs a query on all segments of a view, and reports the documents that a client may see.

import assert from 'node:assert/strict';
import type { Work } from '../../base/work.js';
import type { Bytes } from '../base/bytes.js';
import { SearchError } from '../base/errors.js';
import { allFields } from '../contents/postings.js';
import type { QueryOptions } from '../query/options.js';
import type { ParsedQuery, Query, TextTerm, VectorRange } from '../query/syntax.js';
import type { Keep } from '../replica/kept-values.js';
import type { StoredDocument, StoredHash } from '../replica/stored-document.js';
import type { IndexDefinition, VectorField } from '../schema/definition.js';
import { VectorQuery } from '../vectors/distances.js';
import { filtered } from './document-sets.js';
import { type MatchContext, Matcher } from './matcher.js';
import type { Matches } from './matches.js';
import { NearestMatches } from './nearest.js';
import { Scorer, scoredTerms, type TermCounts } from './scoring.js';
import { type IndexView, visible } from './visibility.js';

const vectorRangesMax = 16;
const noDistances: readonly number[] = [];

export class Selection {
  /** The names of the distances that matches have. That of KNN is the first. */
  readonly aliases: readonly Bytes[];
  readonly query: ParsedQuery;
  /** If it returns a score, the caller needs only the number of the matches with a lower one. */
  leastScore: (() => number | undefined) | undefined;
  readonly #scorer: QueryOptions['scorer'] | undefined;
  readonly #keys: ReadonlySet<Bytes> | undefined;
  readonly #terms: ReadonlyMap<TextTerm, number>;
  readonly #context: MatchContext;
  readonly #namedRanges: readonly VectorRange[];
  readonly #nearest: VectorQuery | undefined;
  /** For the queries of fields that may have a graph. */
  readonly #comparers = new Map<VectorQuery, ((key: Bytes) => { compared: number }) | undefined>();
  #hasBegun = false;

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
    this.#terms = scorer === undefined || scorer === 'DOCSCORE' ? new Map() : scoredTerms(filter);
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

  /** Whether its scores depend on other documents. */
  get needsCounts(): boolean {
    return this.#terms.size > 0 && this.#scorer !== 'DISMAX';
  }

  *countTerms(view: IndexView, matchers = this.#matchers(view)): Work<TermCounts> {
    const { indexedCount, totalLength } = view.contents;
    const counts = [indexedCount, totalLength];
    for (const query of this.#terms.keys()) {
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
    const used = counts ?? (this.needsCounts ? yield* this.countTerms(view, matchers) : []);
    const scorer = this.#scorer && new Scorer(this.#scorer, this.#terms, used);
    const nearest = this.#nearestIn(view);
    yield* this.#match(
      view,
      matchers,
      scorer,
      nearest ? (matches) => nearest.add(matches) : onMatches,
    );
    if (nearest !== undefined) yield* nearest.finish(onMatches);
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
    scorer: Scorer | undefined,
    onMatches: (matches: Matches) => Work<boolean>,
  ): Work {
    assert(this.#hasBegun, 'A selection begins at the moment of its view');
    const { filter, nearest } = this.query;
    const { removalCount } = view.contents;
    for (const [query, load] of this.#comparers) {
      query.documents = { removalCount, compare: (key) => load!(key).compared };
    }
    for (let matcher = matchers.pop(); matcher !== undefined; matcher = matchers.pop()) {
      const { segment } = matcher;
      if (matcher.estimate(filter) === 0) continue;
      const matched = yield* matcher.match(filter);
      const found = nearest === undefined ? visible(view, segment, matched) : matched;
      const keys = this.#keys;
      const all = keys ? filtered(found, (at) => keys.has(segment.documents.keys.at(at))) : found;
      if (all.length === 0) continue;
      const least = this.leastScore?.();
      const documents = scorer && least ? scorer.competitive(matcher, all, least) : all;
      const skippedCount = all.length - documents.length;
      const scores = scorer && (yield* scorer.scores(matcher, filter, documents));
      const ofRanges = this.#namedRanges.map((range) => matcher.distances?.get(range));
      const distancesAt = (at: number) =>
        ofRanges.length === 0 ? noDistances : ofRanges.map((each) => known(each?.[documents[at]!]));
      if (!(yield* onMatches({ segment, documents, skippedCount, scores, distancesAt }))) return;
    }
  }

  /** The newest segment comes first. */
  #matchers({ contents: { segments, lastCount } }: IndexView): Matcher[] {
    return segments.toReversed().map((segment, at) => {
      return new Matcher(segment, at === 0 ? lastCount : segment.documents.count, this.#context);
    });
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
