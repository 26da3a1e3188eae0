// Keeps the graphs of an index in shape, in the background: it has new nodes linked and dead ones
// removed by other threads, and saves the result.

import { type Guard, Mutex, type Scheduler, Signal, type Task } from '../base/scheduler.js';
import type { Graph } from './graph.js';
import { type GraphIndex, idOf } from './graph-index.js';
import type { LinkJob } from './linker.js';
import { states } from './pages.js';
import type { SavedGraphs } from './saved-graphs.js';

/** Runs jobs with a `Linker`, each thread with a workspace of its own from 1 on. */
export interface LinkThreads {
  /** So many jobs are worth running at once. */
  readonly count: number;
  /** Calls back in a later turn. */
  run(job: LinkJob, done: (error?: unknown) => void): void;
}

export interface BuilderOptions {
  readonly scheduler: Scheduler;
  readonly threads: LinkThreads;
  readonly guard: Guard;
  /** With what the guard has thrown, or a job, which is then repeated. */
  readonly onError: (error: unknown) => void;
}

/** A job takes some 20 ms. */
const jobBytes = 96 * 1024;
const retryMs = 3000;
/**
 * Removing dead nodes takes a pass over all others. With this share, that costs less for each dead
 * node than linking it did.
 */
const deadShareMax = 1 / 5;
/** With more, linking the others again is about as fast as a repair, and gives a better graph. */
const repairedShareMax = 1 / 2;
/** A crash loses the links of about this share of the nodes. */
const unsavedShareMax = 1 / 64;
/** Fewer changes are saved after a while, unless they take no time to repeat. */
const unsavedMin = 256;
const unsavedMsMax = 60_000;
/** Saving pauses so that it writes no more than this on average. */
const savedBytesPerMs = 50_000;

export class Builder {
  readonly #index: GraphIndex;
  readonly #saved: SavedGraphs;
  readonly #options: BuilderOptions;
  #isBuilding = false;
  #isSaving = false;
  /** Saving and the removal of dead nodes exclude each other. */
  readonly #mutex = new Mutex();
  #unsavedCount = 0;

  /** All owners of loaded nodes must have claimed them. */
  constructor(index: GraphIndex, saved: SavedGraphs, options: BuilderOptions) {
    this.#index = index;
    this.#saved = saved;
    this.#options = options;
    index.onChange = () => this.#wake();
    this.#wake();
  }

  #wake(): void {
    if (this.#isBuilding) return;
    this.#isBuilding = true;
    this.#start(this.#build());
  }

  #start(task: Task): void {
    const { scheduler, guard, onError } = this.#options;
    scheduler.startLater(task, guard, (error) => error !== undefined && onError(error));
  }

  *#build(): Task {
    for (;;) {
      const { graphs } = this.#index;
      const graph = graphs.find((each) => hasManyDead(each) || each.countOf(states.waiting) > 0);
      if (graph === undefined) break;
      if (hasManyDead(graph)) yield* this.#mutex.run(this.#removeDead(graph));
      else yield* this.#linkWaiting(graph);
    }
    this.#isBuilding = false;
  }

  *#linkWaiting(graph: Graph): Task {
    const index = this.#index;
    // The jobs that run together must agree on how far the memory reaches.
    const { capacity } = graph.pages;
    let next = 1;
    const take = (): number => {
      const node = hasManyDead(graph) ? 0 : graph.find(states.waiting, next);
      if (node === 0 || node >= capacity) return 0;
      next = node + 1;
      if (index.hasOwners(graph, node)) {
        graph.setState(node, states.linking);
        return node;
      }
      index.unregister(graph, node);
      graph.setState(node, states.free);
      return -1;
    };
    yield* this.#runJobs(graph, 'link', take, (node) => {
      graph.setState(node, states.linked);
      if (index.isDead(idOf(graph, node))) graph.deadCount++;
      this.#noteChanges(1);
    });
  }

  *#removeDead(graph: Graph): Task {
    const index = this.#index;
    const startsAnew = graph.deadCount > repairedShareMax * graph.countOf(states.linked);
    yield* graph.each(states.linked, (node) => {
      if (index.hasOwners(graph, node)) return;
      index.unregister(graph, node);
      graph.setState(node, states.markedForDeletion);
      graph.deadCount--;
    });
    if (startsAnew) yield* this.#unlinkAll(graph);
    else {
      yield* graph.chooseEntry();
      let next = 1;
      const take = (): number => {
        const node = graph.find(states.linked, next);
        if (node > 0) next = node + 1;
        return node;
      };
      yield* this.#runJobs(graph, 'repair', take, () => {});
    }
    const markedCount = graph.countOf(states.markedForDeletion);
    yield* graph.each(states.markedForDeletion, (node) => graph.setState(node, states.free));
    this.#noteChanges(markedCount);
  }

  /** The links stay until all nodes are scanned, so that searches miss none meanwhile. */
  *#unlinkAll(graph: Graph): Task {
    yield* graph.each(states.linked, (node) => {
      if (!this.#index.hasOwners(graph, node)) graph.deadCount--;
      graph.setState(node, states.waiting);
    });
    graph.generation++;
    yield* graph.chooseEntry();
    yield* graph.each(states.waiting, (node) => graph.unlink(node));
  }

  /** `take` gives the next node: 0 at the end, or -1 for one that needs no work. */
  *#runJobs(
    graph: Graph,
    kind: LinkJob['kind'],
    take: () => number,
    onDone: (node: number) => void,
  ): Task {
    const { threads, scheduler, onError } = this.#options;
    const { memory, shape, capacity: nodeCount } = graph.pages;
    const takenMax = Math.ceil(jobBytes / (256 + shape.length));
    const ended: { readonly nodes: readonly number[]; readonly error: unknown }[] = [];
    const progress = new Signal();
    const run = (nodes: readonly number[]): void =>
      threads.run({ memory, shape, nodeCount, kind, nodes }, (error) => {
        ended.push({ nodes, error });
        progress.wakeAll();
      });
    let [runningCount, isAtEnd] = [0, false];
    while (!isAtEnd || runningCount > 0) {
      const job = ended.shift();
      if (job?.error !== undefined) {
        // The process may have been unable to start a thread.
        onError(job.error);
        yield scheduler.sleep(retryMs);
        run(job.nodes);
      } else if (job !== undefined) {
        runningCount--;
        for (const node of job.nodes) onDone(node);
      } else if (isAtEnd || runningCount >= 2 * threads.count) yield progress.wait;
      else {
        const nodes: number[] = [];
        for (let count = 0; count < takenMax && !isAtEnd; count++) {
          const node = take();
          if (node > 0) nodes.push(node);
          isAtEnd = node === 0;
        }
        if (nodes.length > 0) {
          runningCount++;
          run(nodes);
        }
        yield;
      }
    }
  }

  #noteChanges(count: number): void {
    this.#unsavedCount += count;
    if (this.#isSaving || this.#unsavedCount <= Math.min(unsavedMin, this.#unsavedMax)) return;
    this.#isSaving = true;
    this.#start(this.#save());
  }

  get #unsavedMax(): number {
    return unsavedShareMax * this.#index.nodeCount;
  }

  *#save(): Task {
    const { scheduler } = this.#options;
    const stepMs = 1000;
    for (
      let ms = 0;
      ms === 0 || (ms < unsavedMsMax && this.#unsavedCount < this.#unsavedMax);
      ms += stepMs
    ) {
      yield scheduler.sleep(stepMs);
    }
    const savedCount = this.#unsavedCount;
    let byteLength = 0;
    const saving = this.#saved.save(this.#index, (written) => (byteLength += written));
    const isSaved = yield* this.#mutex.run(saving);
    if (isSaved) this.#unsavedCount -= savedCount;
    yield scheduler.sleep(isSaved ? byteLength / savedBytesPerMs : unsavedMsMax);
    this.#isSaving = false;
    this.#noteChanges(0);
  }
}

function hasManyDead(graph: Graph): boolean {
  return graph.deadCount > deadShareMax * graph.countOf(states.linked);
}
