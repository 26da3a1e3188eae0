// REDUCE. The standard matrix is that of Redis 8.8: the first rows and columns of a Hadamard
// matrix, divided by the root of the number of columns. It is computed, and only another one is
// stored.

import type { Buffer } from 'node:buffer';
import { bitCount } from '../../base/bit-count.js';
import type { Budget } from '../../base/budget.js';
import type { Work } from '../../base/work.js';
import { bytesOf } from '../../simd/rows.js';
import { matrixEntries, type Shape } from './shape.js';
import { floatsOf } from './vectors.js';

const { fround } = Math;
/** Between two pauses. */
const sliceEntries = 100_000;

function weightOf({ inputDimensions }: Shape): number {
  return fround(1 / Math.sqrt(inputDimensions));
}

function signAt(row: number, column: number): number {
  return 1 - 2 * (bitCount(row & column) & 1);
}

/** The rows of the standard matrix. Each is valid until the next one. */
export function* standardRows(shape: Shape): Generator<Uint8Array, void, void> {
  const entries = new Float32Array(shape.inputDimensions);
  const weight = weightOf(shape);
  for (let row = 0; row < shape.dimensions; row++) {
    for (let column = 0; column < entries.length; column++)
      entries[column] = signAt(row, column) * weight;
    yield bytesOf(entries);
  }
}

export function isStandardMatrix(shape: Shape, matrix: Buffer): boolean {
  let at = 0;
  for (const row of standardRows(shape)) {
    if (matrix.compare(row, 0, row.length, at, at + row.length) !== 0) return false;
    at += row.length;
  }
  return true;
}

export function projectionSteps(shape: Shape, { prices }: Budget): number {
  return matrixEntries(shape) * (0.5 + prices.projectedEntry);
}

/** Both vectors are float32. Each sum is rounded after every column, as in Redis. */
export function* project(
  shape: Shape,
  matrix: Uint8Array | undefined,
  input: Uint8Array,
): Work<Uint8Array> {
  const values = floatsOf(input);
  const sums = new Float32Array(shape.dimensions);
  yield* matrix === undefined
    ? multiplyStandard(sums, weightOf(shape), values)
    : multiplyStored(sums, floatsOf(matrix), values);
  return bytesOf(sums);
}

function* multiplyStandard(sums: Float32Array, weight: number, values: Float32Array): Work {
  const signs = new Int8Array(sums.length).map((_, bits) => signAt(bits, bits));
  const sliceColumns = Math.ceil(sliceEntries / sums.length);
  for (let column = 0; column < values.length; column++) {
    addSigned(sums, signs, column, fround(values[column]! * weight));
    if ((column + 1) % sliceColumns === 0) yield;
  }
}

function addSigned(sums: Float32Array, signs: Int8Array, column: number, term: number): void {
  for (let row = 0; row < sums.length; row++) sums[row]! += signs[row & column]! * term;
}

/** Row by row, because the entries of a column are far apart in memory. */
function* multiplyStored(sums: Float32Array, entries: Float32Array, values: Float32Array): Work {
  const sliceRows = Math.ceil(sliceEntries / values.length);
  for (let row = 0; row < sums.length; row++) {
    sums[row] = dotProduct(entries, row * values.length, values);
    if ((row + 1) % sliceRows === 0) yield;
  }
}

function dotProduct(entries: Float32Array, start: number, values: Float32Array): number {
  let sum = 0;
  for (let at = 0; at < values.length; at++)
    sum = fround(sum + fround(entries[start + at]! * values[at]!));
  return sum;
}

/** Whether a matrix from outside has the right size, and only finite entries. */
export function isSoundMatrix(shape: Shape, matrix: Buffer): boolean {
  if (matrix.length !== 4 * matrixEntries(shape)) return false;
  for (let at = 0; at < matrix.length; at += 4)
    if ((matrix[at + 3]! & 0x7f) === 0x7f && matrix[at + 2]! >= 0x80) return false;
  return true;
}
