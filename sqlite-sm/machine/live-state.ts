// The state in memory together with live.db behind it, from opening to closing.
//
//   opened disk ─▶ load ─▶ open ─┬─ save            live.db comes to the present state
//                   ▲            ├─ writeSnapshot   the same, and a copy of the file
//                   └─ install ◀─┴─ close
//
// Entries are applied by the owner (state-machine.ts), which reports each one to `onApplied`. In
// the middle of an entry nothing is saved, because live.db is the state as of one entry. After an
// error nothing is saved any more: what has changed since the last write-back may be wrong.

import assert from 'node:assert/strict';
import type { Buffer } from 'node:buffer';
import type { MachineEntry } from '../apply/entry-runner.js';
import { type ColdKeyOptions, usualColdKeys } from '../base/cold-data.js';
import type { FileDone } from '../base/effects.js';
import { asFatal, FatalMachineError } from '../base/errors.js';
import { KeyChanges } from '../keyspace/key-changes.js';
import { Keyspace } from '../keyspace/keyspace.js';
import { AccessClock } from '../memory/access-clock.js';
import type { Library } from '../script-compiler/library.js';
import { DiskColdReader } from '../storage/cold-reader.js';
import type { Disk, StoredState } from '../storage/disk/disk.js';
import { damaged } from '../storage/disk/page-file.js';
import { checkSnapshot, snapshotPath, type WrittenSnapshot } from '../storage/disk/snapshot.js';
import { type DiskOptions, SqliteDisk } from '../storage/disk/sqlite-disk.js';
import { isLocalFailure } from '../storage/error-kinds.js';
import { promptValueBytesMax, ValueFetch } from '../storage/value-fetch.js';
import { MemoryBudget, ValueMemory } from '../storage/value-memory.js';
import { WriteBack } from '../storage/write-back.js';
import {
  type WriteBackLimits,
  WriteBackPace,
  type WriteBackSchedule,
} from '../storage/write-back-pace.js';
import { collectionTypes } from '../types/registry.js';
import { Scrubber } from './audit/scrubber.js';
import { StateSampler } from './audit/state-samples.js';

/** The budget of a state that shares none with others. */
const memoryBytesDefault = 2 * 1024 * 1024 * 1024;

export interface StateOptions extends DiskOptions {
  /** Shared by all machines of a process. Default: 2 GiB for this one. */
  readonly memory?: MemoryBudget;
  /** Size of the long values that `load` reads; the others follow. Default: see value-fetch.ts. */
  readonly promptValueBytesMax?: number;
  /** Uniform in [0, 1), for RANDOMKEY, eviction and the positions of names in memory. */
  readonly random: () => number;
  /** How far live.db may fall behind. Default: see write-back-pace.ts. */
  readonly writeBackLimits?: WriteBackLimits;
  /** As in `WriteBackOptions`. */
  readonly writeBackSliceBytes?: number;
  /** As in `WriteBackSize`. */
  readonly writeBackPartBytes?: number | undefined;
  /** @internal */
  readonly coldKeys?: ColdKeyOptions;
  /** @internal */
  readonly keyspaceClass?: typeof Keyspace;
}

export interface StateEvents {
  /** There is another keyspace, still without keys: at the start, and whenever one is installed. */
  onKeyspace(keyspace: Keyspace): void;
  /** As in `KeyspaceOptions`. */
  onNewElements(db: number, name: Buffer): void;
  onFlush(db: number): void;
  onMiss(db: number, name: Buffer): void;
}

/** The pace of a copy follows the applied bytes. No disk copies this many within a second. */
const hurriedBytes = 2 ** 33;

export class LiveState {
  readonly #options: StateOptions;
  readonly #events: StateEvents;
  readonly #disk: Disk;
  /** `install` replaces the keyspace and its write-back. */
  #keyspace: Keyspace;
  #writeBack: WriteBack;
  readonly #pace: WriteBackPace;
  readonly valueMemory: ValueMemory;
  /** @internal */
  readonly cold: DiskColdReader;
  readonly changes = new KeyChanges();
  readonly #valueFetch: ValueFetch;
  readonly sampler: StateSampler;
  readonly #scrubber: Scrubber;
  /** A step of the scrubber waits for the next write-back. */
  #onScrubDifference: (() => void) | undefined;
  /** The scrubber has found a difference between live.db and memory. */
  #isFileDifferent = false;
  /** Measures the uses of keys, whatever keyspace they are in. */
  readonly accesses: AccessClock;
  /** Some commands of the entry behind the last one were applied. */
  isMidEntry = false;
  /** The state is to be saved at the end of that entry. */
  #isSaveDue = false;

  /** The last entry applied. */
  #appliedIndex = 0;
  #appliedTerm = 0;
  #lastStamp = 0;
  /** The last entry that live.db includes. */
  #savedIndex = 0;
  #savedDataBytes = 0;
  /** The total of the write-back's `counter` when the last snapshot was begun. */
  #snapshotChanges = 0;
  /** Called when the write-back under way is committed. */
  #whenSaved: (() => void)[] = [];
  #status: 'loading' | 'open' | 'installing' | 'failed' | 'closed' = 'loading';
  #failure: FatalMachineError | undefined;
  #isClosed = false;

  /** Without keys. Call `load` or `loadNow` next. */
  constructor(options: StateOptions, disk: Disk, stored: StoredState, events: StateEvents) {
    this.#options = options;
    this.#disk = disk;
    this.#events = events;
    const { clock, timers, writeBackLimits: limits } = options;
    const budget = options.memory ?? new MemoryBudget(memoryBytesDefault);
    this.cold = new DiskColdReader({
      disk,
      clock,
      timers,
      counts: budget.cold,
      databases: () => this.#keyspace.databases.all,
      hasColdData: () => this.valueMemory.coldBytes > 0 && this.#status === 'open',
      isMemoryShort: () =>
        this.valueMemory.freeBytes < budget.limitBytes / 8 && this.#status === 'open',
      coldKeys: options.coldKeys ?? usualColdKeys,
      onBlockingRead: () => this.#keyspace.budget.onProgress?.(),
      isMidEntry: () => this.isMidEntry && this.#status === 'open',
      onMemoryChange: () => {
        if (this.#status === 'open') this.valueMemory.look();
      },
      fail: (error) => this.fail(error, 'read live.db'),
    });
    const changedBytesMax = () => this.valueMemory.changedBytesMax;
    this.#pace = new WriteBackPace(
      { clock, timers, random: options.random, limits, changedBytesMax },
      () => this.save(),
    );
    this.#writeBack = this.#makeWriteBack();
    this.accesses = new AccessClock(options.random);
    this.sampler = new StateSampler(
      timers,
      disk,
      () => this.#writeBack.isUnderWay,
      (error) => this.fail(error, 'read live.db'),
    );
    this.#scrubber = new Scrubber(disk);
    this.#keyspace = this.#makeKeyspace();
    this.valueMemory = new ValueMemory({
      budget,
      clock,
      timers,
      databases: () => this.#keyspace.databases.all,
      collections: () => this.#keyspace.collections.cold,
      elements: () => this.#writeBack.elements,
      saveRanges: () => {
        if (this.#status === 'open' && this.#savedIndex === this.#appliedIndex) this.save();
      },
      isSaving: () => this.#writeBack.isUnderWay,
      save: () => {
        if (this.#status === 'open' && this.#savedIndex < this.#appliedIndex) this.save();
      },
    });
    this.#valueFetch = new ValueFetch({
      disk,
      timers,
      databases: () => this.#keyspace.databases.all,
      freeBytes: () => this.valueMemory.freeBytes,
      isRecovering: () => this.#pace.isRecovering(),
      onFetched: () => this.valueMemory.look(),
    });
    this.#begin(stored);
  }

  get keyspace(): Keyspace {
    return this.#keyspace;
  }

  get appliedIndex(): number {
    return this.#appliedIndex;
  }

  get appliedTerm(): number {
    return this.#appliedTerm;
  }

  get savedIndex(): number {
    return this.#savedIndex;
  }

  /** As `SqliteStateMachine.savedDataBytes`. */
  get savedDataBytes(): number | undefined {
    const isSettled = this.#status === 'open' && !this.#writeBack.isUnderWay;
    return isSettled ? this.#savedDataBytes : undefined;
  }

  get changesSinceSnapshot(): number {
    return this.#writeBack.counter.total - this.#snapshotChanges;
  }

  get writeBacks(): WriteBackSchedule {
    return this.#pace;
  }

  get lastStamp(): number {
    return this.#lastStamp;
  }

  /** The keys are being loaded, or the state is about to be replaced. */
  get isIncomplete(): boolean {
    return this.#status === 'installing' || this.#status === 'loading';
  }

  get hasFailed(): boolean {
    return this.#failure !== undefined;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  assertOpen(): void {
    if (this.#status === 'failed') {
      const message = 'Cannot use the state machine: it failed before';
      throw new FatalMachineError('failed', message, { cause: this.#failure });
    }
    assert(!this.isIncomplete, 'The state is being replaced by a snapshot');
    assert(this.#status === 'open', 'The state machine is closed');
  }

  // ---------------------------------------------------------------------------- opening

  /** Reads the keys into memory, interleaved with other work. */
  load(done: FileDone): void {
    // `loadNow` has done so.
    if (this.#status === 'open') return queueMicrotask(() => done(undefined));
    assert(this.#status === 'loading', 'The state is loaded once');
    this.#load(done);
  }

  /** As `load`, but synchronous, as the disk must be. */
  loadNow(): void {
    const disk = this.#disk;
    assert(disk instanceof SqliteDisk, 'Another thread cannot be waited for');
    disk.loadNow(this.#promptBytes, (rows) => this.#loadRows(this.#keyspace, rows));
    this.#onLoaded();
  }

  #loadRows({ databases }: Keyspace, rows: Buffer): void {
    databases.loadRows(rows, this.valueMemory.isFull());
    this.valueMemory.onLoadedRows((keys, entry) => databases.isBeingLoaded(keys, entry));
  }

  #load(done: FileDone): void {
    const keyspace = this.#keyspace;
    this.#disk.load(
      this.#promptBytes,
      (rows) => {
        if (this.hasFailed) return;
        try {
          this.#loadRows(keyspace, rows);
        } catch (error) {
          // Rows that SQLite can read but that make no sense would fail every start.
          done(this.fail(isLocalFailure(error) ? error : damaged(String(error)), 'read live.db'));
        }
      },
      (error) => {
        if (this.#status === 'closed' || this.hasFailed) return;
        if (error !== undefined) return done(this.fail(error, 'read live.db'));
        this.#prepareLibraries(keyspace.libraries.libraries.values(), () => {
          this.#onLoaded();
          done(undefined);
        });
      },
    );
  }

  /**
   * A function is found only when the code of all libraries has run. It runs here, with other work
   * between two libraries, because otherwise the first FCALL would run all of it and hold up
   * everybody.
   */
  #prepareLibraries(libraries: Iterator<Library>, done: () => void): void {
    const { value: library } = libraries.next();
    if (library === undefined) return done();
    library.prepare();
    this.#options.timers.after(0, () => {
      if (this.#status !== 'closed') this.#prepareLibraries(libraries, done);
    });
  }

  get #promptBytes(): number {
    const bytesMax = this.#options.promptValueBytesMax ?? promptValueBytesMax;
    return Math.min(this.valueMemory.freeBytes, bytesMax);
  }

  #onLoaded(): void {
    this.#keyspace.databases.endLoad();
    this.#writeBack.elements.onLoaded();
    this.#status = 'open';
    this.changes.onLoaded();
    this.valueMemory.look();
    this.#savedDataBytes = this.valueMemory.dataBytes;
    this.#valueFetch.begin();
  }

  // ---------------------------------------------------------------------------- saving

  onApplied({ index, term, stamp, payload }: MachineEntry): void {
    const beforeMs = this.#lastStamp;
    this.#appliedIndex = index;
    this.#appliedTerm = term;
    this.#lastStamp = stamp;
    this.isMidEntry = false;
    this.#pace.onApplied(payload.length, this.#writeBack.takeLongChanges());
    this.#disk.noteApplied(payload.length);
    this.valueMemory.onApplied(payload.length);
    if (this.#isSaveDue || this.#writeBack.elements.isFull) this.save();
    this.sampler.onApplied(this.#keyspace, index, stamp, beforeMs);
  }

  /** Calls `done` when live.db has the present state, or that of the write-back under way. */
  save(done?: () => void): void {
    if (done !== undefined) this.#whenSaved.push(done);
    this.#isSaveDue = this.isMidEntry;
    if (this.#isSaveDue || this.#writeBack.isUnderWay) return;
    const index = this.#appliedIndex;
    const { dataBytes } = this.valueMemory;
    this.#pace.onBegun();
    const compare = this.#beginScrub();
    const onSaved = (): void => {
      this.#savedIndex = index;
      this.#savedDataBytes = dataBytes;
      if (this.#status === 'open') compare?.();
      this.#tellWaiting();
      if (this.#status === 'open') this.valueMemory.onSaved();
    };
    try {
      this.#writeBack.begin(onSaved);
      if (this.#disk instanceof SqliteDisk) this.#writeBack.finish();
    } catch (error) {
      throw this.fail(error);
    }
  }

  /** @internal Begins a write-back. True if that takes time; `done` is then called once. */
  saveAndWait(done: () => void): boolean {
    if (this.#status !== 'open' || this.#savedIndex === this.#appliedIndex) return false;
    this.save();
    if (!this.#writeBack.isUnderWay) return false;
    if (!this.#whenSaved.includes(done)) this.#whenSaved.push(done);
    return true;
  }

  /**
   * As `SqliteStateMachine.writeSnapshot`. With `mayLag`, a write-back under way is recent enough.
   * Under heavy writing there always is one, and waiting for another would double the delay.
   */
  writeSnapshot(
    directory: string,
    done: (error: Error | undefined, written: WrittenSnapshot | undefined) => void,
    mayLag = false,
  ): void {
    const usesRunning = mayLag && this.#writeBack.isUnderWay;
    const index = Math.min(this.#appliedIndex, usesRunning ? this.#savedIndex + 1 : Infinity);
    const { counter } = this.#writeBack;
    const changes = counter.total;
    const onWritten: typeof done = (error, written) => {
      this.#pace.onCopyEnded();
      if (error === undefined && counter === this.#writeBack.counter) {
        this.#snapshotChanges = changes;
      }
      done(error, written);
    };
    this.#pace.onSnapshot();
    const write = (): void => {
      if (this.#status !== 'open') {
        const reason = 'the state machine was closed, or its state is being replaced';
        return done(new Error(`Cannot write the snapshot: ${reason}`), undefined);
      }
      if (this.#isFileDifferent) {
        const error = new Error(
          'Cannot write the snapshot: live.db differs from the data in memory',
        );
        return queueMicrotask(() => done(error, undefined));
      }
      // A write-back that was already under way does not include everything.
      if (this.#savedIndex < index) return this.save(write);
      this.#pace.onCopyBegun();
      this.#disk.writeSnapshot(directory, onWritten);
    };
    // The check of the snapshot needs the checksums of the cold ranges.
    if (this.#status === 'open' && this.#writeBack.elements.rangeCount > 0) this.save(write);
    else write();
  }

  /** As `SqliteStateMachine.hurrySnapshot`. */
  hurrySnapshot(): void {
    if (this.#status === 'open') this.#disk.noteApplied(hurriedBytes);
  }

  /** The state is saved, or the machine has failed, which its status says. */
  #tellWaiting(): void {
    for (const callback of this.#whenSaved.splice(0)) callback();
  }

  // ---------------------------------------------------------------------------- checks

  /** As `SqliteStateMachine.scrub`. */
  scrub(onDifference: () => void): void {
    if (this.#status !== 'open') return;
    this.#onScrubDifference = onDifference;
    const isSaved = this.#savedIndex === this.#appliedIndex && !this.#writeBack.isUnderWay;
    if (isSaved && !this.isMidEntry) this.#beginScrub()?.();
  }

  #beginScrub(): (() => void) | undefined {
    const onDifference = this.#onScrubDifference;
    this.#onScrubDifference = undefined;
    if (onDifference === undefined) return undefined;
    const keyspace = this.#keyspace;
    return this.#scrubber.begin(keyspace, () => {
      if (this.#status === 'open' && keyspace === this.#keyspace) this.#distrustFile();
      onDifference();
    });
  }

  /** Memory and the last snapshot may have the only intact copies, so neither is given up. */
  #distrustFile(): void {
    if (this.#isFileDifferent) return;
    this.#isFileDifferent = true;
    this.valueMemory.distrustFile(this.#keyspace.numbers.last);
    this.#disk.stopSnapshot(new Error('live.db differs from the data in memory'));
  }

  /** As `SqliteStateMachine.takeIdleSample`. */
  takeIdleSample(period: number): void {
    if (this.#status !== 'open' || this.isMidEntry) return;
    this.sampler.onIdle(this.#keyspace, this.#appliedIndex, period);
  }

  // ---------------------------------------------------------------------------- replacing, closing

  /** As `SqliteStateMachine.readSnapshot`. */
  install(directory: string, done: FileDone): void {
    // A state that was never loaded may be replaced as well.
    if (this.#status !== 'loading') this.assertOpen();
    try {
      checkSnapshot(snapshotPath(directory));
    } catch (error) {
      queueMicrotask(() => done(error as Error));
      return;
    }
    this.#status = 'installing';
    this.#stopWork();
    this.#writeBack.abandon();
    this.#tellWaiting();
    this.#disk.replace(directory, (error, stored) => {
      if (this.#status === 'closed') {
        return done(new Error('Cannot install a snapshot: the machine was closed'));
      }
      if (stored === undefined) return done(this.fail(error, 'install a snapshot'));
      this.#writeBack = this.#makeWriteBack();
      this.#keyspace = this.#makeKeyspace();
      this.#begin(stored);
      this.#pace.onSnapshot();
      this.#load(done);
    });
  }

  /** Brings live.db to the present state first, if that is whole. */
  close(done: () => void): void {
    if (this.#isClosed) return done();
    this.#isClosed = true;
    // Otherwise live.db stays as of an entry before it.
    const isWhole = this.#status === 'open' && !this.isMidEntry;
    this.isMidEntry = false;
    this.#status = 'closed';
    // Each further eviction would need another write-back.
    this.valueMemory.stop();
    const close = (): void => {
      const isBehind = this.#savedIndex < this.#appliedIndex;
      const isDue =
        isBehind || this.#writeBack.isUnderWay || this.#writeBack.elements.rangeCount > 0;
      if (isWhole && isDue && !this.hasFailed) return this.save(close);
      this.#stopWork();
      this.#tellWaiting();
      this.#disk.close(done);
    };
    close();
  }

  /** `action`: what the error was met at, for the message. */
  fail(error: unknown, action?: string): FatalMachineError {
    this.#status = 'failed';
    this.#stopWork();
    const what = action ?? `apply entries after index ${this.#appliedIndex}`;
    const failure = asFatal(error, `Cannot ${what}: ${String(error)}`);
    this.#failure ??= failure;
    this.#disk.stopSnapshot(failure);
    this.#tellWaiting();
    return failure;
  }

  #stopWork(): void {
    this.#pace.stop();
    this.#valueFetch.stop();
    this.cold.fetches.stop();
    this.valueMemory.stop();
    this.sampler.stop();
  }

  // ---------------------------------------------------------------------------- parts

  /** Starts with everything but the keys. */
  #begin(stored: StoredState): void {
    this.isMidEntry = false;
    this.#isFileDifferent = false;
    this.#snapshotChanges = 0;
    this.#appliedIndex = stored.index;
    this.#savedIndex = stored.index;
    this.#appliedTerm = stored.term;
    this.#lastStamp = stored.stamp;
    // Keys that are loaded count as used then.
    this.accesses.nowMs = stored.stamp;
    this.#keyspace.load(stored);
    this.#events.onKeyspace(this.#keyspace);
  }

  #makeKeyspace(): Keyspace {
    return new (this.#options.keyspaceClass ?? Keyspace)({
      types: collectionTypes,
      changes: this.#writeBack,
      listeners: this.changes,
      random: this.#options.random,
      accesses: this.accesses,
      onNewElements: (db, name) => this.#events.onNewElements(db, name),
      onFlush: (db) => this.#events.onFlush(db),
      onMiss: (db, name) => this.#events.onMiss(db, name),
    });
  }

  #makeWriteBack(): WriteBack {
    return new WriteBack({
      disk: this.#disk,
      databases: () => this.#keyspace.databases.all,
      cold: this.cold,
      sliceBytes: this.#options.writeBackSliceBytes,
      partBytes: this.#options.writeBackPartBytes,
      dataBytes: () => this.valueMemory.dataBytes,
      giveWay: (goOn) => this.#pace.giveWay(goOn),
      head: () => ({
        index: this.#appliedIndex,
        term: this.#appliedTerm,
        stamp: this.#lastStamp,
        counter: this.#keyspace.numbers.last,
        applyVersion: this.#keyspace.applyVersion,
        spaces: this.#keyspace.databases.all.map(({ space }) => space),
        ownedSlots: this.#keyspace.ownedSlots.ranges,
        slotMoves: this.#keyspace.slotMoves.text,
        importMode: this.#keyspace.importMode.text,
        workBudget: this.#keyspace.workBudget.text,
        indexes: this.#keyspace.indexes.text,
        feeds: this.#keyspace.feeds.takeRows(),
        rounds: this.#keyspace.twoPhase.bytes,
        leftOut: this.#keyspace.leftOut.passed,
        ...this.#keyspace.sessions.takeChanged(),
        ...this.#keyspace.scripts.takeChanged(),
        ...this.#keyspace.libraries.takeChanged(),
      }),
    });
  }
}
