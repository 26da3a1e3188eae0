// Turns vectors into small integers. Reading memory is most of the cost of a search, and these are
// a fraction of the size. They give an estimate and a lower bound of each distance, which decide
// only whether the exact distance is needed.
//
// Let x and y be two vectors, for COSINE of length 1. Embeddings often share a large component,
// which would use up the 8 bits, so a center m is subtracted first. With every metric
//
//   distance = bias(x) + bias(y) − r·p
//
//   L2:          r = √2 (x − m)    bias(x) = |r|² / 2
//   IP, COSINE:  r = x − m         bias(x) = (1 − m·m) / 2 − m·r
//
// and p is to y what r is to x. Quantizing gives r = r' + e and p = p' + f, where r'·p' is a sum of
// integers times two steps. r·p = r'·p' + e·p' + r·f, and by the Cauchy–Schwarz and triangle
// inequalities
//
//   r·p ≤ r'·p' + |e| (|p| + |f|) + |r| |f|

import assert from 'node:assert/strict';
import type { Work } from '../../base/work.js';
import { paddedLength } from '../../simd/kernels.js';
import type { VectorField } from '../schema/definition.js';
import { type Decoded, squaredNormMin } from './distances.js';

export type Metric = VectorField['metric'];

/** What belongs to the integers of a vector. */
export interface Quantized {
  readonly step: number;
  /** A little too low, for the rounding. */
  readonly bias: number;
  /** At least |e|. */
  readonly error: number;
  /** |r|. */
  readonly norm: number;
  /**
   * The bias for estimates. With L2 and COSINE it makes them |r' − p'|² / 2, whose error shrinks
   * with the distance.
   */
  readonly estimateBias: number;
}

/**
 * Covers rounding, here and in the exact distance, relative to the size of the terms. A sum of
 * 65,536 float64 products is off by less than 8e-12 of their magnitudes.
 */
const rounding = 1e-9;
/** Added to steps and errors. It covers what norms lose when squares underflow. */
const underflow = 1e-150;
/** An estimate is rarely off by more than so many standard deviations. */
const deviations = 3;
/** So much longer than the median, a vector is left out of the center. */
const outlier = 8;

/** Adding this and subtracting it again rounds to an integer, faster than `Math.round`. */
const wholeNumbers = 2 ** 52 + 2 ** 51;

let centered = new Float64Array(0);
let rounded = new Int16Array(0);

export class Quantizer {
  readonly metric: Metric;
  /** Padded. */
  readonly center: Float64Array;
  readonly #squaredCenterNorm: number;

  constructor(metric: Metric, center: Float64Array) {
    this.metric = metric;
    this.center = center;
    this.#squaredCenterNorm = center.reduce((sum, element) => sum + element * element, 0);
  }

  /**
   * The center is the mean of some vectors. Any other one would be correct too, but one huge vector
   * would move it so far that all others look alike.
   */
  static *ofSample(
    metric: Metric,
    dimensions: number,
    sample: () => Iterable<Decoded>,
  ): Work<Quantizer> {
    const squaredNorms: number[] = [];
    for (const { squaredNorm } of sample()) yield void squaredNorms.push(squaredNorm);
    const median = squaredNorms.sort((a, b) => a - b)[squaredNorms.length >>> 1] ?? 0;
    const sums = new Float64Array(paddedLength(dimensions));
    let count = 0;
    for (const { elements, squaredNorm } of sample()) {
      yield;
      if (squaredNorm > outlier * outlier * median) continue;
      const scale = scaleOf(metric, squaredNorm);
      for (let at = 0; at < sums.length; at++) sums[at]! += elements[at]! * scale;
      count++;
    }
    return new Quantizer(
      metric,
      sums.map((sum) => sum / Math.max(1, count)),
    );
  }

  /** A stored vector gets 8 bits. A query gets as many as keep a sum of products in an int32. */
  quantize({ elements, squaredNorm }: Decoded, integers: Int8Array | Int16Array): Quantized {
    const { center, metric } = this;
    const { length } = center;
    assert(
      elements.length === length && integers.length === length,
      'The vector has the wrong length',
    );
    if (centered.length < length)
      [centered, rounded] = [new Float64Array(length), new Int16Array(length)];
    const [largest, squares, alongCenter] = subtract(
      elements,
      scaleOf(metric, squaredNorm),
      center,
      centered,
    );
    const integerMax =
      integers instanceof Int8Array ? 127 : Math.min(0x7fff, Math.floor(0x7fffffff / 127 / length));
    const step = largest / integerMax + underflow;
    const [squaredError, squaredIntegers] = round(centered, 1 / step, rounded, length);
    integers.set(rounded.length === length ? rounded : rounded.subarray(0, length));
    const [factor, bias, magnitude] =
      metric === 'L2'
        ? [Math.SQRT2, squares, squares]
        : [
            1,
            (1 - this.#squaredCenterNorm) / 2 - alongCenter,
            1 + this.#squaredCenterNorm + squares,
          ];
    const shift = (factor * factor * (squaredIntegers * step * step - squares)) / 2;
    return {
      step: factor * step,
      bias: bias - rounding * magnitude,
      error: factor * (Math.sqrt(squaredError) * step + underflow),
      norm: factor * Math.sqrt(squares),
      estimateBias: metric === 'IP' ? bias : bias + shift,
    };
  }

  /** How far the distance from a query is likely to be below its estimate, at most. */
  marginOf(query: Quantized, estimate: number, error: number): number {
    const errors = error + query.error;
    const across = this.metric === 'IP' ? query.norm : Math.sqrt(2 * Math.max(0, estimate));
    // Errors point in any direction, so only a small part of them lies along the difference.
    const share = Math.min(1, deviations / Math.sqrt(this.center.length));
    return (
      errors * (share * across + errors / 2) +
      rounding * (Math.abs(query.bias) + query.norm * query.norm)
    );
  }
}

/** No vector is nearer to the query. `product` is r'·p'. */
export function distanceMin(
  query: Quantized,
  product: number,
  bias: number,
  error: number,
  norm: number,
): number {
  return query.bias + bias - (product + error * (query.norm + query.error) + norm * query.error);
}

/**
 * Returns the largest magnitude of the differences, their squares, and their product with `center`.
 */
function subtract(
  elements: Float64Array,
  scale: number,
  center: Float64Array,
  values: Float64Array,
) {
  let largest = 0;
  let squares = 0;
  let alongCenter = 0;
  for (let at = 0; at < center.length; at++) {
    const middle = center[at]!;
    const value = elements[at]! * scale - middle;
    values[at] = value;
    squares += value * value;
    alongCenter += value * middle;
    if (Math.abs(value) > largest) largest = Math.abs(value);
  }
  return [largest, squares, alongCenter] as const;
}

/** Returns the squares of the errors, and those of the integers. */
function round(values: Float64Array, perStep: number, integers: Int16Array, length: number) {
  let squaredError = 0;
  let squaredIntegers = 0;
  for (let at = 0; at < length; at++) {
    const steps = values[at]! * perStep;
    const integer = steps + wholeNumbers - wholeNumbers;
    integers[at] = integer;
    squaredError += (steps - integer) * (steps - integer);
    squaredIntegers += integer * integer;
  }
  return [squaredError, squaredIntegers] as const;
}

function scaleOf(metric: Metric, squaredNorm: number): number {
  if (metric !== 'COSINE') return 1;
  return squaredNorm < squaredNormMin ? 0 : 1 / Math.sqrt(squaredNorm);
}
