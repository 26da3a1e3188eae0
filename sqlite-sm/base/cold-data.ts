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

/** The rows of keys whose names have left memory. */
export interface KeyIds {
  readonly keyIds: readonly number[];
}

/** A number is the id of a string's row. */
export type ValueRows = number | ElementRange;
export type ColdRows = ValueRows | KeyIds;

export function isKeyIds(rows: ColdRows): rows is KeyIds {
  return typeof rows !== 'number' && 'keyIds' in rows;
}

/**
 * The value of a cold key that is a collection begins with its f64 number and the u32 checksum of
 * its elements. When it was read from live.db, the elements follow, for `unpackElements`.
 */
export const collectionHeadBytes = 12;

/** A key as live.db has it. */
export interface StoredKey {
  readonly id: number;
  readonly type: number;
  readonly version: number;
  readonly expiry: number | bigint | null;
  readonly name: Buffer;
  /** Undefined when it is only in the file. */
  readonly value: Buffer | undefined;
  readonly valueLength: number;
}

/** Only tests use others than `usualColdKeys`. */
export interface ColdKeyOptions {
  /** Up to 32. */
  readonly fingerprintBits: number;
  /** So much of a database's keys stays in memory, which is allocated in larger units anyway. */
  readonly keptBytes: number;
}

export const usualColdKeys: ColdKeyOptions = { fingerprintBits: 32, keptBytes: 256 * 1024 };

export interface ColdKeyReader extends ColdKeyOptions {
  /** For the bytes that were read for `KeyIds`. */
  unpack(bytes: Buffer): readonly StoredKey[];
  /**
   * Has the replica stopped, because the row of this key is not what was written. Returns the error
   * to throw. `wrongName`: what the row has instead of the key's name.
   */
  damage(id: number, wrongName: Buffer | undefined): Error;
}

export interface ColdData<Rows extends ColdRows = ColdRows> {
  readonly rows: Rows;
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
  /** @internal Left out if the disk cannot read keys. Their names then stay in memory. */
  readonly keys?: ColdKeyReader | undefined;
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
  readInOrder(data: ColdData<ValueRows>, done: (bytes: Buffer) => void): void;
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
      const name = nameOf(data.rows);
      this.#names ??= new Set();
      if (this.#names.has(name)) continue;
      this.#names.add(name);
      this.all.push(data);
      this.#byteLength += data.byteLength;
    }
  }
}

function nameOf(rows: ColdRows): number | string {
  if (typeof rows === 'number') return rows;
  return isKeyIds(rows) ? `keys ${rows.keyIds}` : `${rows.collection} ${rows.from}`;
}

export function coldByteLength(pieces: readonly ColdData[]): number {
  return pieces.reduce((sum, { byteLength }) => sum + byteLength, 0);
}

/** How many reads of the disk they take, roughly. */
export function coldReadCount(pieces: readonly ColdData[]): number {
  return pieces.reduce((sum, { rows }) => sum + (isKeyIds(rows) ? rows.keyIds.length : 1), 0);
}

/** Thrown by a copy without a key (`Large.copy`), when live.db has deleted rows that it needs. */
export class CopyOutdated extends Error {}
