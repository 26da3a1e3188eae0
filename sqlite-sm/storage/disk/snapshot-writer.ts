// Writes one snapshot: a copy of live.db as it is at one commit, while write-backs go on.
//
// 1. The main file is synced. If the kernel has lost bytes of it, this fails, and the file must not
//    be trusted any more.
// 2. When no transaction is open: a checkpoint of everything in the WAL. SQLite makes no more
//    checkpoints by itself. From here on the main file is the state at the last commit, and writes
//    go to the WAL.
// 3. The main file is copied in slices (page-copy.ts) at a limited pace (copy-pace.ts), and summed
//    on the way. The copy is not in WAL mode. It is synced every 16 MiB: with a single sync at the
//    end, the kernel would gather gigabytes in its cache, and all other writes, including those of
//    the log, would wait for them. If the files can be cloned, the slices are only summed.
// 4. SQLite makes checkpoints by itself again.
//
// Meanwhile checkpoints go on at the usual intervals, started from here. Pages that a checkpoint
// would overwrite, and that are not copied yet, are copied first (`keep`). So the WAL does not grow
// longer than at other times (docs/decisions/snapshots.md#checkpoints).
//
// No other program may write the main file. Its time of modification is compared before each
// checkpoint and at the end, because a copy of a file that was changed is not a snapshot.
//
// A copy that fails does not affect live.db, except when the sync in step 1 fails. The caller
// removes the remaining files.

import type { MachineClock, MachineFile, MachineFiles, MachineTimers } from '../../base/effects.js';
import { FatalMachineError } from '../../base/errors.js';
import { checkpointPages, type Database, pageBytes } from '../database.js';
import { CopyPace } from './copy-pace.js';
import { PageCopy } from './page-copy.js';
import { type FileSum, leaveWalMode, type SnapshotEnd } from './snapshot.js';
import { readChangedPages } from './wal-file.js';

/** Bytes written since the last sync. A disk with 200 MB/s writes them in less than 100 ms. */
const unsyncedBytesMax = 16 * 1024 * 1024;

export interface SnapshotWriterOptions {
  readonly files: MachineFiles;
  readonly timers: MachineTimers;
  readonly clock: MachineClock;
  readonly database: Database;
  readonly databasePath: string;
  /** The main file, open as long as the database is. */
  readonly databaseFile: MachineFile;
  /** Does not exist yet. */
  readonly targetPath: string;
  /** The entry of the last commit; undefined when the copy has to wait for another commit. */
  readonly committed: () => SnapshotEnd | undefined;
  /** Total size of the entries that were applied. */
  readonly appliedBytes: () => number;
  /** Called when the main file has lost bytes. Returns the error to report. */
  readonly onSyncFailure: (error: Error) => Error;
  /** Called once, when nothing is under way any more. */
  readonly done: (
    error: Error | undefined,
    at: SnapshotEnd | undefined,
    sum: FileSum | undefined,
  ) => void;
}

/** State that exists once the copy has begun. */
interface Copying {
  readonly at: SnapshotEnd;
  readonly pages: PageCopy;
  readonly pace: CopyPace;
  readonly target: MachineFile;
  readonly wal: MachineFile;
  readonly byteLength: number;
}

export class SnapshotWriter {
  readonly #options: SnapshotWriterOptions;
  #copying: Copying | undefined;
  readonly #openFiles: MachineFile[] = [];
  /** The main file's time of modification after the last checkpoint. */
  #modifiedNs: bigint | undefined;
  #areCheckpointsOurs = false;
  #unsyncedBytes = 0;
  /** A sync or the write of a slice is under way; the copy continues when it ends. */
  #isWaitingForFile = false;
  /** The main file must not change meanwhile, so there are no checkpoints. */
  #isCloning = false;
  #cancelWait: (() => void) | undefined;
  #failure: Error | undefined;
  readonly #endCallbacks: (() => void)[] = [];

  /** Begins at once; write-backs go on meanwhile. */
  constructor(options: SnapshotWriterOptions) {
    this.#options = options;
    this.#sync(options.databaseFile, options.onSyncFailure);
  }

  get isCopying(): boolean {
    return this.#copying !== undefined;
  }

  /** To be called after every commit. */
  onCommit(): void {
    if (this.#failure !== undefined || (this.#copying === undefined && this.#isWaitingForFile))
      return;
    try {
      if (this.#copying === undefined) this.#begin();
      else if (!this.#isCloning) this.#checkpoint(this.#copying);
    } catch (error) {
      // Failures of SQLite's own checkpoints are ignored, too: the next one tries again.
      this.stop(error as Error);
    }
  }

  /** Gives up. `onEnd` is called after `done`, when no operation is under way any more. */
  stop(reason: Error, onEnd?: () => void): void {
    this.#failure ??= reason;
    if (onEnd !== undefined) this.#endCallbacks.push(onEnd);
    this.#returnCheckpoints();
    this.#goOnAfter(0);
  }

  #goOnAfter(milliseconds: number): void {
    if (this.#isWaitingForFile) return;
    this.#cancelWait?.();
    this.#cancelWait = this.#options.timers.after(milliseconds, () => {
      this.#cancelWait = undefined;
      this.#goOn();
    });
  }

  #goOn(): void {
    if (this.#failure !== undefined) return this.#end(undefined);
    try {
      if (this.#copying === undefined) this.#begin();
      else this.#copy(this.#copying);
    } catch (error) {
      this.stop(error as Error);
    }
  }

  #begin(): void {
    const { files, clock, database, databasePath, databaseFile, targetPath } = this.#options;
    const at = this.#options.committed();
    // The next commit calls this again.
    if (at === undefined) return;
    this.#areCheckpointsOurs = true;
    database.setAutomaticCheckpoints(false);
    database.emptyWal();
    this.#modifiedNs = this.#modified();
    const { byteLength } = files.stat(databasePath) ?? { byteLength: 0 };
    if (byteLength === 0 || byteLength % pageBytes !== 0) {
      throw new Error(`live.db has ${byteLength} bytes, which are no whole pages`);
    }
    const target = this.#open(targetPath, 'create');
    this.#copying = {
      at,
      pages: new PageCopy({
        source: databaseFile,
        target,
        pageCount: byteLength / pageBytes,
        amend: leaveWalMode,
      }),
      pace: new CopyPace({ clock, appliedBytes: this.#options.appliedBytes }),
      target,
      wal: this.#open(`${databasePath}-wal`, 'read'),
      byteLength,
    };
    this.#tryClone(this.#copying);
    this.#goOnAfter(0);
  }

  #tryClone({ pages }: Copying): void {
    const { files, databasePath, targetPath } = this.#options;
    if (files.clone === undefined) return;
    files.clone(databasePath, targetPath, (isCloned) => {
      if (isCloned) pages.onCloned();
      this.#isCloning = false;
      this.#isWaitingForFile = false;
      this.#goOn();
    });
    this.#isCloning = true;
    this.#isWaitingForFile = true;
  }

  /** Copies one slice, or does what must happen before it. */
  #copy({ at, pages, pace, target, byteLength }: Copying): void {
    const sliceBytes = pages.nextSliceBytes;
    if (sliceBytes === 0) {
      this.#assertUnmoved();
      return this.#end({ at, sum: { byteLength, crc32: pages.crc32 } });
    }
    if (this.#unsyncedBytes >= unsyncedBytesMax) {
      this.#unsyncedBytes = 0;
      return this.#sync(target, (error) => error);
    }
    const waitMs = pace.take(sliceBytes);
    if (waitMs > 0) return this.#goOnAfter(waitMs);
    this.#unsyncedBytes += sliceBytes;
    let isWritten = false;
    pages.copySlice((error) => {
      isWritten = true;
      this.#failure ??= error;
      this.#isWaitingForFile = false;
      this.#goOnAfter(0);
    });
    this.#isWaitingForFile = !isWritten;
  }

  #checkpoint({ pages, wal }: Copying): void {
    const { database } = this.#options;
    const { frames, checkpointedFrames } = database.checkpoint('NOOP');
    if (frames - checkpointedFrames < checkpointPages) return;
    this.#assertUnmoved();
    this.#unsyncedBytes += pages.keep(readChangedPages(wal, frames));
    database.restartWal();
    this.#modifiedNs = this.#modified();
  }

  #sync(file: MachineFile, onFailure: (error: Error) => Error): void {
    this.#isWaitingForFile = true;
    file.sync((error) => {
      if (error !== undefined) this.#failure = onFailure(error);
      this.#isWaitingForFile = false;
      this.#goOn();
    });
  }

  #open(path: string, mode: 'read' | 'create'): MachineFile {
    const file = this.#options.files.open(path, mode);
    this.#openFiles.push(file);
    return file;
  }

  #end(written: { readonly at: SnapshotEnd; readonly sum: FileSum } | undefined): void {
    const { done } = this.#options;
    this.#returnCheckpoints();
    for (const file of this.#openFiles) file.closeSync();
    if (written !== undefined) done(undefined, written.at, written.sum);
    else {
      const failure = this.#failure as Error;
      const error = failure instanceof FatalMachineError ? failure : snapshotError(failure);
      done(error, undefined, undefined);
    }
    for (const callback of this.#endCallbacks) callback();
  }

  #returnCheckpoints(): void {
    if (!this.#areCheckpointsOurs) return;
    this.#areCheckpointsOurs = false;
    this.#options.database.setAutomaticCheckpoints(true);
  }

  #assertUnmoved(): void {
    if (this.#modified() === this.#modifiedNs) return;
    throw new Error('live.db was written to while it was copied, and not by this program');
  }

  #modified(): bigint | undefined {
    return this.#options.files.stat(this.#options.databasePath)?.modifiedNs;
  }
}

function snapshotError(cause: Error): Error {
  return new Error(`Cannot write the snapshot: ${cause.message}`, { cause });
}
