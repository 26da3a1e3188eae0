// An int8 copy of a column of floats (quantizer.ts). It rules most vectors out, and results are the
// same as without it.

import { finish } from '../../base/work.js';
import { isIntegerType } from '../../simd/element-types.js';
import { bytesOf, Rows, wordsOf } from '../../simd/rows.js';
import { theScratch } from '../../simd/scratch.js';
import type { VectorField } from '../schema/definition.js';
import { type Decoded, decodedRows } from './distances.js';
import { distanceMin, Quantizer } from './quantizer.js';

/** The center is the mean of so many of a column's first vectors. */
export const sampleSize = 16;

/** Shorter vectors and those of integers are small enough as they are. */
export function isWorthQuantizing(field: VectorField): boolean {
  return !isIntegerType(field.elementType) && field.dimensions > 16;
}

/** Keeps those of the first `count` rows that may be within `limit`, and returns their number. */
export type RowFilter = (selected: Uint32Array, count: number, limit: number) => number;

export class QuantizedRows {
  readonly #quantizer: Quantizer;
  /** Each has the integers, and then the step, the bias, the error and the norm. */
  readonly #rows: Rows;

  private constructor(quantizer: Quantizer) {
    this.#quantizer = quantizer;
    this.#rows = new Rows(quantizer.center.length, 4);
  }

  /** Begins with the rows of `sample`. Their bias is minus infinity, which saves quantizing. */
  static ofSample(field: VectorField, sample: Rows): QuantizedRows {
    const { metric, dimensions } = field;
    const quantizer = finish(
      Quantizer.ofSample(metric, dimensions, () => decodedRows(field, sample)),
    );
    const quantized = new QuantizedRows(quantizer);
    const rows = quantized.#rows;
    for (let row = 0; row < sample.count; row++) {
      rows.append()[rows.elementWords + 1] = Number.NEGATIVE_INFINITY;
    }
    return quantized;
  }

  /** Removes its parts from the front of `parts`. */
  static from(field: VectorField, count: number, parts: Uint8Array[]): QuantizedRows {
    const quantized = new QuantizedRows(new Quantizer(field.metric, wordsOf(parts.shift()!)));
    quantized.#rows.restore(count, parts);
    return quantized;
  }

  get byteLength(): number {
    return this.#quantizer.center.byteLength + this.#rows.byteLength;
  }

  parts(): Uint8Array[] {
    return [bytesOf(this.#quantizer.center), ...this.#rows.parts()];
  }

  add(vector: Decoded): void {
    const row = this.#rows.append();
    const integers = new Int8Array(row.buffer, row.byteOffset, this.#quantizer.center.length);
    const { step, bias, error, norm } = this.#quantizer.quantize(vector, integers);
    row.set([step, bias, error, norm], this.#rows.elementWords);
  }

  filterFor(query: Decoded): RowFilter {
    const scratch = theScratch();
    const { block, results } = scratch;
    const rows = this.#rows;
    const { elementWords, rowWords } = rows;
    const integers = new Int16Array(this.#quantizer.center.length);
    const operand = wordsOf(integers);
    const quantized = this.#quantizer.quantize(query, integers);

    return (selected, count, limit) => {
      scratch.compare('dot INT8', operand, rows, selected, count);
      let kept = 0;
      for (let at = 0; at < count; at++) {
        const end = at * rowWords + elementWords;
        const product = results[at]! * block[end]! * quantized.step;
        const least = distanceMin(
          quantized,
          product,
          block[end + 1]!,
          block[end + 2]!,
          block[end + 3]!,
        );
        if (least <= limit) selected[kept++] = selected[at]!;
      }
      return kept;
    };
  }
}
