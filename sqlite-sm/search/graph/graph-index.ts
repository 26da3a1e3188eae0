// The vectors of a field or of a vector set, in as many graphs as their memory needs.
//
// Its user adds vectors with labels of its choice, and gets labels from a search. A node is found
// by the **fingerprint** of its vector. So equal vectors share a node, a document whose other
// fields change keeps its node, and a saved graph fits whatever state the replica has after a
// start.

import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { shortLived } from '../base/arrays.js';
import type { Bytes } from '../base/bytes.js';
import { KeyTable } from '../base/key-table.js';
import type { Decoded } from '../vectors/distances.js';
import type { Quantizer } from '../vectors/quantizer.js';
import type { GraphQuery } from './estimator.js';
import { Graph, type Near } from './graph.js';
import { Owners } from './owners.js';
import { fingerprintBytes, type GraphShape, levelOf, nodeBits, states } from './pages.js';

export interface GraphIndexOptions {
  readonly shape: GraphShape;
  readonly quantizer: Quantizer;
  readonly seed: number;
  /** Of one graph. Tests make it small. */
  readonly nodesMax?: number | undefined;
}

export function fingerprintOf(vector: Uint8Array): Bytes {
  return hash('sha1', vector, 'binary').slice(0, fingerprintBytes);
}

/** Identifies a node among those of all graphs. */
export function idOf({ position }: Graph, node: number): number {
  return (position << nodeBits) | node;
}

export function nodeOf(id: number): number {
  return id & (2 ** nodeBits - 1);
}

export class GraphIndex {
  readonly quantizer: Quantizer;
  readonly shape: GraphShape;
  readonly graphs: Graph[] = [];
  /** Its nodes are ids. */
  readonly owners = new Owners();
  /** Called when a node is added or has lost its last owner. */
  onChange = (): void => {};
  readonly #nodesMax: number;
  readonly #ids: KeyTable;

  /** Throws a `RangeError` as `Graph` does. */
  constructor({ shape, quantizer, seed, nodesMax = Number.POSITIVE_INFINITY }: GraphIndexOptions) {
    this.shape = shape;
    this.quantizer = quantizer;
    this.#nodesMax = Math.min(nodesMax, this.addGraph().pages.capacityMax);
    this.#ids = new KeyTable(seed, (id, bytes) => {
      const { pages } = this.graphOf(id);
      const start = pages.fingerprintAt(nodeOf(id));
      for (let at = 0; at < fingerprintBytes; at++) {
        if (pages.bytes[start + at] !== bytes[at]) return false;
      }
      return true;
    });
  }

  get byteLength(): number {
    const own = this.owners.byteLength + this.#ids.byteLength;
    return this.graphs.reduce((sum, graph) => sum + graph.byteLength, own);
  }

  /** Those that a search may meet. */
  get nodeCount(): number {
    return this.graphs.reduce(
      (sum, each) => sum + each.nodeCount - 1 - each.countOf(states.free),
      0,
    );
  }

  get unlinkedCount(): number {
    const countIn = (graph: Graph) => graph.countOf(states.waiting) + graph.countOf(states.linking);
    return this.graphs.reduce((sum, graph) => sum + countIn(graph), 0);
  }

  graphOf(id: number): Graph {
    return this.graphs[id >>> nodeBits]!;
  }

  addGraph(): Graph {
    this.graphs.push(new Graph(this.graphs.length, this.shape));
    return this.graphs.at(-1)!;
  }

  /** Returns the new owner, or 0 if no node has this vector. */
  claim(fingerprint: Bytes, label: number): number {
    const id = this.#ids.get(fingerprint);
    if (id === undefined) return 0;
    if (this.isDead(id)) this.graphOf(id).deadCount--;
    return this.owners.add(id, label);
  }

  /** As `claim`, for a vector that no node has. */
  add(fingerprint: Bytes, label: number, vector: Decoded): number {
    const hasSpace = (each: Graph) =>
      each.countOf(states.free) > 0 || each.nodeCount < this.#nodesMax;
    const graph = this.graphs.find(hasSpace) ?? this.addGraph();
    if (graph.countOf(states.free) === 0) graph.extend(graph.nodeCount + 1);
    const id = idOf(graph, graph.add(this.quantizer, vector, fingerprint));
    const other = this.#ids.set(fingerprint, id);
    assert(other === undefined, 'Another node has this vector');
    this.onChange();
    return this.owners.add(id, label);
  }

  remove(owner: number): void {
    const id = this.owners.nodeOf(owner);
    this.owners.remove(owner);
    if (!this.isDead(id)) return;
    this.graphOf(id).deadCount++;
    this.onChange();
  }

  hasOwners(graph: Graph, node: number): boolean {
    return this.owners.firstOf(idOf(graph, node)) > 0;
  }

  isDead(id: number): boolean {
    const isLinked = this.graphOf(id).pages.stateOf(nodeOf(id)) === states.linked;
    return isLinked && this.owners.firstOf(id) === 0;
  }

  /** Makes a loaded node known by its fingerprint. Returns false if another one has the same. */
  register(graph: Graph, node: number): boolean {
    const fingerprint = fingerprintIn(graph, node);
    const other = this.#ids.set(fingerprint, idOf(graph, node));
    if (other !== undefined) this.#ids.set(fingerprint, other);
    return other === undefined;
  }

  /** From now on the node gets no owners. */
  unregister(graph: Graph, node: number): void {
    assert(!this.hasOwners(graph, node), 'The node still has owners');
    this.#ids.delete(fingerprintIn(graph, node));
  }

  queryOf(vector: Decoded): GraphQuery {
    const integers = shortLived(Int16Array, this.shape.length);
    const { step, bias, error, norm, estimateBias } = this.quantizer.quantize(vector, integers);
    return { step, bias, error, norm, estimateBias, integers };
  }

  /**
   * A label of each of the first nodes that has one. Each step is taken for all of them, so that
   * their cache misses overlap.
   */
  firstLabelsOf(found: readonly Near[], countMax: number): Uint32Array {
    const { owners } = this;
    const labels = new Uint32Array(Math.min(countMax, found.length));
    let count = 0;
    for (let at = 0; at < labels.length; at++) {
      const { graph, node } = found[at]!;
      labels[count] = graph.pages.errorOf(node) > 0 ? owners.firstOf(idOf(graph, node)) : 0;
      if (labels[count] !== 0) count++;
    }
    for (let at = 0; at < count; at++) labels[at] = owners.labelOf(labels[at]!);
    return count === labels.length ? labels : labels.slice(0, count);
  }

  /** Undefined if there are more than `countMax`. */
  labelsOf(id: number, countMax: number): number[] | undefined {
    const { owners } = this;
    const labels: number[] = [];
    for (let owner = owners.firstOf(id); owner > 0; owner = owners.next(owner)) {
      if (labels.push(owners.labelOf(owner)) > countMax) return undefined;
    }
    return labels;
  }

  /** For each level from 0 on: a label of each neighbour. Undefined if the vector is not linked. */
  neighboursOf(fingerprint: Bytes): number[][] | undefined {
    const id = this.#ids.get(fingerprint);
    if (id === undefined) return undefined;
    const [graph, node] = [this.graphOf(id), nodeOf(id)];
    if (graph.pages.stateOf(node) !== states.linked) return undefined;
    return Array.from({ length: levelOf(node) + 1 }, (_, level) =>
      graph.pages
        .linksOf(node, level, graph.nodeCount)
        .map((link) => this.owners.firstOf(idOf(graph, link)))
        .flatMap((owner) => (owner > 0 ? [this.owners.labelOf(owner)] : [])),
    );
  }
}

function fingerprintIn({ pages }: Graph, node: number): Bytes {
  const start = pages.fingerprintAt(node);
  // `toString` with offsets fails beyond 2 GiB in some versions of Node.js.
  return pages.bytes.subarray(start, start + fingerprintBytes).toString('latin1');
}
