// Keeps the contents of one index up to date with its keys, in the background.
//
// Applying only notes the name of a changed key in the backlog. A query must see the index exactly
// as of one moment, also while writes keep coming, so it closes the backlog as a batch. The keys of
// a batch are indexed with the values that they had at that moment, and then the query gets its
// view. So a query waits for the writes before it, and for no later ones.

import type { Work } from '../../base/work.js';
import type { CatalogEntry } from '../../keyspace/group-state/index-catalog.js';
import type { Bytes } from '../base/bytes.js';
import { type Scheduler, Signal, type Task } from '../base/scheduler.js';
import type { SegmentFiles } from '../base/segment-files.js';
import { Contents, type ContentsView } from '../contents/contents.js';
import { FieldGraphs } from '../contents/field-graphs.js';
import type { Extract } from '../contents/field-values.js';
import type { Segment } from '../contents/segment.js';
import type { ReplicaGraphs } from '../graph/replica-graphs.js';
import type { IndexDefinition } from '../schema/definition.js';
import type { DocumentSource } from './document-source.js';
import { Extractor } from './extraction.js';
import { type KeptTotal, KeptValues, TooManyChanges } from './kept-values.js';
import { KeyScan, keysPerStep } from './key-scan.js';
import { SavedSegments } from './saved-segments.js';

export interface IndexerOptions {
  readonly scheduler: Scheduler;
  readonly files: SegmentFiles;
  readonly graphs: ReplicaGraphs;
  readonly kept: KeptTotal;
  readonly random: () => number;
  /** The time up to which keys have expired. */
  readonly timeMs: () => number;
  /** False: the state is being replaced, or has failed. */
  readonly isReadable: () => boolean;
  /** Then no backfill goes on. */
  readonly isMemoryFull: () => boolean;
  /** The backlog or the size of the contents has changed. */
  readonly onProgress: () => void;
  /** The indexer has stopped because of it. */
  readonly onError: (error: unknown) => void;
  /** Tests make them small. */
  readonly sizes?:
    | { readonly segmentDocumentsMax: number; readonly backlogMax: number }
    | undefined;
}

interface Batch {
  /** Those that are not indexed yet. */
  readonly keys: Set<Bytes>;
  readonly values: KeptValues<Extract>;
  readonly timeMs: number;
  /** Called with undefined if there will be no view. */
  readonly onViews: ((view: ContentsView | undefined) => void)[];
}

/** Beyond this, the names are forgotten, and a scan finds the keys. A long name counts as more. */
export const backlogMax = 200_000;
const usualKeyBytes = 256;
/**
 * So many keys are indexed before the other kinds of work get their turn. It is more than a scan
 * finds in its turn, so the backlog shrinks during a backfill too.
 */
const keysPerTurn = 2 * keysPerStep;
const fullMemoryWaitMs = 200;

class Stopped extends Error {}

export class Indexer {
  readonly definition: IndexDefinition;
  readonly source: DocumentSource;
  readonly contents: Contents;
  /** Wakes its sleepers when `isComplete` has become true. */
  readonly settled = new Signal();
  isStopped = false;
  /** Why it has stopped by itself. */
  failure: string | undefined;
  readonly #options: IndexerOptions;
  readonly #extractor: Extractor;
  #backlog = new Set<Bytes>();
  #longKeyCount = 0;
  readonly #batches: Batch[] = [];
  /** Saved segments are loaded before the first scan goes on. */
  #loading: Task | undefined;
  #scan: KeyScan | undefined;
  /** The segment whose keys are indexed again so that it can be dropped. */
  #cleaned: { readonly segment: Segment; next: number } | undefined;
  #isWorking = false;
  /** A document is half written. */
  #isPutting = false;

  constructor(
    { id }: CatalogEntry,
    definition: IndexDefinition,
    source: DocumentSource,
    options: IndexerOptions,
  ) {
    const { files, random, sizes } = options;
    const saved = new SavedSegments(id, files, random);
    this.definition = definition;
    this.source = source;
    this.#options = options;
    this.#extractor = new Extractor(source, definition);
    this.contents = new Contents({
      definition,
      graphs: new FieldGraphs(id, definition, options.graphs),
      seed: Math.floor(random() * 2 ** 30),
      segmentDocumentsMax: sizes?.segmentDocumentsMax,
      onSealed: (segment) => saved.add(segment),
      onDropped: (segment) => saved.remove(segment),
    });
    this.#scan = this.#newScan(true);
    this.#loading = saved.load(this.contents, (key) => source.findFacts(key));
    this.#wake();
  }

  /** All keys that differ from the contents are noted. */
  get isComplete(): boolean {
    return this.#scan === undefined;
  }

  /** From 0 to 1. */
  get progress(): number {
    return this.#scan?.progress ?? 1;
  }

  get backlogCount(): number {
    return this.#batches.reduce((sum, { keys }) => sum + keys.size, this.#backlog.size);
  }

  /** The key has changed. It may be called while an entry is applied. */
  note(key: Bytes): void {
    if (this.isStopped || this.#scan?.findsAll === true) return;
    if (key.length > usualKeyBytes) this.#longKeyCount += key.length / usualKeyBytes;
    const count = this.#backlog.add(key).size + this.#longKeyCount;
    if (count > (this.#options.sizes?.backlogMax ?? backlogMax)) this.forgetBacklog();
    this.#wake();
  }

  /** Calls back with the contents as of now, at once or when they are ready. Needs `isComplete`. */
  requestView(timeMs: number, onView: Batch['onViews'][number]): void {
    const keys = this.#backlog;
    const last = this.#batches.at(-1);
    if (keys.size === 0 && last !== undefined) return void last.onViews.push(onView);
    if (keys.size === 0 && !this.#isPutting) return onView(this.contents.view);
    const values = new KeptValues(
      this.source,
      this.#options.kept,
      (key, entry) => this.#extractor.extract(key, entry, timeMs),
      (key) => keys.has(key),
    );
    this.#batches.push({ keys, values, timeMs, onViews: [onView] });
    this.#backlog = new Set();
    this.#longKeyCount = 0;
  }

  stop(): void {
    this.isStopped = true;
    this.contents.graphs.stop();
    this.#abandonBatches();
    this.#backlog.clear();
    this.#options.onProgress();
  }

  // ---------------------------------------------------------------------------- the background
  // task

  #wake(): void {
    if (this.#isWorking) return;
    this.#isWorking = true;
    const { scheduler, isReadable, onError } = this.#options;
    const guard = () => (this.isStopped || !isReadable() ? new Stopped() : undefined);
    scheduler.startLater(this.#work(), guard, (error) => {
      this.#isWorking = false;
      if (error === undefined) return;
      this.stop();
      if (!(error instanceof Stopped)) {
        this.failure = String(error);
        onError(error);
      }
    });
  }

  *#work(): Task {
    for (let count = 1; count > 0; ) {
      count = this.#batches.length > 0 ? yield* this.#indexBatch() : yield* this.#indexBacklog();
      if (this.#loading === undefined) yield* this.contents.growGraphs(this.isComplete);
      if (this.#scan === undefined) count += yield* this.#clean(Math.max(count, keysPerTurn));
      // A batch adds old versions of keys, whose later changes may have been forgotten.
      else if (this.#batches.length === 0) count += yield* this.#goOnScanning(this.#scan);
    }
  }

  /** These return how much they have done. */
  *#indexBatch(): Work<number> {
    const { keys, values, onViews } = this.#batches[0]!;
    const count = keys.size;
    try {
      for (const key of keys) {
        yield* this.#put(key, values.get(key));
        keys.delete(key);
      }
    } catch (error) {
      if (!(error instanceof TooManyChanges)) throw error;
      for (const batch of this.#batches) for (const key of batch.keys) this.note(key);
      this.#abandonBatches();
      return 1;
    }
    values.close();
    this.#batches.shift();
    const { view } = this.contents;
    for (const onView of onViews) onView(view);
    return 1 + count;
  }

  *#indexBacklog(): Work<number> {
    const backlog = this.#backlog;
    let count = 0;
    for (const key of backlog) {
      backlog.delete(key);
      yield* this.#put(key, this.#extract(key, this.#options.timeMs()));
      if (++count === keysPerTurn || backlog !== this.#backlog) break;
    }
    if (this.#backlog.size === 0) this.#longKeyCount = 0;
    return count + this.#batches.length;
  }

  *#clean(countMax: number): Work<number> {
    if (this.#cleaned === undefined) {
      const segment = this.contents.obsoleteSegment;
      if (segment === undefined) return 0;
      this.#cleaned = { segment, next: 0 };
    }
    const cleaned = this.#cleaned;
    const { documents } = cleaned.segment;
    for (let count = 0; count < countMax && this.isComplete; cleaned.next++) {
      if (cleaned.next === documents.count) {
        this.#cleaned = undefined;
        break;
      }
      if (!documents.isCurrent(cleaned.next)) continue;
      const key = documents.keys.at(cleaned.next);
      count++;
      // Otherwise its value is the same now as at the moments of all batches.
      if (this.#backlog.has(key) || this.#batches.some(({ keys }) => keys.has(key))) yield;
      else
        yield* this.#put(
          key,
          this.#extract(key, this.#batches[0]?.timeMs ?? this.#options.timeMs()),
        );
    }
    return 1;
  }

  #extract(key: Bytes, timeMs: number): Extract | undefined {
    const entry = this.source.find(key);
    return entry < 0 ? undefined : this.#extractor.extract(key, entry, timeMs);
  }

  *#put(key: Bytes, extract: Extract | undefined): Work {
    if (extract === undefined) this.contents.remove(key);
    else {
      this.#isPutting = true;
      yield* this.contents.put(extract);
      this.#isPutting = false;
    }
    this.#options.onProgress();
    yield;
  }

  #abandonBatches(): void {
    for (const { values, onViews } of this.#batches.splice(0)) {
      values.close();
      for (const onView of onViews) onView(undefined);
    }
  }

  // ---------------------------------------------------------------------------- scans

  /** A scan finds the keys instead. */
  forgetBacklog(): void {
    this.#backlog = new Set();
    this.#longKeyCount = 0;
    this.#scan = this.#newScan(false);
  }

  #newScan(isFirst: boolean): KeyScan {
    return new KeyScan(this.source, this.contents, isFirst, (key) => this.#backlog.add(key));
  }

  *#goOnScanning(scan: KeyScan): Task<number> {
    if (this.#options.isMemoryFull()) {
      if (this.backlogCount === 0) yield this.#options.scheduler.sleep(fullMemoryWaitMs);
      return 1;
    }
    const step = (this.#loading ?? scan.steps).next();
    if (step.done === true && this.#loading !== undefined) this.#loading = undefined;
    else if (step.done === true && scan === this.#scan) {
      this.#scan = undefined;
      this.settled.wakeAll();
    }
    this.#options.onProgress();
    yield step.done === true ? undefined : step.value;
    return 1;
  }
}
