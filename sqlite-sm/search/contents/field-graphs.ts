// The graphs of the HNSW fields of one index. A field gets its graph when it has enough vectors.
// The documents that came before are then indexed again.

import type { Task } from '../base/scheduler.js';
import type { GraphIndex } from '../graph/graph-index.js';
import { GraphSlot, graphVectorsMin, type ReplicaGraphs } from '../graph/replica-graphs.js';
import type { IndexDefinition } from '../schema/definition.js';
import { VectorColumn } from '../vectors/column.js';
import type { Decoded } from '../vectors/distances.js';
import type { Segment } from './segment.js';

export class FieldGraphs {
  /** By field. */
  readonly #slots = new Map<number, GraphSlot>();

  constructor(indexId: string, { fields }: IndexDefinition, graphs: ReplicaGraphs) {
    for (const [at, field] of fields.entries()) {
      if (field.type !== 'VECTOR' || field.algorithm !== 'HNSW') continue;
      const { metric, dimensions } = field;
      const { M: linkCount = 16, EF_CONSTRUCTION: buildWidth = 200 } = field.settings;
      const settings = { metric, dimensions, linkCount, buildWidth };
      this.#slots.set(at, new GraphSlot(graphs, `${indexId}-${at}`, settings));
    }
  }

  get byteLength(): number {
    let bytes = 0;
    for (const { index } of this.#slots.values()) bytes += index?.byteLength ?? 0;
    return bytes;
  }

  get(field: number): GraphIndex | undefined {
    return this.#slots.get(field)?.index;
  }

  /** Whether it has vectors of a field that has got or lost a graph since. */
  isOutdated({ vectors }: Segment): boolean {
    for (const [field, { index }] of this.#slots) {
      const column = vectors.get(field);
      if (column && (column instanceof VectorColumn ? undefined : column.index) !== index)
        return true;
    }
    return false;
  }

  *load(): Task {
    for (const slot of this.#slots.values()) yield* slot.load();
  }

  /** Creates the graphs that have become worthwhile. `isComplete`: as in `Indexer`. */
  *grow(segments: readonly Segment[], documentCount: number, isComplete: boolean): Task {
    for (const [field, slot] of this.#slots) {
      if (slot.isOversized) yield* slot.discard();
      const all = slot.index ? [] : segments.map(({ vectors }) => vectors.get(field));
      const columns = all.filter((each) => each instanceof VectorColumn);
      const vectorCount = columns.reduce((sum, { count }) => sum + count, 0);
      // Most of them may belong to removed documents.
      const storedCount = segments.reduce((sum, { documents }) => sum + documents.count, 0);
      if (slot.isWorth(vectorCount * Math.min(1, documentCount / storedCount))) {
        yield* slot.create(() => vectorsOf(columns));
      }
      slot.build(isComplete);
    }
  }

  stop(): void {
    for (const slot of this.#slots.values()) slot.stop();
  }
}

function* vectorsOf(columns: readonly VectorColumn[]): Iterable<Decoded> {
  let count = 0;
  for (const column of columns) {
    for (const vector of column.vectors) {
      if (++count > graphVectorsMin) return;
      yield vector;
    }
  }
}
