// Reads ahead the entries that are to be applied and are too old for the cache, as after a start.
//
// The log is not in the page cache, and each read takes a turn of the event loop. So several loads
// are under way while the state machine applies an earlier one.

import type { Block } from '../buffer-pool.js';
import type { LogIndex } from '../core/index.js';
import type { Entry } from '../entry.js';
import type { LogReader } from '../log/index.js';

export interface LoadedEntriesOptions {
  readonly reader: Pick<LogReader, 'load'>;
  readonly byteLengthAt: (index: LogIndex) => number;
  readonly onLoaded: () => void;
}

/** How much is read from the files at once. A larger entry is read alone. */
const loadBytesMax = 1024 * 1024;
const loadEntriesMax = 1024;
/** The most loads that are under way or held in memory. */
const loadsMax = 4;

interface Load {
  readonly firstIndex: LogIndex;
  readonly lastIndex: LogIndex;
  /** Undefined until they are read. */
  entries: readonly Entry[] | undefined;
  blocks: readonly Block[];
}

export class LoadedEntries {
  readonly #options: LoadedEntriesOptions;
  /** In the order of the log. */
  readonly #loads: Load[] = [];

  constructor(options: LoadedEntriesOptions) {
    this.#options = options;
  }

  get(index: LogIndex): Entry | undefined {
    const load = this.#loadOf(index);
    return load?.entries?.[index - load.firstIndex];
  }

  isLoading(index: LogIndex): boolean {
    const load = this.#loadOf(index);
    return load !== undefined && load.entries === undefined;
  }

  /** Begins to read the entries first … last, as far as the limits allow. */
  want(firstIndex: LogIndex, lastIndex: LogIndex): void {
    let next = Math.max(firstIndex, (this.#loads.at(-1)?.lastIndex ?? 0) + 1);
    while (next <= lastIndex && this.#loads.length < loadsMax) {
      next = this.#load(next, lastIndex) + 1;
    }
  }

  /**
   * Drops the loads up to `appliedIndex`, also when a snapshot has passed them. The state machine
   * still reads the payloads after `flushedIndex`, so their blocks do not return to the pool.
   */
  release(appliedIndex: LogIndex, flushedIndex: LogIndex): void {
    while (this.#loads.length > 0 && this.#loads[0]!.lastIndex <= appliedIndex) {
      const { lastIndex, blocks } = this.#loads.shift()!;
      if (lastIndex <= flushedIndex) for (const block of blocks) block.release();
    }
  }

  #loadOf(index: LogIndex): Load | undefined {
    for (const load of this.#loads) {
      if (index >= load.firstIndex && index <= load.lastIndex) return load;
    }
    return undefined;
  }

  /** Returns the last index of the load. */
  #load(firstIndex: LogIndex, end: LogIndex): LogIndex {
    const { reader, byteLengthAt, onLoaded } = this.#options;
    let lastIndex = firstIndex;
    let byteLength = byteLengthAt(firstIndex);
    while (lastIndex < end && lastIndex < firstIndex + loadEntriesMax - 1) {
      byteLength += byteLengthAt(lastIndex + 1);
      if (byteLength > loadBytesMax) break;
      lastIndex += 1;
    }
    const load: Load = { firstIndex, lastIndex, entries: undefined, blocks: [] };
    this.#loads.push(load);
    reader.load(firstIndex, lastIndex, (entries, blocks) => {
      load.entries = entries;
      load.blocks = blocks;
      onLoaded();
    });
    return lastIndex;
  }
}
