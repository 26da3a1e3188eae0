// Passes entries to the state machine: those that are committed and on this replica's disk, in the
// order of the log.
//
//   committed, durable here ─▶ from the cache, or after a start from the files ─▶ machine.apply
//
// It works in slices, with the sockets in between, so that heartbeats and clients do not wait for a
// long backlog, whether it comes from the cache or from the files. Nothing is applied while the
// machine is busy, or a snapshot replaces its state.

import type { Block } from '../buffer-pool.js';
import type { LogIndex } from '../core/index.js';
import type { Clock, Timers } from '../effects/effects.js';
import type { Entry } from '../entry.js';
import type { EntryCache, LogReader } from '../log/index.js';
import type { StateMachine } from '../state-machine.js';
import type { PendingCommands } from './pending-commands.js';

export interface ApplierOptions {
  readonly machine: Pick<
    StateMachine,
    'appliedIndex' | 'flushedIndex' | 'isBusy' | 'heldIndex' | 'awaitsSnapshot' | 'apply'
  >;
  readonly cache: Pick<EntryCache, 'firstIndex' | 'get'>;
  readonly reader: Pick<LogReader, 'load'>;
  readonly commands: Pick<PendingCommands, 'resolve'>;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly timers: Pick<Timers, 'atTurnEnd'>;
  /** The last entry that is committed and durable here. */
  readonly applicableIndex: () => LogIndex;
  readonly byteLengthAt: (index: LogIndex) => number;
  /** A snapshot is replacing the state. */
  readonly isInstalling: () => boolean;
  /** False: something has to be done first, in the turn that comes next. */
  readonly mayApply: (entry: Entry) => boolean;
  /** A slice has ended, so the state may be newer. */
  readonly onApplied: () => void;
  /** The state machine threw. Calls `stop`. */
  readonly onFailed: (error: Error) => void;
}

/** Applying yields to the sockets after this long. */
const sliceMs = 4;
/** How much is read from the files at once. A larger entry is read alone. */
const loadBytesMax = 1024 * 1024;
const loadEntriesMax = 1024;
/** The most loads that are held in memory: the next ones are read while one is applied. */
const loadedMax = 4;

/** Entries that were read from the files, until all are applied. */
interface Loaded {
  readonly firstIndex: LogIndex;
  readonly lastIndex: LogIndex;
  readonly entries: readonly Entry[];
  readonly blocks: readonly Block[];
}

export class Applier {
  readonly #options: ApplierOptions;
  #isScheduled = false;
  #isLoading = false;
  /** In the order of the log. */
  readonly #loaded: Loaded[] = [];
  /** The last entry that was applied when `onApplied` was called. */
  #toldIndex: LogIndex = 0;
  #isStopped = false;

  constructor(options: ApplierOptions) {
    this.#options = options;
  }

  /** Begins a slice at the end of the turn, if there is something to apply. */
  scheduleIfDue(): void {
    if (this.#isDue()) this.schedule();
  }

  /** The same, and `onApplied` follows in any case. */
  schedule(): void {
    if (this.#isScheduled || this.#isStopped) return;
    this.#isScheduled = true;
    this.#options.timers.atTurnEnd(() => {
      this.#isScheduled = false;
      if (!this.#isStopped) this.#applySlice();
    });
  }

  /** Nothing is applied any more. */
  stop(): void {
    this.#isStopped = true;
  }

  #isDue(): boolean {
    const { machine, isInstalling, applicableIndex } = this.#options;
    if (isInstalling() || machine.isBusy === true) return false;
    if (this.#isLoading && this.#loadedEntry(machine.appliedIndex + 1) === undefined) return false;
    if (machine.heldIndex !== undefined && machine.heldIndex <= machine.appliedIndex + 1) {
      return false;
    }
    return machine.appliedIndex < applicableIndex() && machine.awaitsSnapshot !== true;
  }

  #applySlice(): void {
    const { machine, clock, mayApply } = this.#options;
    // A busy machine has finished an entry, and the next one may keep it as busy: code that wants
    // to read the state has only this moment.
    if (machine.appliedIndex > this.#toldIndex && this.#isDue()) this.#tell();
    if (this.#isStopped) return;
    const until = clock.monotonicMs() + sliceMs;
    while (this.#isDue()) {
      const index = machine.appliedIndex + 1;
      const entry = this.#entryAt(index);
      if (entry === undefined) {
        this.#load(index);
        break;
      }
      if (!mayApply(entry)) break;
      this.#apply(entry);
      if (this.#isStopped) return;
      if (clock.monotonicMs() >= until) break;
    }
    this.#releaseLoaded();
    this.#readAhead();
    this.#tell();
    this.scheduleIfDue();
  }

  #tell(): void {
    const { machine, onApplied } = this.#options;
    this.#toldIndex = machine.appliedIndex;
    onApplied();
  }

  #entryAt(index: LogIndex): Entry | undefined {
    return this.#loadedEntry(index) ?? this.#options.cache.get(index);
  }

  #loadedEntry(index: LogIndex): Entry | undefined {
    for (const { firstIndex, lastIndex, entries } of this.#loaded) {
      if (index <= lastIndex) return entries[index - firstIndex];
    }
    return undefined;
  }

  #apply(entry: Entry): void {
    const { machine, commands, onFailed } = this.#options;
    const contexts = commands.resolve(entry.index, entry.term);
    try {
      machine.apply(entry, contexts);
    } catch (error) {
      // Only this replica has the problem. If it went on, its state would differ from the others.
      onFailed(error as Error);
    }
  }

  /** After a start, entries that are too old for the cache are read from the files. */
  #load(firstIndex: LogIndex): void {
    const { cache, reader, byteLengthAt, applicableIndex } = this.#options;
    const end = Math.min(applicableIndex(), cache.firstIndex - 1);
    let lastIndex = firstIndex;
    let byteLength = byteLengthAt(firstIndex);
    while (lastIndex < end && lastIndex < firstIndex + loadEntriesMax - 1) {
      byteLength += byteLengthAt(lastIndex + 1);
      if (byteLength > loadBytesMax) break;
      lastIndex += 1;
    }
    this.#isLoading = true;
    reader.load(firstIndex, lastIndex, (entries, blocks) => {
      this.#isLoading = false;
      this.#loaded.push({ firstIndex, lastIndex, entries, blocks });
      this.#readAhead();
      this.schedule();
    });
  }

  #readAhead(): void {
    const last = this.#loaded.at(-1);
    if (last === undefined || this.#loaded.length >= loadedMax) return;
    const { machine, cache, applicableIndex, isInstalling } = this.#options;
    if (this.#isLoading || this.#isStopped || isInstalling()) return;
    const next = last.lastIndex + 1;
    const isInFiles = next > machine.appliedIndex && next < cache.firstIndex;
    if (isInFiles && next <= applicableIndex()) this.#load(next);
  }

  /** Also when a snapshot has replaced log and state meanwhile, which is beyond them. */
  #releaseLoaded(): void {
    const { machine } = this.#options;
    while (this.#loaded.length > 0 && this.#loaded[0]!.lastIndex <= machine.appliedIndex) {
      const { lastIndex, blocks } = this.#loaded.shift()!;
      // A machine that still reads the payloads keeps the blocks, which are then collected.
      if (machine.flushedIndex >= lastIndex) for (const block of blocks) block.release();
    }
  }
}
