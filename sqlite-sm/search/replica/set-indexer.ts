// Keeps the graph of one vector set up to date, and searches it.
//
// The labels are the numbers of elements, and a new vector has a higher number than all before it.
// So nothing has to be noted while commands are applied: the elements behind the last one that the
// graph has are scanned, and a label whose element is gone is passed over until it is removed.

import type { Element } from '../../base/element.js';
import type { Work } from '../../base/work.js';
import { paddedLength } from '../../simd/kernels.js';
import { type SetGraph, setGraphs } from '../../types/vector-set/graph.js';
import type { Nearest } from '../../types/vector-set/nearest.js';
import { decode } from '../../types/vector-set/vectors.js';
import { type IndexedVectors, VectorSetView } from '../../types/vector-set/view.js';
import { grown } from '../base/arrays.js';
import type { Task } from '../base/scheduler.js';
import { bytesPerYield } from '../graph/graph.js';
import { fingerprintOf, type GraphIndex } from '../graph/graph-index.js';
import { GraphSlot, graphVectorsMin, type ReplicaGraphs } from '../graph/replica-graphs.js';
import { defaultEf, searchGraphs } from '../graph/search.js';
import type { Decoded } from '../vectors/distances.js';
import type { SearchHost } from './host.js';

/** Finding the removed elements takes a pass over all. */
const staleShareMax = 1 / 32;

let floats = new Float32Array(0);
let elements = new Float64Array(0);

class Stopped extends Error {}

export class SetIndexer implements SetGraph {
  readonly #rows: IndexedVectors;
  readonly #view: VectorSetView;
  readonly #host: SearchHost;
  readonly #graphs: ReplicaGraphs;
  readonly #slot: GraphSlot;
  readonly #onProgress: () => void;
  /** So many elements are read between two yields. */
  readonly #step: number;
  /** The graph has the elements up to this number. */
  #lastNumber = 0;
  /** In the order of their labels. */
  #owners: Int32Array = new Int32Array(0);
  #isLoaded = false;
  #isWorking = false;
  #isStopped = false;

  constructor(
    rows: IndexedVectors,
    id: string,
    host: SearchHost,
    graphs: ReplicaGraphs,
    onProgress: () => void,
  ) {
    this.#rows = rows;
    this.#view = VectorSetView.of(rows);
    this.#host = host;
    this.#graphs = graphs;
    this.#onProgress = onProgress;
    const { dimensions, m: linkCount, ef: buildWidth } = this.#view.shape;
    this.#slot = new GraphSlot(graphs, `${id}-0`, {
      metric: 'COSINE',
      dimensions,
      linkCount,
      buildWidth,
    });
    this.#step = Math.ceil(bytesPerYield / 16 / (256 + dimensions));
    setGraphs.set(rows, this);
  }

  get byteLength(): number {
    return (this.#slot.index?.byteLength ?? 0) + this.#owners.byteLength;
  }

  /** The set may have changed. */
  wake(): void {
    if (this.#isWorking || (this.#isLoaded && !this.#hasWork)) return;
    this.#isWorking = true;
    const { scheduler, onFailure } = this.#graphs.options;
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

  *offerNearest(nearest: Nearest, ef = defaultEf): Work {
    const { index } = this.#slot;
    const { view, wanted } = nearest;
    const lastNumber = this.#lastNumber;
    const collector = {
      get limit() {
        return nearest.limit;
      },
      offer(number: number): boolean {
        const element = number <= lastNumber ? view.elementAt(number) : undefined;
        if (element !== undefined) nearest.offer(element);
        return element === undefined || nearest.shouldPause();
      },
      clear: () => nearest.clear(),
    };
    const isFound =
      index !== undefined &&
      (yield* searchGraphs(
        index,
        index.queryOf(this.#decoded(wanted.query.value)),
        { count: wanted.count, ef, matchCount: index.owners.count, prefersGraph: false },
        collector,
      ));
    yield* nearest.scan(isFound ? lastNumber + 1 : 0);
  }

  neighboursOf(element: Element): number[][] | undefined {
    return this.#slot.index?.neighboursOf(this.#fingerprintOf(element));
  }

  get #hasWork(): boolean {
    // The last element takes the shape with it.
    if (!this.#rows.isWatched) return false;
    const { index } = this.#slot;
    if (index === undefined)
      return this.#slot.isWorth(this.#view.count) && !this.#host.isMemoryFull;
    return this.#lastNumber < this.#rows.lastNumber || this.#hasManyStale(index);
  }

  #hasManyStale({ owners }: GraphIndex): boolean {
    return owners.count > (1 + staleShareMax) * this.#view.count;
  }

  *#work(): Task {
    if (!this.#isLoaded) yield* this.#slot.load();
    this.#isLoaded = true;
    while (this.#hasWork) {
      if (this.#slot.index === undefined) yield* this.#slot.create(() => this.#sample());
      const { index } = this.#slot;
      if (index === undefined) break;
      const { lastNumber } = this.#rows;
      yield* this.#walk(this.#lastNumber + 1, lastNumber, (element) => this.#add(index, element));
      if (this.#hasManyStale(index)) yield* this.#removeStale(index);
      this.#slot.build(true);
      if (this.#slot.isOversized) {
        [this.#lastNumber, this.#owners] = [0, new Int32Array(0)];
        yield* this.#slot.discard();
      }
      yield;
    }
    this.#isWorking = false;
  }

  #add(index: GraphIndex, element: Element): void {
    const { number, value } = element;
    const fingerprint = this.#fingerprintOf(element);
    const at = index.owners.count;
    if (at === this.#owners.length) this.#owners = grown(this.#owners, 0);
    this.#owners[at] =
      index.claim(fingerprint, number) || index.add(fingerprint, number, this.#decoded(value!));
    this.#lastNumber = number;
  }

  *#removeStale(index: GraphIndex): Task {
    const owners = this.#owners;
    const { count } = index.owners;
    const stale: number[] = [];
    let [at, keptCount] = [0, 0];
    yield* this.#walk(0, this.#lastNumber, ({ number }) => {
      while (index.owners.labelOf(owners[at]!) < number) stale.push(owners[at++]!);
      owners[keptCount++] = owners[at++]!;
    });
    for (; at < count; at++) stale.push(owners[at]!);
    for (const [position, owner] of stale.entries()) {
      index.remove(owner);
      if (position % 1024 === 1023) yield;
    }
  }

  /** Visits the elements with numbers from `from` to `to`, only between two records. */
  *#walk(from: number, to: number, visit: (element: Element) => void): Task {
    for (let next = from, left = 0; left === 0; yield) {
      while (this.#host.isMidTransaction || !this.#host.isReadable)
        yield this.#graphs.options.scheduler.sleep(10);
      left = this.#step;
      this.#view.walk(next, (element) => {
        if (element.number > to) return false;
        visit(element);
        next = element.number + 1;
        return --left > 0;
      });
      this.#onProgress();
    }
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
