// The vectors that the documents of a segment have in one field.

import type { Work } from '../../base/work.js';
import { paddedLength } from '../../simd/kernels.js';
import { bytesOf, type Rows } from '../../simd/rows.js';
import { rowsPerBlock } from '../../simd/scratch.js';
import type { VectorField } from '../schema/definition.js';
import { appendVector, decode, type VectorQuery, vectorRows } from './distances.js';
import { isWorthQuantizing, QuantizedRows, type RowFilter, sampleSize } from './quantized.js';

export { VectorQuery } from './distances.js';

/** For fewer, quantizing the query costs more than it saves. */
const filteredDocumentsMin = 16;

const noOwners = new Uint16Array(0);
/** For `add`, which would otherwise allocate more than it stores. */
let decoded = new Float64Array(0);

export class VectorColumn {
  readonly #field: VectorField;
  readonly #rows: Rows;
  /** The document of each row. */
  #owners: Uint16Array = noOwners;
  #quantized: QuantizedRows | undefined;

  constructor(field: VectorField) {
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

  /** The memory that it holds outside V8's heap. */
  get byteLength(): number {
    return this.#owners.byteLength + this.#rows.byteLength + (this.#quantized?.byteLength ?? 0);
  }

  /** `document` never decreases, and is at most 65,535. It may have several vectors. */
  add(document: number, vector: Uint8Array): void {
    const field = this.#field;
    const row = this.#rows.count;
    if (row === this.#owners.length) {
      const larger = new Uint16Array(Math.max(4, 2 * row));
      larger.set(this.#owners);
      this.#owners = larger;
    }
    this.#owners[row] = document;

    const length = paddedLength(field.dimensions);
    if (decoded.length < length) decoded = new Float64Array(length);
    const elements = decoded.subarray(0, length);
    const squaredNorm = decode(field, vector, elements);
    appendVector(this.#rows, vector, squaredNorm);
    this.#quantized?.add(elements, squaredNorm);
    if (this.#rows.count === sampleSize && isWorthQuantizing(field)) {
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
    const selection = new Selection(owners, documents);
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

/** Walks through the rows of some documents. */
class Selection {
  readonly #owners: Uint16Array;
  readonly #documents: ArrayLike<number>;
  #row = 0;
  #inDocuments = 0;

  constructor(owners: Uint16Array, documents: ArrayLike<number>) {
    this.#owners = owners;
    this.#documents = documents;
  }

  /** Puts the next rows into `selected`, and returns their number. */
  fill(selected: Uint32Array): number {
    const owners = this.#owners;
    const documents = this.#documents;
    let row = this.#row;
    let at = this.#inDocuments;
    let count = 0;
    while (count < selected.length && row < owners.length && at < documents.length) {
      const document = documents[at]!;
      const owner = owners[row]!;
      if (owner === document) selected[count++] = row++;
      else if (owner > document) at++;
      else row = firstRowFrom(owners, row, document);
    }
    this.#row = row;
    this.#inDocuments = at;
    return count;
  }
}

/** The first row after `before` whose owner is at least `document`, by exponential search. */
function firstRowFrom(owners: Uint16Array, before: number, document: number): number {
  const isBefore = (row: number): boolean => row < owners.length && owners[row]! < document;
  let step = 1;
  for (; isBefore(before + step); step *= 2) before += step;
  for (step >>= 1; step > 0; step >>= 1) if (isBefore(before + step)) before += step;
  return before + 1;
}
