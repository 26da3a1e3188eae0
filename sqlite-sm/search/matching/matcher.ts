// Finds the documents of one segment that match a query, a set at a time.
//
// Each part of an AND gets the result of those before it as its candidates, and the part with the
// fewest documents comes first. So a selective query takes little time, however common its other
// terms are. Removed documents are among the results.

import assert from 'node:assert/strict';
import type { Work } from '../../base/work.js';
import { SearchError } from '../base/errors.js';
import { seek } from '../base/positions.js';
import type { ContentsView } from '../contents/contents.js';
import { spaces } from '../contents/dictionary.js';
import { allFields, fieldBit } from '../contents/postings.js';
import type { Segment } from '../contents/segment.js';
import type { Circle, Near, Query, Range, Term, TextTerm, VectorRange } from '../query/syntax.js';
import type { IndexDefinition } from '../schema/definition.js';
import type { VectorQuery } from '../vectors/distances.js';
import { commonDocumentsMin, withBoth } from './common-words.js';
import {
  copyOfScratch,
  type Documents,
  difference,
  filtered,
  findCommon,
  firstDocuments,
  foundIn,
  inList,
  intersection,
  noDocuments,
  scratch,
  Union,
} from './document-sets.js';
import type { Profile } from './profile.js';
import { nearDocuments, type Role } from './proximity.js';
import { rangeTestOf } from './ranges.js';
import { matchShapes } from './shapes.js';

export interface MatchContext {
  readonly definition: IndexDefinition;
  /** Each has the radius as its limit. */
  readonly vectorQueries: ReadonlyMap<VectorRange, VectorQuery>;
}

/** The terms of one segment that all patterns of a query may match together. */
const expansionsMax = 1_000_000;
const keptExpansionsMax = 4096;
const keptTermsMax = 64;
/** Of a phrase, which needs an object for each. */
const rolesMax = 100_000;
/** Only so many alternatives are looked at for an estimate. */
const estimatedPartsMax = 8;

export function spaceOf(term: Term): number {
  return term.kind === 'tag' ? spaces.tag(term.field) : spaces[term.kind];
}

/** No pattern, and in any field. */
function isPlainWord(query: Query): query is TextTerm {
  const isWord = query.kind === 'word' || query.kind === 'stem';
  return isWord && typeof query.text === 'string' && query.fields === undefined;
}

/** One for each segment, the newest first. */
export function matchersOf(
  { segments, lastCount }: ContentsView,
  context: MatchContext,
): Matcher[] {
  return segments.toReversed().map((segment, at) => {
    return new Matcher(segment, at === 0 ? lastCount : segment.documents.count, context);
  });
}

export class Matcher {
  readonly segment: Segment;
  /** Later documents are not looked at. */
  readonly count: number;
  /** For ranges with an alias, by document. NaN: it is not in the range. */
  distances: Map<VectorRange, Float64Array> | undefined;
  /** It measures each part of a query that is matched. */
  profile: Profile | undefined;
  readonly #context: MatchContext;
  /** Counting, ordering, matching and scoring all ask for the same terms. */
  readonly #terms = new Map<Term, number>();
  #expansions: Map<Term, readonly number[]> | undefined;
  #expansionCount = 0;

  constructor(segment: Segment, count: number, context: MatchContext) {
    this.segment = segment;
    this.count = count;
    this.#context = context;
  }

  get definition(): IndexDefinition {
    return this.#context.definition;
  }

  /** Those of the candidates that match. Undefined stands for all documents. */
  match(query: Query, candidates?: Documents): Work<Documents> {
    const work = this.#match(query, candidates);
    return this.profile?.measureMatch(query, work) ?? work;
  }

  *#match(query: Query, candidates: Documents | undefined): Work<Documents> {
    if (candidates?.length === 0) return candidates;
    yield;
    switch (query.kind) {
      case 'none':
        return noDocuments;
      case 'all':
      case 'optional':
        return candidates ?? firstDocuments(this.count);
      case 'weighted':
        return yield* this.match(query.part, candidates);
      case 'not': {
        const excluded = yield* this.match(query.part, candidates);
        return difference(candidates ?? firstDocuments(this.count), excluded);
      }
      case 'and':
        return yield* this.#matchAll(query.parts, candidates);
      case 'or': {
        const union = new Union();
        for (const [at, part] of query.parts.entries()) {
          // Every word of a query is such a union, with its stem.
          const isDirect = at < estimatedPartsMax && !this.profile && isPlainWord(part);
          union.addAll(
            isDirect
              ? this.#documentsOf(this.termOf(part), allFields, candidates)
              : yield* this.match(part, candidates),
          );
        }
        return union.finish();
      }
      case 'near':
        return yield* this.#matchNear(query, candidates);
      case 'range':
      case 'circle':
        return yield* this.#matchRange(query, candidates);
      case 'vectorRange':
        return yield* this.#matchVectors(query, candidates ?? firstDocuments(this.count));
      case 'shape':
        return yield* matchShapes(this.segment, query, candidates ?? firstDocuments(this.count));
      case 'missing': {
        const term = this.segment.dictionary.find(spaces.missing(query.field), '');
        return this.#documentsOf(term, allFields, candidates);
      }
      default:
        return yield* this.#matchTerm(query, candidates);
    }
  }

  /** It is 0 only if nothing matches. */
  estimate(query: Query, depth = 0): number {
    const { segment, count } = this;
    switch (query.kind) {
      case 'word':
      case 'stem':
      case 'tag': {
        if (typeof query.text !== 'string') return count;
        const term = this.termOf(query);
        return term < 0 ? 0 : (segment.postings.lengths[term] ?? 0);
      }
      case 'range':
        return segment.numbers.get(query.field)?.estimate(query.min, query.max) ?? 0;
      case 'and':
      case 'or': {
        if (depth > 1 || query.parts.length > estimatedPartsMax) return count;
        let total = query.kind === 'or' ? 0 : count;
        for (const part of query.parts) {
          const estimate = this.estimate(part, depth + 1);
          total = query.kind === 'or' ? total + estimate : Math.min(total, estimate);
          if (total === 0 && query.kind === 'and') break;
        }
        return Math.min(total, count);
      }
      // They cost the most for each candidate, so they come last.
      case 'shape':
      case 'vectorRange':
        return count + 2;
      case 'near':
        return count + 1;
      default:
        return count;
    }
  }

  /** For a word or tag that is no pattern. -1: the segment does not have it. */
  termOf(query: Term): number {
    assert(typeof query.text === 'string', 'A pattern has no single term');
    let term = this.#terms.get(query);
    if (term !== undefined) return term;
    term = this.segment.dictionary.find(spaceOf(query), query.text);
    if (this.#terms.size < keptTermsMax) this.#terms.set(query, term);
    return term;
  }

  /** The terms of the segment that a word, tag or pattern stands for. */
  *termsOf(query: Term): Work<readonly number[]> {
    const { dictionary } = this.segment;
    const { text } = query;
    if (typeof text === 'string') {
      const term = this.termOf(query);
      return term < 0 ? [] : [term];
    }
    this.#expansions ??= new Map();
    const known = this.#expansions.get(query);
    if (known !== undefined) return known;
    const terms = yield* dictionary.select(spaceOf(query), text);
    this.#expansionCount += terms.length;
    if (this.#expansionCount > expansionsMax) throw tooManyExpansions();
    this.#expansions.set(query, terms);
    return terms;
  }

  /** Frees the terms of its patterns, unless they are few enough to keep for all segments. */
  releaseExpansions(): void {
    if (this.#expansionCount <= keptExpansionsMax) return;
    this.#expansions = undefined;
    this.#expansionCount = 0;
  }

  /** The documents that have one of the terms in a field with one of these bits. */
  *withAnyOf(terms: readonly number[], fields: number, candidates?: Documents): Work<Documents> {
    if (terms.length === 1) return this.#documentsOf(terms[0]!, fields, candidates);
    const union = new Union();
    for (let next = 0; next < terms.length; yield) {
      const { postings } = this.segment;
      const { documents, starts, lengths } = postings;
      for (let steps = 0; next < terms.length && steps < 50_000; next++) {
        const start = starts[terms[next]!] ?? 0;
        const end = start + (lengths[terms[next]!] ?? 0);
        for (let at = start; at < end && documents[at]! < this.count; at++) {
          if ((postings.fieldsAt(at) & fields) !== 0) union.add(documents[at]!);
        }
        steps += 10 + end - start;
      }
    }
    return intersection(union.finish(), candidates);
  }

  #documentsOf(term: number, fields: number, candidates: Documents | undefined): Documents {
    if (term < 0) return noDocuments;
    const { postings, bitmaps } = this.segment;
    if (candidates !== undefined && fields === allFields) {
      const bitmap = bitmaps?.of(term, candidates.length);
      if (bitmap !== undefined) return foundIn(candidates, bitmap.find(candidates, inList));
    }
    const { documents, starts, lengths } = postings;
    // A stop word has no postings.
    const start = starts[term] ?? 0;
    let end = start + (lengths[term] ?? 0);
    if (end > start && documents[end - 1]! >= this.count)
      end = seek(documents, start, end, this.count);
    if (fields === allFields) return intersection(documents.subarray(start, end), candidates);
    let count = 0;
    const take = (at: number): void => {
      if ((postings.fieldsAt(at) & fields) !== 0) scratch[count++] = documents[at]!;
    };
    if (candidates === undefined) for (let at = start; at < end; at++) take(at);
    else {
      const commonCount = findCommon(documents, start, end, candidates);
      for (let at = 0; at < commonCount; at++) take(inList[at]!);
    }
    return copyOfScratch(count);
  }

  *#matchAll(parts: readonly Query[], candidates: Documents | undefined): Work<Documents> {
    const estimated: (readonly [number, Query])[] = [];
    for (const part of parts) {
      if (estimated.push([this.estimate(part, 1), part]) % 256 === 0) yield;
    }
    let found = candidates;
    const [first, second] = estimated.sort(([a], [b]) => a - b);
    if (!found && second && first![0] >= commonDocumentsMin && !this.profile) {
      const [terms, others] = [this.#plainTerms(first![1]), this.#plainTerms(second[1])];
      if (terms.length > 0 && others.length > 0) {
        found = withBoth(this.segment, terms, others, this.count);
        estimated.splice(0, 2);
      }
    }
    for (const [, part] of estimated) {
      found = yield* this.match(part, found);
      if (found.length === 0) break;
    }
    return found ?? firstDocuments(this.count);
  }

  /** Those of a word and its stems that have documents. Empty for other queries. */
  #plainTerms(query: Query): number[] {
    const parts = query.kind === 'or' ? query.parts : [query];
    if (parts.length > estimatedPartsMax || !parts.every(isPlainWord)) return [];
    const { lengths } = this.segment.postings;
    return parts.map((part) => this.termOf(part)).filter((term) => term >= 0 && lengths[term]! > 0);
  }

  *#matchTerm(query: Term, candidates: Documents | undefined): Work<Documents> {
    const terms = yield* this.termsOf(query);
    if (terms.length === 0) return noDocuments;
    if (query.kind === 'tag' || query.fields === undefined) {
      return yield* this.withAnyOf(terms, allFields, candidates);
    }
    const { fields } = query;
    const bits = fields.reduce((all, field) => all | fieldBit(field), 0);
    const found = yield* this.withAnyOf(terms, bits, candidates);
    const isShared = this.definition.fields.some(
      ({ type }, at) => type === 'TEXT' && (fieldBit(at) & bits) !== 0 && !fields.includes(at),
    );
    if (!isShared) return found;
    return yield* this.#verify({ kind: 'near', parts: [[query]], slop: 0, isInOrder: true }, found);
  }

  *#matchNear(near: Near, candidates: Documents | undefined): Work<Documents> {
    const parts = near.parts.map((terms): Query => ({ kind: 'or', parts: terms }));
    return yield* this.#verify(near, yield* this.#matchAll(parts, candidates));
  }

  *#verify(near: Near, candidates: Documents): Work<Documents> {
    if (candidates.length === 0) return candidates;
    const roles = new Map<number, Role[]>();
    let count = 0;
    for (const [part, alternatives] of near.parts.entries()) {
      for (const query of alternatives as readonly TextTerm[]) {
        for (const term of yield* this.termsOf(query)) {
          if (++count > rolesMax) throw tooManyExpansions();
          if (!roles.has(term)) roles.set(term, []);
          roles.get(term)!.push({ part, fields: query.fields });
          if (count % 1024 === 0) yield;
        }
      }
    }
    return yield* nearDocuments(this.segment, near, roles, candidates);
  }

  *#matchRange(query: Range | Circle, candidates: Documents | undefined): Work<Documents> {
    const column = this.segment.numbers.get(query.field);
    const isIndexed = this.definition.fields[query.field]!.isUnindexed !== true;
    if (column === undefined || !isIndexed) return noDocuments;
    const { min, max, holdsAt } = rangeTestOf(query, column);
    if (candidates !== undefined && 4 * candidates.length < column.estimate(min, max)) {
      return filtered(candidates, (document) => {
        const { documents, count } = column;
        const first = column.firstOf(document);
        for (let at = first; first >= 0 && at < count && documents[at] === document; at++) {
          if (holdsAt(at)) return true;
        }
        return false;
      });
    }
    const union = new Union();
    column.visit(min, max, (at) => {
      if (column.documents[at]! < this.count && holdsAt(at)) union.add(column.documents[at]!);
    });
    yield;
    return intersection(union.finish(), candidates);
  }

  *#matchVectors(query: VectorRange, candidates: Documents): Work<Documents> {
    const column = this.segment.vectors.get(query.field);
    if (column === undefined) return noDocuments;
    const union = new Union();
    const distances = query.alias === undefined ? undefined : this.#distancesOf(query);
    yield* column.scan(
      this.#context.vectorQueries.get(query)!,
      candidates,
      (document, distance) => {
        union.add(document);
        if (distances !== undefined) distances[document] = distance;
      },
    );
    return union.finish();
  }

  #distancesOf(query: VectorRange): Float64Array {
    this.distances ??= new Map();
    if (!this.distances.has(query)) {
      this.distances.set(query, new Float64Array(this.count).fill(Number.NaN));
    }
    return this.distances.get(query)!;
  }
}

function tooManyExpansions(): SearchError {
  return new SearchError(
    'The prefixes, patterns and fuzzy words of the query match too many words',
  );
}
