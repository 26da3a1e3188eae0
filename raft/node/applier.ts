// Passes entries to the state machine: those that are committed and on this replica's disk, in the
// order of the log.
//
//   committed, durable here ─▶ from the cache, or after a start from the files ─▶ machine.apply
//
// It works in slices, with the sockets in between, so that heartbeats and clients do not wait for a
// long backlog, whether it comes from the cache or from the files. Nothing is applied while the
// machine is busy, or a snapshot replaces its state.

import type { LogIndex } from '../core/index.js';
import type { Clock, Timers } from '../effects/effects.js';
import type { Entry } from '../entry.js';
import type { EntryCache, LogReader } from '../log/index.js';
import type { StateMachine } from '../state-machine.js';
import { LoadedEntries } from './loaded-entries.js';
import type { PendingCommands } from './pending-commands.js';

export interface ApplierOptions {
  readonly machine: Pick<
    StateMachine,
    'appliedIndex' | 'flushedIndex' | 'isBusy' | 'heldIndex' | 'awaitsSnapshot' | 'apply'
  > & { prepare?(entryAt: (index: LogIndex) => Entry | undefined): boolean };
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

export class Applier {
  readonly #options: ApplierOptions;
  #isScheduled = false;
  readonly #loaded: LoadedEntries;
  /** The last entry that was applied when `onApplied` was called. */
  #toldIndex: LogIndex = 0;
  #isStopped = false;

  constructor(options: ApplierOptions) {
    this.#options = options;
    this.#loaded = new LoadedEntries({ ...options, onLoaded: () => this.schedule() });
  }

  /** Applies a slice now, if there is something to apply and no slice is scheduled. */
  applyIfDue(): void {
    if (!this.#isScheduled && !this.#isStopped && this.#isDue()) this.#applySlice();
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
    const { machine } = this.#options;
    if (!this.#isWanted() || this.#loaded.isLoading(machine.appliedIndex + 1)) return false;
    return machine.prepare?.(this.#applicableEntry) !== false;
  }

  readonly #applicableEntry = (index: LogIndex): Entry | undefined => {
    const { cache, applicableIndex } = this.#options;
    return index > applicableIndex() ? undefined : (this.#loaded.get(index) ?? cache.get(index));
  };

  /** Whether there is a next entry, and the machine would take it. */
  #isWanted(): boolean {
    const { machine, isInstalling, applicableIndex } = this.#options;
    if (isInstalling() || machine.isBusy === true) return false;
    if (machine.heldIndex !== undefined && machine.heldIndex <= machine.appliedIndex + 1) {
      return false;
    }
    return machine.appliedIndex < applicableIndex() && machine.awaitsSnapshot !== true;
  }

  #applySlice(): void {
    const { machine, cache, clock, mayApply } = this.#options;
    // A busy machine has finished an entry, and the next one may keep it as busy: code that wants
    // to read the state has only this moment.
    if (machine.appliedIndex > this.#toldIndex && this.#isDue()) this.#tell();
    if (this.#isStopped) return;
    const until = clock.monotonicMs() + sliceMs;
    while (this.#isDue()) {
      const index = machine.appliedIndex + 1;
      const entry = this.#loaded.get(index) ?? cache.get(index);
      if (entry === undefined || !mayApply(entry)) break;
      this.#apply(entry);
      if (this.#isStopped) return;
      if (clock.monotonicMs() >= until) break;
    }
    this.#loaded.release(machine.appliedIndex, machine.flushedIndex);
    this.#readAhead();
    this.#tell();
    this.scheduleIfDue();
  }

  #tell(): void {
    const { machine, onApplied } = this.#options;
    this.#toldIndex = machine.appliedIndex;
    onApplied();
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

  #readAhead(): void {
    const { machine, cache, applicableIndex } = this.#options;
    if (!this.#isWanted()) return;
    this.#loaded.want(machine.appliedIndex + 1, Math.min(applicableIndex(), cache.firstIndex - 1));
  }
}
