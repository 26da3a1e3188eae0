// The int8 copy must never drop a vector that is within the limit, and should drop most others.

import assert from 'node:assert/strict';
import type { VectorField } from '../../../../sqlite-sm/search/schema/definition.js';
import {
  appendVector,
  decode,
  vectorRows,
} from '../../../../sqlite-sm/search/vectors/distances.js';
import { QuantizedRows, sampleSize } from '../../../../sqlite-sm/search/vectors/quantized.js';
import { paddedLength } from '../../../../sqlite-sm/simd/kernels.js';
import { seededRandom } from '../../../faults/seeded-random.js';
import { columnOf, fieldOf, matchesOf, metrics, queryOf, range, vectorOf } from './fixture.js';

function quantizedOf(field: VectorField, sample: Buffer[], others: Buffer[]): QuantizedRows {
  const elements = new Float64Array(paddedLength(field.dimensions));
  const rows = vectorRows(field);
  for (const vector of sample) appendVector(rows, vector, decode(field, vector, elements));
  const quantized = QuantizedRows.ofSample(field, rows);
  for (const vector of others)
    quantized.add({ elements, squaredNorm: decode(field, vector, elements) });
  return quantized;
}

/** Each vector passes the filter when the limit is exactly its distance. */
function assertBounds(
  field: VectorField,
  sample: Buffer[],
  others: Buffer[],
  targets: Buffer[],
): void {
  const quantized = quantizedOf(field, sample, others);
  const vectors = [...sample, ...others];
  const column = columnOf(field, vectors);
  for (const target of targets) {
    const query = queryOf(field, target);
    const filter = quantized.filterFor(query);
    const matches = matchesOf(column, query, range(vectors.length));
    assert.equal(matches.length, vectors.length);
    for (const [row, distance] of matches) {
      assert.equal(filter(Uint32Array.of(row), 1, distance), 1, `row ${row} at ${distance}`);
    }
  }
}

describe('The int8 copy of vectors', () => {
  for (const metric of metrics) {
    it(`keeps matches at any scale and offset: ${metric}`, () => {
      const random = seededRandom(1);
      const field = fieldOf('FLOAT64', 19, metric);
      const scales = [0, 1e-320, 1e-162, 1e-151, 1e-149, 1e-20, 1e-9, 1, 1e9, 1e149];
      for (const offset of scales) {
        const near = (scale: number) =>
          vectorOf(field, (at) => offset * (at % 3) + scale * (random() - 0.5));
        const others = [0, ...scales.map((scale) => Math.min(scale, offset * 1e-12))].map(near);
        others.push(
          ...scales.map(near),
          ...scales.map((scale) => vectorOf(field, () => scale * random())),
        );
        assertBounds(field, [near(0), near(offset * 1e-12)], others, others);
      }
    });

    it(`keeps matches when all errors add up: ${metric}`, () => {
      const random = seededRandom(2);
      const field = fieldOf('FLOAT32', 64, metric);
      const signs = range(64).map(() => (random() < 0.5 ? -1 : 1));
      // The first element sets the step to 1, and the others are rounded to 0.
      const rounded = (first: number) =>
        vectorOf(field, (at) => (at === 0 ? first : 0.49 * signs[at]!));
      const aligned = vectorOf(field, (at) => (at === 0 ? 0 : signs[at]!));
      const vectors = [rounded(127), rounded(32_767), aligned];
      assertBounds(field, [vectorOf(field, () => 0)], vectors, vectors);
    });

    it(`keeps matches whose sum of integers is largest: ${metric}`, () => {
      for (const dimensions of [512, 528, 32_768]) {
        const field = fieldOf('FLOAT32', dimensions, metric);
        const vectors = [vectorOf(field, () => 1), vectorOf(field, () => -1)];
        assertBounds(field, [vectorOf(field, () => 0)], vectors, vectors);
      }
    });

    it(`drops most others, even if all share a large element: ${metric}`, () => {
      const random = seededRandom(3);
      const field = fieldOf('FLOAT32', 64, metric);
      for (const shared of [0, 10]) {
        const [target, ...vectors] = range(257).map(() =>
          vectorOf(field, (at) => (at === 5 ? shared : random() - 0.5)),
        );
        const query = queryOf(field, target!);
        const distances = matchesOf(columnOf(field, vectors), query, range(256)).map(
          ([, distance]) => distance,
        );
        const tenth = distances.sort((a, b) => a - b)[9]!;
        const filter = quantizedOf(
          field,
          vectors.slice(0, sampleSize),
          vectors.slice(sampleSize),
        ).filterFor(query);
        const kept = filter(Uint32Array.from(range(256)), 256, tenth);
        assert(kept >= 10 && kept <= sampleSize + 20, `${kept} were kept`);
      }
    });
  }
});
