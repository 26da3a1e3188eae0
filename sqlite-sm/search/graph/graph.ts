// One HNSW graph of at most 4 GiB, as the thread of its replica sees it. Only this thread writes
// vectors and states. Other threads make the links (linker.ts, builder.ts).
//
//   free ─▶ waiting ─▶ linking ─▶ linked ─▶ markedForDeletion ─▶ free
//
// A search compares the query with every node that is not linked yet, so a new vector is found at
// once. A linked node without owners is **dead**: searches pass through it, and it is reused only
// after the links to it have been replaced.

import assert from 'node:assert/strict';
import type { Work } from '../../base/work.js';
import { grown } from '../base/arrays.js';
import type { Bytes } from '../base/bytes.js';
import type { Decoded } from '../vectors/distances.js';
import type { Quantizer } from '../vectors/quantizer.js';
import { Beam } from './beam.js';
import { Estimator, type GraphQuery } from './estimator.js';
import { emptyMemory } from './kernel.js';
import {
  batchMax,
  type GraphShape,
  levelOf,
  Pages,
  pageBits,
  pageNodes,
  type State,
  states,
} from './pages.js';

export interface Near {
  readonly graph: Graph;
  readonly node: number;
  readonly estimate: number;
}

/** The cycle above, and the shortcuts of loading, of linking again, and of unused vectors. */
const nextStates: Record<State, readonly State[]> = {
  [states.free]: [states.waiting, states.linked],
  [states.waiting]: [states.linking, states.waiting, states.free],
  [states.linking]: [states.linked],
  [states.linked]: [states.markedForDeletion, states.waiting],
  [states.markedForDeletion]: [states.free],
};
const stateCount = Object.keys(states).length;
/** Comparing so many bytes takes about half a millisecond. */
export const bytesPerYield = 2 * 1024 * 1024;
/** The cache misses of a node cost as much as comparing so many bytes. */
const missBytes = 512;

/** Estimates are not exact, so a search returns some more nodes than its ef. */
export function keptOf(ef: number): number {
  return ef + 6 + (ef >>> 4);
}

export class Graph {
  /** Among the graphs of its index. */
  readonly position: number;
  readonly pages: Pages;
  readonly estimator: Estimator;
  /** The nodes from here on have never been used. */
  nodeCount = 1;
  deadCount = 0;
  /** It changes when all links are thrown away. */
  generation = 0;
  /** By page: whether a vector was written since the page was saved. */
  readonly changedPages: boolean[] = [];
  /** By state, in all and for each page. */
  readonly #totals = new Array<number>(stateCount).fill(0);
  #counts: Uint16Array = new Uint16Array(0);
  #firstFree = 1;
  #spareBeam: Beam | undefined;

  /** Throws a `RangeError` if the process has no address space left. */
  constructor(position: number, shape: GraphShape) {
    this.position = position;
    this.pages = new Pages(emptyMemory(), shape);
    this.pages.reserve(1);
    this.estimator = new Estimator(this.pages, 0);
  }

  get byteLength(): number {
    return Math.ceil(this.nodeCount / pageNodes) * this.pages.pageBytes + this.#counts.byteLength;
  }

  countOf(state: State): number {
    return this.#totals[state]!;
  }

  /** Adds free nodes up to this count. */
  extend(nodeCount: number): void {
    this.pages.reserve(nodeCount);
    const length = Math.ceil(nodeCount / pageNodes) * stateCount;
    if (length > this.#counts.length) this.#counts = grown(this.#counts, length);
    while (this.nodeCount < nodeCount) this.#count(this.nodeCount++, states.free, 1);
  }

  /** Puts the vector into the lowest free node, which must exist. */
  add(quantizer: Quantizer, vector: Decoded, fingerprint: Bytes): number {
    const { pages } = this;
    const node = this.find(states.free, this.#firstFree);
    assert(node > 0, 'No node is free');
    this.#firstFree = node + 1;
    pages.describe(node, quantizer.quantize(vector, pages.integersOf(node)), fingerprint);
    this.changedPages[node >>> pageBits] = true;
    this.unlink(node);
    return node;
  }

  /** Makes it wait for new links. */
  unlink(node: number): void {
    for (let level = levelOf(node); level >= 0; level--) this.pages.setLinks(node, level, []);
    this.setState(node, states.waiting);
  }

  setState(node: number, state: State): void {
    assert(node < this.nodeCount, 'There is no such node');
    const before = this.pages.stateOf(node);
    assert(nextStates[before].includes(state), 'The node cannot enter this state');
    this.#count(node, before, -1);
    this.#count(node, state, 1);
    this.pages.setState(node, state);
    if (state === states.free && node < this.#firstFree) this.#firstFree = node;
  }

  /** The first node from `from` on that is in this state, or 0. */
  find(state: State, from: number): number {
    if (this.#totals[state] === 0) return 0;
    for (let node = Math.max(1, from); node < this.nodeCount; node++) {
      if (this.#counts[(node >>> pageBits) * stateCount + state] === 0) node |= pageNodes - 1;
      else if (this.pages.stateOf(node) === state) return node;
    }
    return 0;
  }

  /** Visits the nodes in a state. It may miss those that enter the state meanwhile. */
  *each(state: State, visit: (node: number) => void): Work {
    let count = 0;
    for (let node = this.find(state, 1); node > 0; node = this.find(state, node + 1)) {
      visit(node);
      if (++count % pageNodes === 0) yield;
    }
  }

  /** Makes a linked node of the highest level the entry. No job may be running. */
  *chooseEntry(): Work {
    assert(this.countOf(states.linking) === 0, 'Nodes are being linked');
    let [best, bestLevel] = [0, -1];
    yield* this.each(states.linked, (node) => {
      if (levelOf(node) > bestLevel) [best, bestLevel] = [node, levelOf(node)];
    });
    this.pages.replaceEntry(this.pages.entry, best);
  }

  /**
   * Up to `keptOf(ef)` of the linked nodes and as many of the others. A node may be in both
   * lists.
   */
  *nearest(query: GraphQuery, ef: number): Work<Near[]> {
    const beam = this.#spareBeam ?? new Beam(this.pages, this.estimator);
    this.#spareBeam = undefined;
    const found: Near[] = [];
    const collect = (): void => {
      for (let at = 0; at < beam.count; at++) {
        found.push({ graph: this, node: Math.abs(beam.nodes[at]!), estimate: beam.distances[at]! });
      }
    };
    for (let generation = -1; generation !== this.generation;) {
      ({ generation } = this);
      found.length = 0;
      // In this order, a node that is linked meanwhile is not missed.
      if (this.countOf(states.waiting) + this.countOf(states.linking) > 0) {
        yield* this.#scanUnlinked(beam, query, keptOf(ef));
        collect();
      }
      yield* this.#descend(beam, query, ef);
      collect();
    }
    this.#spareBeam = beam;
    return found;
  }

  *#scanUnlinked(beam: Beam, query: GraphQuery, ef: number): Work {
    const { estimator, nodeCount } = this;
    const scannedMax = Math.ceil(bytesPerYield / (this.pages.shape.length + ef));
    const countMax = Math.min(batchMax, scannedMax);
    let scannedCount = 0;
    beam.reset(0);
    beam.enter(0, ef);
    for (const state of [states.waiting, states.linking]) {
      for (let next = 1; next < nodeCount;) {
        let count = 0;
        while (count < countMax && next < nodeCount) {
          const node = this.find(state, next);
          if (node > 0) estimator.batch[count++] = node;
          next = node > 0 ? node + 1 : nodeCount;
        }
        estimator.from(query);
        beam.offerBatch(count);
        scannedCount += count;
        if (scannedCount < scannedMax) continue;
        scannedCount = 0;
        yield;
      }
    }
  }

  *#descend(beam: Beam, query: GraphQuery, ef: number): Work {
    const { estimator, pages } = this;
    const { entry, shape } = pages;
    const stepsMax = Math.ceil(bytesPerYield / (shape.length + missBytes + ef) / shape.linkCount);
    beam.reset(this.nodeCount);
    if (entry === 0) return;
    estimator.from(query);
    for (let level = levelOf(entry); level >= 0; level--) {
      if (level === 0) beam.enter(level, keptOf(ef), ef);
      else beam.enter(level, upperEf(ef));
      if (beam.count === 0) beam.seed(entry);
      while (beam.advance(stepsMax)) {
        yield;
        estimator.from(query);
      }
    }
  }

  #count(node: number, state: State, change: number): void {
    this.#totals[state]! += change;
    this.#counts[(node >>> pageBits) * stateCount + state]! += change;
  }
}

/**
 * The ef above level 0. With one node, as in the paper, a search often ends in the wrong one of
 * some well separated clusters.
 */
function upperEf(ef: number): number {
  return Math.ceil(ef / 16);
}
