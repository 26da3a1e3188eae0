// Reads cold data for the running command, or interrupts a command that can wait for a fetch.

import assert from 'node:assert/strict';
import type { Buffer } from 'node:buffer';
import {
  type ColdData,
  type ColdKeyOptions,
  type ColdKeyReader,
  ColdMiss,
  type ColdReader,
  ColdSet,
  isKeyIds,
  type ValueRows,
} from '../base/cold-data.js';
import { ColdFetches, type ColdFetchesOptions } from './cold-fetches.js';
import { ColdPrefetches } from './cold-prefetches.js';
import type { Disk } from './disk/disk.js';
import { packElements } from './disk/element-pack.js';
import { damagedKey, unpackKeys } from './disk/key-reader.js';
import { damaged } from './disk/page-file.js';

export interface DiskColdReaderOptions extends ColdFetchesOptions {
  /** False also while the state cannot be read. */
  readonly hasColdData: () => boolean;
  readonly isMemoryShort: () => boolean;
  readonly coldKeys: ColdKeyOptions;
  /** No timer runs while a command waits for the disk, so only this can tell that it takes long. */
  readonly onBlockingRead: () => void;
}

/** The peak memory of a reply for each byte that it reads: the value, objects and copies. */
const stringMemoryFactor = 2;
const elementMemoryFactor = 4;

/** Ends a read outside the log that has used up `memoryLeft`. */
export class BeyondMemoryError extends Error {}

export class DiskColdReader implements ColdReader {
  readonly readsElements: boolean;
  readonly keys: ColdKeyReader | undefined;
  readonly canFetch: boolean;
  readonly fetches: ColdFetches;
  /** Running totals of the blocking reads of this replica. `counts` has those of the process. */
  readonly blocked = { reads: 0, ms: 0 };
  /** Whether `read` may throw `ColdMiss`, because the caller of the running command catches it. */
  mayWait = false;
  /**
   * The memory that blocking reads of the running command may still take. It is never limited while
   * an entry is applied, because a logged command has to complete on every replica.
   */
  memoryLeft = Number.POSITIVE_INFINITY;
  readAheadBytes = 0;
  readonly #prefetches: ColdPrefetches;
  readonly #options: DiskColdReaderOptions;

  constructor(options: DiskColdReaderOptions) {
    this.#options = options;
    this.readsElements = options.disk.readElements !== undefined;
    if (options.disk.readKeys !== undefined) {
      const damage: ColdKeyReader['damage'] = (id, name) => {
        const error = damagedKey(id, name);
        // A server also looks up keys outside commands, where nothing would report the error. So
        // `ColdFetches.fail` throws it from a timer as well.
        return this.canFetch ? this.fetches.fail(error) : options.fail(error);
      };
      this.keys = { ...options.coldKeys, unpack: unpackKeys, damage };
    }
    this.canFetch = options.disk.fetchRows !== undefined;
    this.fetches = new ColdFetches(options);
    this.#prefetches = new ColdPrefetches(this.fetches);
  }

  get isFetchUseful(): boolean {
    return this.canFetch && this.#options.hasColdData();
  }

  get isMemoryShort(): boolean {
    return this.#options.isMemoryShort();
  }

  get isStalled(): boolean {
    return this.fetches.isStalled;
  }

  read(data: ColdData, following?: () => Iterable<ColdData>): Buffer {
    if (this.mayWait) {
      const needed = new ColdSet();
      needed.addAll([data]);
      needed.addAll(following?.() ?? []);
      throw new ColdMiss(needed.all);
    }
    // The check comes first, so that a single value of any size can be read.
    if (this.memoryLeft <= 0) throw new BeyondMemoryError();
    this.memoryLeft -= memoryFactorOf(data) * data.byteLength;
    const { disk, clock, counts, onMemoryChange, onBlockingRead } = this.#options;
    onMemoryChange();
    onBlockingRead();
    const startMs = clock.monotonicMs();
    const bytes = readRows(disk, data);
    const ms = clock.monotonicMs() - startMs;
    counts.onRead(bytes.length, ms);
    counts.add('blockingReads', 1);
    counts.add('blockingMs', ms);
    this.blocked.reads += 1;
    this.blocked.ms += ms;
    return bytes;
  }

  attempt<Result>(work: () => Result): Result | ColdMiss {
    const { mayWait } = this;
    this.mayWait = this.canFetch;
    try {
      return work();
    } catch (thrown) {
      if (thrown instanceof ColdMiss) return thrown;
      throw thrown;
    } finally {
      this.mayWait = mayWait;
    }
  }

  readInOrder({ rows }: ColdData<ValueRows>, done: (bytes: Buffer) => void): void {
    const { disk, clock, counts } = this.#options;
    const startMs = clock.monotonicMs();
    assert(disk.readInOrder !== undefined, 'A disk that can fetch rows can also read in order');
    disk.readInOrder(rows, (bytes) => {
      counts.onRead(bytes.length, clock.monotonicMs() - startMs);
      done(bytes);
    });
  }

  fetch(wanted: readonly ColdData[], done: () => void, isUrgent = false): () => void {
    // Prefetches are not urgent, so an urgent fetch reads the data again instead of joining one.
    if (!isUrgent && this.#prefetches.includesAny(wanted)) {
      return this.#prefetches.join(wanted, done);
    }
    return this.fetches.start(wanted, done, isUrgent);
  }

  prefetch(wanted: readonly ColdData[]): boolean {
    return this.mayWait && this.#prefetches.start(wanted);
  }

  prefetchForEntries(wanted: readonly ColdData[]): void {
    if (this.isFetchUseful && !this.isStalled) this.#prefetches.start(wanted);
  }
}

function memoryFactorOf({ rows }: ColdData): number {
  if (isKeyIds(rows)) return 1;
  return typeof rows === 'number' ? stringMemoryFactor : elementMemoryFactor;
}

function readRows(disk: Disk, { rows, byteLength }: ColdData): Buffer {
  if (isKeyIds(rows)) {
    assert(disk.readKeys !== undefined, 'Keys leave memory only if the disk can read them');
    return disk.readKeys(rows.keyIds);
  }
  if (typeof rows === 'number') {
    const value = disk.readValue(rows);
    if (!(value instanceof Uint8Array)) throw damaged(`row ${rows} has no value`);
    if (value.length !== byteLength) throw damaged(`row ${rows} has another length`);
    return value;
  }
  if (disk.readRange !== undefined) return disk.readRange(rows);
  // A disk of the library's user reads only whole collections.
  assert(disk.readElements !== undefined, 'Elements leave memory only if the disk can read them');
  const elements = disk.readElements(rows.typeCode, rows.collection);
  return packElements(elements.filter(({ number }) => number >= rows.from && number < rows.to));
}
