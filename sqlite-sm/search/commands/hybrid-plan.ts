// A group's part of FT.HYBRID: its best hits by text, its nearest ones, and a row for each of them.
// Only the coordinator can tell their ranks, so it runs the whole pipeline.

import type { Buffer } from 'node:buffer';
import type { Reply } from '../../../resp/internal.js';
import type { Work } from '../../base/work.js';
import type { Loaded } from '../aggregate/document-columns.js';
import { GroupPart } from '../aggregate/group-part.js';
import { packedBytesMax } from '../aggregate/limits.js';
import { Packer } from '../aggregate/packing.js';
import { type Bytes, shown } from '../base/bytes.js';
import { SearchError, unsupported } from '../base/errors.js';
import { keysAfter, loadWithPauses } from '../base/long-read.js';
import { Best } from '../base/sorting.js';
import type { Keep } from '../documents/kept-values.js';
import { scoredTerms, type TermCounts } from '../matching/scoring.js';
import { Selection } from '../matching/selection.js';
import type { IndexView } from '../matching/visibility.js';
import { defaultQueryOptions } from '../query/options.js';
import { parseQuery } from '../query/parser.js';
import type { Nearest, Query } from '../query/syntax.js';
import type { IndexDefinition, VectorField } from '../schema/definition.js';
import type { Plan } from './call.js';
import { type FoundHit, type Hit, hitOrder, hitsPerYield, offerHits, packHit } from './hits.js';
import type { HybridRequest, VectorSearch } from './hybrid-arguments.js';

/** The chunks are those of the hits of SEARCH, of the hits of VSIM, and of the rows. */
export type HybridPart = readonly [
  textChunkCount: number,
  vectorChunkCount: number,
  ...chunks: Buffer[],
];

export class HybridPlan implements Plan {
  /** That of SEARCH. The other one needs no counts of words. */
  readonly selection: Selection;
  readonly #vectorSelection: Selection;
  readonly #request: HybridRequest;
  readonly #metric: VectorField['metric'];
  readonly #rows: GroupPart;

  constructor(request: HybridRequest, definition: IndexDefinition) {
    const { options, vectorSearch } = request;
    const filter = filterOf(request.query, request, definition);
    // Unlike in FT.SEARCH, a query of only tags and ranges has the score 0, as in Redis.
    const { words, tags } = scoredTerms(filter, definition);
    const isScored =
      filter.kind === 'all' || options.scorer === 'DOCSCORE' || words.size + tags.size > 0;
    this.selection = new Selection({ filter }, definition, isScored ? options.scorer : undefined);
    const nearest = nearestOf(vectorSearch, definition);
    const query = { filter: filterOf(vectorSearch.filter, request, definition), nearest };
    this.#vectorSelection = new Selection(query, definition, undefined);
    if (this.selection.aliases.length > 0 || this.#vectorSelection.aliases.length > 1) {
      throw unsupported('$YIELD_DISTANCE_AS in FT.HYBRID');
    }
    const taken = definition.fields.find(({ name }) => request.aliases.has(name));
    if (taken) throw new SearchError(`Property \`${shown(taken.name)}\` already exists in schema`);
    this.#request = request;
    this.#metric = (definition.fields[nearest.field] as VectorField).metric;
    this.#rows = new GroupPart(request, definition, []);
    this.#rows.keepAllRows();
  }

  begin(keep: Keep) {
    this.selection.begin(keep);
    this.#vectorSelection.begin(keep);
    const rows = this.#rows;
    const load = rows.needsDocuments ? keep((document) => rows.load(document)) : undefined;
    return (view: IndexView, counts: TermCounts | undefined) => this.#run(view, counts, load);
  }

  *#run(
    view: IndexView,
    counts: TermCounts | undefined,
    load: ((key: Bytes) => Loaded) | undefined,
  ): Work<Reply> {
    const lists = [yield* this.#textHits(view, counts), yield* this.#vectorHits(view)];
    const keys = new Set<Bytes>();
    const packed: Buffer[][] = [];
    for (const hits of lists) {
      const packer = new Packer();
      for (const [at, hit] of hits.entries()) {
        const following = () => keysAfter(hits, at);
        packHit(packer, hit, undefined);
        if (!keys.has(hit.key))
          this.#rows.add(hit.key, 0, [], load && (yield* loadWithPauses(load, hit.key, following)));
        keys.add(hit.key);
        yield;
      }
      packed.push(packer.finish());
    }
    const chunks = [...packed.flat(), ...(yield* this.#rows.finish())];
    if (chunks.reduce((sum, { length }) => sum + length, 0) > packedBytesMax) {
      throw new SearchError(
        `The hits may have at most ${packedBytesMax} bytes. Use a smaller WINDOW`,
      );
    }
    return [packed[0]!.length, packed[1]!.length, ...chunks] satisfies HybridPart;
  }

  *#textHits(view: IndexView, counts: TermCounts | undefined): Work<Hit[]> {
    const best = new Best<FoundHit>(this.#request.window, hitOrder(true));
    this.selection.leastScore = () => best.worst?.score;
    yield* this.selection.run(view, counts, function* (matches) {
      const rankAt = (at: number) => matches.scores?.[at] ?? 0;
      for (let at = 0; at < matches.documents.length; at += hitsPerYield) {
        offerHits(best, matches, at, hitsPerYield, rankAt, true);
        yield;
      }
      return true;
    });
    return yield* best.sorted();
  }

  /** The rank of each is its distance, and the score its similarity. */
  *#vectorHits(view: IndexView): Work<Hit[]> {
    const { radius } = this.#request.vectorSearch;
    const metric = this.#metric;
    const hits: Hit[] = [];
    // KNN reports its matches in the order of `hitOrder`.
    yield* this.#vectorSelection.run(view, undefined, function* (matches) {
      for (const [at, document] of matches.documents.entries()) {
        const distances = matches.distancesAt(at);
        const rank = distances[0]!;
        if (rank > radius) return false;
        const score = metric === 'L2' ? 1 / (1 + rank) : 1 - rank / 2;
        hits.push({ key: matches.segment.documents.keys.at(document), rank, score, distances });
        yield;
      }
      return true;
    });
    return hits;
  }
}

function filterOf(text: Bytes, { options }: HybridRequest, definition: IndexDefinition): Query {
  const { filter, nearest } = parseQuery(text, definition, options);
  if (nearest !== undefined) throw unsupported('KNN in SEARCH or FILTER of FT.HYBRID');
  return filter;
}

/** Writes VSIM as a KNN query, so that its attributes have the same checks and effects. */
function nearestOf(search: VectorSearch, definition: IndexDefinition): Nearest {
  const { field, count, vector, attributes } = search;
  if (!definition.fields.some(({ name, type }) => name === field && type === 'VECTOR')) {
    throw new SearchError(`Unknown VECTOR field \`${shown(field)}\``);
  }
  const options = defaultQueryOptions(2);
  options.parameters.set('vector', vector);
  for (const { name, value } of attributes) options.parameters.set(name, value);
  const target = `@${field.replace(/\W/g, '\\$&')} $vector`;
  const rest = attributes.map(({ name }) => ` ${name} $${name}`).join('');
  return parseQuery(`*=>[KNN ${count} ${target}${rest}]`, definition, options).nearest!;
}
