// KNN: keeps the nearest of the matches of all segments. Equal distances are ordered by key, so
// that every replica and every sharding finds the same ones, as far as they scan.

import type { Work } from '../../base/work.js';
import type { Bytes } from '../base/bytes.js';
import { awaitDocument, keysAfter } from '../base/long-read.js';
import { positionOf } from '../base/positions.js';
import { Best } from '../base/sorting.js';
import { GraphColumn, graphQueryOf } from '../contents/graph-column.js';
import type { Segment } from '../contents/segment.js';
import type { GraphIndex } from '../graph/graph-index.js';
import {
  type Collector,
  defaultEf,
  plannedEf,
  searchGraphs,
  type Wanted,
} from '../graph/search.js';
import type { Nearest } from '../query/syntax.js';
import type { VectorField } from '../schema/definition.js';
import type { VectorQuery } from '../vectors/distances.js';
import { heldHitsMax, type Matches, tooManyHits } from './matches.js';
import { type IndexView, isVisible, visible } from './visibility.js';

interface Neighbour {
  readonly segment: Segment;
  readonly document: number;
  readonly key: Bytes;
  readonly score: number | undefined;
  readonly distances: readonly [number, ...(number | undefined)[]];
}

const removalsPerFetch = 128;

export class NearestMatches implements Collector {
  readonly #nearest: Nearest;
  readonly #ef: number;
  readonly #vector: VectorQuery;
  readonly #view: IndexView;
  /** Those with vectors in a graph, and the others. */
  readonly #inGraph = new Map<Segment, Matches>();
  readonly #others: Matches[] = [];
  #index: GraphIndex | undefined;
  #best!: Best<Neighbour>;
  /** The keys that the graph has led to. A document may have several nodes. */
  #offered = new Set<Bytes>();
  /** The exact distance of the node that is being offered, once it is known. */
  #nodeDistance: number | undefined;
  #offerCount = 0;

  constructor(nearest: Nearest, field: VectorField, vector: VectorQuery, view: IndexView) {
    const { EF_RUNTIME = defaultEf } = field.settings;
    this.#nearest = nearest;
    this.#ef = nearest.ef ?? EF_RUNTIME;
    this.#vector = vector;
    this.#view = view;
    this.clear();
  }

  /** For FT.EXPLAIN, after `add`. */
  get plan(): string {
    const wanted = this.#wanted;
    const ef = wanted && plannedEf(this.#index!, wanted);
    const count = countOf([...this.#inGraph.values(), ...this.#others]);
    return `${ef === undefined ? 'exact scan' : `graph, EF ${ef}`}, about ${count} matches`;
  }

  /** They need not be visible. */
  *add(matches: Matches): Work<boolean> {
    const column = matches.segment.vectors.get(this.#nearest.field);
    // An index has two graphs for a field only while one replaces the other.
    if (column instanceof GraphColumn && column.index === (this.#index ?? column.index)) {
      this.#index = column.index;
      this.#inGraph.set(matches.segment, matches);
    } else if (column !== undefined) this.#others.push(matches);
    yield;
    return true;
  }

  /** Reports them one by one, the nearest first, until `onMatches` returns false. */
  *finish(onMatches: (matches: Matches) => Work<boolean>): Work {
    if (this.#nearest.count === 0) return;
    const scanned = (yield* this.#searchGraph()) ? [] : [...this.#inGraph.values()];
    for (const matches of [...scanned, ...this.#others]) {
      const { segment, documents } = matches;
      const column = segment.vectors.get(this.#nearest.field)!;
      yield* column.scan(
        this.#vector,
        visible(this.#view, segment, documents),
        (document, distance) => this.#keep(matches, positionOf(documents, document), distance),
      );
    }
    const sorted = yield* this.#best.sorted();
    let at = 0;
    const following = () => keysAfter(sorted, at);
    for (; at < sorted.length; at++) {
      const { segment, document, score, distances } = sorted[at]!;
      const distancesAt = () => distances;
      const documents = Uint16Array.of(document);
      const scores = score === undefined ? undefined : [score];
      if (!(yield* onMatches({ segment, documents, scores, distancesAt, following }))) return;
      if (++this.#offerCount % 64 === 0) yield;
    }
  }

  get isFull(): boolean {
    return this.#best.worst !== undefined;
  }

  get limit(): number {
    return this.#vector.limit;
  }

  offer(location: number, isRepeated: boolean): boolean {
    if (!isRepeated) this.#nodeDistance = undefined;
    const [segment, document] = [this.#view.contents.places[location >>> 16], location & 0xffff];
    // Otherwise the label is of a later segment in the same place, or follows among the removals.
    if (segment?.documents.isCurrent(document)) this.#offerDocument(segment, document);
    // A JSON document may have thousands of vectors.
    return this.#nodeDistance === undefined || ++this.#offerCount % 4 === 0;
  }

  awaitOffer(thrown: unknown, following: Uint32Array): Work {
    const { places } = this.#view.contents;
    const keys: Bytes[] = [];
    for (const location of following) {
      const [segment, document] = [places[location >>> 16], location & 0xffff];
      const matches = segment && this.#inGraph.get(segment);
      if (matches && positionOf(matches.documents, document) >= 0)
        keys.push(segment.documents.keys.at(document));
    }
    return awaitDocument(thrown, keys);
  }

  clear(): void {
    this.#vector.limit = Number.POSITIVE_INFINITY;
    this.#offered = new Set();
    this.#best = new Best<Neighbour>(
      this.#nearest.count,
      (a, b) => a.distances[0] - b.distances[0] || (a.key < b.key ? -1 : 1),
    );
  }

  /** Undefined: the graph is not to be used. */
  get #wanted(): Wanted | undefined {
    const { count, policy, field } = this.#nearest;
    if (this.#index === undefined || policy === 'adhoc_bf') return undefined;
    let matchCount = 0;
    for (const { segment, documents } of this.#inGraph.values()) {
      const { count: storedCount, currentCount } = segment.documents;
      const vectorCount = segment.vectors.get(field)!.count;
      matchCount += documents.length * (currentCount / storedCount) * (vectorCount / storedCount);
    }
    return { count, ef: this.#ef, matchCount, prefersGraph: policy === 'batches' };
  }

  *#searchGraph(): Work<boolean> {
    const [wanted, index] = [this.#wanted, this.#index!];
    if (wanted === undefined) return false;
    if (!(yield* searchGraphs(index, graphQueryOf(index, this.#vector), wanted, this)))
      return false;
    // These have left the graph, but belong to the view. The list may grow as fast as it is read.
    const removals = [];
    for (let each = this.#view.contents.lastRemoval.next; each; each = each.next)
      removals.push(each);
    for (let at = 0; at < removals.length; yield) {
      this.#nodeDistance = undefined;
      try {
        this.#offerDocument(removals[at]!.segment, removals[at]!.document);
        at++;
      } catch (thrown) {
        const next = removals.slice(at, at + removalsPerFetch);
        const keys = next.map(({ segment, document }) => segment.documents.keys.at(document));
        yield* awaitDocument(thrown, keys);
      }
    }
    return true;
  }

  #offerDocument(segment: Segment, document: number): void {
    const matches = this.#inGraph.get(segment);
    if (matches === undefined) return;
    const at = positionOf(matches.documents, document);
    if (at < 0 || !isVisible(this.#view, segment, document)) return;
    const key = segment.documents.keys.at(document);
    if (this.#offered.has(key)) return;
    const column = segment.vectors.get(this.#nearest.field) as GraphColumn;
    const distance = this.#nodeDistance ?? column.distanceOf(this.#vector, document);
    this.#offered.add(key);
    if (column.hasOneVectorEach) this.#nodeDistance = distance;
    if (distance <= this.limit && Number.isFinite(distance)) this.#keep(matches, at, distance, key);
  }

  #keep(
    { segment, documents, scores, distancesAt }: Matches,
    at: number,
    distance: number,
    key = segment.documents.keys.at(documents[at]!),
  ): void {
    const distances = [distance, ...distancesAt(at)] as const;
    this.#best.offer({ segment, document: documents[at]!, key, score: scores?.[at], distances });
    if (this.#best.items.length > heldHitsMax) throw tooManyHits();
    this.#vector.limit = this.#best.worst?.distances[0] ?? Number.POSITIVE_INFINITY;
  }
}

function countOf(all: readonly Matches[]): number {
  return all.reduce((sum, { documents }) => sum + documents.length, 0);
}
