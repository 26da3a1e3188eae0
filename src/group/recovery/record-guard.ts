// Finds the record that crashes the process whenever it is applied, and has the replica wait there.
//
// All replicas apply the same log, so one record may end all of them, and again at each start. So
// the entries that the log had at a start are applied with a note of the place (applying-note.ts):
//
//   1st end in an entry    the next start notes its records one by one
//   2nd end there          the record is known: the next start stops before its entry, and waits
//
// The replica takes the state of another one that is beyond the record, if there is any. It tries
// again with another version of the program, with more memory, and after one to two hours: a record
// may end the whole process, and should not end those of all replicas at the same time. A record
// that only threw disturbs nobody else, and the reason may have been a moment without memory. So it
// is tried again after a minute, and then after twice as long each time.
//
// While the replica serves it notes no place, so the crash in which a record arrives does not
// count. It only notes how far it has come: a record that has succeeded before fails because of the
// machine, and must not be left out, because its client may have been answered.
//
// The next start also waits at a record that takes too long, however the process has stopped
// (slow-entries.ts).

import type { Chance, Clock, LogIndex, Timers } from '../../../raft/internal.js';
import type { ApplyingNote, FatalRecord, Note, NotedPlace } from './applying-note.js';

export interface RecordGuardOptions {
  readonly note: Pick<ApplyingNote, 'close' | 'read' | 'remove' | 'write' | 'writeInBackground'>;
  /** The last entry that the state has at the start, and the last one of the log. */
  readonly appliedIndex: LogIndex;
  readonly lastIndex: LogIndex;
  /** The version of this program, and the memory that it may use. */
  readonly version: string;
  readonly memoryBytes: number;
  readonly clock: Pick<Clock, 'wallMs'>;
  readonly timers: Pick<Timers, 'after'>;
  readonly chance: Pick<Chance, 'random'>;
  /** As `SlowEntries.onProgress`. Left out: no record takes too long. */
  readonly isTooSlow?: (index: LogIndex, position: number) => boolean;
  /** The replica waits at this record. */
  readonly onHeld: (record: FatalRecord) => void;
}

/** This many crashes at a record make the replica wait there. */
const endsMax = 2;
const retryMs = 60 * 60 * 1000;
const firstRetryMs = 60 * 1000;

export class RecordGuard {
  /** The entry of the record that the replica waited at may be applied. */
  onReleased: () => void = () => {};
  readonly #options: RecordGuardOptions;
  /** Ascending by index. */
  #fatal: readonly FatalRecord[];
  /** Up to here everything is noted. */
  #notedIndex: LogIndex;
  /** The record that is being applied, or was the last one. */
  #index: LogIndex = 0;
  /** Undefined before the first record of the entry. */
  #position: number | undefined;
  /** Entries that are tried once more, or without the record. */
  readonly #released = new Set<LogIndex>();
  #held: FatalRecord | undefined;
  #cancelRetry: (() => void) | undefined;
  /** The last entry with a record that takes too long. */
  #slowIndex: LogIndex = 0;
  #isStopping = false;
  #hasFailed = false;
  #executedIndex: LogIndex;
  /** An earlier start may have come this far. */
  readonly #replayedIndex: LogIndex;

  constructor(options: RecordGuardOptions) {
    this.#options = options;
    this.#notedIndex = options.lastIndex;
    const note = options.note.read();
    this.#executedIndex = note?.executedIndex ?? 0;
    this.#fatal = note === undefined ? [] : this.#fatalOf(note);
    // No start has passed a known record, unless it was executed before it began to fail.
    const [first] = this.#fatal;
    const isPassed = first === undefined || this.mayHaveExecuted(first.index);
    this.#replayedIndex = isPassed ? options.lastIndex : first.index - 1;
    for (const record of this.#fatal) {
      if (this.#isRetryDue(record)) this.#released.add(record.index);
    }
    this.#forgetUpTo(options.appliedIndex);
  }

  /** The record before whose entry the replica stops applying; undefined when it does not. */
  get held(): FatalRecord | undefined {
    return this.#held;
  }

  /** Whether an earlier start may have executed the entry. */
  mayHaveExecuted(index: LogIndex): boolean {
    return index <= this.#executedIndex;
  }

  /** To be called periodically, and not while a record runs. */
  noteExecuted(appliedIndex: LogIndex): void {
    if (this.#hasFailed || appliedIndex <= this.#executedIndex) return;
    this.#executedIndex = appliedIndex;
    // While places are noted, a late write could replace that of the record which ends the process.
    if (this.#notedIndex > 0 || this.#isStopping) this.#write(undefined);
    else this.#options.note.writeInBackground(this.#noteOf(undefined));
  }

  /** To be called before an entry is applied, and when it is gone on with after a pause. */
  onEntry(index: LogIndex): void {
    this.#index = index;
    this.#position = undefined;
    if (index <= this.#notedIndex) this.#write(this.#applying);
  }

  /**
   * Other groups have their turn in the middle of the entry, and may crash the process meanwhile.
   */
  onPause(): void {
    const position = this.#position ?? 0;
    if (this.#isTooSlow(position)) this.#waitAtNextStart(position);
    if (this.#index <= this.#notedIndex) this.#write(undefined);
  }

  /** To be called often while a record runs. A script does not pause, however long it takes. */
  onProgress(): void {
    const position = this.#position ?? 0;
    if (!this.#isTooSlow(position)) return;
    this.#waitAtNextStart(position);
    this.#write(undefined);
  }

  /** A record that has finished before will finish again. */
  #isTooSlow(position: number): boolean {
    if (this.mayHaveExecuted(this.#index)) return false;
    return this.#options.isTooSlow?.(this.#index, position) === true;
  }

  /** To be called before each record of the entry. */
  onRecord(position: number): void {
    this.#position = position;
    // Every command comes here, so nothing is allocated unless a process has crashed at a record.
    if (this.#fatal.length === 0) return;
    const isSuspect = this.#fatal.some((record) => record.index === this.#index);
    if (isSuspect) this.#write(this.#applying);
  }

  get #applying(): NotedPlace {
    const position = this.#position;
    return position === undefined ? { index: this.#index } : { index: this.#index, position };
  }

  /** The state has everything up to this entry: it was applied, or came with a snapshot. */
  onApplied(index: LogIndex): void {
    if (this.#notedIndex > 0) this.#forgetUpTo(index);
  }

  /**
   * The record was not applied but threw, and the replica is about to start again. `isRepairable`:
   * the machine lacks memory or a file.
   */
  onFailed(isRepairable = false): void {
    const index = this.#index;
    // The noted progress lags behind, and is lost with the power.
    if (isRepairable && index <= this.#replayedIndex)
      this.#executedIndex = Math.max(this.#executedIndex, index);
    this.#hasFailed = true;
    this.#write({ ...this.#applying, hasThrown: true });
  }

  /** Applies the entry all the same: its record may do no harm this time, or is left out. */
  release(index: LogIndex): void {
    this.#released.add(index);
    this.#look();
    this.onReleased();
  }

  /** The replica does not finish a record that takes too long: it is `held` from now on. */
  onStopping(): void {
    this.#isStopping = true;
    if (this.#released.delete(this.#slowIndex)) this.#look();
  }

  stop(): void {
    this.#cancelRetry?.();
    this.#options.note.close();
  }

  /** This process goes on with the record, and forgets it when it is applied. */
  #waitAtNextStart(position: number): void {
    const { clock, version, memoryBytes } = this.#options;
    const index = this.#index;
    const slow = { index, position, ends: endsMax, wallMs: clock.wallMs(), version, memoryBytes };
    this.#fatal = withRecord(this.#fatal, slow);
    this.#released.add(index);
    this.#notedIndex = Math.max(this.#notedIndex, index);
    this.#slowIndex = index;
    if (this.#isStopping) this.onStopping();
  }

  /** With the record at which the last process crashed. */
  #fatalOf({ fatal, applying, version, memoryBytes }: Note): readonly FatalRecord[] {
    if (applying === undefined) return fatal;
    const { index } = applying;
    const ends = 1 + (fatal.find((record) => record.index === index)?.ends ?? 0);
    const wallMs = this.#options.clock.wallMs();
    return withRecord(fatal, { ...applying, ends, wallMs, version, memoryBytes });
  }

  #isRetryDue(record: FatalRecord): boolean {
    const { version, memoryBytes, wallMs } = record;
    const { clock } = this.#options;
    const isOther = version !== this.#options.version || this.#options.memoryBytes > memoryBytes;
    return isOther || Math.abs(clock.wallMs() - wallMs) >= pauseOf(record);
  }

  /** Whether there is a record to wait at. */
  #look(): void {
    const record = this.#fatal.find(
      ({ index, ends }) => ends >= endsMax && !this.#released.has(index),
    );
    if (record === this.#held) return;
    this.#cancelRetry?.();
    this.#cancelRetry = undefined;
    this.#held = record;
    if (record === undefined) return;
    const { clock, timers, chance, onHeld } = this.#options;
    onHeld(record);
    const pauseMs = pauseOf(record);
    const leftMs = Math.min(pauseMs, record.wallMs + pauseMs - clock.wallMs());
    const delayMs = Math.max(0, leftMs) + chance.random() * pauseMs;
    this.#cancelRetry = timers.after(delayMs, () => this.release(record.index));
  }

  #forgetUpTo(index: LogIndex): void {
    if (this.#fatal.length > 0) {
      this.#fatal = this.#fatal.filter((record) => record.index > index);
      this.#look();
    }
    if (index < this.#notedIndex) return this.#write(undefined);
    this.#notedIndex = 0;
    this.#fatal = [];
    if (this.#executedIndex > 0) this.#write(undefined);
    else this.#options.note.remove();
  }

  #write(applying: NotedPlace | undefined): void {
    this.#options.note.write(this.#noteOf(applying));
  }

  #noteOf(applying: NotedPlace | undefined): Note {
    const { version, memoryBytes } = this.#options;
    const executedIndex = this.#executedIndex;
    return {
      version,
      memoryBytes,
      fatal: this.#fatal,
      ...(applying && { applying }),
      ...(executedIndex > 0 && { executedIndex }),
    };
  }
}

/** Ascending by index, with one record for each entry. */
function withRecord(records: readonly FatalRecord[], added: FatalRecord): FatalRecord[] {
  const others = records.filter(({ index }) => index !== added.index);
  return [...others, added].sort((a, b) => a.index - b.index);
}

/** The least time before the record is tried again. */
function pauseOf({ ends, hasThrown }: FatalRecord): number {
  return hasThrown ? Math.min(retryMs, firstRetryMs * 2 ** (ends - endsMax)) : retryMs;
}
