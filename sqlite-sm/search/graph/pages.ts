// The memory of one graph, which all threads share.
//
//   memory   │ entry node │ a workspace for each thread │ page 0 │ page 1 │ …
//   page     │ 256 rows │ 256 facts │ 256 lists of level 0 │ lists of upper levels │ 256 states │
//   row      │ f64 step │ f64 bias of estimates │ int8 … │
//   facts    │ f64 bias │ f64 error │ f64 norm │ fingerprint │
//   list     │ i32 node … │, ended by a 0 unless it is full
//
// A node is its position, and there is no node 0. Threads change lists without locks, so a list may
// lose or repeat a link. **A link is only a hint**: whatever it says, a search stays in bounds.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { paddedLength } from '../../simd/kernels.js';
import type { Bytes } from '../base/bytes.js';
import type { Quantized } from '../vectors/quantizer.js';
import { type GraphMemory, type Kernels, kernelsOn, rowHeadBytes } from './kernel.js';

export interface GraphShape {
  /** Of a padded vector. */
  readonly length: number;
  /** M: the links of a node in each upper level. Level 0 has twice as many. */
  readonly linkCount: number;
  /** EF_CONSTRUCTION. */
  readonly buildWidth: number;
}

/** `markedForDeletion`: it has no owners, and the links to it are being replaced. */
export const states = { free: 0, waiting: 1, linking: 2, linked: 3, markedForDeletion: 4 } as const;
export type State = (typeof states)[keyof typeof states];

export const pageBits = 8;
export const pageNodes = 2 ** pageBits;
export const nodeBits = 24;
export const fingerprintBytes = 8;
/** The thread of the replica has the first workspace, and those that build have the others. */
export const workspaceCount = 65;
/** So many nodes are compared with one call. */
export const batchMax = 256;

const factWords = 4;
const levelMax = nodeBits / 4;
const levelOneLists = pageNodes / 16;
const growthBytes = 65_536;

/**
 * One in 16 nodes of a level is also in the next. A hash of their positions chooses it, so the
 * lists of all levels have fixed places, and a link to a node that is reused still leads to such a
 * list.
 */
export function levelOf(node: number): number {
  let level = 0;
  for (let rest = node; level < levelMax; rest >>>= 4, level++) {
    const hash = Math.imul((rest >>> 4) + 1 + (level << nodeBits), 0x9e3779b1);
    if ((rest & 15) !== Math.imul(hash ^ (hash >>> 15), 0x85ebca6b) >>> 28) break;
  }
  return level;
}

export class Pages {
  readonly memory: GraphMemory;
  readonly shape: GraphShape;
  readonly kernels: Kernels;
  /** Growing replaces these views. The old ones stay valid, but are shorter. */
  bytes!: Buffer;
  words!: Int32Array;
  floats!: Float64Array;
  /** The nodes below this are in the views. */
  capacity = 0;
  /** Where the lists of a page begin and end. What is before them changes only with a vector. */
  readonly listsAt: number;
  readonly listsEnd: number;
  readonly pageBytes: number;
  readonly #rowBytes: number;
  readonly #factsAt: number;
  readonly #workspaceBytes: number;
  readonly #pagesAt: number;

  constructor(memory: GraphMemory, shape: GraphShape) {
    assert(shape.length === paddedLength(shape.length), 'The vector length is not padded');
    assert(2 * shape.linkCount <= batchMax, 'A list of links does not fit into a batch');
    this.memory = memory;
    this.shape = shape;
    this.#rowBytes = rowHeadBytes + shape.length;
    this.#factsAt = pageNodes * this.#rowBytes;
    this.listsAt = this.#factsAt + pageNodes * 8 * factWords;
    const listCount = 2 * pageNodes + levelOneLists + levelMax - 1;
    this.listsEnd = this.listsAt + aligned(4 * shape.linkCount * listCount);
    this.pageBytes = this.listsEnd + pageNodes;
    this.#workspaceBytes = aligned(2 * shape.length + 12 * batchMax);
    this.#pagesAt = 64 + workspaceCount * this.#workspaceBytes;
    this.kernels = kernelsOn(memory);
    // This also makes a thread see what another one has added.
    memory.grow(0);
    this.#look();
  }

  /** What fits into 4 GiB. */
  get capacityMax(): number {
    const pageCount = Math.floor((2 ** 32 - growthBytes - this.#pagesAt) / this.pageBytes);
    return Math.min(2 ** nodeBits, pageCount * pageNodes);
  }

  /** The node at which searches begin, or 0. No linked node has a higher level. */
  get entry(): number {
    return Atomics.load(this.words, 0);
  }

  /** Returns false if the entry is no longer `expected`. */
  replaceEntry(expected: number, node: number): boolean {
    return Atomics.compareExchange(this.words, 0, expected, node) === expected;
  }

  /** Makes space for at least so many nodes. */
  reserve(nodeCount: number): void {
    if (nodeCount <= this.capacity) return;
    assert(nodeCount <= this.capacityMax, 'The graph is full');
    const wanted = Math.min(Math.max(nodeCount, 2 * this.capacity), this.capacityMax);
    const end = this.pageAt(0) + Math.ceil(wanted / pageNodes) * this.pageBytes;
    this.memory.grow(Math.ceil((end - this.bytes.length) / growthBytes));
    this.#look();
  }

  /** Addresses in bytes. */
  workspaceAt(workspace: number): number {
    assert(workspace >= 0 && workspace < workspaceCount, 'There is no such workspace');
    return 64 + workspace * this.#workspaceBytes;
  }

  pageAt(node: number): number {
    return this.#pagesAt + (node >>> pageBits) * this.pageBytes;
  }

  rowAt(node: number): number {
    return this.pageAt(node) + (node & (pageNodes - 1)) * this.#rowBytes;
  }

  /** A position in `floats`. */
  factsOf(node: number): number {
    return ((this.pageAt(node) + this.#factsAt) >>> 3) + (node & (pageNodes - 1)) * factWords;
  }

  /** A position in `words`. The node must have this level. */
  listOf(node: number, level: number): number {
    const inPage = node & (pageNodes - 1);
    const upper = level === 1 ? inPage >>> 4 : levelOneLists + level - 2;
    const list = level === 0 ? 2 * inPage : 2 * pageNodes + upper;
    return ((this.pageAt(node) + this.listsAt) >>> 2) + list * this.shape.linkCount;
  }

  listLength(level: number): number {
    return level === 0 ? 2 * this.shape.linkCount : this.shape.linkCount;
  }

  /** Those to nodes below `nodeCount`. */
  linksOf(node: number, level: number, nodeCount: number): number[] {
    const links: number[] = [];
    const start = this.listOf(node, level);
    for (let at = start, end = start + this.listLength(level); at < end; at++) {
      const link = this.words[at]!;
      if (link === 0) break;
      if (link < nodeCount && link !== node && !links.includes(link)) links.push(link);
    }
    return links;
  }

  /** Links that do not fit into the list are dropped. */
  setLinks(node: number, level: number, links: readonly number[]): void {
    this.#assertNode(node);
    assert(level === 0 || level <= levelOf(node), 'The node does not have this level');
    assert(level === 0 || links.every((link) => levelOf(link) >= level), 'A link leaves its level');
    const start = this.listOf(node, level);
    for (let at = 0; at < this.listLength(level); at++) this.words[start + at] = links[at] ?? 0;
  }

  stateOf(node: number): State {
    return this.bytes[this.pageAt(node) + this.listsEnd + (node & (pageNodes - 1))] as State;
  }

  setState(node: number, state: State): void {
    this.#assertNode(node);
    this.bytes[this.pageAt(node) + this.listsEnd + (node & (pageNodes - 1))] = state;
  }

  integersOf(node: number): Int8Array {
    this.#assertNode(node);
    return new Int8Array(this.bytes.buffer, this.rowAt(node) + rowHeadBytes, this.shape.length);
  }

  /** Completes a node whose integers are written. */
  describe(node: number, vector: Quantized, fingerprint: Bytes): void {
    assert(this.stateOf(node) === states.free, 'The node is in use');
    assert(fingerprint.length === fingerprintBytes, 'The fingerprint has the wrong length');
    const { floats } = this;
    const [row, facts] = [this.rowAt(node) >>> 3, this.factsOf(node)];
    floats[row] = vector.step;
    floats[row + 1] = vector.estimateBias;
    floats[facts] = vector.bias;
    floats[facts + 1] = vector.error;
    floats[facts + 2] = vector.norm;
    const start = this.fingerprintAt(node);
    for (let at = 0; at < fingerprintBytes; at++)
      this.bytes[start + at] = fingerprint.charCodeAt(at);
  }

  errorOf(node: number): number {
    return this.floats[this.factsOf(node) + 1]!;
  }

  /** False for a node that has never had one. */
  hasVector(node: number): boolean {
    return this.floats[this.rowAt(node) >>> 3] !== 0;
  }

  fingerprintAt(node: number): number {
    return 8 * (this.factsOf(node) + 3);
  }

  /** A typed array silently ignores a write beyond its end. */
  #assertNode(node: number): void {
    assert(node > 0 && node < this.capacity, 'There is no such node');
  }

  #look(): void {
    const { buffer } = this.memory;
    this.bytes = Buffer.from(buffer);
    this.words = new Int32Array(buffer);
    this.floats = new Float64Array(buffer);
    const pageCount = Math.floor((buffer.byteLength - this.#pagesAt) / this.pageBytes);
    this.capacity = Math.min(Math.max(0, pageCount) * pageNodes, this.capacityMax);
  }
}

/** To a cache line. */
function aligned(bytes: number): number {
  return Math.ceil(bytes / 64) * 64;
}
