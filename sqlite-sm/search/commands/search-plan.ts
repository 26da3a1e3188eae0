// A group's part of FT.SEARCH: it counts the matches, keeps the best ones, and loads their fields.

import type { Reply } from '../../../resp/internal.js';
import type { Work } from '../../base/work.js';
import { Packer } from '../aggregate/packing.js';
import { type Bytes, bufferOf, shown } from '../base/bytes.js';
import { unquoted } from '../base/document.js';
import { SearchError } from '../base/errors.js';
import { keysAfter, loadWithPauses } from '../base/long-read.js';
import { parseNumber } from '../base/numbers.js';
import { Best } from '../base/sorting.js';
import { sortKeyOf } from '../contents/segment-writer.js';
import type { Keep } from '../documents/kept-values.js';
import { heldHitsMax, type Matches, matchedKeysAfter, tooManyHits } from '../matching/matches.js';
import type { TermCounts } from '../matching/scoring.js';
import { Selection } from '../matching/selection.js';
import type { IndexView } from '../matching/visibility.js';
import { parseQuery } from '../query/parser.js';
import type { ParsedQuery, Query } from '../query/syntax.js';
import { type Field, type IndexDefinition, typeOf } from '../schema/definition.js';
import type { Plan } from './call.js';
import { HitContents, type Loaded } from './hit-contents.js';
import {
  type FoundHit,
  type HitsPart,
  hitOrder,
  hitsPerYield,
  offerHits,
  packHit,
  type Rank,
} from './hits.js';
import type { SearchArguments } from './search-arguments.js';

/** Loading a longer hit and packing it each take a step of their own. */
const longHitBytes = 256 * 1024;

type RankerOf = (matches: Matches) => (at: number) => Rank;

/** The rank of a match comes from the index, or else from its document. */
type Ranking = { readonly rankerOf: RankerOf } | { readonly load: (key: Bytes) => { rank: Rank } };

export class SearchPlan implements Plan {
  readonly selection: Selection;
  readonly #search: SearchArguments;
  readonly #definition: IndexDefinition;
  readonly #isAlone: boolean;
  readonly #contents: HitContents | undefined;
  /** The position of a distance, or a field. Undefined: the score. */
  readonly #sortedBy: number | Field | undefined;
  readonly #isDescending: boolean;

  constructor(search: SearchArguments, definition: IndexDefinition, isAlone: boolean) {
    const { options, order, count } = search;
    const query = withFilters(parseQuery(search.query, definition, options), search, definition);
    const isByScore = order === undefined && query.nearest === undefined;
    const scorer = count > 0 && (isByScore || search.hasScores) ? options.scorer : undefined;
    this.selection = new Selection(query, definition, scorer, search.keys);
    this.selection.payload = search.payload;
    const { aliases } = this.selection;
    this.#search = search;
    this.#definition = definition;
    this.#isAlone = isAlone;
    this.#contents = search.hasContents
      ? new HitContents(search, definition, this.selection)
      : undefined;
    this.#isDescending = order?.isDescending ?? isByScore;
    if (order === undefined) this.#sortedBy = isByScore ? undefined : 0;
    else if (aliases.includes(order.name)) this.#sortedBy = aliases.indexOf(order.name);
    else this.#sortedBy = sortedField(definition, order.name);
  }

  begin(keep: Keep) {
    this.selection.begin(keep);
    const ranking = this.#rankingOf(keep);
    const contents = this.#contents;
    const load = contents && keep((document) => contents.load(document));
    return (view: IndexView, counts: TermCounts | undefined) =>
      this.#run(view, counts, ranking, load);
  }

  *#run(
    view: IndexView,
    counts: TermCounts | undefined,
    ranking: Ranking,
    load: ((key: Bytes) => Loaded) | undefined,
  ): Work<Reply> {
    const { offset, count } = this.#search;
    const { nearest } = this.selection.query;
    // Which of its nearest documents are among those of all groups, only the coordinator can tell.
    const sendsAll = nearest !== undefined && !this.#isAlone;
    const keptCount = count === 0 ? 0 : sendsAll ? nearest.count : offset + count;
    const isDescending = this.#isDescending;
    const best = new Best<FoundHit>(keptCount, hitOrder(isDescending));
    let total = 0;
    if (this.#sortedBy === undefined) this.selection.leastScore = () => best.worst?.score;
    yield* this.selection.run(view, counts, (matches) => {
      total += matches.documents.length + (matches.skippedCount ?? 0);
      if (Math.min(total, keptCount) > heldHitsMax) throw tooManyHits();
      return this.#offer(keptCount > 0 ? best : undefined, matches, ranking);
    });
    const packer = new Packer();
    const skippedCount = this.#isAlone ? offset : 0;
    const hits = yield* best.sorted();
    let at = skippedCount;
    const following = () => keysAfter(hits, at);
    for (; at < hits.length; at++) {
      const hit = hits[at]!;
      const loaded = load && (yield* loadWithPauses(load, hit.key, following));
      if (loaded !== undefined && loaded.byteLength > longHitBytes) yield;
      const contents = loaded && (yield* this.#contents!.replyOf(loaded, hit.distances));
      const explanation = this.#search.explainsScores
        ? yield* this.selection.explainScore(hit.segment, hit.document)
        : undefined;
      const payload = this.#search.hasPayloads ? hit.segment.payloadOf(hit.document) : undefined;
      packHit(packer, hit, contents, explanation, payload);
      yield;
    }
    const head = [total, nearest?.count ?? null, isDescending ? 1 : 0, this.#isNumeric] as const;
    return [...head, skippedCount, ...packer.finish()] satisfies HitsPart;
  }

  *#offer(best: Best<FoundHit> | undefined, matches: Matches, ranking: Ranking): Work<boolean> {
    if (best === undefined) return true;
    const { segment, documents } = matches;
    if ('load' in ranking) {
      let at = 0;
      const following = () => matchedKeysAfter(matches, at);
      for (; at < documents.length; at++) {
        const key = segment.documents.keys.at(documents[at]!);
        const { rank } = yield* loadWithPauses(ranking.load, key, following);
        offerHits(best, matches, at, 1, () => rank, this.#isDescending);
        yield;
      }
      return true;
    }
    const rankAt = ranking.rankerOf(matches);
    for (let at = 0; at < documents.length; at += hitsPerYield) {
      offerHits(best, matches, at, hitsPerYield, rankAt, this.#isDescending);
      // KNN reports its matches one by one.
      if (documents.length > 1) yield;
    }
    return true;
  }

  /** Redis takes the value of a hash for a string if it has loaded it for the reply. */
  get #isNumeric(): 0 | 1 {
    const field = this.#sortedBy;
    if (typeof field !== 'object') return 1;
    const isTyped = field.isSortable === true || this.#definition.keyType === 'JSON';
    const { hasContents, returned } = this.#search;
    const isLoaded = hasContents && (returned?.some(({ source }) => source === field.name) ?? true);
    return field.type === 'NUMERIC' && (isTyped || !isLoaded) ? 1 : 0;
  }

  #rankingOf(keep: Keep): Ranking {
    const field = this.#sortedBy;
    const fast = (rankerOf: RankerOf): Ranking => ({ rankerOf });
    if (field === undefined) return fast((matches) => (at) => matches.scores![at]!);
    if (typeof field === 'number')
      return fast((each) => (at) => each.distancesAt(at)[field] ?? null);
    const isText = field.type === 'TEXT' || field.type === 'TAG';
    if (
      field.type === 'NUMERIC' ? field.isSortable || !field.isUnindexed : isText && field.isSortable
    ) {
      const number = this.#definition.fields.indexOf(field);
      return fast(({ segment, documents }) => {
        const column = segment.numbers.get(number);
        return (at) => {
          const value = column?.values[column.firstOf(documents[at]!)];
          if (value === undefined) return null;
          return isText ? segment.dictionary.terms.at(value) : value;
        };
      });
    }
    const load = keep((document) => {
      const [value] = document.readElements(field.identifier);
      if (value === undefined || (document.isJson && value === 'null')) return noRank;
      const key = sortKeyOf(field, document.isJson ? unquoted(value) : value);
      // A slice of a string keeps all of it in memory.
      const text = value.length > 2 * key.length ? bufferOf(key).toString('latin1') : key;
      const rank = field.type === 'NUMERIC' ? (parseNumber(text) ?? null) : text;
      return { rank, byteLength: 2 * text.length };
    });
    return { load };
  }
}

const noRank: { readonly rank: Rank; readonly byteLength: number } = { rank: null, byteLength: 0 };

function sortedField({ fields }: IndexDefinition, name: Bytes): Field {
  const field = fields.find((each) => each.name === name);
  if (field !== undefined) return field;
  throw new SearchError(`Property \`${shown(name)}\` not loaded nor in schema`);
}

function withFilters(
  query: ParsedQuery,
  { filters }: SearchArguments,
  { fields }: IndexDefinition,
): ParsedQuery {
  if (filters.length === 0) return query;
  const parts = filters.map(({ name, ...filter }): Query => {
    const type = filter.kind === 'range' ? 'NUMERIC' : 'GEO';
    const field = fields.findIndex((each) => each.name === name && typeOf(each) === type);
    if (field < 0) throw new SearchError(`Unknown ${type} field \`${shown(name)}\``);
    return { ...filter, field };
  });
  return { ...query, filter: { kind: 'and', parts: [query.filter, ...parts] } };
}
