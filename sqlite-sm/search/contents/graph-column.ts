// The vectors that the documents of a segment have in a field with a graph. The graph has their
// int8 copies. Exact distances come from the hashes themselves, so that a vector is in memory only
// once. A JSON document would have to be parsed for that, so its vectors are kept here too.

import { finish, type Work } from '../../base/work.js';
import { grown, type PartReader, partOf } from '../base/arrays.js';
import { awaitDocument } from '../base/long-read.js';
import { positionOf } from '../base/positions.js';
import { borrowedBytes, Strings } from '../base/strings.js';
import type { GraphQuery } from '../graph/estimator.js';
import { bytesPerYield } from '../graph/graph.js';
import { fingerprintOf, type GraphIndex, nodeOf } from '../graph/graph-index.js';
import { batchMax, fingerprintBytes } from '../graph/pages.js';
import type { VectorField } from '../schema/definition.js';
import { VectorColumn } from '../vectors/column.js';
import { borrowedVector, type VectorQuery } from '../vectors/distances.js';
import { RowSelection } from '../vectors/row-selection.js';
import type { DocumentTable } from './document-table.js';

/** Documents that the int8 copies do not rule out are collected from so many batches. */
const batchesPerRound = 16;

export interface GraphsByField {
  get(field: number): GraphIndex | undefined;
}

/** A query meets two graphs while one replaces the other, and each has its own quantizer. */
const graphQueries = new WeakMap<VectorQuery, readonly [GraphIndex, GraphQuery]>();

export function graphQueryOf(index: GraphIndex, query: VectorQuery): GraphQuery {
  if (graphQueries.get(query)?.[0] !== index)
    graphQueries.set(query, [index, index.queryOf(query)]);
  return graphQueries.get(query)![1];
}

export class GraphColumn {
  readonly index: GraphIndex;
  readonly #field: VectorField;
  readonly #table: DocumentTable;
  #copies: VectorColumn | undefined;
  /** By row. */
  #documents: Uint16Array = new Uint16Array(0);
  #squaredNorms: Float64Array = new Float64Array(0);
  #fingerprints = new Strings();
  /** In the graph; 0 once the document is removed. They are not saved. */
  #owners: Int32Array = new Int32Array(0);

  constructor(field: VectorField, index: GraphIndex, table: DocumentTable, isJson: boolean) {
    this.#field = field;
    this.index = index;
    this.#table = table;
    this.#copies = isJson ? new VectorColumn(field, false) : undefined;
  }

  /** The inverse of `parts`, for a new column. Its documents have to `claim` their nodes. */
  restore(parts: PartReader, partCount: number): this {
    this.#documents = parts.take(Uint16Array);
    this.#squaredNorms = parts.take(Float64Array);
    this.#fingerprints = Strings.from(parts);
    this.#owners = new Int32Array(this.count);
    this.#copies &&= VectorColumn.from(this.#field, parts.takeMany(partCount - 4));
    return this;
  }

  get count(): number {
    return this.#fingerprints.count;
  }

  /** True for hashes. */
  get hasOneVectorEach(): boolean {
    return this.#copies === undefined;
  }

  /** Without the graph. */
  get byteLength(): number {
    const arrays = [this.#documents, this.#squaredNorms, this.#fingerprints, this.#owners];
    return arrays.reduce((sum, each) => sum + each.byteLength, this.#copies?.byteLength ?? 0);
  }

  /** As in `VectorColumn`. */
  add(document: number, vector: Uint8Array, label: number): void {
    const row = this.count;
    if (row === this.#owners.length) {
      this.#documents = grown(this.#documents, 0);
      this.#squaredNorms = grown(this.#squaredNorms, 0);
      this.#owners = grown(this.#owners, 0);
    }
    const { index } = this;
    const fingerprint = fingerprintOf(vector);
    const decoded = borrowedVector(this.#field, vector);
    this.#documents[row] = document;
    this.#squaredNorms[row] = decoded.squaredNorm;
    this.#fingerprints.add(borrowedBytes(fingerprint), fingerprintBytes);
    this.#owners[row] = index.claim(fingerprint, label) || index.add(fingerprint, label, decoded);
    this.#copies?.add(document, vector);
  }

  /** Returns false if the graph lacks one of its vectors. */
  claim(document: number, label: number): boolean {
    for (let row = this.#firstRowOf(document); this.#isRowOf(row, document); row++) {
      this.#owners[row] = this.index.claim(this.#fingerprints.at(row), label);
      if (this.#owners[row] === 0) return false;
    }
    return true;
  }

  remove(document: number): void {
    for (let row = this.#firstRowOf(document); this.#isRowOf(row, document); row++) {
      if (this.#owners[row]! > 0) this.index.remove(this.#owners[row]!);
      this.#owners[row] = 0;
    }
  }

  /** Exact. Infinite if the document has no vector; it may be if that is beyond `query.limit`. */
  distanceOf(query: VectorQuery, document: number): number {
    let distance = Number.POSITIVE_INFINITY;
    if (this.#copies !== undefined) {
      finish(this.#copies.scan(query, [document], (_, nearest) => (distance = nearest)));
      return distance;
    }
    const row = this.#firstRowOf(document);
    if (row < 0) return distance;
    const compared = query.documents!.compare(this.#table.keys.at(document));
    return query.distanceOf(compared, this.#squaredNorms[row]!);
  }

  /** As in `VectorColumn`, but in no order, and only for documents of the view. */
  *scan(
    query: VectorQuery,
    documents: ArrayLike<number>,
    onMatch: (document: number, distance: number) => void,
  ): Work {
    const selection = new RowSelection(this.#documents.subarray(0, this.count), documents);
    const rows = new Uint32Array(
      Math.min(batchMax, Math.ceil(bytesPerYield / query.elements.length)),
    );
    const { removalCount } = query.documents!;
    const done = new Set<number>();
    for (let count = 1; count > 0;) {
      const bounds: { document: number; bound: number }[] = [];
      for (
        let batch = 0;
        batch < batchesPerRound && bounds.length < batchMax && count > 0;
        batch++
      ) {
        count = selection.fill(rows);
        this.#bound(query, rows, count, (row, bound) => {
          const document = this.#documents[row]!;
          if (this.#table.removedAt[document]! > removalCount) bounds.push({ document, bound });
        });
        yield;
      }
      // The nearest ones lower the limit most.
      bounds.sort((a, b) => (a.bound < b.bound ? -1 : 1));
      for (let at = 0; at < bounds.length; at++) {
        const { document, bound } = bounds[at]!;
        if (bound > query.limit) break;
        if (done.has(document)) continue;
        done.add(document);
        let distance: number | undefined;
        while (distance === undefined) {
          try {
            distance = this.distanceOf(query, document);
          } catch (thrown) {
            const near = bounds.slice(at).filter((each) => each.bound <= query.limit);
            const keys = near.map((each) => this.#table.keys.at(each.document));
            yield* awaitDocument(thrown, keys);
          }
        }
        if (distance <= query.limit && Number.isFinite(distance)) onMatch(document, distance);
        yield;
      }
    }
  }

  /** Frees the space for more. */
  trim(): void {
    this.#documents = this.#documents.slice(0, this.count);
    this.#squaredNorms = this.#squaredNorms.slice(0, this.count);
    this.#owners = this.#owners.slice(0, this.count);
    this.#fingerprints.trim();
  }

  /** After `trim`. */
  parts(): Uint8Array[] {
    const own = [
      partOf(this.#documents),
      partOf(this.#squaredNorms),
      ...this.#fingerprints.parts(),
    ];
    return [...own, ...(this.#copies?.parts() ?? [])];
  }

  /** Calls back for the rows that may be within the limit. */
  #bound(
    query: VectorQuery,
    rows: Uint32Array,
    count: number,
    onNear: (row: number, bound: number) => void,
  ): void {
    const { index } = this;
    const graphQuery = graphQueryOf(index, query);
    for (let start = 0, end = 0; start < count; start = end) {
      // The node of a document that was removed since the view may have another vector by now.
      if (this.#owners[rows[start]!] === 0) {
        onNear(rows[end++]!, Number.NEGATIVE_INFINITY);
        continue;
      }
      const graph = index.graphOf(index.owners.nodeOf(this.#owners[rows[start]!]!));
      const { estimator } = graph;
      for (; end < count; end++) {
        const id = index.owners.nodeOf(this.#owners[rows[end]!]!);
        if (id === 0 || index.graphOf(id) !== graph) break;
        estimator.batch[end - start] = nodeOf(id);
      }
      estimator.bound(graphQuery, end - start);
      for (let at = start; at < end; at++) {
        const bound = estimator.results[at - start]!;
        if (bound <= query.limit) onNear(rows[at]!, bound);
      }
    }
  }

  /** -1 if it has no vector. */
  #firstRowOf(document: number): number {
    return positionOf(this.#documents, document, this.count);
  }

  #isRowOf(row: number, document: number): boolean {
    return row >= 0 && row < this.count && this.#documents[row] === document;
  }
}
