// Runs confirmed reads: the state of this replica, a leader or a follower, is as new as they need.
// They are answered at once, with these exceptions:
//
//   the client has not taken its earlier replies    parked at the connection, run when it has
//   it needs cold data, or follows such a read      run when that is fetched (cold/cold-reads.ts)
//   a long read is not done                         its next slice follows in another turn
//   a key has expired by the leader's clock, but    an entry with a newer stamp is applied,
//   not yet by the stamp that is applied            and then the read runs again
//   the replica is in the middle of an entry        run when the entry is applied
//   the state is being replaced by a snapshot       the client is sent to another replica
//   live.db turns out to be damaged                 the same, and the replica restarts
//   the slot is locked by a two-phase commit        run when it is unlocked
//   another group owns the slot                     the client is sent there
//
// A read may run later than necessary. It then sees newer state, which is allowed.

import { errorReply, okReply, type Reply } from '../../resp/internal.js';
import {
  ColdMiss,
  isDamage,
  needsNewerStamp,
  prefetchedMax,
  releaseReply,
  SlicedRead,
  type SqliteStateMachine,
} from '../../sqlite-sm/internal.js';
import { type PendingRead, ReadBatch, TransactionRead, WatchRead } from '../link/index.js';
import { ColdReads } from './cold/cold-reads.js';
import { PostponedReads } from './cold/postponed-reads.js';
import { reportSlow, reportTime } from './command-times.js';
import { ReadBatchRunner, type RunnerOptions } from './read-batch-runner.js';
import { chargeCalls, chargeRecord, type Sample } from './reports/request-load.js';

export interface ConfirmedReadsOptions extends RunnerOptions {
  readonly machine: RunnerOptions['machine'] &
    Pick<SqliteStateMachine, 'isMidEntry' | 'hasMovedSlots'>;
  /** False while there is no readable state. */
  readonly isReadable: () => boolean;
  /** True: its slots are locked by a two-phase commit, and it is run again later. */
  readonly holdsBack?: (pending: PendingRead) => boolean;
  /** True: it is a search, and is answered elsewhere. */
  readonly takesSearch?: (pending: PendingRead) => boolean;
  /** Sends the client to another replica. */
  readonly redirect: (pending: PendingRead) => void;
  readonly settle: (pending: PendingRead, reply: Reply) => void;
  /**
   * Runs the read again after an entry with a newer stamp, or sends its client to another replica.
   */
  readonly requestNewerStamp: (pending: PendingRead) => void;
  /** Runs `callback` in another turn, so that other work can run in between. */
  readonly later: (callback: () => void) => void;
  /** A read has found live.db damaged. Default: the error is thrown. */
  readonly onDamage?: (error: Error) => void;
  /** Sends the replies that are ready. */
  readonly flush: () => void;
}

const sliceMicroseconds = 3000;

const diskHangs = errorReply('TRYAGAIN The value is on a disk that does not answer');

/** Undefined: the read continues in another turn. */
type Outcome = Reply | typeof needsNewerStamp | ColdMiss | undefined;

export class ConfirmedReads {
  readonly #options: ConfirmedReadsOptions;
  /** Long reads between two slices. */
  readonly #sliced = new WeakMap<PendingRead, SlicedRead>();
  /** Those of them that wait for their next turn. */
  readonly #paused: PendingRead[] = [];
  /** One of the present reads has used a whole slice, so other long ones begin in later turns. */
  #isSliceUsed = false;
  /** Of the running read, in microseconds. */
  #startedAt = 0;
  readonly #isSliceOver = (): boolean =>
    this.#options.nowMicroseconds() - this.#startedAt >= sliceMicroseconds;
  /** Reads that wait for the end of an entry. */
  #held: PendingRead[] = [];
  readonly #cold: ColdReads;

  constructor(options: ConfirmedReadsOptions) {
    this.#options = options;
    const run = (pending: PendingRead): void => {
      this.#isSliceUsed = false;
      this.#run(pending);
    };
    this.#cold = new ColdReads({ ...options, run });
  }

  /** Each read has its `clockMs`. */
  run(reads: readonly PendingRead[]): void {
    if (this.#options.machine.isMidEntry) {
      for (const pending of reads) this.#held.push(pending);
      return;
    }
    this.#isSliceUsed = false;
    for (let at = 0; at < reads.length; at++) {
      if (reads.length > 1 && at % prefetchedMax === 0) this.#prefetch(reads, at);
      this.#run(reads[at]!);
    }
    // The names are views of what clients have sent, and would keep it.
    if (reads.length > 1) this.#options.machine.reader.prefetch(reads[0]!.database, []);
    this.#options.flush();
  }

  /** For reads from `at` on. Their first argument is a key, or else nothing is found. */
  #prefetch(reads: readonly PendingRead[], at: number): void {
    const { database } = reads[at]!;
    const names: Buffer[] = [];
    for (let i = at; i < reads.length && i < at + prefetchedMax; i++) {
      const { args, database: db } = reads[i]!;
      if (db === database && args.length > 1) names.push(args[1]!);
    }
    this.#options.machine.reader.prefetch(database, names);
  }

  /** Entries were applied. */
  onApplied(): void {
    this.#options.machine.cold.fetches.goOn();
    if (this.#held.length === 0 || this.#options.machine.isMidEntry) return;
    this.run(this.#held.splice(0));
  }

  #run(pending: PendingRead): void {
    const { connection } = pending;
    const { nowMicroseconds, settle, requestNewerStamp, statistics } = this.#options;
    // Others still get the messages of a transaction whose client has left.
    if (connection.isClosed && pending.transaction === undefined) return settle(pending, null);
    if (this.#cold.holdsBack(pending)) return;
    const { flow } = connection;
    if (!connection.isClosed && flow?.hasSpace === false) return flow.park(pending);
    // The read was parked, or is between two slices.
    if (!this.#options.isReadable()) return this.#options.redirect(pending);
    if (pending instanceof ReadBatch) return this.#runBatch(pending);
    if (this.#options.takesSearch?.(pending) === true) return;
    if (this.#options.holdsBack?.(pending) === true) return;
    if (pending.isSlotOpen && !this.#options.machine.ownsSlot(pending.slot)) {
      return this.#options.redirect(pending);
    }
    if (this.#options.machine.hasMovedSlots) {
      const isOwned = this.#isOwned(pending);
      if (connection.takeBack?.(pending, isOwned) === true) return;
      if (!isOwned) return this.#options.redirect(pending);
    }
    this.#startedAt = nowMicroseconds();
    let reply: Outcome;
    try {
      reply = this.#cold.mayWait(pending) ? this.#readIfHot(pending) : this.#read(pending);
    } catch (error) {
      if (this.#options.onDamage === undefined || !isDamage(error)) throw error;
      this.#options.onDamage(error as Error);
      return this.#options.redirect(pending);
    }
    if (reply instanceof ColdMiss) {
      if (this.#options.machine.cold.isStalled) return settle(pending, diskHangs);
      return this.#cold.setAside(pending, reply.needed);
    }
    const microseconds = pending.microseconds + nowMicroseconds() - this.#startedAt;
    if (reply === undefined || reply === needsNewerStamp) pending.microseconds = microseconds;
    if (reply === undefined) return this.#continueLater(pending);
    // A key must not expire here before every replica agrees on it.
    if (reply === needsNewerStamp) return requestNewerStamp(pending);
    statistics.keyspaceReads += 1;
    this.#time(pending, microseconds, pending.args);
    const weight = statistics.slotLoad.pick(microseconds);
    if (weight > 0) this.#charge(pending, { weight, microseconds, reply });
    settle(pending, reply);
    if (connection.keepsNoReply === true) releaseReply(reply);
  }

  /** One slice in each turn, so that others wait no longer for many long reads than for one. */
  #continueLater(pending: PendingRead): void {
    if (this.#paused.push(pending) === 1) this.#options.later(() => this.#continue());
  }

  #continue(): void {
    const pending = this.#paused.shift()!;
    if (this.#paused.length > 0) this.#options.later(() => this.#continue());
    this.run([pending]);
  }

  #runBatch(batch: ReadBatch): void {
    const { onDamage, settle } = this.#options;
    const postponed = !batch.isPart && this.#cold.takesParts ? new PostponedReads() : undefined;
    try {
      new ReadBatchRunner(this.#options, batch, postponed).run();
    } catch (error) {
      if (onDamage === undefined || !isDamage(error)) throw error;
      onDamage(error as Error);
    }
    for (const [at, { clients, needed }] of postponed?.parts.entries() ?? []) {
      this.#cold.setAside(batch.part(at + 1, clients), needed);
    }
    settle(batch, null);
  }

  /** A slot may have moved since the read was taken, and been written to elsewhere. */
  #isOwned(pending: PendingRead): boolean {
    return pending.neededSlots.every((slot) => this.#options.machine.ownsSlot(slot));
  }

  #time(pending: PendingRead, microseconds: number, args: readonly Buffer[]): void {
    if (!reportTime(this.#options.times, pending, microseconds)) return;
    reportSlow(this.#options.times, pending, microseconds, args);
  }

  #charge(pending: PendingRead, sample: Sample): void {
    const { slotLoad } = this.#options.statistics;
    if (pending instanceof TransactionRead) chargeRecord(slotLoad, pending.record, 0, sample);
    else chargeCalls(slotLoad, [{ db: pending.database, args: pending.args }], sample);
  }

  #readIfHot(pending: PendingRead): Outcome {
    const needed = this.#sliced.has(pending) ? [] : this.#cold.forecast(pending);
    if (needed.length > 0) return new ColdMiss(needed);
    return this.#options.machine.cold.attempt(() => this.#read(pending));
  }

  #read(pending: PendingRead): Outcome {
    const { machine } = this.#options;
    const { database, args, clockMs, isNoTouch, permissions } = pending;
    if (pending instanceof WatchRead) return this.#readVersions(pending);
    if (pending instanceof TransactionRead) {
      return machine.reader.readTransaction(pending.record, clockMs, isNoTouch);
    }
    const isForProxy = pending.connection.asksAgain === true;
    const reply =
      pending.substitute ??
      machine.reader.read(database, args, clockMs, isNoTouch, permissions, isForProxy);
    if (!(reply instanceof SlicedRead)) return reply;
    if (this.#isSliceUsed) return undefined;
    const read = this.#sliced.get(pending) ?? reply;
    this.#sliced.set(pending, read);
    read.isSliceOver = this.#isSliceOver;
    const slice = machine.reader.readSlice(database, read, clockMs);
    this.#isSliceUsed = slice === undefined;
    if (slice !== undefined && slice !== needsNewerStamp) this.#sliced.delete(pending);
    return slice;
  }

  #readVersions({ database, watched, clockMs }: WatchRead): Reply | typeof needsNewerStamp {
    const names = watched.map(({ name }) => name);
    const versions = this.#options.machine.reader.readVersions(database, names, clockMs);
    if (versions === needsNewerStamp) return needsNewerStamp;
    for (const [at, key] of watched.entries()) key.version = versions[at]!;
    return okReply;
  }
}
