// live.db in the caller's thread: each call is carried out before it returns.
//
// The file is a cache of the log and the snapshots. Its commits are not durable, and the marker
// next to it (marker.ts) says whether the file of an earlier run can be trusted. If not, it is made
// again from a snapshot, or empty.

import assert from 'node:assert/strict';
import type { Buffer } from 'node:buffer';
import type { ElementRange, ValueRows } from '../../base/cold-data.js';
import type {
  CopyProgress,
  MachineClock,
  MachineFiles,
  MachineTimers,
} from '../../base/effects.js';
import type { Element } from '../../base/element.js';
import { asFatal, FatalMachineError, IncompleteDatabaseError } from '../../base/errors.js';
import type { DatabaseOptions } from '../database.js';
import { isDamage, isOfOtherTables, isOutdated } from '../error-kinds.js';
import { CacheWarmer } from './cache-warmer.js';
import type { Disk, DiskDone, StoredState, WriteBackHead } from './disk.js';
import { sumStoredKeys } from './key-sums.js';
import { checkpointedFrames, createEmptyDatabase, removeDatabaseFiles } from './live-database.js';
import { checkMarker, markClosed, markOpen, removeMarker, writeMarker } from './marker.js';
import { damaged } from './page-file.js';
import { Reclaimer } from './reclaimer.js';
import { type RowRange, sumStoredRows } from './row-sums.js';
import {
  checkSnapshot,
  type SnapshotEnd,
  snapshotFileName,
  snapshotPath,
  type WrittenSnapshot,
} from './snapshot.js';
import { SnapshotWriter } from './snapshot-writer.js';
import { Store, type StoredRows } from './store.js';
import { StringMigration } from './string-migration.js';

export interface DiskOptions extends DatabaseOptions {
  /** Exists, and is used by this disk only. */
  readonly directory: string;
  /** Names the current boot of the operating system, as in Linux' `random/boot_id`. */
  readonly bootId: string;
  /** @internal With it, a file that was closed is also trusted after a reboot or a move. */
  readonly replicaId?: string | undefined;
  readonly files: MachineFiles;
  readonly timers: MachineTimers;
  readonly clock: MachineClock;
  /** @internal A live.db up to this size may be read into the page cache as a whole. Default 0. */
  readonly warmedBytesMax?: number | undefined;
  /** The counter of `noteApplied`, when that is called in another thread. */
  readonly appliedBytes?: Float64Array;
  /**
   * Called when the file of an earlier run cannot be trusted. Returns the directory of an intact
   * snapshot to start from. Without one the state is empty.
   */
  readonly restoreFrom?: () => string | undefined;
  /** Reports the progress of copying that snapshot, for a log line. */
  readonly onRestoreProgress?: CopyProgress;
}

export interface OpenedDisk<Opened extends Disk = SqliteDisk> {
  readonly disk: Opened;
  readonly state: StoredState;
  /**
   * `live`: the file of an earlier run was intact. `snapshot`: it was not, and the state is that of
   * `restoreFrom`. `empty`: it is the state at index 0.
   */
  readonly startedFrom: 'live' | 'snapshot' | 'empty';
  /** Why, as a phrase for a log line: `the marker is of another boot`. */
  readonly startReason: string;
}

export class SqliteDisk implements Disk {
  readonly #options: DiskOptions;
  readonly #path: string;
  #store: Store;
  #status: 'open' | 'replacing' | 'failed' | 'closed' = 'open';
  /** Between `begin` and `commit`. */
  #isWriting = false;
  /** Syncs of a part of a write-back and of the migration, and reads of the cache warmer. */
  #operationsUnderWay = 0;
  readonly #whenFileIsIdle: (() => void)[] = [];
  /** Set until its last row is read. Nothing may be written meanwhile. */
  #reader: StoredRows | undefined;
  /** The last entry that is in the file, and the one that the write-back under way leads to. */
  #at: SnapshotEnd;
  #nextAt: SnapshotEnd;
  /** Total size of the entries that were applied since the start: a single number. */
  readonly #appliedBytes: Float64Array;
  /** The snapshot that is being written. */
  #snapshot: SnapshotWriter | undefined;
  #reclaimer: Reclaimer;
  #warmer: CacheWarmer;
  #migration: StringMigration;

  /**
   * Opens the file of an earlier run if it can be trusted. Otherwise it continues from
   * `restoreFrom`, or starts empty. Throws `FatalMachineError` when the file or the snapshot was
   * written by a newer program, or the snapshot by one that is too old, and the errors of files and
   * SQLite.
   */
  static open(options: DiskOptions): OpenedDisk {
    const opened = SqliteDisk.openTrusted(options);
    if (typeof opened !== 'string') return opened;
    return SqliteDisk.openAnew(options, opened, options.restoreFrom?.());
  }

  /** Opens the file of an earlier run, or returns why it cannot be trusted. */
  static openTrusted(options: DiskOptions): OpenedDisk | string {
    const { files, bootId, replicaId } = options;
    const { isTrusted, reason } = checkMarker(files, livePath(options), bootId, replicaId);
    if (!isTrusted) return reason;
    try {
      return markOpen(livePath(options), options) ?? openStore(options, 'live', reason);
    } catch (error) {
      if (isDamage(error) || isOfOtherTables(error)) return 'the database is damaged';
      if (error instanceof IncompleteDatabaseError) return error.reason;
      if (isOutdated(error)) return 'the database is of an older version';
      throw error;
    }
  }

  /** Starts from a snapshot's directory, or empty. Existing files are removed. */
  static openAnew(options: DiskOptions, reason: string, directory: string | undefined): OpenedDisk {
    const { files } = options;
    const path = livePath(options);
    const snapshot = directory === undefined ? undefined : snapshotPath(directory);
    if (snapshot !== undefined) checkSnapshot(snapshot);
    // The marker is removed first and written last: see marker.ts.
    removeMarker(files, path);
    removeDatabaseFiles(files, path);
    if (snapshot === undefined) createEmptyDatabase(path, options);
    else files.copySync(snapshot, path, options.onRestoreProgress ?? (() => {}));
    return openStore(options, snapshot === undefined ? 'empty' : 'snapshot', reason);
  }

  /** Use `open` instead. */
  constructor(options: DiskOptions, store: Store, at: SnapshotEnd) {
    this.#options = options;
    this.#path = livePath(options);
    this.#appliedBytes = options.appliedBytes ?? new Float64Array(1);
    this.#store = store;
    this.#at = endOf(at);
    this.#nextAt = this.#at;
    this.#reclaimer = this.#makeReclaimer();
    this.#warmer = this.#makeWarmer();
    this.#migration = this.#makeMigration();
  }

  begin(head: WriteBackHead): void {
    this.#attempt(() => {
      assert(!this.#isWriting, 'One write-back at a time');
      assert(head.index >= this.#at.index, 'The file never goes back');
      this.#isWriting = true;
      this.#reader = undefined;
      this.#nextAt = endOf(head);
      this.#store.begin();
      this.#store.writeHead(head);
      const fileBytes = this.#options.files.stat(this.#path)?.byteLength ?? 0;
      this.#warmer.onWriteBack(head.changedBytes ?? 0, fileBytes);
    });
  }

  write(rows: Buffer, done?: () => void): void {
    this.#attempt(() => {
      assert(this.#isWriting, 'Rows are written between begin and commit');
      this.#store.write(rows);
    });
    if (done !== undefined) this.#later(done);
  }

  writeLong(row: Buffer, value: Uint8Array, done?: () => void): void {
    this.#attempt(() => {
      assert(this.#isWriting, 'Rows are written between begin and commit');
      this.#store.writeLong(row, value);
    });
    if (done !== undefined) this.#later(done);
  }

  /**
   * `Disk.commitPart`, for the thread of a `ThreadDisk`. A caller in this thread cannot wait for
   * the sync. `done` is not called after `replace` or `close`.
   */
  commitAndSync(done: DiskDone): void {
    this.#attempt(() => {
      assert(this.#isWriting, 'What is committed has begun');
      this.#store.commitPart();
    });
    this.#snapshot?.onCommit();
    this.#attempt(() => this.#store.begin());
    this.#sync(done);
  }

  /** `done` is not called after `replace` or `close`. */
  #sync(done: DiskDone): void {
    this.#operationsUnderWay += 1;
    this.#store.live.file.sync((error) => {
      const isWanted = this.#status === 'open';
      const failure = error && this.#onSyncFailure(error);
      this.#onOperationEnded();
      if (isWanted) done(failure);
    });
  }

  commit(done: () => void): void {
    this.#attempt(() => {
      assert(this.#isWriting, 'What is committed has begun');
      this.#store.commit();
    });
    this.#isWriting = false;
    this.#at = this.#nextAt;
    this.#later(done);
    this.#snapshot?.onCommit();
    this.#attempt(() => this.#store.live.database.dropCopiedWal());
    this.#onIdle();
  }

  readValue(id: number): Buffer | null {
    return this.#attempt(() => {
      const value = this.#store.readValue(id);
      if (value === undefined) throw damaged(`Row ${id} is not in live.db`);
      return value;
    });
  }

  readElements(typeCode: number, collection: number): Element[] {
    return this.#attempt(() => this.#store.elementReader.read(typeCode, collection));
  }

  /** @internal */
  readRange(range: ElementRange): Buffer {
    return this.#attempt(() => this.#store.elementReader.readRange(range));
  }

  /** @internal */
  readKeys(ids: readonly number[]): Buffer {
    return this.#attempt(() => this.#store.keyReader.read(ids));
  }

  /** @internal */
  readInOrder(rows: ValueRows, done: (bytes: Buffer) => void): void {
    const read = (): Buffer => {
      if (typeof rows !== 'number') return this.#store.elementReader.readRange(rows);
      const value = this.#store.readValue(rows);
      if (!(value instanceof Uint8Array)) throw damaged(`row ${rows} has no value`);
      return value;
    };
    done(this.#attempt(read));
  }

  readValues(ids: Float64Array, done: (rows: Buffer) => void): void {
    done(this.#attempt(() => this.#store.readValues(ids)));
  }

  sumKeys(ids: Float64Array, done: (sum: number) => void): void {
    // Cached pages would hide damage in the file.
    this.freeCache();
    done(this.#attempt(() => sumStoredKeys(this.#store.live.database, ids)));
  }

  sumRows(ranges: readonly RowRange[], done: (sum: number) => void): void {
    this.freeCache();
    done(this.#attempt(() => sumStoredRows(this.#store.live.database, ranges)));
  }

  /** Gives back the memory of cached pages. */
  freeCache(): void {
    this.#attempt(() => this.#store.live.database.freeCache());
  }

  writeSnapshot(
    directory: string,
    done: (error: Error | undefined, written: WrittenSnapshot | undefined) => void,
  ): void {
    this.#assertOpen();
    assert(this.#snapshot === undefined, 'One snapshot at a time');
    const { files, timers, clock } = this.#options;
    const { live } = this.#store;
    this.#snapshot = new SnapshotWriter({
      files,
      timers,
      clock,
      database: live.database,
      databasePath: this.#path,
      databaseFile: live.file,
      targetPath: snapshotPath(directory),
      committed: () => {
        // Space that is about to be freed should not be copied.
        return this.#isWriting || this.#reclaimer.isShrinking ? undefined : this.#at;
      },
      appliedBytes: () => this.#appliedBytes[0] as number,
      onSyncFailure: (error) => this.#onSyncFailure(error),
      done: (error, at, sum) => {
        this.#snapshot = undefined;
        if (this.#status === 'open') this.#onIdle();
        if (at === undefined || sum === undefined) return done(error, undefined);
        done(undefined, { ...at, sums: new Map([[snapshotFileName, sum]]) });
      },
    });
  }

  stopSnapshot(reason: Error): void {
    this.#snapshot?.stop(reason);
  }

  noteApplied(byteLength: number): void {
    this.#appliedBytes[0] = (this.#appliedBytes[0] as number) + byteLength;
  }

  load(valueBytesMax: number, onRows: (rows: Buffer) => void, done: DiskDone): void {
    const next = this.rowReader(valueBytesMax);
    const goOn = (): void => {
      if (this.#status !== 'open') return;
      let rows: Buffer | undefined;
      try {
        rows = next();
      } catch (error) {
        return done(error as Error);
      }
      if (rows === undefined) return done(undefined);
      onRows(rows);
      this.#options.timers.after(0, goOn);
    };
    this.#options.timers.after(0, goOn);
  }

  /** As `load`, but synchronous. */
  loadNow(valueBytesMax: number, onRows: (rows: Buffer) => void): void {
    const next = this.rowReader(valueBytesMax);
    for (let rows = next(); rows !== undefined; rows = next()) onRows(rows);
  }

  /**
   * As `load`: each call of the returned function returns a slice, and `undefined` after the last.
   */
  rowReader(valueBytesMax: number): () => Buffer | undefined {
    const reader = this.#attempt(() => {
      assert(!this.#isWriting, 'Rows are read between write-backs');
      return this.#store.readRows(valueBytesMax);
    });
    this.#reader = reader;
    return () =>
      this.#attempt(() => {
        assert(this.#reader === reader, 'The file has been written to: its rows are others');
        const rows = reader.next();
        if (rows === undefined) {
          this.#reader = undefined;
          this.#onIdle();
        }
        return rows;
      });
  }

  replace(
    directory: string,
    done: (error: Error | undefined, state: StoredState | undefined) => void,
  ): void {
    this.#assertOpen();
    const source = snapshotPath(directory);
    try {
      checkSnapshot(source);
    } catch (error) {
      // Nothing was changed.
      queueMicrotask(() => done(error as Error, undefined));
      return;
    }
    this.#status = 'replacing';
    this.#stopWork();
    this.#releaseFile('another snapshot is being installed', () => this.#replaceFile(source, done));
  }

  /** Calls back when no operation on the descriptor of the main file is under way. */
  #releaseFile(reason: string, callback: () => void): void {
    const afterSync = (): void => {
      if (this.#operationsUnderWay === 0) callback();
      else this.#whenFileIsIdle.push(callback);
    };
    if (this.#snapshot === undefined) afterSync();
    else this.#snapshot.stop(new Error(reason), afterSync);
  }

  #replaceFile(
    source: string,
    done: (error: Error | undefined, state: StoredState | undefined) => void,
  ): void {
    const { files, bootId } = this.#options;
    const path = this.#path;
    const failure = this.#tryReplace(() => {
      // The marker is removed first and written last: see marker.ts.
      removeMarker(files, path);
      this.#store.live.close();
      removeDatabaseFiles(files, path);
    });
    if (failure !== undefined) {
      queueMicrotask(() => done(failure, undefined));
      return;
    }
    files.copy(source, path, (error) => {
      let state: StoredState | undefined;
      const result = this.#tryReplace(() => {
        if (error !== undefined) throw error;
        ({ store: this.#store, state } = Store.open(files, path, this.#options));
        writeMarker(files, path, bootId);
        this.#at = endOf(state);
        this.#status = 'open';
        this.#reclaimer = this.#makeReclaimer();
        this.#warmer = this.#makeWarmer();
        this.#migration = this.#makeMigration();
      });
      done(result, result === undefined ? state : undefined);
    });
  }

  /** A step that cannot be undone. Returns the error if it failed. */
  #tryReplace(step: () => void): Error | undefined {
    if (this.#status === 'closed')
      return new Error('Cannot install a snapshot: live.db was closed');
    try {
      step();
      return undefined;
    } catch (error) {
      return this.#fail(error, 'install a snapshot');
    }
  }

  close(done: () => void = () => {}): void {
    if (this.#status === 'closed') return done();
    const isWhole = this.#status === 'open';
    this.#stopWork();
    this.#status = 'closed';
    const { live } = this.#store;
    const reason = 'live.db was closed';
    // A snapshot gives the checkpoints back to the connection.
    this.#snapshot?.stop(new Error(reason));
    live.closeDatabase();
    const { files, bootId, replicaId } = this.#options;
    if (isWhole && replicaId === undefined) markClosed(files, this.#path, bootId);
    this.#releaseFile(reason, () => {
      // This marker outlasts the boot, so it waits for syncs under way, which may still fail.
      if (isWhole && replicaId !== undefined) markClosed(files, this.#path, bootId, replicaId);
      live.closeFile();
      done();
    });
  }

  /** Closing the file rolls back an open transaction. */
  #stopWork(): void {
    this.#reader = undefined;
    this.#reclaimer.stop();
    this.#migration.stop();
    this.#isWriting = false;
  }

  #onIdle(): void {
    this.#reclaimer.start();
    this.#migration.start();
  }

  #makeMigration(): StringMigration {
    const { timers } = this.#options;
    return new StringMigration({
      timers,
      database: this.#store.live.database,
      isIdle: () =>
        !this.#isWriting && !this.#reader && !this.#snapshot && !this.#operationsUnderWay,
      attempt: (work) => this.#attempt(work),
      sync: () =>
        this.#sync((failure) => {
          // The owner catches what timers throw.
          timers.after(0, () => {
            if (failure !== undefined) throw failure;
            if (this.#status === 'open') this.#migration.start();
          });
        }),
    });
  }

  #makeWarmer(): CacheWarmer {
    return new CacheWarmer({
      fileBytesMax: this.#options.warmedBytesMax ?? 0,
      read: (target, position, done) => {
        this.#operationsUnderWay += 1;
        this.#store.live.file.read(target, position, (error) => {
          const isWanted = this.#status === 'open';
          this.#onOperationEnded();
          if (isWanted) done(error);
          // It may have given way to this read.
          if (isWanted && !this.#isWriting) this.#migration.start();
        });
      },
    });
  }

  #onOperationEnded(): void {
    this.#operationsUnderWay -= 1;
    if (this.#operationsUnderWay > 0) return;
    for (const callback of this.#whenFileIsIdle.splice(0)) callback();
  }

  #makeReclaimer(): Reclaimer {
    const { timers, clock } = this.#options;
    const { live, dead } = this.#store;
    return new Reclaimer({
      timers,
      clock,
      database: live.database,
      dead,
      isIdle: () => !this.#isWriting && this.#reader === undefined,
      isCopying: () => this.#snapshot?.isCopying === true,
      attempt: (work) => this.#attempt(work),
      onCommit: () => this.#snapshot?.onCommit(),
    });
  }

  /**
   * The kernel could not write what SQLite passed to it, so it may show older bytes of the file.
   */
  #onSyncFailure(error: Error): Error {
    removeMarker(this.#options.files, this.#path);
    // When the file is closed or about to be replaced, it is not used any more.
    return this.#status === 'open' ? this.#fail(error, 'trust live.db') : error;
  }

  /** Calls back after the caller has returned, unless the file is closed or replaced by then. */
  #later(callback: () => void): void {
    queueMicrotask(() => {
      if (this.#status === 'open') callback();
    });
  }

  #attempt<Result>(work: () => Result): Result {
    this.#assertOpen();
    try {
      return work();
    } catch (error) {
      throw this.#fail(error, `go on with live.db behind index ${this.#at.index}`);
    }
  }

  #assertOpen(): void {
    if (this.#status === 'failed') {
      throw new FatalMachineError('failed', 'Cannot use live.db: it failed before');
    }
    assert(this.#status !== 'replacing', 'live.db is being replaced by a snapshot');
    assert(this.#status === 'open', 'live.db is closed');
  }

  /** From here on nothing is committed. */
  #fail(error: unknown, action: string): FatalMachineError {
    this.#status = 'failed';
    this.#reclaimer.stop();
    this.#migration.stop();
    // A damaged file is still damaged after a restart; without a marker it is not opened again.
    if (isDamage(error)) removeMarker(this.#options.files, this.#path);
    const failure = asFatal(error, `Cannot ${action}: ${String(error)}`);
    this.#snapshot?.stop(failure);
    return failure;
  }
}

function endOf({ index, term, stamp }: SnapshotEnd): SnapshotEnd {
  return { index, term, stamp };
}

function livePath({ directory }: DiskOptions): string {
  return `${directory}/live.db`;
}

function openStore(
  options: DiskOptions,
  startedFrom: OpenedDisk['startedFrom'],
  startReason: string,
): OpenedDisk {
  const { files, bootId } = options;
  const path = livePath(options);
  const checkpointed = options.isShared ? checkpointedFrames(files, path) : 0;
  const { store, state } = Store.open(files, path, options);
  try {
    // SQLite ignores a WAL from its first damaged frame on. If the main file has later frames
    // already, the database is a mixture of two states.
    const frames = checkpointed > 0 ? store.live.database.checkpoint('NOOP').frames : 0;
    if (frames > 0 && frames < checkpointed) {
      removeMarker(files, path);
      throw damaged('The WAL of live.db has lost frames');
    }
    if (startedFrom !== 'live') writeMarker(files, path, bootId);
  } catch (error) {
    store.live.close();
    throw error;
  }
  return { disk: new SqliteDisk(options, store, state), state, startedFrom, startReason };
}
