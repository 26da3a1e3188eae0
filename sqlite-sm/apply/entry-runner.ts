// Runs the commands of an entry, one after another, and hands out their replies.
//
//   payload ──▶ record ──▶ command      ──▶ command.run(keyspace) ──▶ reply
//                     ├──▶ transaction  ──▶ its commands, with no other between
//                     └──▶ numbered     ──▶ one of these, unless it ran before (proxy-sessions.ts)
//
// The commands of an entry need not all run at once: the caller may have other work between two,
// also of a transaction. The reads of an entry run only on the replica that answers them, and the
// other replicas must go on hearing from it.
//
// Records that repeat the one before them form a run, which shares its checks and lookups
// (keyspace/command-api/runs.ts). Each still has its own budget, undo log, reply and chance of a
// pause.

import type { Buffer } from 'node:buffer';
import type { Reply } from '../../resp/internal.js';
import { BeyondBudgetError } from '../base/budget.js';
import {
  type CommandNumbers,
  type DecodedCommand,
  type DecodedNumbered,
  type DecodedTransaction,
  endOfRecord,
  numberedKind,
  readKind,
  readNumbers,
  transactionKind,
  writeKind,
} from '../base/command-codec.js';
import { RowTooLongError } from '../base/row-limit.js';
import { featuresAt } from '../base/versions.js';
import type { Run } from '../keyspace/command-api/runs.js';
import { leftOutReply } from '../keyspace/group-state/left-out.js';
import { takenBefore } from '../keyspace/group-state/proxy-sessions.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import { isLocalFailure } from '../storage/error-kinds.js';
import {
  CommandRunner,
  type CommandRunnerOptions,
  type ExecutableCommand,
  type ReplySink,
  withPlainArguments,
} from './command-runner.js';
import { RecordsAhead } from './records-ahead.js';
import { replyBytesMaxAt } from './replies.js';
import { RunDecoder } from './run-decoder.js';
import { type Steps, type TransactionProgress, transact } from './transactions.js';

/** One committed entry of the log. */
export interface MachineEntry {
  /** Higher by one than that of the entry before. */
  readonly index: number;
  readonly term: number;
  /** The leader's clock in milliseconds since the epoch; never below the entry before it. */
  readonly stamp: number;
  /**
   * Only a `command` carries commands, but index, term and stamp of the other kinds count as well.
   */
  readonly kind: 'noop' | 'command' | 'configuration';
  /** The commands of a `command` entry, back to back, as command-codec.ts writes them. */
  readonly payload: Buffer;
}

export interface RunnerOptions extends CommandRunnerOptions {
  /** Default: `replyBytesMaxAt`. */
  readonly transactionReplyBytesMax: number | undefined;
  /** As in `SqliteStateMachine`. */
  readonly onRecord: (position: number) => void;
}

interface EntryUnderWay {
  readonly entry: MachineEntry;
  readonly sink: ReplySink | undefined;
  readonly payload: Buffer;
  /** The place of the next record in the payload. */
  offset: number;
  position: number;
  /** The rest of the record before that one. */
  transaction: Steps | undefined;
}

/**
 * Whether other work has to be done. `steps`: what the last record has cost, as `Budget` counts it;
 * left out within a transaction, and negative where no budget holds yet.
 */
export type IsPauseDue = (steps?: number) => boolean;

export class EntryRunner {
  readonly #options: RunnerOptions;
  readonly #keyspace: Keyspace;
  readonly #runner: CommandRunner;
  readonly #ahead: RecordsAhead;
  #underWay: EntryUnderWay | undefined;
  #progress: TransactionProgress | undefined;

  constructor(options: RunnerOptions, keyspace: Keyspace) {
    this.#options = options;
    this.#keyspace = keyspace;
    this.#runner = new CommandRunner(options, keyspace);
    this.#ahead = new RecordsAhead(keyspace);
    keyspace.runInPart = (command) =>
      this.#runner.execute(withPlainArguments(command), keyspace.stampMs);
  }

  /** `goOn` runs it. Without a sink only the writes are run, and what is numbered. */
  begin(entry: MachineEntry, sink: ReplySink | undefined): void {
    const payload = commandsOf(entry);
    this.#ahead.clear();
    this.#underWay = { entry, sink, payload, offset: 0, position: 0, transaction: undefined };
  }

  /** The entry of which some records were not run yet. */
  get entry(): MachineEntry | undefined {
    return this.#underWay?.entry;
  }

  /**
   * Runs the commands that are left, or some of them: `isPauseDue` is asked between two. Returns
   * whether the entry is done.
   */
  goOn(isPauseDue?: IsPauseDue): boolean {
    const underWay = this.#underWay;
    if (underWay === undefined) return true;
    const { payload } = underWay;
    const { budget } = this.#keyspace;
    while (underWay.transaction !== undefined || underWay.offset < payload.length) {
      const { offset } = underWay;
      if (!this.#runNext(underWay, isPauseDue)) return false;
      if (isPauseDue?.(budget.lastSteps) === true && underWay.offset < payload.length) return false;
      if (!this.#continueRun(underWay, offset, isPauseDue)) return false;
    }
    this.#underWay = undefined;
    budget.abortedScripts = 0;
    this.#ahead.clear();
    return true;
  }

  /** Returns false when there is a pause before the end of the record. */
  #runNext(underWay: EntryUnderWay, isPauseDue: IsPauseDue | undefined): boolean {
    const { entry, sink, payload, offset, position, transaction: begun } = underWay;
    if (begun !== undefined) {
      this.#options.onRecord(position - 1);
      return this.#goOnWith(begun, underWay, isPauseDue);
    }
    const isSilent = sink === undefined;
    const { budget, applyVersion, leftOut } = this.#keyspace;
    // The first step, so that a record that cannot be decoded is not taken for the record before
    // it.
    this.#options.onRecord(position);
    this.#keyspace.propagation?.endRecord();
    underWay.position += 1;
    // Asked for every record, also for a read that is not run here, because the answer is state.
    if (leftOut.passes(entry.index, position)) {
      underWay.offset = endOfRecord(payload, offset);
      const reply = this.#leaveOut(readNumbers(payload, offset));
      if (!isSilent) this.#runner.answer(sink, position, reply);
      return true;
    }
    const record = this.#ahead.next(payload, offset, isSilent);
    underWay.offset = record.end;
    if (record.kind === readKind && isSilent) return true;
    const { shortage, permissions } = record.kind === numberedKind ? record.record : record;
    this.#keyspace.shortage = shortage;
    this.#runner.permissions = permissions;
    this.#keyspace.isForProxy = record.kind === numberedKind;
    this.#runner.isHeard = !isSilent;
    this.#runner.isNoTouch = sink?.isNoTouch?.(position) === true;
    if (featuresAt(applyVersion).commandBudget) budget.begin();
    if (featuresAt(applyVersion).cheapChangeLimit) budget.limitCheapChanges();
    const transaction = this.#stepsOf(record, entry.stamp, isSilent);
    if (transaction !== undefined) {
      const isForProxy = record.kind === numberedKind;
      const decoded = (isForProxy ? record.record : record) as DecodedTransaction;
      this.#options.risks?.beginTransaction(this.#keyspace, decoded, entry.stamp, isForProxy);
      return this.#goOnWith(transaction, underWay, isPauseDue);
    }
    const reply = this.#runSingle(record as DecodedCommand | DecodedNumbered, entry.stamp);
    this.#keyspace.feeds.capture?.endRecord(entry.stamp);
    budget.end();
    if (!isSilent) this.#runner.answer(sink, position, reply);
    return true;
  }

  /** Executes the records that repeat the last one, at `first`. Returns false for a pause. */
  #continueRun(
    underWay: EntryUnderWay,
    first: number,
    isPauseDue: IsPauseDue | undefined,
  ): boolean {
    const record = this.#ahead.repeatedCommand();
    const { entry, payload } = underWay;
    if (record === undefined || underWay.offset === payload.length) return true;
    const keyspace = this.#keyspace;
    if (record.kind !== writeKind || record.permissions !== undefined) return true;
    if (!keyspace.features.commandBudget || keyspace.importMode.isOn) return true;
    if (this.#options.onKeyChanges() !== undefined || keyspace.leftOut.concerns(entry.index))
      return true;
    const { db, args } = record;
    const command = this.#options.commands.find(args[0]!);
    if (command?.beginRun === undefined || (command.applyVersion ?? 1) > keyspace.applyVersion)
      return true;
    if (this.#isCaptured(db, args[1])) return true;
    keyspace.enter(db, entry.stamp, entry.stamp);
    const run = command.beginRun(keyspace, args);
    if (run === undefined) return true;
    const isKeyLast = args.length === 2;
    const decoder = new RunDecoder(payload, first, args, run.prefetch !== undefined && !isKeyLast);
    try {
      for (;;) {
        const count = decoder.decode(underWay.offset);
        if (count === 0) return true;
        run.prefetch?.(isKeyLast ? decoder.values.slice(0, count) : decoder.names);
        for (let at = 0; at < count; at++) {
          if (!this.#runRepeated(underWay, record, run, decoder, at)) return true;
          if (isPauseDue?.(keyspace.budget.lastSteps)) return underWay.offset === payload.length;
        }
      }
    } finally {
      run.prefetch?.([]);
    }
  }

  /** Returns false if the record is left to `#runNext`, which knows all refusals and errors. */
  #runRepeated(
    underWay: EntryUnderWay,
    { db, args }: ExecutableCommand,
    run: Run,
    decoder: RunDecoder,
    at: number,
  ): boolean {
    const { entry, sink, position } = underWay;
    const keyspace = this.#keyspace;
    const { budget, sessions } = keyspace;
    const numbers = decoder.numbers[at];
    if (this.#options.onKeyChanges() !== undefined) return false;
    if (this.#isCaptured(db, args.length === 2 ? decoder.values[at] : decoder.names[at]))
      return false;
    if (numbers !== undefined && sessions.refuse(numbers) !== undefined) return false;
    this.#options.onRecord(position);
    keyspace.propagation?.endRecord();
    // Without a sink, the counts are not used and nothing else has changed since `enter`.
    if (sink !== undefined) {
      keyspace.enter(db, entry.stamp, entry.stamp);
      keyspace.isNoTouch = sink.isNoTouch?.(position) === true;
    }
    keyspace.isForProxy = numbers !== undefined;
    budget.begin();
    budget.beginLone();
    budget.beginCommand();
    const counter = keyspace.numbers.last;
    let reply: Reply;
    try {
      reply = run.next(decoder.values[at]!, decoder.names[at]);
    } catch (error) {
      if (isLocalFailure(error)) throw error;
      keyspace.rollBack(counter);
      const isLimit = error instanceof BeyondBudgetError || error instanceof RowTooLongError;
      if (!isLimit) this.#options.onCommandFailure(error, undefined);
      return false;
    }
    keyspace.propagation?.onRepeated(args, decoder.values[at]!, decoder.names[at], reply);
    keyspace.settle();
    budget.end();
    underWay.offset = decoder.ends[at]!;
    underWay.position += 1;
    if (numbers !== undefined) sessions.keep(numbers, reply, false);
    if (sink === undefined) return true;
    this.#options.counts.add(keyspace.counts);
    this.#runner.answer(sink, position, reply);
    return true;
  }

  /** A run does not pass the capture of change feeds. */
  #isCaptured(db: number, key: Buffer | undefined): boolean {
    const { feeds } = this.#keyspace;
    return feeds.capture !== undefined && key !== undefined && feeds.mayMatch(db, key);
  }

  #goOnWith(
    transaction: Steps,
    underWay: EntryUnderWay,
    isPauseDue: IsPauseDue | undefined,
  ): boolean {
    const { budget } = this.#keyspace;
    const { sink, position } = underWay;
    let step = transaction.next();
    while (step.done !== true) {
      if (isPauseDue?.() === true) {
        budget.end();
        underWay.transaction = transaction;
        this.#progress = step.value;
        return false;
      }
      step = transaction.next();
    }
    this.#keyspace.feeds.capture?.endRecord(underWay.entry.stamp);
    budget.end();
    underWay.transaction = undefined;
    this.#options.risks?.endTransaction();
    if (sink !== undefined) this.#runner.answer(sink, position - 1, step.value);
    return true;
  }

  /** Undefined unless there is a pause within a transaction. */
  get progress(): TransactionProgress | undefined {
    return this.#underWay?.transaction === undefined ? undefined : this.#progress;
  }

  /** The running command has a client that waits for its reply here. */
  get isHeard(): boolean {
    return this.#runner.isHeard;
  }

  /** Throws the sink's error. Called when the entry has been run to its end. */
  rethrowSinkFailure(): void {
    this.#runner.rethrowSinkFailure();
  }

  /** Undefined: it is a single command. */
  #stepsOf(
    record: DecodedCommand | DecodedTransaction | DecodedNumbered,
    stamp: number,
    isSilent: boolean,
  ): Steps | undefined {
    if (record.kind === transactionKind) {
      const { transactionReplyBytesMax: given } = this.#options;
      const bytesMax = given ?? replyBytesMaxAt(this.#keyspace.applyVersion);
      return transact(this.#runner, this.#keyspace, record, stamp, isSilent ? 0 : bytesMax);
    }
    if (record.kind !== numberedKind || record.record.kind !== transactionKind) return undefined;
    return this.#transactNumbered(record, record.record, stamp, isSilent);
  }

  #runSingle(record: DecodedCommand | DecodedNumbered, stamp: number): Reply {
    if (record.kind !== numberedKind) return this.#runner.execute(record, stamp, true);
    const refusal = this.#refusalOf(record);
    if (refusal !== undefined) return refusal;
    this.#runner.isReplyLocal = false;
    const reply = this.#runner.execute(record.record as DecodedCommand, stamp, true);
    this.#keyspace.sessions.keep(record, reply, this.#runner.isReplyLocal);
    return reply;
  }

  /** The number of the record counts as taken, so that it is not sent again. */
  #leaveOut(numbers: CommandNumbers | undefined): Reply {
    if (numbers === undefined) return leftOutReply;
    const { sessions } = this.#keyspace;
    const refusal = sessions.refuse(numbers);
    if (refusal === undefined) sessions.keep(numbers, leftOutReply, false);
    return refusal ?? leftOutReply;
  }

  /** The reply becomes state: all replicas have to come to it, reads included. */
  *#transactNumbered(
    numbered: DecodedNumbered,
    transaction: DecodedTransaction,
    stamp: number,
    isSilent: boolean,
  ): Steps {
    const refusal = this.#refusalOf(numbered);
    if (refusal !== undefined) return refusal;
    this.#runner.isReplyLocal = false;
    const bytesMax = replyBytesMaxAt(this.#keyspace.applyVersion);
    const reply = yield* transact(
      this.#runner,
      this.#keyspace,
      transaction,
      stamp,
      bytesMax,
      isSilent,
    );
    this.#keyspace.sessions.keep(numbered, reply, this.#runner.isReplyLocal);
    return reply;
  }

  #refusalOf(numbered: DecodedNumbered): Reply | undefined {
    const refusal = this.#keyspace.sessions.refuse(numbered);
    if (refusal === takenBefore) this.#reportTakenTwice(numbered);
    return refusal;
  }

  #reportTakenTwice({ session, number, record }: DecodedNumbered): void {
    const name = record.kind === transactionKind ? 'exec' : String(record.args[0]);
    const error = new Error(`Number ${number} of session ${session} was taken twice`);
    this.#options.onCommandFailure(error, name);
  }
}

/** The payload of other kinds of entries is not for the state machine. */
function commandsOf({ kind, payload }: MachineEntry): Buffer {
  return kind === 'command' ? payload : payload.subarray(0, 0);
}
