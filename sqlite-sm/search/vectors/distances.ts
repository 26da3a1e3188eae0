// Exact distances. They are computed in float64, or in integers without any rounding.

import assert from 'node:assert/strict';
import { elementTypes, isIntegerType, vectorBytes, viewOf } from '../../simd/element-types.js';
import { type KernelName, paddedLength } from '../../simd/kernels.js';
import { bytesOf, Rows, wordsOf } from '../../simd/rows.js';
import { theScratch } from '../../simd/scratch.js';
import { shortLived } from '../base/arrays.js';
import type { Bytes } from '../base/bytes.js';
import { SearchError } from '../base/errors.js';
import type { VectorField } from '../schema/definition.js';
import { vectorOfBytes } from './elements.js';

/** Below it, squares underflow. For COSINE such a vector is zero, and at distance 1 from all. */
export const squaredNormMin = 1e-300;

/** A vector in float64, padded. */
export interface Decoded {
  readonly elements: Float64Array;
  readonly squaredNorm: number;
}

/** Fills `elements`, which has the padded length, and returns their squared norm. */
export function decode(
  field: VectorField,
  vector: ArrayBufferView,
  elements: Float64Array,
): number {
  const { size, read } = elementTypes[field.elementType];
  const { dimensions } = field;
  assert(elements.length === paddedLength(dimensions), 'The vector length is not padded');
  const view = viewOf(vector);
  for (let at = 0; at < dimensions; at++) elements[at] = read(view, at * size);
  elements.fill(0, dimensions);
  return theScratch().dot(elements, elements);
}

/** Each row has the elements as the client sent them, and their squared norm. */
export function vectorRows(field: VectorField): Rows {
  return new Rows(paddedLength(field.dimensions) * elementTypes[field.elementType].size, 1);
}

export function appendVector(rows: Rows, vector: Uint8Array, squaredNorm: number): void {
  const row = rows.append();
  bytesOf(row).set(vector);
  row[rows.elementWords] = squaredNorm;
}

let decoded = new Float64Array(0);

/** It is valid until the next call. */
export function borrowedVector(field: VectorField, vector: ArrayBufferView): Decoded {
  const length = paddedLength(field.dimensions);
  if (decoded.length < length) decoded = new Float64Array(length);
  const elements = decoded.subarray(0, length);
  return { elements, squaredNorm: decode(field, vector, elements) };
}

/** Each is valid until the next one is taken. */
export function* decodedRows(field: VectorField, rows: Rows): Iterable<Decoded> {
  for (let row = 0; row < rows.count; row++) yield borrowedVector(field, rows.at(row));
}

/** The documents of a view, as a query needs them whose vectors are not in the index. */
export interface GraphDocuments {
  /** As in `ContentsView`. */
  readonly removalCount: number;
  /** `VectorQuery.compare` with the vector that a hash has in the view. May throw `ColdRead`. */
  compare(key: Bytes): number;
}

export class VectorQuery {
  /** Scans leave out documents that are farther away. */
  limit = Number.POSITIVE_INFINITY;
  /** Padded. */
  readonly elements: Float64Array;
  readonly squaredNorm: number;
  /** For columns that are in a graph. */
  documents: GraphDocuments | undefined;
  readonly #field: VectorField;
  readonly #kernel: KernelName;
  readonly #operand: Float64Array;
  readonly #distanceOf: Formula;

  constructor(field: VectorField, bytes: Bytes) {
    if (bytes.length !== vectorBytes(field)) {
      throw new SearchError(
        `Error parsing vector similarity query: query vector blob size (${bytes.length}) ` +
          `does not match index's expected size (${vectorBytes(field)}).`,
      );
    }
    this.#field = field;
    this.elements = shortLived(Float64Array, paddedLength(field.dimensions));
    this.squaredNorm = decode(field, vectorOfBytes(field, bytes), this.elements);
    const { elementType: type, metric } = field;
    this.#operand = isIntegerType(type) ? wordsOf(new Int16Array(this.elements)) : this.elements;
    // With floats, the formula for L2 would lose the distance of near vectors to cancellation.
    const isDirect = metric === 'L2' && !isIntegerType(type);
    this.#kernel = isDirect ? `L2 ${type}` : `dot ${type}`;
    this.#distanceOf = isDirect ? unchanged : formulas[metric];
  }

  /** What `distanceOf` needs of the vector in a hash. NaN if it is no vector. */
  compare(vector: Uint8Array | undefined): number {
    const field = this.#field;
    if (vector?.length !== vectorBytes(field)) return Number.NaN;
    const elementBytes = this.elements.length * elementTypes[field.elementType].size;
    return theScratch().compareOne(this.#kernel, this.#operand, vector, elementBytes);
  }

  distanceOf(compared: number, squaredNorm: number): number {
    return this.#distanceOf(compared, squaredNorm, this.squaredNorm);
  }

  /** Puts the distances of the first `count` rows that `selected` names into `distances`. */
  measure(rows: Rows, selected: Uint32Array, count: number, distances: number[]): void {
    const scratch = theScratch();
    scratch.compare(this.#kernel, this.#operand, rows, selected, count);
    const { block, results } = scratch;
    for (let at = 0; at < count; at++) {
      const squaredNorm = block[at * rows.rowWords + rows.elementWords]!;
      distances[at] = this.#distanceOf(results[at]!, squaredNorm, this.squaredNorm);
    }
  }
}

/** The distance of x and y, given x·y, x·x and y·y. */
type Formula = (xy: number, xx: number, yy: number) => number;

const unchanged: Formula = (distance) => distance;

const formulas: Record<VectorField['metric'], Formula> = {
  L2: (xy, xx, yy) => xx + yy - 2 * xy,
  IP: (xy) => 1 - xy,
  COSINE(xy, xx, yy) {
    if (xx < squaredNormMin || yy < squaredNormMin) return 1;
    // In this form nothing overflows, and the distance of a vector from itself is exactly 0.
    return 1 - Math.sign(xy) * Math.sqrt(Math.min(1, (xy / xx) * (xy / yy)));
  },
};
