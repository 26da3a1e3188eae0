// Keeps the graph of one vector set up to date, and searches it.
//
// A new vector has a higher number than all before it. So nothing has to be noted while commands
// are applied: the elements behind the last one that the graph has are scanned. The labels are the
// places of elements, and one whose element is gone is passed over until it is removed.

import assert from 'node:assert/strict';
import type { Element } from '../../base/element.js';
import type { Work } from '../../base/work.js';
import { paddedLength } from '../../simd/kernels.js';
import { type SetGraph, setGraphs } from '../../types/vector-set/graph.js';
import type { Nearest } from '../../types/vector-set/nearest.js';
import { headRowCount } from '../../types/vector-set/shape.js';
import { decode } from '../../types/vector-set/vectors.js';
import { type IndexedVectors, VectorSetView } from '../../types/vector-set/view.js';
import { grown } from '../base/arrays.js';
import { Stopped, type Task } from '../base/scheduler.js';
import type { SearchHost } from '../documents/host.js';
import { bytesPerYield } from '../graph/graph.js';
import { fingerprintOf, type GraphIndex } from '../graph/graph-index.js';
import { GraphSlot, graphVectorsMin, type ReplicaGraphs } from '../graph/replica-graphs.js';
import { defaultEf, searchGraphs } from '../graph/search.js';
import type { IndexMemory } from '../indexing/index-memory.js';
import type { Decoded } from '../vectors/distances.js';
import { SetCollector } from './set-collector.js';

/** Finding the removed elements takes a pass over all. */
const staleShareMax = 1 / 128;
const placesPerYield = 2048;

let floats = new Float32Array(0);
let elements = new Float64Array(0);

/** A list to which only running searches refer. */
interface Removal {
  next?: Removal & { readonly number: number };
}

export interface SetIndexerOptions {
  readonly host: SearchHost;
  readonly graphs: ReplicaGraphs;
  readonly memory: IndexMemory;
  /** `byteLength` may have changed. */
  readonly onProgress: () => void;
}

export class SetIndexer {
  readonly #rows: IndexedVectors;
  readonly #view: VectorSetView;
  readonly #options: SetIndexerOptions;
  readonly #slot: GraphSlot;
  /** So many elements are read between two yields. */
  readonly #step: number;
  /** The graph has the elements up to this number. */
  #lastNumber = 0;
  /** By place: its owner or 0, and the number of the element that the graph has for it. */
  #owners: Int32Array = new Int32Array(0);
  #numbers: Float64Array = new Float64Array(0);
  #lastRemoval: Removal = {};
  #isLoaded = false;
  #isWorking = false;
  #isStopped = false;

  constructor(rows: IndexedVectors, id: string, options: SetIndexerOptions) {
    this.#rows = rows;
    this.#view = VectorSetView.of(rows);
    this.#options = options;
    const { dimensions, m: linkCount, ef: buildWidth } = this.#view.shape;
    this.#slot = new GraphSlot(options.graphs, `${id}-0`, {
      metric: 'COSINE',
      dimensions,
      linkCount,
      buildWidth,
    });
    this.#step = Math.ceil(bytesPerYield / 64 / (256 + dimensions));
    setGraphs.set(rows, () => this.#forSearch());
  }

  get byteLength(): number {
    return (this.#slot.index?.byteLength ?? 0) + this.#owners.byteLength + this.#numbers.byteLength;
  }

  /** The set may have changed. */
  wake(): void {
    if (this.#isWorking || (this.#isLoaded && !this.#hasWork)) return;
    this.#isWorking = true;
    const { scheduler, onFailure } = this.#options.graphs.options;
    const guard = () => (this.#isStopped ? new Stopped() : undefined);
    scheduler.startLater(this.#work(), guard, (error) => {
      if (error !== undefined && !(error instanceof Stopped)) onFailure(error);
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#slot.stop();
    setGraphs.delete(this.#rows);
  }

  #forSearch(): SetGraph {
    const [{ index }, lastNumber, lastRemoval] = [this.#slot, this.#lastNumber, this.#lastRemoval];
    return {
      offerNearest: (nearest, ef = defaultEf) =>
        this.#offerNearest(index, lastNumber, lastRemoval, nearest, ef),
      neighboursOf: (element) => this.#neighboursOf(element),
    };
  }

  *#offerNearest(
    index: GraphIndex | undefined,
    lastNumber: number,
    lastRemoval: Removal,
    nearest: Nearest,
    ef: number,
  ): Work {
    if (index === undefined) return yield* nearest.scan(0);
    const { query, count } = nearest.wanted;
    const wanted = { count, ef, matchCount: index.owners.count, prefersGraph: false };
    const collector = new SetCollector(nearest, this.#rows, (place) => {
      return this.#numbers[place]! <= lastNumber ? this.#numbers[place] : undefined;
    });
    let isFound = yield* searchGraphs(
      index,
      index.queryOf(this.#decoded(query.value)),
      wanted,
      collector,
    );
    if (index !== this.#slot.index) {
      // It was discarded during a pause.
      nearest.clear();
      isFound = false;
    }
    // These have left the graph during a pause, but may belong to the state that is searched.
    const removed = [];
    for (let each = lastRemoval.next; isFound && each; each = each.next) removed.push(each.number);
    if (removed.length > 0)
      yield* collector.offerMissed(removed.filter((each) => each <= lastNumber));
    yield* nearest.scan(isFound ? lastNumber + 1 : 0);
  }

  #neighboursOf(element: Element): number[][] | undefined {
    const levels = this.#slot.index?.neighboursOf(this.#fingerprintOf(element));
    return levels?.map((places) => places.map((place) => this.#numbers[place]!));
  }

  get #hasWork(): boolean {
    // The last element takes the shape with it.
    if (!this.#rows.isWatched) return false;
    const { host, memory } = this.#options;
    const { index } = this.#slot;
    if (index === undefined) return this.#slot.isWorth(this.#view.count) && !host.isMemoryFull;
    const mayGrow = this.#lastNumber < this.#rows.lastNumber && !memory.isFull;
    return mayGrow || this.#hasManyStale(index);
  }

  #hasManyStale({ owners }: GraphIndex): boolean {
    return owners.count > (1 + staleShareMax) * this.#view.count;
  }

  *#work(): Task {
    const slot = this.#slot;
    if (!this.#isLoaded) yield* slot.load();
    this.#isLoaded = true;
    while (this.#hasWork) {
      if (slot.index === undefined) yield* slot.create(() => this.#sample());
      const { index } = slot;
      if (index === undefined) break;
      const isComplete = yield* this.#addNew(index);
      if (this.#hasManyStale(index)) yield* this.#removeStale(index);
      slot.build(isComplete);
      if (!slot.isOversized) continue;
      this.#lastNumber = 0;
      this.#owners.fill(0);
      yield* slot.discard();
    }
    this.#isWorking = false;
  }

  /** Up to the element that is the last one now. Returns false if memory is full before. */
  *#addNew(index: GraphIndex): Task<boolean> {
    const { lastNumber } = this.#rows;
    for (let left = 0; left === 0;) {
      yield* this.#pause();
      if (this.#options.memory.isFull) return false;
      left = this.#step;
      const from = Math.max(this.#lastNumber, headRowCount(this.#view.shape)) + 1;
      this.#rows.walkPlaces(from, (element, place) => {
        if (element.number > lastNumber) return false;
        this.#add(index, element, place);
        return --left > 0;
      });
      this.#options.onProgress();
    }
    return true;
  }

  #add(index: GraphIndex, element: Element, place: number): void {
    const { number, value } = element;
    assert(number > this.#lastNumber, 'The elements of a set reach its graph out of order');
    if (place >= this.#owners.length) {
      this.#owners = grown(this.#owners, place + 1);
      this.#numbers = grown(this.#numbers, place + 1);
    }
    const [fingerprint, before] = [this.#fingerprintOf(element), this.#owners[place]!];
    this.#owners[place] =
      index.claim(fingerprint, place) || index.add(fingerprint, place, this.#decoded(value!));
    if (before > 0) this.#remove(index, before, place);
    this.#numbers[place] = number;
    this.#lastNumber = number;
  }

  #remove(index: GraphIndex, owner: number, place: number): void {
    index.remove(owner);
    this.#lastRemoval.next = { number: this.#numbers[place]! };
    this.#lastRemoval = this.#lastRemoval.next;
  }

  *#removeStale(index: GraphIndex): Task {
    const owners = this.#owners;
    for (let place = 0; place < owners.length; place++) {
      if (place % placesPerYield === 0) yield* this.#pause();
      if (owners[place] === 0 || this.#rows.isIn(place, this.#numbers[place]!)) continue;
      this.#remove(index, owners[place]!, place);
      owners[place] = 0;
    }
  }

  /** Returns between two records: a change in the middle of one may be undone. */
  *#pause(): Task {
    const { host, graphs } = this.#options;
    yield;
    while (host.isMidTransaction || !host.isReadable) yield graphs.options.scheduler.sleep(10);
  }

  *#sample(): Iterable<Decoded> {
    const rows = this.#rows;
    // The set may shrink between two of them.
    for (let back = 1; back <= graphVectorsMin / 4 && rows.isWatched; back++) {
      yield this.#decoded(rows.at(rows.count - back).value!);
    }
  }

  #fingerprintOf(element: Element): string {
    return fingerprintOf(this.#view.vectorOf(element));
  }

  /** It is valid until the next call. VSIM does not scale a stored vector to length 1 again. */
  #decoded(value: Uint8Array): Decoded {
    const { shape } = this.#view;
    const length = paddedLength(shape.dimensions);
    if (floats.length !== length)
      [floats, elements] = [new Float32Array(length), new Float64Array(length)];
    decode(shape, value, floats);
    elements.set(floats.fill(0, shape.dimensions));
    return { elements, squaredNorm: shape.quantization === 'bin' ? shape.dimensions : 1 };
  }
}
