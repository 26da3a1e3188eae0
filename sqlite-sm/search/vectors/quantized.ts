// An int8 copy of a column of floats. Reading memory is most of a scan's cost, and this copy is a
// fraction of the size. It gives a lower bound of each distance, which decides only whether the
// exact distance is needed: results are the same as without it.
//
// Let x be a vector and q the query, for COSINE both of length 1. Embeddings often share a large
// component, which would use up the 8 bits, so the copy holds r = x − m, for a center m. Then
//
//   L2:          distance = |r|² + |p|² − 2 r·p   with p = q − m
//   IP, COSINE:  distance = 1 − m·q − r·p         with p = q
//
// Quantizing gives r = r' + e and p = p' + f, where r'·p' is a sum of integers times two steps.
// r·p = r'·p' + e·p' + r·f, and by the Cauchy–Schwarz and triangle inequalities
//
//   r·p ≤ r'·p' + |e| (|p| + |f|) + |r| |f|

import { isIntegerType } from '../../simd/element-types.js';
import { paddedLength } from '../../simd/kernels.js';
import { bytesOf, Rows, wordsOf } from '../../simd/rows.js';
import { theScratch } from '../../simd/scratch.js';
import type { VectorField } from '../schema/definition.js';
import { decode, squaredNormMin, type VectorQuery } from './distances.js';

/** The center is the mean of a column's first vectors. Any other one would be correct too. */
export const sampleSize = 16;

/**
 * Covers rounding, here and in the exact distance, relative to the size of the terms. A sum of
 * 32,768 float64 products is off by less than 4e-12 of their magnitudes.
 */
const rounding = 1e-9;
/** Added to steps and errors. It covers what norms lose when squares underflow. */
const underflow = 1e-150;

/** Shorter vectors and those of integers are small enough as they are. */
export function isWorthQuantizing(field: VectorField): boolean {
  return !isIntegerType(field.elementType) && field.dimensions > 16;
}

/** Keeps those of the first `count` rows that may be within `limit`, and returns their number. */
export type RowFilter = (selected: Uint32Array, count: number, limit: number) => number;

export class QuantizedRows {
  readonly #field: VectorField;
  readonly #center: Float64Array;
  /** Each has the integers of r', their step, |e| and |r|. */
  readonly #rows: Rows;

  private constructor(field: VectorField, center: Float64Array) {
    this.#field = field;
    this.#center = center;
    this.#rows = new Rows(center.length, 3);
  }

  /** Begins with the rows of `sample`. Their error counts as infinite, which saves quantizing. */
  static ofSample(field: VectorField, sample: Rows): QuantizedRows {
    const center = new Float64Array(paddedLength(field.dimensions));
    const elements = new Float64Array(center.length);
    const quantized = new QuantizedRows(field, center);
    const rows = quantized.#rows;
    for (let row = 0; row < sample.count; row++) {
      const weight = scaleOf(field, decode(field, sample.at(row), elements)) / sample.count;
      for (let at = 0; at < center.length; at++) center[at]! += elements[at]! * weight;
      rows.append().set([0, Number.POSITIVE_INFINITY, 0], rows.elementWords);
    }
    return quantized;
  }

  /** Removes its parts from the front of `parts`. */
  static from(field: VectorField, count: number, parts: Uint8Array[]): QuantizedRows {
    const quantized = new QuantizedRows(field, wordsOf(parts.shift()!));
    quantized.#rows.restore(count, parts);
    return quantized;
  }

  get byteLength(): number {
    return this.#center.byteLength + this.#rows.byteLength;
  }

  parts(): Uint8Array[] {
    return [bytesOf(this.#center), ...this.#rows.parts()];
  }

  /** Overwrites `elements`. */
  add(elements: Float64Array, squaredNorm: number): void {
    const center = this.#center;
    const scale = scaleOf(this.#field, squaredNorm);
    for (let at = 0; at < center.length; at++) elements[at] = elements[at]! * scale - center[at]!;
    const row = this.#rows.append();
    const integers = new Int8Array(row.buffer, row.byteOffset, center.length);
    const { step, error, norm } = quantize(elements, integers, 127);
    row.set([step, error, norm], this.#rows.elementWords);
  }

  filterFor(query: VectorQuery): RowFilter {
    const scratch = theScratch();
    const { block, results } = scratch;
    const center = this.#center;
    const rows = this.#rows;
    const { elementWords, rowWords } = rows;
    const isL2 = this.#field.metric === 'L2';

    const scale = scaleOf(this.#field, query.squaredNorm);
    const elements = query.elements.slice();
    for (let at = 0; at < center.length; at++) {
      elements[at] = elements[at]! * scale - (isL2 ? center[at]! : 0);
    }
    const integers = new Int16Array(center.length);
    const operand = wordsOf(integers);
    // The kernel's sum has to fit in an int32.
    const integerMax = Math.min(0x7fff, Math.floor(0x7fffffff / 127 / center.length));
    const p = quantize(elements, integers, integerMax);

    // The part of the distance that all rows share, less the rounding that does not grow with |r|.
    const centerNorm = Math.sqrt(scratch.dot(center, center)) + underflow;
    const shared = isL2
      ? p.norm * p.norm * (1 - rounding)
      : 1 - scratch.dot(center, elements) - rounding * (1 + centerNorm * (p.norm + underflow));
    const perError = p.norm + p.error;
    const perNorm = p.error + rounding * p.norm;

    return (selected, count, limit) => {
      scratch.compare('dot INT8', operand, rows, selected, count);
      let kept = 0;
      for (let at = 0; at < count; at++) {
        const trailer = at * rowWords + elementWords;
        const step = block[trailer]!;
        const error = block[trailer + 1]!;
        const norm = block[trailer + 2]!;
        const dotMax = results[at]! * step * p.step + error * perError + norm * perNorm;
        const distanceMin = isL2
          ? shared + norm * norm * (1 - rounding) - 2 * dotMax
          : shared - dotMax;
        if (distanceMin <= limit) selected[kept++] = selected[at]!;
      }
      return kept;
    };
  }
}

function scaleOf(field: VectorField, squaredNorm: number): number {
  if (field.metric !== 'COSINE') return 1;
  return squaredNorm < squaredNormMin ? 0 : 1 / Math.sqrt(squaredNorm);
}

/** `error` is at least the norm of the difference between `values` and `step` × `integers`. */
function quantize(
  values: Float64Array,
  integers: Int8Array | Int16Array,
  integerMax: number,
): { step: number; error: number; norm: number } {
  let largest = 0;
  for (let at = 0; at < values.length; at++) {
    const magnitude = Math.abs(values[at]!);
    if (magnitude > largest) largest = magnitude;
  }
  const step = largest / integerMax + underflow;
  const perStep = 1 / step;
  let squaredError = 0;
  for (let at = 0; at < values.length; at++) {
    const steps = values[at]! * perStep;
    const integer = Math.floor(steps + 0.5);
    integers[at] = integer;
    squaredError += (steps - integer) * (steps - integer);
  }
  const norm = Math.sqrt(theScratch().dot(values, values));
  return { step, error: Math.sqrt(squaredError) * step + underflow, norm };
}
