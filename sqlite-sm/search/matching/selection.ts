// Runs a query on all segments of a view, and reports the documents that a client may see.

import type { Work } from '../../base/work.js';
import type { Bytes } from '../base/bytes.js';
import { SearchError } from '../base/errors.js';
import type { ContentsView } from '../contents/contents.js';
import { columns, outcomes } from '../contents/document-table.js';
import { allFields } from '../contents/postings.js';
import type { Segment } from '../contents/segment.js';
import type { QueryOptions } from '../query/options.js';
import type { ParsedQuery, Query, TextTerm, VectorRange } from '../query/syntax.js';
import type { IndexDefinition, VectorField } from '../schema/definition.js';
import { VectorQuery } from '../vectors/column.js';
import { type Documents, filtered } from './document-sets.js';
import { type MatchContext, Matcher } from './matcher.js';
import type { Matches } from './matches.js';
import { NearestMatches } from './nearest.js';
import { Scorer, scoredTerms, type TermCounts } from './scoring.js';

/** An index as of one state of its group. */
export interface IndexView {
  readonly contents: ContentsView;
  /** As in `KeyFinder`: keys have expired up to the stamp, and may have by the leader's clock. */
  readonly stampMs: number;
  readonly nowMs: number;
  /** Undefined: the group serves the slots of all its keys. */
  readonly isHidden: ((slot: number) => boolean) | undefined;
}

/** A match has expired by the clock, but not by the stamp. The query has to run again. */
export class NeedsNewerStamp extends Error {}

const vectorRangesMax = 16;
const noDistances: readonly number[] = [];

export class Selection {
  /** The names of the distances that matches have. That of KNN is the first. */
  readonly aliases: readonly Bytes[];
  readonly query: ParsedQuery;
  readonly #scorer: QueryOptions['scorer'] | undefined;
  readonly #keys: ReadonlySet<Bytes> | undefined;
  readonly #terms: readonly TextTerm[];
  readonly #context: MatchContext;
  readonly #namedRanges: readonly VectorRange[];
  readonly #nearest: VectorQuery | undefined;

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
    this.#terms = scorer === undefined || scorer === 'DOCSCORE' ? [] : scoredTerms(filter);
    this.#context = { definition, vectorQueries };
    this.#namedRanges = ranges.filter(({ alias }) => alias !== undefined);
    this.#nearest = nearest && vectorOf(nearest);
    this.aliases = [...(nearest ? [nearest] : []), ...this.#namedRanges].map(({ alias }) => alias!);
  }

  /** Whether its scores depend on other documents. */
  get needsCounts(): boolean {
    return this.#terms.length > 0 && this.#scorer !== 'DISMAX';
  }

  *countTerms(view: IndexView): Work<TermCounts> {
    const { indexedCount, totalLength } = view.contents;
    const counts = [indexedCount, totalLength];
    const matchers = this.#matchers(view);
    for (const query of this.#terms) {
      let count = 0;
      for (const matcher of matchers) {
        const { segment } = matcher;
        if (typeof query.text === 'string') {
          const term = matcher.termOf(query);
          if (term >= 0) count += segment.postings.liveCounts[term] ?? 0;
          continue;
        }
        // With a matcher of its own, the expansions of all segments are not held at once.
        const own = new Matcher(segment, matcher.count, this.#context);
        const found = yield* own.withAnyOf(yield* own.termsOf(query), allFields);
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
    const used = counts ?? (this.needsCounts ? yield* this.countTerms(view) : []);
    const scorer = this.#scorer && new Scorer(this.#scorer, this.#terms, used);
    const { filter } = this.query;
    const nearest = this.#nearest && new NearestMatches(this.query, this.#nearest);
    const matchers = this.#matchers(view);
    for (let matcher = matchers.pop(); matcher !== undefined; matcher = matchers.pop()) {
      const { segment } = matcher;
      if (matcher.estimate(filter) === 0) continue;
      const found = visible(view, segment, yield* matcher.match(filter));
      const keys = this.#keys;
      const documents = keys
        ? filtered(found, (at) => keys.has(segment.documents.keys.at(at)))
        : found;
      if (documents.length === 0) continue;
      const scores = scorer && (yield* scorer.scores(matcher, filter, documents));
      const ofRanges = this.#namedRanges.map((range) => matcher.distances?.get(range));
      const distancesAt = (at: number) =>
        ofRanges.length === 0 ? noDistances : ofRanges.map((each) => known(each?.[documents[at]!]));
      const matches = { segment, documents, scores, distancesAt };
      if (nearest !== undefined) yield* nearest.add(matches);
      else if (!(yield* onMatches(matches))) return;
    }
    if (nearest !== undefined) yield* nearest.finish(onMatches);
  }

  /** The newest segment comes first. */
  #matchers({ contents: { segments, lastCount } }: IndexView): Matcher[] {
    return segments.toReversed().map((segment, at) => {
      return new Matcher(segment, at === 0 ? lastCount : segment.documents.count, this.#context);
    });
  }
}

/** Whether indexed documents of the segment may have expired, or be in transit. */
export function mayHide({ nowMs, isHidden }: IndexView, { documents }: Segment): boolean {
  return documents.firstExpiryMs <= nowMs || isHidden !== undefined;
}

/** Without the documents that were removed, are not indexed, have expired, or are in transit. */
export function visible(view: IndexView, segment: Segment, documents: Documents): Documents {
  const { stampMs, nowMs, isHidden } = view;
  const table = segment.documents;
  const mayBeDue = table.firstExpiryMs <= nowMs;
  const isWhole = table.hasOnlyIndexed && table.currentCount === table.count;
  if (isWhole && !mayHide(view, segment)) return documents;
  const { removalCount } = view.contents;
  return filtered(documents, (document) => {
    if (table.removedAt[document]! <= removalCount) return false;
    if (!table.hasOnlyIndexed && table.get(document, columns.outcome) !== outcomes.indexed)
      return false;
    if (isHidden?.(table.get(document, columns.slot)) === true) return false;
    if (!mayBeDue || table.get(document, columns.expiresMs) > nowMs) return true;
    if (table.get(document, columns.expiresMs) > stampMs) throw new NeedsNewerStamp();
    return false;
  });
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
