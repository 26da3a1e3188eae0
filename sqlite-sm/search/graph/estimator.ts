// Estimates the distances from one vector to some nodes, in the workspace of one thread.

import assert from 'node:assert/strict';
import { distanceMin, type Quantized } from '../vectors/quantizer.js';
import { rowsAtOnce } from './kernel.js';
import { batchMax, type Pages } from './pages.js';

export interface GraphQuery extends Quantized {
  readonly integers: Int16Array;
}

export class Estimator {
  /** The caller puts nodes here. A call overwrites nothing but `results`. */
  readonly batch = new Int32Array(batchMax);
  readonly results = new Float64Array(batchMax);
  readonly #pages: Pages;
  readonly #operandAt: number;
  readonly #rowsAt: number;
  readonly #dotsAt: number;
  /** What is in the operand. */
  #origin: GraphQuery | number | undefined;
  #step = 0;
  #bias = 0;

  constructor(pages: Pages, workspace: number) {
    this.#pages = pages;
    this.#operandAt = pages.workspaceAt(workspace);
    this.#rowsAt = this.#operandAt + 2 * pages.shape.length;
    this.#dotsAt = this.#rowsAt + 4 * batchMax;
  }

  /** Distances are from this query or node, until the next call. */
  from(origin: GraphQuery | number): void {
    if (origin === this.#origin) return;
    const pages = this.#pages;
    const { length } = pages.shape;
    this.#origin = origin;
    if (typeof origin === 'number') {
      const row = pages.rowAt(origin);
      pages.kernels.widen(this.#operandAt, row | 0, length);
      this.#step = pages.floats[row >>> 3]!;
      this.#bias = pages.floats[(row >>> 3) + 1]!;
    } else {
      assert(origin.integers.length === length, 'The query has the wrong length');
      new Int16Array(pages.bytes.buffer, this.#operandAt, length).set(origin.integers);
      this.#step = origin.step;
      this.#bias = origin.estimateBias;
    }
  }

  /** For the first `count` nodes of `batch`. */
  estimate(count: number): void {
    if (count === 0) return;
    this.#multiply(count);
    const { words, floats } = this.#pages;
    const { results } = this;
    const [rows, dots] = [this.#rowsAt >>> 2, this.#dotsAt >>> 3];
    for (let at = 0; at < count; at++) {
      const row = words[rows + at]! >>> 3;
      results[at] = this.#bias + floats[row + 1]! - floats[dots + at]! * floats[row]! * this.#step;
    }
  }

  /** As `estimate`, but with lower bounds of the exact distances. */
  bound(query: GraphQuery, count: number): void {
    if (count === 0) return;
    this.from(query);
    this.#multiply(count);
    const pages = this.#pages;
    const { words, floats } = pages;
    const [rows, dots] = [this.#rowsAt >>> 2, this.#dotsAt >>> 3];
    for (let at = 0; at < count; at++) {
      const product = floats[dots + at]! * floats[words[rows + at]! >>> 3]! * query.step;
      const facts = pages.factsOf(this.batch[at]!);
      this.results[at] = distanceMin(
        query,
        product,
        floats[facts]!,
        floats[facts + 1]!,
        floats[facts + 2]!,
      );
    }
  }

  #multiply(count: number): void {
    // More would overwrite the workspace of another thread.
    if (count > batchMax) assert.fail('The batch is too large');
    const pages = this.#pages;
    const { words } = pages;
    const rows = this.#rowsAt >>> 2;
    for (let at = 0; at < count; at++) words[rows + at] = pages.rowAt(this.batch[at]!);
    let padded = count;
    for (; padded % rowsAtOnce !== 0; padded++) words[rows + padded] = words[rows]!;
    pages.kernels.dots(this.#operandAt, this.#rowsAt, this.#dotsAt, padded, pages.shape.length);
  }
}
