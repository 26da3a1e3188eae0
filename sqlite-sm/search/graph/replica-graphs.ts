// What the graph indexes of a replica share, and the life of one of them: loaded or created, built
// and saved, stopped.

import { paddedLength } from '../../simd/kernels.js';
import { Mutex, type Scheduler, Stopped, type Task } from '../base/scheduler.js';
import type { SegmentFiles } from '../base/segment-files.js';
import type { Decoded } from '../vectors/distances.js';
import { type Metric, Quantizer } from '../vectors/quantizer.js';
import { Builder, type LinkThreads } from './builder.js';
import { GraphIndex } from './graph-index.js';
import { Linker, type LinkJob } from './linker.js';
import type { GraphShape } from './pages.js';
import { SavedGraphs } from './saved-graphs.js';

export interface ReplicaGraphsOptions {
  readonly scheduler: Scheduler;
  readonly files: SegmentFiles;
  readonly random: () => number;
  /** Default: the thread of the replica makes the links, in slices. */
  readonly linkThreads?: LinkThreads | undefined;
  /** A mistake in the code. What is not linked yet is still found by scanning. */
  readonly onFailure: (error: unknown) => void;
  /** Tests make them small. */
  readonly graphSizes?: { readonly vectorsMin: number; readonly nodesMax?: number } | undefined;
}

/** The settings of a field or a vector set. */
export interface GraphSettings {
  readonly metric: Metric;
  readonly dimensions: number;
  readonly linkCount: number;
  readonly buildWidth: number;
}

/** A scan of fewer vectors is about as fast as a search in a graph. */
export const graphVectorsMin = 1024;
/** Each graph takes some gigabytes of address space. With so many more, the minimum doubles. */
const graphsPerDoubling = 64;
const oversize = 6;

export class ReplicaGraphs {
  readonly options: ReplicaGraphsOptions;
  readonly threads: LinkThreads;
  readonly all = new Set<GraphIndex>();

  constructor(options: ReplicaGraphsOptions) {
    this.options = options;
    this.threads = options.linkThreads ?? inSlices(options.scheduler);
  }

  /** So many vectors are worth a new graph. */
  get vectorsMin(): number {
    const least = this.options.graphSizes?.vectorsMin ?? graphVectorsMin;
    return least * 2 ** Math.floor(this.all.size / graphsPerDoubling);
  }

  sum(of: (index: GraphIndex) => number): number {
    let sum = 0;
    for (const index of this.all) sum += of(index);
    return sum;
  }
}

/** The place of one graph index, which may not exist yet. */
export class GraphSlot {
  index: GraphIndex | undefined;
  readonly #graphs: ReplicaGraphs;
  readonly #settings: GraphSettings;
  readonly #shape: GraphShape;
  readonly #saved: SavedGraphs;
  #builder: Builder | undefined;
  /** Its nodes are not all claimed yet. */
  #isLoaded = false;
  #isStopped = false;

  /** `name`: as for `SavedGraphs`. */
  constructor(graphs: ReplicaGraphs, name: string, settings: GraphSettings) {
    const linkCount = Math.min(Math.max(settings.linkCount, 4), 128);
    const buildWidth = Math.min(Math.max(settings.buildWidth, 2 * linkCount), 4096);
    this.#graphs = graphs;
    this.#settings = settings;
    this.#shape = { length: paddedLength(settings.dimensions), linkCount, buildWidth };
    this.#saved = new SavedGraphs(name, graphs.options.files, graphs.options.random);
  }

  /** Whether `create` should be called for so many vectors. */
  isWorth(vectorCount: number): boolean {
    return this.index === undefined && !this.#isStopped && vectorCount >= this.#graphs.vectorsMin;
  }

  *load(): Task {
    const { metric } = this.#settings;
    this.#take(yield* this.#saved.load(this.#shape, metric, (each) => this.#newIndex(each)));
    this.#isLoaded = this.index !== undefined;
  }

  *create(sample: () => Iterable<Decoded>): Task {
    const { metric, dimensions } = this.#settings;
    this.#take(this.#newIndex(yield* Quantizer.ofSample(metric, dimensions, sample)));
  }

  /**
   * Begins to link new nodes and to remove those without owners. A loaded graph waits until its
   * user `isComplete`, because its nodes have no owners before they are claimed.
   */
  build(isComplete: boolean): void {
    const { index } = this;
    if (index === undefined || (this.#isLoaded && !isComplete)) return;
    const { options, threads } = this.#graphs;
    this.#isLoaded = false;
    this.#builder ??= new Builder(index, this.#saved, {
      scheduler: options.scheduler,
      threads,
      guard: () => (this.#isStopped || this.index !== index ? new Stopped() : undefined),
      onError: (error) => error instanceof Stopped || options.onFailure(error),
    });
  }

  /** Its memory cannot shrink, so it is replaced when most of that is unused. */
  get isOversized(): boolean {
    const { index } = this;
    if (index === undefined || this.#isLoaded) return false;
    const slotCount = index.graphs.reduce((sum, { nodeCount }) => sum + nodeCount, 0);
    return slotCount > oversize * (index.owners.count + this.#graphs.vectorsMin);
  }

  *discard(): Task {
    this.#graphs.all.delete(this.index!);
    this.index = undefined;
    this.#builder = undefined;
    yield* this.#saved.discard();
  }

  stop(): void {
    this.#isStopped = true;
    if (this.index !== undefined) this.#graphs.all.delete(this.index);
  }

  #take(index: GraphIndex | undefined): void {
    this.index = index;
    if (index !== undefined && !this.#isStopped) this.#graphs.all.add(index);
  }

  #newIndex(quantizer: Quantizer): GraphIndex | undefined {
    const { random, graphSizes, onFailure } = this.#graphs.options;
    const seed = Math.floor(random() * 2 ** 30);
    try {
      return new GraphIndex({
        shape: this.#shape,
        quantizer,
        seed,
        nodesMax: graphSizes?.nodesMax,
      });
    } catch (cause) {
      // A graph needs WebAssembly, and gigabytes of address space.
      this.#isStopped = true;
      onFailure(new Error('Cannot create a graph, so searches scan all its vectors', { cause }));
      return undefined;
    }
  }
}

/** One job after the other, because they have the same workspace. */
function inSlices(scheduler: Scheduler): LinkThreads {
  const mutex = new Mutex();
  function* run(job: LinkJob): Task {
    const linker = new Linker(job, 1);
    for (const node of job.nodes) {
      linker.run(node);
      yield;
    }
  }
  return {
    count: 1,
    run: (job, done) => scheduler.startLater(mutex.run(run(job)), () => undefined, done),
  };
}
