// The vectors that the documents of a segment have in one field.

import assert from 'node:assert/strict';
import type { Work } from '../../base/work.js';
import { vectorBytes } from '../../simd/element-types.js';
import { bytesOf, type Rows } from '../../simd/rows.js';
import { rowsPerBlock } from '../../simd/scratch.js';
import type { VectorField } from '../schema/definition.js';
import {
  appendVector,
  borrowedVector,
  type Decoded,
  decodedRows,
  type VectorQuery,
  vectorRows,
} from './distances.js';
import { isWorthQuantizing, QuantizedRows, type RowFilter, sampleSize } from './quantized.js';
import { RowSelection } from './row-selection.js';

/** For fewer, quantizing the query costs more than it saves. */
const filteredDocumentsMin = 16;

const noOwners = new Uint16Array(0);

export class VectorColumn {
  readonly #field: VectorField;
  readonly #quantizes: boolean;
  readonly #rows: Rows;
  /** The document of each row. */
  #owners: Uint16Array = noOwners;
  #quantized: QuantizedRows | undefined;

  constructor(field: VectorField, quantizes = isWorthQuantizing(field)) {
    this.#quantizes = quantizes;
    this.#field = field;
    this.#rows = vectorRows(field);
  }

  /** The inverse of `parts`. It uses their memory, which must be aligned to 8 bytes. */
  static from(field: VectorField, parts: readonly Uint8Array[]): VectorColumn {
    const column = new VectorColumn(field);
    const rest = [...parts];
    const owners = rest.shift()!;
    const count = owners.length / 2;
    column.#owners = new Uint16Array(owners.buffer, owners.byteOffset, count);
    column.#rows.restore(count, rest);
    if (rest.length > 0) column.#quantized = QuantizedRows.from(field, count, rest);
    return column;
  }

  get count(): number {
    return this.#rows.count;
  }

  /** Each is valid until the next one is taken. */
  get vectors(): Iterable<Decoded> {
    return decodedRows(this.#field, this.#rows);
  }

  /** The memory that it holds outside V8's heap. */
  get byteLength(): number {
    return this.#owners.byteLength + this.#rows.byteLength + (this.#quantized?.byteLength ?? 0);
  }

  /** `document` never decreases, and is at most 65,535. It may have several vectors. */
  add(document: number, vector: Uint8Array): void {
    const field = this.#field;
    const row = this.#rows.count;
    const last = row === 0 ? 0 : this.#owners[row - 1]!;
    assert(document >= last && document <= 0xffff, 'The document is out of order or range');
    assert(vector.length === vectorBytes(field), 'The vector has the wrong length');
    if (row === this.#owners.length) {
      const larger = new Uint16Array(Math.max(4, 2 * row));
      larger.set(this.#owners);
      this.#owners = larger;
    }
    this.#owners[row] = document;

    const decoded = borrowedVector(field, vector);
    appendVector(this.#rows, vector, decoded.squaredNorm);
    this.#quantized?.add(decoded);
    if (this.#rows.count === sampleSize && this.#quantizes) {
      this.#quantized = QuantizedRows.ofSample(field, this.#rows);
    }
  }

  /**
   * Calls back once for each of the ascending `documents` whose nearest vector is within
   * `query.limit`, which the callback may lower. Vectors that are added meanwhile are left out.
   */
  *scan(
    query: VectorQuery,
    documents: ArrayLike<number>,
    onMatch: (document: number, distance: number) => void,
  ): Work {
    const rows = this.#rows;
    if (rows.count === 0) return;
    const owners = this.#owners.subarray(0, rows.count);
    const quantized = documents.length >= filteredDocumentsMin ? this.#quantized : undefined;
    const selection = new RowSelection(owners, documents);
    const selected = new Uint32Array(Math.min(rowsPerBlock(rows), rows.count));
    const distances: number[] = [];
    let filter: RowFilter | undefined;
    // A document's rows may lie in several blocks, so it is reported when the next one begins.
    let document = -1;
    let nearest = 0;

    for (let count = selection.fill(selected); count > 0; count = selection.fill(selected)) {
      if (quantized !== undefined && query.limit < Number.POSITIVE_INFINITY) {
        filter ??= quantized.filterFor(query);
        count = filter(selected, count, query.limit);
      }
      if (count > 0) query.measure(rows, selected, count, distances);
      for (let at = 0; at < count; at++) {
        const owner = owners[selected[at]!]!;
        if (owner === document) {
          nearest = Math.min(nearest, distances[at]!);
          continue;
        }
        if (document >= 0 && nearest <= query.limit) onMatch(document, nearest);
        document = owner;
        nearest = distances[at]!;
      }
      yield;
    }
    if (document >= 0 && nearest <= query.limit) onMatch(document, nearest);
  }

  /** For saving. They share its memory. */
  parts(): Uint8Array[] {
    const owners = bytesOf(this.#owners.subarray(0, this.#rows.count));
    return [owners, ...this.#rows.parts(), ...(this.#quantized?.parts() ?? [])];
  }
}
