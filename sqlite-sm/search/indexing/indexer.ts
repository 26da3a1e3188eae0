// Keeps the contents of one index up to date with its keys, in the background.
//
// Applying only notes the name of a changed key in the backlog. A query must see the index exactly
// as of one moment, also while writes keep coming, so it closes the backlog as a batch. The keys of
// a batch are indexed with the values that they had at that moment, and then the query gets its
// view. So a query waits for the writes before it, and for no later ones.
//
// While memory is full, changed keys are only removed from the index. It is then incomplete, and a
// scan finds the missing keys once there is space again.

import assert from 'node:assert/strict';
import type { CatalogEntry } from '../../keyspace/group-state/index-catalog.js';
import type { Bytes } from '../base/bytes.js';
import { LongRead } from '../base/long-read.js';
import { type Scheduler, Signal, Stopped, type Task, type Wait } from '../base/scheduler.js';
import type { SegmentFiles } from '../base/segment-files.js';
import { Contents, type ContentsView } from '../contents/contents.js';
import { FieldGraphs } from '../contents/field-graphs.js';
import type { Extract } from '../contents/field-values.js';
import type { Segment } from '../contents/segment.js';
import { DocumentFetcher } from '../documents/document-fetcher.js';
import { type DocumentSource, notInMemory } from '../documents/document-source.js';
import { type Extracted, Extractor } from '../documents/extraction.js';
import { KeptValues, TooManyChanges, type ValueKeeper } from '../documents/kept-values.js';
import type { ReplicaGraphs } from '../graph/replica-graphs.js';
import type { IndexDefinition } from '../schema/definition.js';
import type { IndexMemory } from './index-memory.js';
import { KeyScan, keysPerStep } from './key-scan.js';
import { SavedSegments } from './saved-segments.js';

export interface IndexerOptions {
  readonly scheduler: Scheduler;
  readonly files: SegmentFiles;
  readonly graphs: ReplicaGraphs;
  readonly keeper: ValueKeeper;
  readonly memory: IndexMemory;
  readonly random: () => number;
  /** The time up to which keys have expired. */
  readonly timeMs: () => number;
  /** False: the state is being replaced, or has failed. */
  readonly isReadable: () => boolean;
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
  readonly values: KeptValues<Extracted>;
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
/** A text of different words takes about so many times its length. */
const growthFactor = 16;

export class Indexer {
  readonly definition: IndexDefinition;
  readonly source: DocumentSource;
  readonly contents: Contents;
  /** Wakes its sleepers when `isComplete` or `isOutOfMemory` has become true. */
  readonly settled = new Signal();
  isStopped = false;
  /** How many changed keys it has dealt with. */
  doneCount = 0;
  /** Why it has stopped by itself. */
  failure: string | undefined;
  readonly #options: IndexerOptions;
  readonly #extractor: Extractor;
  readonly #fetcher: DocumentFetcher;
  #backlog = new Set<Bytes>();
  #longKeyCount = 0;
  readonly #batches: Batch[] = [];
  /** Saved segments are loaded before the first scan goes on. */
  #loading: Task | undefined;
  #scan: KeyScan | undefined;
  /** The segment whose keys are indexed again so that it can be dropped. */
  #cleaned: { readonly segment: Segment; next: number } | undefined;
  /** Keys were left out because memory was full. */
  #lacksKeys = false;
  #isWorking = false;
  /** A document is half read or half written. */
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
    this.#fetcher = new DocumentFetcher(source.keyspace.cold);
    this.contents = new Contents({
      definition,
      graphs: new FieldGraphs(id, definition, options.graphs),
      seed: Math.floor(random() * 2 ** 30),
      segmentDocumentsMax: sizes?.segmentDocumentsMax,
      onSealed: (segment) => saved.add(segment),
      onDropped: (segment) => saved.remove(segment),
    });
    this.#scan = this.#newScan(true);
    this.#loading = this.#load(saved);
    this.#wake();
  }

  /** All keys that differ from the contents are noted. */
  get isComplete(): boolean {
    return this.#scan === undefined && !this.#lacksKeys;
  }

  /** It cannot become complete before memory is freed. */
  get isOutOfMemory(): boolean {
    return this.#lacksKeys && !this.#options.memory.hasSpace;
  }

  /** It has forgotten a backlog, and is looking for those keys. */
  get isRescanning(): boolean {
    return this.#scan?.isFirst === false && !this.isStopped;
  }

  /** From 0 to 1. */
  get progress(): number {
    return this.#scan?.progress ?? Number(this.isComplete);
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
    assert(this.isComplete && !this.isStopped, 'An incomplete index is asked for a view');
    const keys = this.#backlog;
    const last = this.#batches.at(-1);
    if (keys.size === 0 && last !== undefined) return void last.onViews.push(onView);
    if (keys.size === 0 && !this.#isPutting) return onView(this.contents.view);
    const values = new KeptValues(
      this.source,
      this.#options.keeper,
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
      this.#fetcher.release();
      if (error === undefined) return;
      this.#loading?.return();
      this.stop();
      if (!(error instanceof Stopped)) {
        this.failure = String(error);
        onError(error);
      }
    });
  }

  *#work(): Task {
    for (let count = 1; count > 0;) {
      count = this.#batches.length > 0 ? yield* this.#indexBatch() : yield* this.#indexBacklog();
      if (this.#loading === undefined) yield* this.contents.growGraphs(this.isComplete);
      if (this.#scan === undefined) count += yield* this.#clean(Math.max(count, keysPerTurn));
      // A batch adds old versions of keys, whose later changes may have been forgotten.
      else if (this.#batches.length === 0) count += yield* this.#goOnScanning(this.#scan);
      if (count === 0 && this.#lacksKeys) count = yield* this.#awaitMemory();
    }
  }

  /** These return how much they have done. */
  *#indexBatch(): Task<number> {
    const { keys, values, onViews } = this.#batches[0]!;
    const count = keys.size;
    try {
      for (const key of keys) {
        if (this.#needsSpace) yield* this.#makeSpace();
        let extracted = values.get(key);
        for (; extracted === notInMemory; extracted = values.get(key))
          yield* this.#sleep(this.#fetcher.fetch(values, key, keys));
        yield* this.#put(key, extracted);
        keys.delete(key);
        if (this.#lacksKeys) return 1;
      }
    } catch (error) {
      if (!(error instanceof TooManyChanges)) throw error;
      this.#reopenBatches();
      return 1;
    }
    values.close();
    assert(this.#batches[0]?.keys === keys, 'A batch was abandoned while it was indexed');
    this.#batches.shift();
    const { view } = this.contents;
    for (const onView of onViews) onView(view);
    return 1 + count;
  }

  *#indexBacklog(): Task<number> {
    const backlog = this.#backlog;
    let count = 0;
    for (const key of backlog) {
      if (this.#needsSpace) yield* this.#makeSpace();
      if (backlog !== this.#backlog) break;
      let extracted = this.#extract(key, this.#options.timeMs());
      while (extracted === notInMemory) {
        // The key stays in the backlog, so that a query that begins meanwhile waits for it.
        yield* this.#sleep(this.#fetcher.fetch(this.source, key, backlog));
        if (backlog !== this.#backlog) return 1 + count;
        extracted = this.#extract(key, this.#options.timeMs());
      }
      backlog.delete(key);
      yield* this.#put(key, extracted);
      if (++count === keysPerTurn) break;
    }
    if (this.#backlog.size === 0) this.#longKeyCount = 0;
    return count + this.#batches.length + Math.sign(this.#backlog.size);
  }

  *#clean(countMax: number): Task<number> {
    if (this.#cleaned === undefined) {
      const { contents } = this;
      const segment = this.#lacksKeys ? contents.wastefulSegment : contents.obsoleteSegment;
      if (segment === undefined) return 0;
      this.#cleaned = { segment, next: 0 };
    }
    const cleaned = this.#cleaned;
    const { documents } = cleaned.segment;
    for (let count = 0; count < countMax; cleaned.next++) {
      if (this.#needsSpace) yield* this.#makeSpace();
      if (this.#scan !== undefined) break;
      if (cleaned.next === documents.count) {
        this.#cleaned = undefined;
        break;
      }
      if (!documents.isCurrent(cleaned.next)) continue;
      const key = documents.keys.at(cleaned.next);
      count++;
      // Otherwise its value is the same now as at the moments of all batches.
      if (this.#backlog.has(key) || this.#batches.some(({ keys }) => keys.has(key))) {
        yield;
        continue;
      }
      const extracted = this.#extract(key, this.#batches[0]?.timeMs ?? this.#options.timeMs());
      if (extracted !== notInMemory) yield* this.#put(key, extracted);
      else {
        yield this.#fetcher.fetch(this.source, key, currentKeys(cleaned.segment, cleaned.next));
        // The document may have changed meanwhile, so it is checked again.
        cleaned.next--;
        count--;
      }
    }
    return 1;
  }

  /** Other indexes may fill the memory meanwhile. */
  *#sleep(wait: Wait): Task {
    yield wait;
    if (this.#needsSpace) yield* this.#makeSpace();
  }

  /** Undefined also while keys are left out. */
  #extract(key: Bytes, timeMs: number): Extracted | typeof notInMemory | undefined {
    if (this.#lacksKeys) return undefined;
    if (this.source.isColdKey(key)) return notInMemory;
    const entry = this.source.find(key);
    if (entry < 0) return undefined;
    return this.source.isCold(entry) ? notInMemory : this.#extractor.extract(key, entry, timeMs);
  }

  *#put(key: Bytes, extracted: Extracted | undefined): Task {
    assert(!this.#isPutting, 'Two tasks change an index');
    const extract = extracted instanceof LongRead ? yield* this.#finish(extracted) : extracted;
    const { contents } = this;
    const { memory, onProgress } = this.#options;
    if (extract === undefined || memory.isFull) {
      contents.remove(key);
      if (extract !== undefined) this.#onKeyLeftOut();
    } else {
      const [bytesBefore, reservedBytes] = [contents.byteLength, growthFactor * extract.byteLength];
      this.#isPutting = true;
      memory.reservedBytes += reservedBytes;
      try {
        yield* contents.put(extract);
      } finally {
        memory.reservedBytes -= reservedBytes;
      }
      this.#isPutting = false;
      memory.noteGrowth(contents.byteLength - bytesBefore);
    }
    this.doneCount++;
    onProgress();
    yield;
  }

  *#finish(read: LongRead<Extract>): Task<Extract> {
    this.#isPutting = true;
    const extract = yield* this.#options.memory.longReads.run(read.run());
    if (this.#needsSpace) yield* this.#makeSpace();
    this.#isPutting = false;
    return extract;
  }

  /** Their queries have to be asked again. */
  #reopenBatches(): void {
    for (const batch of this.#batches) for (const key of batch.keys) this.note(key);
    this.#abandonBatches();
  }

  #abandonBatches(): void {
    for (const { values, onViews } of this.#batches.splice(0)) {
      values.close();
      for (const onView of onViews) onView(undefined);
    }
  }

  // ---------------------------------------------------------------------------- memory

  get #needsSpace(): boolean {
    const { memory } = this.#options;
    // While it loads a segment, it would wait for its own reservation.
    if (this.#lacksKeys || this.#loading !== undefined) return false;
    return memory.isFull || memory.isReserved;
  }

  *#makeSpace(): Task {
    const { memory } = this.#options;
    if (memory.isFull) {
      yield* this.contents.trim();
      memory.recount();
    }
    yield* memory.awaitReservations();
  }

  #onKeyLeftOut(): void {
    this.#lacksKeys = true;
    this.#reopenBatches();
    this.settled.wakeAll();
  }

  *#awaitMemory(): Task<number> {
    const { memory, scheduler } = this.#options;
    if (memory.hasSpace) {
      this.#lacksKeys = false;
      // Every key that has changed is removed from the contents, or is still in the backlog.
      this.#scan ??= this.#newScan(true);
    } else {
      this.settled.wakeAll();
      this.#fetcher.release();
      yield scheduler.sleep(fullMemoryWaitMs);
    }
    return 1;
  }

  // ---------------------------------------------------------------------------- scans

  /** A scan finds the keys instead. */
  forgetBacklog(): void {
    if (this.isStopped || this.#scan?.findsAll === true) return;
    this.#backlog = new Set();
    this.#longKeyCount = 0;
    this.#scan = this.#newScan(false);
    this.#wake();
  }

  *#load(saved: SavedSegments): Task {
    const { memory } = this.#options;
    // Loading would delete the files that do not fit.
    this.#lacksKeys ||= memory.isFull;
    while (this.#lacksKeys) yield* this.#awaitMemory();
    yield* saved.load(this.contents, memory, (key) => this.source.findFacts(key));
  }

  #newScan(isFirst: boolean): KeyScan {
    return new KeyScan(this.source, this.contents, isFirst, (key) => this.#backlog.add(key));
  }

  *#goOnScanning(scan: KeyScan): Task<number> {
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

function* currentKeys({ documents }: Segment, from: number): Iterable<Bytes> {
  for (let document = from; document < documents.count; document++)
    if (documents.isCurrent(document)) yield documents.keys.at(document);
}
