// Gives the large vector sets of a replica their graphs, and takes those of deleted sets away.

import type { Keyspace } from '../../keyspace/keyspace.js';
import { IndexedVectors } from '../../types/vector-set/view.js';
import type { Task } from '../base/scheduler.js';
import type { SegmentFiles } from '../base/segment-files.js';
import { SetIndexer, type SetIndexerOptions } from './set-indexer.js';

/** What is added meanwhile is scanned. */
const pauseMs = 10;
const setsPerYield = 256;
const fullMemoryWaitMs = 1000;

/** Removes the files of the indexes and vector sets that the keyspace does not have. */
export function removeOtherFiles({ indexes, databases }: Keyspace, files: SegmentFiles): void {
  const ofSets = databases.all.flatMap(({ large }) => [...large.watched].map(idOf));
  files.keepOnly([...indexes.entries.map(({ id }) => id), ...ofSets]);
}

/** The number of a collection is the same on every replica, and stays when its key is renamed. */
function idOf(collection: number): string {
  return `set${collection}`;
}

export class SetGraphs {
  readonly #options: SetIndexerOptions;
  readonly #indexers = new Map<IndexedVectors, SetIndexer>();
  #isRunning = false;
  #isDue = false;

  constructor(options: SetIndexerOptions) {
    this.#options = options;
  }

  get byteLength(): number {
    let bytes = 0;
    for (const indexer of this.#indexers.values()) bytes += indexer.byteLength;
    return bytes;
  }

  /** To be called after entries were applied. */
  follow(): void {
    this.#isDue = true;
    if (this.#isRunning) return;
    const { all } = this.#options.host.keyspace.databases;
    if (this.#indexers.size === 0 && all.every(({ large }) => large.watched.size === 0)) return;
    const { scheduler, onFailure } = this.#options.graphs.options;
    this.#isRunning = true;
    // After a failure it stays marked as running, so that the failure is not repeated.
    scheduler.startLater(
      this.#run(),
      () => undefined,
      (error) => error !== undefined && onFailure(error),
    );
  }

  stop(): void {
    for (const indexer of this.#indexers.values()) indexer.stop();
    this.#indexers.clear();
  }

  *#run(): Task {
    const { host, graphs, onProgress } = this.#options;
    while (this.#isDue && host.isReadable) {
      this.#isDue = host.isMidTransaction || host.isMemoryFull;
      if (!host.isMidTransaction) yield* this.#visitAll();
      onProgress();
      yield graphs.options.scheduler.sleep(host.isMemoryFull ? fullMemoryWaitMs : pauseMs);
    }
    this.#isRunning = false;
  }

  *#visitAll(): Task {
    const { keyspace } = this.#options.host;
    const present = new Map<IndexedVectors, number>();
    for (const { large } of keyspace.databases.all) {
      for (const number of large.watched) {
        const rows = large.get(number);
        if (rows instanceof IndexedVectors && rows.isWatched) present.set(rows, number);
        else large.watched.delete(number);
      }
    }
    const gone = [...this.#indexers].filter(([rows]) => !present.has(rows));
    for (const [rows, indexer] of gone) {
      indexer.stop();
      this.#indexers.delete(rows);
    }
    if (gone.length > 0) removeOtherFiles(keyspace, this.#options.graphs.options.files);
    let count = 0;
    for (const [rows, number] of present) {
      // It may have changed during a pause, and is then visited again.
      if (!rows.isWatched) continue;
      if (!this.#indexers.has(rows)) {
        this.#indexers.set(rows, new SetIndexer(rows, idOf(number), this.#options));
      }
      this.#indexers.get(rows)!.wake();
      if (++count % setsPerYield === 0) yield;
    }
  }
}
