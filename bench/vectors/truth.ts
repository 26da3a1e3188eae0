// The true nearest neighbours by cosine, from a scan at full precision.

import { neighbourCount, type Vectors } from './data.js';

/** For each query: the positions of its neighbours. */
export type Truth = readonly (readonly number[])[];

/** The number of queries is a multiple of 4. */
export function truthOf(stored: Vectors, queries: Vectors, isWanted = (_: number) => true): Truth {
  const { dimensions } = stored;
  const best = Array.from({ length: queries.count }, (): { at: number; score: number }[] => []);
  const asked = new Float64Array(queries.all);
  const vector = new Float64Array(dimensions);
  for (let at = 0; at < stored.count; at++) {
    if (!isWanted(at)) continue;
    vector.set(stored.all.subarray(at * dimensions, (at + 1) * dimensions));
    const norm = Math.sqrt(vector.reduce((sum, element) => sum + element * element, 0));
    for (let first = 0; first < queries.count; first += 4) {
      for (const [offset, product] of fourProducts(vector, asked, first).entries()) {
        const [own, score] = [best[first + offset]!, product / norm];
        if (own.length === neighbourCount && score <= own.at(-1)!.score) continue;
        own.push({ at, score });
        own.sort((a, b) => b.score - a.score).splice(neighbourCount);
      }
    }
  }
  return best.map((own) => own.map(({ at }) => at));
}

/** Four at once, so that an addition does not wait for the one before it. */
function fourProducts(vector: Float64Array, queries: Float64Array, first: number): number[] {
  const { length } = vector;
  let a = 0;
  let b = 0;
  let c = 0;
  let d = 0;
  for (let at = 0, from = first * length; at < length; at++, from++) {
    const element = vector[at]!;
    a += element * queries[from]!;
    b += element * queries[from + length]!;
    c += element * queries[from + 2 * length]!;
    d += element * queries[from + 3 * length]!;
  }
  return [a, b, c, d];
}

export function recallOf(found: Truth, truth: Truth): number {
  const hits = truth.flatMap((own, at) => own.filter((position) => found[at]!.includes(position)));
  return hits.length / truth.flat().length;
}
