// Remembers how small tables grow when they get string keys.
//
// Scripts build records with the same fields again and again, in constructors and by decoding JSON.
// Each record would hash its keys and double its nodes in the same way. So tables that got the same
// keys in the same order share one shape, which has everything of their nodes but the values. A
// shape knows which shape follows if a key is added, and what that addition costs.
//
// A key may be added with the value nil, as the unset options of a job are. A later key can take
// its node, so the shape also says which nodes have a value.
//
// An addition is recorded while the table's own algorithm makes it. No result and no price depends
// on whether it was remembered, so replicas need not remember the same ones.

import type { Value } from './values.js';

/** In so few nodes no chain gets long enough to be indexed, which would change the shared map. */
export const shapedNodesMax = 16;
/** They take about two megabytes. */
const additionsMax = 2048;
/**
 * Tables that are used as dictionaries fill the cache with keys that never come again. So a full
 * cache is emptied, but so rarely that recording stays a small part of the work.
 */
const missesUntilReset = 100 * additionsMax;

/** As the fields of `LuaTable`. Nothing changes them once a shape has them. */
export interface Nodes {
  readonly keys: Value[];
  readonly links: number[];
  readonly lastFree: number;
  readonly nodeOf: Map<Value, number> | undefined;
}

export interface Addition {
  readonly key: string;
  readonly isNil: boolean;
  readonly shape: Shape;
  readonly steps: number;
  readonly bytes: number;
  /** The node of the new key. */
  readonly node: number;
  /** For each node, the node that had its value before, or -1. Undefined if no value moves. */
  readonly sources: readonly number[] | undefined;
}

export class Shape implements Nodes {
  readonly keys: Value[];
  readonly links: number[];
  readonly lastFree: number;
  readonly nodeOf: Map<Value, number> | undefined;
  /** By node. */
  readonly hasValue: readonly boolean[];
  readonly additions = new Map<string, Addition>();
  nilAdditions: Map<string, Addition> | undefined;
  /** Usually the next one too. Comparing its key is faster than hashing a new string. */
  lastAddition: Addition | undefined;

  constructor({ keys, links, lastFree, nodeOf }: Nodes, hasValue: readonly boolean[] = []) {
    this.hasValue = hasValue;
    this.keys = keys;
    this.links = links;
    this.lastFree = lastFree;
    this.nodeOf = nodeOf;
  }
}

type RecordAddition = (shape: Shape, key: string, isNil: boolean) => Addition;

export class Shapes {
  readonly #emptyNodes: (size: number) => Nodes;
  readonly #record: RecordAddition;
  /** By their number of nodes. All other shapes are reached from these. */
  #empty: (Shape | undefined)[] = [];
  #additionCount = 0;
  #missCount = 0;

  constructor(emptyNodes: (size: number) => Nodes, record: RecordAddition) {
    this.#emptyNodes = emptyNodes;
    this.#record = record;
  }

  /** The shape of a new table with so many nodes. */
  empty(size: number): Shape {
    this.#empty[size] ??= new Shape(this.#emptyNodes(size));
    return this.#empty[size];
  }

  /** For a key that the shape lacks. Undefined if the cache is full. */
  addition(shape: Shape, key: string, isNil: boolean): Addition | undefined {
    const { lastAddition } = shape;
    if (lastAddition?.isNil === isNil && lastAddition.key === key) return lastAddition;
    const known = isNil ? shape.nilAdditions : shape.additions;
    const addition = known?.get(key) ?? this.#remember(shape, key, isNil);
    if (addition !== undefined) shape.lastAddition = addition;
    return addition;
  }

  #remember(shape: Shape, key: string, isNil: boolean): Addition | undefined {
    if (this.#additionCount === additionsMax) {
      this.#missCount++;
      if (this.#missCount === missesUntilReset) this.reset();
      return undefined;
    }
    this.#additionCount++;
    // The key may be a view of a long document, which the cache would keep without a copy.
    const addition = this.#record(shape, [...key].join(''), isNil);
    if (isNil) shape.nilAdditions ??= new Map();
    (isNil ? shape.nilAdditions! : shape.additions).set(addition.key, addition);
    return addition;
  }

  /** Tables keep the shapes that they have. */
  reset(): void {
    this.#empty = [];
    this.#additionCount = 0;
    this.#missCount = 0;
  }
}
