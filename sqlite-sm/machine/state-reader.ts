// Runs reads outside the log, on the applied state.

import assert from 'node:assert/strict';
import type { Buffer } from 'node:buffer';
import {
  nullArrayReply,
  packedReplyLength,
  type Reply,
  withoutBulks,
  wrongArity,
} from '../../resp/internal.js';
import type { RunnerOptions } from '../apply/entry-runner.js';
import {
  beyondMemory,
  internalError,
  localFailure,
  notAgreed,
  replyBytesMaxAt,
  replyTooLong,
} from '../apply/replies.js';
import { maySpanSlots } from '../apply/sharding-risks/commands.js';
import { BeyondBudgetError, beyondBudget } from '../base/budget.js';
import { ColdMiss } from '../base/cold-data.js';
import { type DecodedTransaction, decodeRecord, transactionKind } from '../base/command-codec.js';
import { applyVersionMax } from '../base/versions.js';
import {
  arityFits,
  type Command,
  commandKeys,
  SlicedRead,
  versionOfCommand,
} from '../keyspace/command-api/table.js';
import { LockedSlotError, lockedSlot } from '../keyspace/group-state/two-phase-state.js';
import { meetsCondition } from '../keyspace/key-conditions.js';
import { BeyondMemoryError } from '../storage/cold-reader.js';
import { isFatal, isLocalFailure } from '../storage/error-kinds.js';
import { refusalOfColdCommand, refusalOfColdTransaction } from './cold-limit.js';
import type { LiveState } from './live-state.js';

/** Returned by `read` when the applied stamp must first catch up with the reader's clock. */
export const needsNewerStamp: unique symbol = Symbol('needsNewerStamp');

export interface ReaderOptions extends Omit<RunnerOptions, 'onRecord' | 'onKeyChanges'> {
  /** Applies the rest of a paused entry, because reads see whole entries only. */
  readonly finishEntry: () => void;
}

export class StateReader {
  /** @internal Whether all members know a version that the log has not enabled yet. */
  isVersionKnown: (version: number) => boolean = () => false;
  /** @internal The memory for the cold data that one command reads without a fetch. */
  coldMemoryMax = Number.POSITIVE_INFINITY;
  readonly #state: LiveState;
  readonly #options: ReaderOptions;
  /** The reads share a budget. */
  #isInTransaction = false;

  constructor(state: LiveState, options: ReaderOptions) {
    this.#state = state;
    this.#options = options;
  }

  /**
   * Runs a read outside the log, on the applied state. `nowMs` is the leader's clock that came with
   * the read index. `needsNewerStamp` means that a key in question is due by that clock but not by
   * the applied stamp: the caller has the leader commit an entry with a stamp of at least `nowMs`,
   * waits until it is applied and calls again. A `SlicedRead` is the beginning of a long read, to
   * be continued by `readSlice`. `isNoTouch`: the read does not count as a use of its keys.
   * `permissions`: what its script may do, as `encodePermissions` returns it. Left out: everything.
   * `isForProxy`: its client is at a base port.
   */
  read(
    db: number,
    args: readonly Buffer[],
    nowMs: number,
    isNoTouch = false,
    permissions?: Buffer,
    isForProxy = false,
  ): Reply | typeof needsNewerStamp | SlicedRead {
    this.#state.assertOpen();
    const command = this.#options.commands.find(args[0] as Buffer);
    assert(command !== undefined && !command.isWrite, 'Only known reads may bypass the log');
    if (!arityFits(command, args.length)) return wrongArity(command.name);
    const { applyVersion } = this.#state.keyspace;
    if (applyVersion < applyVersionMax) {
      const needed = versionOfCommand(command, db, args);
      if (needed > applyVersion && this.isVersionKnown(needed)) {
        return this.#readAt(needed, db, args, nowMs, isNoTouch, permissions, isForProxy);
      }
    }
    if ((command.applyVersion ?? 1) > applyVersion) return notAgreed(command.name);
    if (command.runsScripts === true) {
      // The rest of an entry runs with its own value.
      this.#options.finishEntry();
      this.#state.keyspace.isForProxy = isForProxy;
    }
    if (maySpanSlots(command)) {
      this.#options.finishEntry();
      this.#options.risks?.onCommand(this.#state.keyspace, { command, db, args }, nowMs);
    }
    const sliced = command.begin?.(args);
    if (sliced === undefined) {
      const refusal = refusalOfColdCommand(this.#state.keyspace, command, db, args);
      return refusal ?? this.#runRead(db, nowMs, command, args, isNoTouch, permissions);
    }
    sliced.isInTransaction = this.#isInTransaction;
    sliced.isNoTouch = isNoTouch;
    // The names of cold keys can be many times as large as the memory, and KEYS collects them.
    const isOfColdKeys = command.name === 'keys' && this.#state.keyspace.databases.hasColdNames;
    if (isOfColdKeys) sliced.bytesLeft = Math.min(sliced.bytesLeft, this.coldMemoryMax);
    return sliced;
  }

  /** A read changes nothing, so it can use a newer version and still leave a downgrade possible. */
  #readAt(
    version: number,
    ...read: Parameters<StateReader['read']>
  ): Reply | typeof needsNewerStamp | SlicedRead {
    this.#options.finishEntry();
    const { keyspace } = this.#state;
    const { applyVersion } = keyspace;
    keyspace.applyVersion = Math.max(applyVersion, version);
    try {
      return this.read(...read);
    } finally {
      keyspace.applyVersion = applyVersion;
    }
  }

  /** As `Databases` does it. */
  prefetch(db: number, names: readonly Buffer[]): void {
    this.#state.keyspace.databases.prefetch(db, names);
  }

  /** The next slice of a long read. `undefined` when there are more; otherwise as `read`. */
  readSlice(
    db: number,
    read: SlicedRead,
    nowMs: number,
  ): Reply | typeof needsNewerStamp | undefined {
    this.#state.assertOpen();
    return this.#runRead(db, nowMs, read);
  }

  #runRead(
    db: number,
    nowMs: number,
    read: Command,
    args: readonly Buffer[],
    isNoTouch: boolean,
    permissions: Buffer | undefined,
  ): Reply | typeof needsNewerStamp;
  #runRead(db: number, nowMs: number, read: SlicedRead): Reply | typeof needsNewerStamp | undefined;
  #runRead(
    db: number,
    nowMs: number,
    read: Command | SlicedRead,
    args: readonly Buffer[] = [],
    isNoTouch = false,
    permissions?: Buffer,
  ): Reply | typeof needsNewerStamp | undefined {
    this.#enter(db, nowMs);
    this.#state.keyspace.isOutsideLog = true;
    const isSlice = read instanceof SlicedRead;
    this.#state.keyspace.isNoTouch = isSlice ? read.isNoTouch : isNoTouch;
    this.#state.keyspace.permissions = permissions;
    const { budget } = this.#state.keyspace;
    if (!this.#isInTransaction) {
      budget.begin(isSlice ? read.bytesLeft : undefined);
      if (!isSlice && read.isScript !== true) budget.beginLone();
    }
    budget.beginCommand();
    const { cold } = this.#state;
    const { mayWait } = cold;
    // A script may have published a message, so it cannot be repeated.
    if (mayWait)
      cold.mayWait = !this.#isInTransaction && (isSlice ? read.mayMiss : !read.runsScripts);
    // Scripts and sliced reads need not keep what they have read.
    if (!isSlice && !read.runsScripts) cold.memoryLeft = this.coldMemoryMax;
    try {
      const reply = isSlice
        ? read.step(this.#state.keyspace)
        : read.run(this.#state.keyspace, args);
      // The read will be repeated, and counted then.
      if (this.#state.keyspace.needsNewerStamp) return needsNewerStamp;
      if (isSlice) read.bytesLeft = budget.left.bytes;
      this.#options.counts.add(this.#state.keyspace.counts);
      return this.#options.givesBulks ? reply : withoutBulks(reply);
    } catch (error) {
      if (error instanceof ColdMiss) throw error;
      if (isFatal(error)) throw this.#state.fail(error);
      if (error instanceof BeyondBudgetError) return beyondBudget;
      if (error instanceof BeyondMemoryError) return beyondMemory;
      if (error instanceof LockedSlotError) return lockedSlot;
      const name = isSlice ? read.commandName : read.name;
      this.#options.onCommandFailure(error, name);
      return isLocalFailure(error) ? localFailure(name) : internalError(name);
    } finally {
      cold.mayWait = mayWait;
      cold.memoryLeft = Number.POSITIVE_INFINITY;
      if (!this.#isInTransaction) budget.end();
    }
  }

  /**
   * The versions of keys, for `WatchedVersion`. `nowMs` and `needsNewerStamp` as for `read`. Two
   * equal versions of a key mean that it did not change in between, except that 0 stands for every
   * absence.
   */
  readVersions(
    db: number,
    names: readonly Buffer[],
    nowMs: number,
  ): readonly number[] | typeof needsNewerStamp {
    this.#state.assertOpen();
    this.#enter(db, nowMs);
    try {
      const versions = names.map((name) => this.#state.keyspace.readVersion(name));
      return this.#state.keyspace.needsNewerStamp ? needsNewerStamp : versions;
    } catch (error) {
      throw error instanceof ColdMiss ? error : this.#state.fail(error);
    }
  }

  /**
   * Runs a transaction of reads outside the log, without interruption. Returns its replies, or a
   * null array when a watched key has another version. `record` is one of `encodeTransaction`;
   * the rest is as for `read`.
   */
  readTransaction(
    record: Buffer,
    nowMs: number,
    isNoTouch = false,
  ): Reply | typeof needsNewerStamp {
    const transaction = decodeRecord(record, 0);
    assert(transaction.kind === transactionKind, 'A transaction is expected');
    const { commands } = this.#options;
    const refusal = refusalOfColdTransaction(this.#state.keyspace, commands, transaction.commands);
    if (refusal !== undefined) return refusal;
    for (const { db, name, version, condition } of transaction.watched) {
      const versions = this.readVersions(db, [name], nowMs);
      if (versions === needsNewerStamp) return needsNewerStamp;
      const { keyspace } = this.#state;
      const verdict =
        condition === undefined
          ? versions[0] === version && !keyspace.hasDueElements(name)
          : meetsCondition(keyspace, name, condition);
      if (verdict !== true) return verdict === false ? nullArrayReply : verdict;
    }
    // Before the first command, whose misses a repetition would report again.
    for (const { db, args } of transaction.commands) {
      const command = commands.find(args[0]!);
      const names = command && arityFits(command, args.length) ? commandKeys(command, args) : [];
      if (this.readVersions(db, names, nowMs) === needsNewerStamp) return needsNewerStamp;
    }
    // The budget of a read must not limit the rest of an entry.
    this.#options.finishEntry();
    const { budget } = this.#state.keyspace;
    budget.begin();
    this.#isInTransaction = true;
    try {
      this.#options.risks?.beginTransaction(this.#state.keyspace, transaction, nowMs, false);
      return this.#readEach(transaction, nowMs, isNoTouch);
    } finally {
      this.#isInTransaction = false;
      this.#options.risks?.endTransaction();
      budget.end();
    }
  }

  #readEach(
    { commands, permissions }: DecodedTransaction,
    nowMs: number,
    isNoTouch: boolean,
  ): Reply | typeof needsNewerStamp {
    const { budget } = this.#state.keyspace;
    const replies: Reply[] = [];
    let bytesLeft = this.#transactionReplyBytesMax;
    for (const { db, args } of commands) {
      if (budget.isSpent) {
        replies.push(beyondBudget);
        continue;
      }
      const reply =
        bytesLeft > 0 ? this.#readWhole(db, args, nowMs, isNoTouch, permissions) : replyTooLong;
      if (reply === needsNewerStamp) return needsNewerStamp;
      bytesLeft -= packedReplyLength(reply, 1);
      replies.push(bytesLeft > 0 ? reply : replyTooLong);
    }
    return replies;
  }

  /** As `read`, without slices. */
  #readWhole(
    db: number,
    args: readonly Buffer[],
    nowMs: number,
    isNoTouch: boolean,
    permissions: Buffer | undefined,
  ): Reply | typeof needsNewerStamp {
    const reply = this.read(db, args, nowMs, isNoTouch, permissions);
    if (!(reply instanceof SlicedRead)) return reply;
    for (;;) {
      const slice = this.readSlice(db, reply, nowMs);
      if (slice !== undefined) return slice;
    }
  }

  #enter(db: number, nowMs: number): void {
    this.#options.finishEntry();
    const { lastStamp } = this.#state;
    // Entries that were applied while a read waited may be later than the reader's clock.
    this.#state.keyspace.enter(db, lastStamp, Math.max(nowMs, lastStamp));
  }

  get #transactionReplyBytesMax(): number {
    return (
      this.#options.transactionReplyBytesMax ?? replyBytesMaxAt(this.#state.keyspace.applyVersion)
    );
  }
}
