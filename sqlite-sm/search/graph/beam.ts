// The search in one level of a graph: it keeps the nearest nodes that it has seen, and follows the
// links of the nearest one whose links it has not followed yet. Malkov and Yashunin, "Efficient and
// robust approximate nearest neighbor search using Hierarchical Navigable Small World graphs".

import assert from 'node:assert/strict';
import { grown } from '../base/arrays.js';
import type { Estimator } from './estimator.js';
import { levelOf, type Pages, states } from './pages.js';

/** Fewer are moved faster by a loop than by a native call. */
const movedAtOnce = 16;

export class Beam {
  /** The first `count`, the nearest first. While it runs, one that it has not left is negative. */
  nodes: Int32Array = new Int32Array(0);
  distances: Float64Array = new Float64Array(0);
  count = 0;
  readonly #pages: Pages;
  readonly #estimator: Estimator;
  /** A bit for each node, and the nodes whose bits are set. */
  #seen: Int32Array = new Int32Array(0);
  #seenNodes: Int32Array = new Int32Array(1024);
  #seenCount = 0;
  #nodeCount = 0;
  #avoidsMarked = false;
  #level = 0;
  #ef = 0;
  #followedMax = 0;
  /** The links of all nodes before this position have been followed. */
  #next = 0;

  constructor(pages: Pages, estimator: Estimator) {
    this.#pages = pages;
    this.#estimator = estimator;
  }

  /** Begins a search among the nodes below `nodeCount`, from the origin of the estimator. */
  reset(nodeCount: number, avoidsMarked = false): void {
    assert(nodeCount <= this.#pages.capacity, 'The search reaches beyond the memory');
    this.#forgetSeen();
    if (32 * this.#seen.length < nodeCount) this.#seen = new Int32Array(1 + (nodeCount >>> 4));
    this.#nodeCount = nodeCount;
    this.#avoidsMarked = avoidsMarked;
    this.count = 0;
  }

  /**
   * Goes on in this level from the nodes that it has, and will keep `ef` nodes. It follows the
   * links of only the first `followedMax`.
   */
  enter(level: number, ef: number, followedMax = ef): void {
    this.#followedMax = followedMax;
    if (this.nodes.length < ef) {
      this.nodes = grown(this.nodes, ef);
      this.distances = grown(this.distances, ef);
    }
    this.#forgetSeen();
    this.#level = level;
    this.#ef = ef;
    this.#next = 0;
    this.count = Math.min(this.count, ef);
    this.#reserveSeen(this.count);
    for (let at = 0; at < this.count; at++) {
      const node = Math.abs(this.nodes[at]!);
      this.nodes[at] = -node;
      this.#see(node);
    }
  }

  /** Adds a node of the level. */
  seed(node: number): void {
    assert(levelOf(node) >= this.#level, 'The node does not have this level');
    this.#reserveSeen(1);
    if (!this.#see(node)) return;
    this.#estimator.batch[0] = node;
    this.offerBatch(1);
  }

  /** Keeps those of the first `count` nodes in the estimator's batch that are near enough. */
  offerBatch(count: number): void {
    const estimator = this.#estimator;
    estimator.estimate(count);
    const { batch, results } = estimator;
    const { nodes, distances } = this;
    const ef = this.#ef;
    for (let index = 0; index < count; index++) {
      const distance = results[index]!;
      let at = this.count;
      if (at < ef) this.count++;
      else if (distance < distances[at - 1]!) at--;
      else continue;
      const end = at;
      while (at >= movedAtOnce && distances[at - movedAtOnce]! > distance) at -= movedAtOnce;
      if (at < end) {
        nodes.copyWithin(at + 1, at, end);
        distances.copyWithin(at + 1, at, end);
      }
      for (; at > 0 && distances[at - 1]! > distance; at--) {
        nodes[at] = nodes[at - 1]!;
        distances[at] = distances[at - 1]!;
      }
      nodes[at] = -batch[index]!;
      distances[at] = distance;
      if (at < this.#next) this.#next = at;
    }
  }

  /** Follows the links of at most so many nodes. Returns false when the level is done. */
  advance(stepsMax: number): boolean {
    const pages = this.#pages;
    const { nodes } = this;
    const { batch } = this.#estimator;
    const listLength = pages.listLength(this.#level);
    for (let steps = 0; steps < stepsMax; steps++) {
      while (this.#next < this.count && nodes[this.#next]! > 0) this.#next++;
      if (this.#next === this.count || this.#next >= this.#followedMax) return false;
      const node = -nodes[this.#next]!;
      nodes[this.#next] = node;
      this.#reserveSeen(listLength);
      const { words } = pages;
      const start = pages.listOf(node, this.#level);
      // The next list is probably this one, and its cache miss overlaps with those of this step.
      if (this.#next + 1 < this.count) {
        batch[0] = words[pages.listOf(Math.abs(nodes[this.#next + 1]!), this.#level)]!;
      }
      let count = 0;
      for (let at = start; at < start + listLength; at++) {
        const link = words[at]!;
        if (link === 0) break;
        if (link >= this.#nodeCount || !this.#see(link)) continue;
        if (!this.#avoidsMarked || pages.stateOf(link) !== states.markedForDeletion)
          batch[count++] = link;
      }
      this.offerBatch(count);
    }
    return true;
  }

  /** Returns false if it has seen the node before. */
  #see(node: number): boolean {
    const bits = this.#seen[node >>> 5]!;
    if ((bits & (1 << node)) !== 0) return false;
    this.#seen[node >>> 5] = bits | (1 << node);
    this.#seenNodes[this.#seenCount++] = node;
    return true;
  }

  #reserveSeen(count: number): void {
    const length = this.#seenCount + count;
    if (length > this.#seenNodes.length) this.#seenNodes = grown(this.#seenNodes, length);
  }

  #forgetSeen(): void {
    for (let at = 0; at < this.#seenCount; at++) this.#seen[this.#seenNodes[at]! >>> 5] = 0;
    this.#seenCount = 0;
  }
}
