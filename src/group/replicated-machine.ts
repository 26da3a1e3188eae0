// Connects Raft and the state machine: entries in, replies to the waiting clients out.
//
// Raft calls `apply` with the context that `reserve` was given for each command of the entry, and
// the state machine returns replies by position. The command at a position gets its reply, unless
// it was answered OK when the entry was committed: then the reply must be the same.
//
// An entry that takes long is applied in slices, between two of its commands. Meanwhile the machine
// is busy: sockets are served, and Raft applies nothing else.

import type {
  CommittedEntry,
  RaftNode,
  StateMachine,
  Timers,
  WrittenSnapshot,
} from '../../raft/internal.js';
import { okReply, type Reply } from '../../resp/internal.js';
import {
  decodeRecord,
  endOfRecord,
  FatalMachineError,
  isRepairable,
  leftOutReply,
  mayTakeLong,
  numberedKind,
  peekRecord,
  type ReplySink,
  type SqliteStateMachine,
} from '../../sqlite-sm/internal.js';
import type { PendingCommand } from '../link/index.js';
import type { ExecutionTimes, SlotLoad } from '../statistics/index.js';
import { EntryPrefetch } from './cold/entry-prefetch.js';
import { reportSlow, reportTime } from './command-times.js';
import { InternalCommand } from './proposals.js';
import type { RecordGuard } from './recovery/record-guard.js';
import { chargeRecord } from './reports/request-load.js';

/** The receiver of a command's reply. */
export type CommandContext = PendingCommand | InternalCommand;

type Guard = Pick<
  RecordGuard,
  'held' | 'onEntry' | 'onPause' | 'onApplied' | 'onFailed' | 'onReleased'
>;

type SnapshotWritten = (error: Error | undefined, written: WrittenSnapshot | undefined) => void;

type AppliedLog = Pick<RaftNode, 'resumeApplying' | 'fail'>;

interface ReplyReceiver {
  onReply(context: CommandContext, reply: Reply): void;
}

export interface ReplicatedMachineOptions {
  readonly machine: SqliteStateMachine;
  /**
   * The commands that were applied last are answered, if clients wait for them. `source`: the
   * last one, if a client waits for it.
   */
  readonly onAnswered?: (source: PendingCommand | undefined) => void;
  /** The state was replaced by a snapshot. */
  readonly onReplaced?: () => void;
  /** A command that was answered OK when it was committed had another result. */
  readonly onBrokenPromise: (pending: PendingCommand, reply: Reply) => void;
  /** The state is not what was written: this replica cannot continue. */
  readonly onFatal: (error: Error) => void;
  readonly guard?: Guard;
  /** Resolves with an error if the snapshot that was written must not be published. */
  readonly checkSnapshot?: (directory: string) => Promise<Error | undefined>;
  /** The state is lost until a snapshot from the leader reaches this index. */
  readonly awaitedIndex?: number | undefined;
  /** All keys of an installed snapshot are loaded. */
  readonly onInstalled?: () => void;
  readonly timers: Pick<Timers, 'atTurnEnd'>;
  readonly times: ExecutionTimes;
  readonly slotLoad?: SlotLoad;
  readonly nowMicroseconds: () => number;
}

const noBytes = Buffer.alloc(0);
const sliceMicroseconds = 4000;
/**
 * As the state machine counts steps: a tenth of a millisecond, and what the least command costs.
 */
const unseenStepsMax = 10_000;
const recordSteps = 100;

export class ReplicatedMachine implements StateMachine {
  readonly #options: ReplicatedMachineOptions;
  readonly #machine: SqliteStateMachine;
  readonly #onAnswered: ((source: PendingCommand | undefined) => void) | undefined;
  readonly #guard: Guard | undefined;
  readonly #awaitedIndex: number;
  readonly #prefetch: EntryPrefetch;
  #log: AppliedLog | undefined;
  #replies: ReplyReceiver | undefined;
  readonly #sink: ReplySink;
  readonly #times: ExecutionTimes;
  readonly #slotLoad: SlotLoad | undefined;
  /** A monotonic clock, for statistics and slices: it must not influence what is applied. */
  readonly #nowMicroseconds: () => number;
  #contexts: readonly CommandContext[] = [];
  #payload: Buffer = noBytes;
  #index = 0;
  #hasFailed = false;
  #sliceBeganAt = 0;
  /** Of records since the clock was read. */
  #unseenSteps = 0;
  /** When the present command began, which is when the one before it was answered. */
  #startedAt = 0;
  /** The time that the present transaction took before pauses. */
  #spentMicroseconds = 0;
  /**
   * The position up to which the payload was read for the slow log. So even a log of all commands
   * reads it only twice.
   */
  #soughtPosition = 0;
  #soughtOffset = 0;

  constructor(options: ReplicatedMachineOptions) {
    this.#options = options;
    this.#machine = options.machine;
    this.#onAnswered = options.onAnswered;
    this.#guard = options.guard;
    this.#awaitedIndex = options.awaitedIndex ?? 0;
    this.#times = options.times;
    this.#slotLoad = options.slotLoad;
    this.#nowMicroseconds = options.nowMicroseconds;
    this.#prefetch = new EntryPrefetch(options.machine, () => this.#log!.resumeApplying());
    this.#sink = {
      reply: (position, reply) => this.#onReply(position, reply),
      isNoTouch: (position) => {
        const context = this.#contexts[position];
        return !(context instanceof InternalCommand) && context?.isNoTouch === true;
      },
    };
  }

  /**
   * Both are made from this object. `log` applies its entries here, and has to know when they are
   * taken again. `replies` gets the outcome of commands.
   */
  attach(log: AppliedLog, replies: ReplyReceiver): void {
    this.#log = log;
    this.#replies = replies;
    if (this.#guard !== undefined) this.#guard.onReleased = () => log.resumeApplying();
  }

  get appliedIndex(): number {
    return this.#machine.appliedIndex;
  }

  /** Applied entries are not kept here. */
  get flushedIndex(): number {
    return this.#machine.appliedIndex;
  }

  get savedIndex(): number {
    return this.#machine.savedIndex;
  }

  get lastStamp(): number {
    return this.#machine.lastStamp;
  }

  /** With more commands pending, reads would wait too long for their cold data to be fetched. */
  get pendingBytesMax(): number {
    return this.#prefetch.pendingBytesMax;
  }

  get awaitsSnapshot(): boolean {
    return this.#machine.appliedIndex < this.#awaitedIndex;
  }

  get heldIndex(): number | undefined {
    if (this.awaitsSnapshot) return this.#awaitedIndex;
    return this.#guard?.held?.index ?? this.#machine.missedRecords[0]?.index;
  }

  get isBusy(): boolean {
    return this.#machine.isMidEntry && !this.#isAbandoned;
  }

  /** The replica is stopping, and does not wait for the rest of an entry that takes too long. */
  get #isAbandoned(): boolean {
    return this.#guard?.held?.index === this.#index;
  }

  prepare(entryAt: (index: number) => CommittedEntry | undefined): boolean {
    return !this.#machine.waitsForMemory(this.#onSaved) && this.#prefetch.prepare(entryAt);
  }

  /** Not at once, because the write-back may have ended with a failure or a received snapshot. */
  readonly #onSaved = (): void => {
    this.#options.timers.atTurnEnd(() => this.#log!.resumeApplying());
  };

  apply(entry: CommittedEntry, contexts: readonly unknown[] | undefined): void {
    const { index, term, stamp, kind, payload } = entry;
    this.#contexts = (contexts ?? []) as readonly CommandContext[];
    this.#payload = payload;
    this.#index = index;
    this.#soughtPosition = 0;
    this.#soughtOffset = 0;
    this.#spentMicroseconds = 0;
    const sink = contexts === undefined ? undefined : this.#sink;
    this.#guard?.onEntry(index);
    this.#machine.begin({ index, term, stamp, kind, payload }, sink);
    this.#applySlice();
  }

  /** An entry could not be applied: the state in memory is not whole. */
  get hasFailed(): boolean {
    return this.#hasFailed;
  }

  #applySlice(): void {
    this.#startedAt = this.#nowMicroseconds();
    this.#sliceBeganAt = this.#startedAt;
    let isDone: boolean;
    try {
      isDone = this.#machine.goOn(this.#isPauseDue);
    } catch (error) {
      this.#hasFailed = true;
      this.#guard?.onFailed(isRepairable(error));
      throw error;
    }
    if (!isDone) {
      this.#spentMicroseconds += this.#nowMicroseconds() - this.#startedAt;
      this.#guard?.onPause();
      this.#options.timers.atTurnEnd(() => this.#goOn());
    }
    if (this.#contexts.length === 0) this.#onAnswered?.(undefined);
    if (!isDone) return;
    this.#contexts = [];
    this.#payload = noBytes;
    this.#prefetch.releaseApplied();
    this.#guard?.onApplied(this.#index);
  }

  /** Raft hears of the replies that are ready, and of errors, only by being told. */
  #goOn(): void {
    if (this.#isAbandoned) return;
    const log = this.#log!;
    try {
      if (this.isBusy) this.#guard?.onEntry(this.#index);
      this.#applySlice();
    } catch (error) {
      return log.fail(error as Error);
    }
    log.resumeApplying();
  }

  /** Made once, because each entry needs it. */
  readonly #isPauseDue = (steps?: number): boolean => {
    if (steps !== undefined) {
      // A command that was answered has read the clock.
      if (this.#contexts.length > 0) return this.#isOver(this.#startedAt);
      if (steps >= 0) this.#unseenSteps += recordSteps + steps;
      // A clock costs a follower a tenth of what a SET does.
      if (steps >= 0 && this.#unseenSteps < unseenStepsMax) return false;
    }
    this.#unseenSteps = 0;
    return this.#isOver(this.#nowMicroseconds());
  };

  #isOver(now: number): boolean {
    return now - this.#sliceBeganAt >= sliceMicroseconds;
  }

  mayTakeLong({ payload }: CommittedEntry): boolean {
    return mayTakeLong(payload);
  }

  loadState(done: (error: Error | undefined) => void): void {
    this.#machine.load(done);
  }

  writeSnapshot(directory: string, done: SnapshotWritten): void {
    this.#machine.writeSnapshot(directory, this.#checked(directory, done));
  }

  writeRecentSnapshot(directory: string, done: SnapshotWritten): void {
    this.#machine.writeRecentSnapshot(directory, this.#checked(directory, done));
  }

  #checked(directory: string, done: SnapshotWritten): SnapshotWritten {
    const { checkSnapshot, onFatal } = this.#options;
    return (error, written) => {
      if (error === undefined && checkSnapshot !== undefined) {
        void checkSnapshot(directory).then((bad) => done(bad, bad ? undefined : written));
      } else if (!(error instanceof FatalMachineError)) done(error, written);
      // After a failure it throws at every call.
      else if (!this.#hasFailed) onFatal(error);
    };
  }

  readSnapshot(directory: string, done: (error: Error | undefined) => void): void {
    this.#machine.readSnapshot(directory, (error) => {
      if (error === undefined) this.#guard?.onApplied(this.appliedIndex);
      this.#options.onReplaced?.();
      if (error === undefined && !this.awaitsSnapshot) this.#options.onInstalled?.();
      done(error);
    });
  }

  #onReply(position: number, reply: Reply): void {
    const context = this.#contexts[position]!;
    this.#answer(context, position, reply);
    this.#onAnswered?.(context instanceof InternalCommand ? undefined : context);
  }

  #answer(context: CommandContext, position: number, reply: Reply): void {
    const now = this.#nowMicroseconds();
    const microseconds = now - this.#startedAt + this.#spentMicroseconds;
    this.#spentMicroseconds = 0;
    this.#startedAt = now;
    if (context instanceof InternalCommand) return this.#replies!.onReply(context, reply);
    this.#time(context, microseconds, position);
    const weight = this.#slotLoad?.pick(microseconds) ?? 0;
    // A record that an operator has left out may be impossible to decode.
    if (weight > 0 && reply !== leftOutReply) {
      const sample = { weight, microseconds, reply };
      chargeRecord(this.#slotLoad!, this.#payload, this.#offsetOf(position), sample);
    }
    if (context.isSettled) {
      if (reply !== okReply) this.#options.onBrokenPromise(context, reply);
      return;
    }
    if (context.isWrite) context.connection.session.lastWriteIndex = this.#index;
    const runsMore = context.connection.hasOpenTransaction === true;
    this.#replies!.onReply(context, reply);
    // The server commands of a transaction ran while it was answered, and have their own time.
    if (runsMore) this.#startedAt = this.#nowMicroseconds();
  }

  #time(pending: PendingCommand, microseconds: number, position: number): void {
    if (!reportTime(this.#times, pending, microseconds)) return;
    reportSlow(this.#times, pending, microseconds, this.#argumentsAt(position));
  }

  /** Of a record of the entry that is being applied. Within an entry positions only rise. */
  #offsetOf(position: number): number {
    for (; this.#soughtPosition < position; this.#soughtPosition += 1) {
      this.#soughtOffset = endOfRecord(this.#payload, this.#soughtOffset);
    }
    return this.#soughtOffset;
  }

  #argumentsAt(position: number): readonly Buffer[] {
    const offset = this.#offsetOf(position);
    // The slow log leaves out EXEC.
    if (peekRecord(this.#payload, offset).name === undefined) return [];
    const found = decodeRecord(this.#payload, offset);
    const record = found.kind === numberedKind ? found.record : found;
    return 'args' in record ? record.args : [];
  }
}
