// The interface between the keyspace in memory and the side that owns live.db.
//
// Commands work in memory, and live.db follows. From time to time a *write-back* brings the file to
// the state as of one entry, usually in one transaction:
//
//   begin(head)   everything but the keys, as of that entry, and the rows to be deleted
//   write(rows)   new or changed rows, in any order, in any number of slices
//   commitPart    optional, between slices: the transaction ends, and another one begins
//   commit(done)  the file is the state as of `head.index`
//
// If the process crashes between `begin` and `commit`, the transaction is rolled back, and the
// entries are applied again from the log. After a `commitPart` the next start rebuilds the file
// instead. The calls are carried out in order, in another thread or in the caller's (SqliteDisk).
// `begin` and `load` may not be called between `begin` and `commit`; `replace` and `close` give up
// the write-back under way.
//
// When live.db cannot be written or read, that is a `FatalMachineError`, and the owner exits the
// process. In the caller's thread it is thrown by the call in which it happened, or passed to its
// `done` if that takes an error. Every later call throws, too.

import type { Buffer } from 'node:buffer';
import type { ElementRange, ValueRows } from '../../base/cold-data.js';
import type { RecordPlace } from '../../base/command-codec.js';
import type { Element } from '../../base/element.js';
import type { SlotRange } from '../../base/slot-ranges.js';
import type { FeedRow } from './feed-tables.js';
import type { RowFetch } from './row-fetcher.js';
import type { RowRange } from './row-sums.js';
import type { WrittenSnapshot } from './snapshot.js';

/** All of the state except for the keys, as of one entry. */
export interface StateHead {
  /** The last entry applied; 0 and 0 before the first. */
  readonly index: number;
  readonly term: number;
  /** The stamp of that entry, in milliseconds since the epoch. */
  readonly stamp: number;
  /** The last number given out as an id, a version or a space. */
  readonly counter: number;
  readonly applyVersion: number;
  /** For each database: the `space` of its rows. */
  readonly spaces: readonly number[];
  readonly ownedSlots: readonly SlotRange[];
  /** `SlotMoves.text`. Left out, or empty: no slot has ever moved. */
  readonly slotMoves?: string;
  /** `ImportMode.text`. Left out, or empty: there is no import. */
  readonly importMode?: string;
  /** @internal `WorkBudget.text`. */
  readonly workBudget?: string;
  /** `IndexCatalog.text`. */
  readonly indexes?: string;
  /** @internal */
  readonly feeds?: readonly FeedRow[];
  /** The state of two-phase commits (`TwoPhaseState.bytes`). Left out or empty: none is open. */
  readonly rounds?: Uint8Array;
  /** Records that were not executed (left-out.ts). Left out: none. */
  readonly leftOut?: readonly RecordPlace[];
}

/** A row of the table `doors`. */
export interface SessionRow {
  readonly session: number;
  readonly incarnation: Buffer;
  readonly server: Buffer;
  readonly lastTaken: number;
  readonly confirmed: number;
  readonly replies: Buffer;
}

/** A row of the table `scripts`. */
export interface ScriptRow {
  /** Rises from one script to the next. */
  readonly number: number;
  /** In hexadecimal. */
  readonly sha1: string;
  /** Its bytes, each as a character. */
  readonly source: string;
  /** It stays until SCRIPT FLUSH. Otherwise it came with EVAL, and may be evicted. */
  readonly isLoaded: boolean;
}

/** A row of the table `libraries`. */
export interface LibraryRow {
  readonly name: string;
  /** Its bytes, each as a character. */
  readonly source: string;
}

export interface WriteBackHead extends StateHead {
  /**
   * Set after FLUSHALL: before anything else, the rows of the file are put aside as the table
   * `dead_GENERATION`. `deleted` then contains none of them.
   */
  readonly generation: number | undefined;
  /**
   * Ids of rows that are in the file and no longer in the state, except for those of abandoned
   * spaces. The arrays belong to the disk from now on.
   */
  readonly deleted: readonly Float64Array[];
  /** @internal An estimate of the pages that the write-back changes. */
  readonly changedBytes?: number;
  /** Sessions that are new or changed, and numbers of those that have ended. */
  readonly sessions: readonly SessionRow[];
  readonly closedSessions: readonly number[];
  /** Scripts that are new or changed, and numbers of those that are gone. */
  readonly scripts: readonly ScriptRow[];
  readonly removedScripts: readonly number[];
  /** All libraries, when one of them has changed. */
  readonly libraries?: readonly LibraryRow[];
}

/** The contents of the file at a start, or after a snapshot was installed. */
export interface StoredState extends StateHead {
  readonly sessions: readonly SessionRow[];
  /** By rising number. */
  readonly scripts: readonly ScriptRow[];
  /** In the order of their names. */
  readonly libraries: readonly LibraryRow[];
}

export type DiskDone = (error: Error | undefined) => void;

export interface Disk {
  begin(head: WriteBackHead): void;

  /**
   * Rows one after another, as row-codec.ts packs them. Shared memory belongs to the disk until it
   * calls `done`; other memory for good, because it may be transferred to another thread. `done`
   * also says that the disk can accept more rows.
   */
  write(rows: Buffer, done?: () => void): void;

  /**
   * One row with a long value that is not packed with it. The value's bytes must not change until
   * `done`. They may be in shared memory, which avoids copying them to another thread.
   */
  writeLong(row: Buffer, value: Uint8Array, done?: () => void): void;

  /**
   * Commits the rows so far, and calls `done` when the file is synced. Rows may be written
   * meanwhile, but the next commit waits for `done`. Without it, a write-back is one transaction.
   */
  commitPart?(done: () => void): void;

  /** Calls `done` when the file is the state as of `begin`'s entry. */
  commit(done: () => void): void;

  /**
   * The value of a row as of the last commit that changed it. The row must exist. Runs on the
   * caller's thread.
   */
  readValue(id: number): Buffer | null;

  /**
   * As `readValue`, for all elements of a collection in their order. Without it, collections stay
   * in memory.
   */
  readElements?(typeCode: number, collection: number): Element[];

  /** @internal As `readElements`, for some of them, as `packElements` returns them. */
  readRange?(range: ElementRange): Buffer;

  /** @internal As `readValue`, for `unpackKeys`. Without it, all names stay in memory. */
  readKeys?(ids: readonly number[]): Buffer;

  /** @internal Reads in other threads. Returns a function that cancels the rest. */
  readonly fetchRows?: ((fetch: RowFetch) => () => void) | undefined;

  /**
   * Reads values that no command waits for, and returns them as packed rows without names, in the
   * order of the ids. Rows that the file does not have any more are left out. A value is that of
   * the last commit, or of the write-back under way. One call at a time; `done` may be called
   * before this returns.
   */
  readValues(ids: Float64Array, done: (rows: Buffer) => void): void;

  /**
   * Adds up the checksums of these keys (key-sums.ts), as of the calls so far. `done` may be
   * called before this returns. Without it, samples do not cover the file.
   */
  sumKeys?(ids: Float64Array, done: (sum: number) => void): void;

  /** @internal Reads rows as of the calls so far. A disk with `fetchRows` has it. */
  readInOrder?(rows: ValueRows, done: (bytes: Buffer) => void): void;

  /** The checksum of these rows (row-sums.ts), as of the calls so far. */
  sumRows?(ranges: readonly RowRange[], done: (sum: number) => void): void;

  /**
   * Copies the file as of the last commit, or a later one, into `directory`, which exists and is
   * empty. Write-backs go on meanwhile. One call at a time.
   */
  writeSnapshot(
    directory: string,
    done: (error: Error | undefined, written: WrittenSnapshot | undefined) => void,
  ): void;

  /** Ends the copy under way, if there is one. Its `done` gets this reason. */
  stopSnapshot(reason: Error): void;

  /**
   * To be called for every entry that is applied, because a copy leaves the disk to the clients
   * (copy-pace.ts).
   */
  noteApplied(byteLength: number): void;

  /**
   * Reads all reachable rows in slices, and then calls `done`. Keys come by rising id, and the
   * elements of a collection at some time after its key. The next slice is read while `onRows`
   * works on one. Short values are included, and long ones up to a total of `valueBytesMax`; for
   * the others, only the length. To be called before the first write-back, also after `replace`.
   */
  load(valueBytesMax: number, onRows: (rows: Buffer) => void, done: DiskDone): void;

  /**
   * Replaces the file with that of a snapshot's directory, which is not changed. Work under way is
   * given up, and none of its `done` is called any more, except for that of a snapshot.
   */
  replace(
    directory: string,
    done: (error: Error | undefined, state: StoredState | undefined) => void,
  ): void;

  /**
   * The file remains trusted: the next start continues from the last commit. `done` may be called
   * before this returns.
   */
  close(done?: () => void): void;
}
