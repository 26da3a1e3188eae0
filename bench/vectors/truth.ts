// The true nearest neighbours by cosine, from a scan at full precision.

import { bytesOf, Rows } from '../../sqlite-sm/simd/rows.js';
import { rowsPerBlock, theScratch } from '../../sqlite-sm/simd/scratch.js';
import { neighbourCount, type Vectors } from './data.js';

/** For each query: the positions of its neighbours. */
export type Truth = readonly (readonly number[])[];

/** The dimensions are a multiple of 16. */
export function truthOf(stored: Vectors, queries: Vectors, isWanted = (_: number) => true): Truth {
  const { dimensions } = stored;
  const operandOf = ({ all }: Vectors, at: number) =>
    new Float64Array(all.subarray(at * dimensions, (at + 1) * dimensions));
  const operands = Array.from({ length: queries.count }, (_, at) => operandOf(queries, at));
  const best = operands.map((): { position: number; score: number }[] => []);
  const positions = Array.from({ length: stored.count }, (_, at) => at).filter(isWanted);
  const scratch = theScratch();
  const step = rowsPerBlock(new Rows(4 * dimensions, 0));
  const selected = new Uint32Array(step).map((_, at) => at);
  for (let start = 0; start < positions.length; start += step) {
    const block = positions.slice(start, start + step);
    const rows = new Rows(4 * dimensions, 0);
    const norms = block.map((position) => {
      bytesOf(rows.append()).set(stored.at(position));
      const elements = operandOf(stored, position);
      return Math.sqrt(scratch.dot(elements, elements));
    });
    for (const [query, own] of best.entries()) {
      scratch.compare('dot FLOAT32', operands[query]!, rows, selected, block.length);
      for (let at = 0; at < block.length; at++) {
        const score = scratch.results[at]! / norms[at]!;
        if (own.length === neighbourCount && score <= own.at(-1)!.score) continue;
        own.push({ position: block[at]!, score });
        own.sort((a, b) => b.score - a.score).splice(neighbourCount);
      }
    }
  }
  return best.map((own) => own.map(({ position }) => position));
}

export function recallOf(found: Truth, truth: Truth): number {
  const hits = truth.flatMap((own, at) => own.filter((position) => found[at]!.includes(position)));
  return hits.length / truth.flat().length;
}
