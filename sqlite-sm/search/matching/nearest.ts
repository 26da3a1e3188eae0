// KNN: keeps the nearest of the matches of all segments. Equal distances are ordered by key, so
// that every replica and every sharding finds the same ones.

import type { Work } from '../../base/work.js';
import type { Bytes } from '../base/bytes.js';
import { Best } from '../base/sorting.js';
import type { Segment } from '../contents/segment.js';
import type { ParsedQuery } from '../query/syntax.js';
import type { VectorQuery } from '../vectors/column.js';
import { seek } from './document-sets.js';
import { heldHitsMax, type Matches, tooManyHits } from './matches.js';

interface Neighbour {
  readonly segment: Segment;
  readonly document: number;
  readonly key: Bytes;
  readonly score: number | undefined;
  readonly distances: readonly [number, ...(number | undefined)[]];
}

export class NearestMatches {
  readonly #field: number;
  readonly #vector: VectorQuery;
  readonly #best: Best<Neighbour>;
  readonly #count: number;
  #offered = 0;

  constructor({ nearest }: ParsedQuery, vector: VectorQuery) {
    this.#field = nearest!.field;
    this.#count = nearest!.count;
    this.#vector = vector;
    vector.limit = Number.POSITIVE_INFINITY;
    this.#best = new Best<Neighbour>(
      this.#count,
      (a, b) => a.distances[0] - b.distances[0] || (a.key < b.key ? -1 : 1),
    );
  }

  *add({ segment, documents, scores, distancesAt }: Matches): Work {
    const column = segment.vectors.get(this.#field);
    if (column === undefined || this.#count === 0) return;
    yield* column.scan(this.#vector, documents, (document, distance) => {
      if (Math.min(++this.#offered, this.#count) > heldHitsMax) throw tooManyHits();
      const at = seek(documents, 0, documents.length, document);
      const key = segment.documents.keys.at(document);
      const distances = [distance, ...distancesAt(at)] as const;
      this.#best.offer({ segment, document, key, score: scores?.[at], distances });
      this.#vector.limit = this.#best.worst?.distances[0] ?? Number.POSITIVE_INFINITY;
    });
  }

  /** Reports them one by one, the nearest first, until `onMatches` returns false. */
  *finish(onMatches: (matches: Matches) => Work<boolean>): Work {
    for (const { segment, document, score, distances } of yield* this.#best.sorted()) {
      const documents = Uint16Array.of(document);
      const scores = score === undefined ? undefined : [score];
      if (!(yield* onMatches({ segment, documents, scores, distancesAt: () => distances }))) return;
    }
  }
}
