// Cold data is the part of the state that is in live.db and not in memory.
//
// Code that needs it calls `ColdReader.read`. If the running command can wait, that throws
// `ColdMiss`, and the command runs again after other threads have fetched the data:
//
//   pin ─▶ fetch ─▶ keep ─▶ the command runs again ─▶ unpin
//
// Data changes only in memory, and pinned data is not evicted. So data that is still cold in `keep`
// has not changed since the fetch began.

import type { Buffer } from 'node:buffer';

/** The elements with the numbers from `from` up to `to`, which is excluded. */
export interface ElementRange {
  readonly typeCode: number;
  readonly collection: number;
  readonly from: number;
  readonly to: number;
}

/** A number is the id of a string's row. */
export type ColdRows = number | ElementRange;

export interface ColdData {
  readonly rows: ColdRows;
  /** The length of a string. For elements, roughly the memory that they take. */
  readonly byteLength: number;
  /** Calls nest. */
  pin(): void;
  unpin(): void;
  /**
   * Brings the data into memory. Called between two entries, with bytes as from `ColdReader.read`.
   * Does nothing if the data is no longer cold, or was deleted.
   */
  keep(bytes: Buffer): void;
  /** Drops the data from memory again, unless it is pinned or a command has used it. */
  evict?(): void;
}

export interface ColdReader {
  /** False if the disk reads only strings. Collections then stay in memory. */
  readonly readsElements: boolean;
  /**
   * Returns the value of a string, or elements for `unpackElements`. May throw `ColdMiss`, so call
   * it before changing anything. `following`: other data that the command is going to read.
   */
  read(data: ColdData, following?: () => Iterable<ColdData>): Buffer;
  /** Runs `work` until it needs cold data. It must not apply entries. */
  attempt<Result>(work: () => Result): Result | ColdMiss;
  /** False without threads for it: all cold data is read at once, and the rest here is not used. */
  readonly canFetch: boolean;
  /** As `ColdFetches.start`. */
  fetch(wanted: readonly ColdData[], done: () => void): () => void;
  /** A hint that later reads need this data. Returns whether it is being fetched. */
  prefetch(wanted: readonly ColdData[]): boolean;
  /** As `prefetch`, for data that later entries are going to need. Also while one is applied. */
  prefetchForEntries(wanted: readonly ColdData[]): void;
  /** Reads the rows as they are now, even if their key changes. The data stays cold. */
  readInOrder(data: ColdData, done: (bytes: Buffer) => void): void;
  /** Fetched data would soon displace other values. */
  readonly isMemoryShort: boolean;
  /** The size of all windows (storage/read-ahead.ts). */
  readAheadBytes: number;
}

/** Not an `Error`, whose stack trace would cost more than the command. */
export class ColdMiss {
  readonly needed: readonly ColdData[];

  constructor(needed: readonly ColdData[]) {
    this.needed = needed;
  }
}

/** For a keyspace without a file. */
export const noColdData: ColdReader = {
  readsElements: false,
  read: refuse,
  attempt: (work) => work(),
  canFetch: false,
  fetch: refuse,
  prefetch: refuse,
  prefetchForEntries: refuse,
  readInOrder: refuse,
  isMemoryShort: false,
  readAheadBytes: 0,
};

function refuse(): never {
  throw new Error('All values of this keyspace are in memory');
}

/** One fetch ends with the piece that reaches either limit. */
const fetchBytesMax = 32 * 1024 * 1024;
const fetchPiecesMax = 8192;

/** Collects the data for one fetch, without duplicates. */
export class ColdSet {
  readonly all: ColdData[] = [];
  #names: Set<number | string> | undefined;
  #byteLength = 0;

  get isFull(): boolean {
    return this.#byteLength >= fetchBytesMax || this.all.length >= fetchPiecesMax;
  }

  addAll(pieces: Iterable<ColdData>): void {
    for (const data of pieces) {
      if (this.isFull) return;
      const { rows } = data;
      const name = typeof rows === 'number' ? rows : `${rows.collection} ${rows.from}`;
      this.#names ??= new Set();
      if (this.#names.has(name)) continue;
      this.#names.add(name);
      this.all.push(data);
      this.#byteLength += data.byteLength;
    }
  }
}

export function coldByteLength(pieces: readonly ColdData[]): number {
  return pieces.reduce((sum, { byteLength }) => sum + byteLength, 0);
}

/** Thrown by a copy without a key (`Large.copy`), when live.db has deleted rows that it needs. */
export class CopyOutdated extends Error {}
