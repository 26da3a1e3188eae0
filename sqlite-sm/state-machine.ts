// The replicated state machine: entries in, replies out, state in memory, and SQLite behind it.
//
//   apply(entry) ──▶ decode ──▶ command.run(keyspace) ──▶ keys in memory, listed as changed
//                                                  └────▶ reply to the sink, if there is one
//   from time to time: changes are written to live.db, as of one entry (write-back.ts)
//
// The same entries give the same state on every replica, however often they restart, and whenever
// their write-backs happen: the result depends on the state and the entry only. Applied index and
// rows change in one transaction of live.db, so the file is always the state as of one entry. Later
// entries are applied again from the log.
//
// An exception while applying is never the client's mistake:
//
// - No disk space, memory or stack, or a damaged file: other replicas may not have the problem, so
//   this one must not answer. FatalMachineError; the owner ends the process.
// - Anything else is a mistake in a command's code, and happens on every replica. The command alone
//   is undone and answers `-ERR` (entry-runner.ts).
//
// A transaction is one record of an entry. Its commands run one after another without any other in
// between, or none runs when a watched key has another version now. A command that fails does not
// affect the others, as in Redis. One that throws is undone alone.
//
// The machine knows nothing of Raft. Its caller guarantees that entries are committed and come in
// order.

import assert from 'node:assert/strict';
import type { Buffer } from 'node:buffer';
import {
  nullArrayReply,
  packedReplyLength,
  type Reply,
  withoutBulks,
  wrongArity,
} from '../resp/index.js';
import { BeyondBudgetError, beyondBudget } from './budget.js';
import { type DecodedTransaction, decodeRecord, transactionKind } from './command-codec.js';
import { dataCommands, internalCommands } from './commands/index.js';
import {
  arityFits,
  type Command,
  CommandTable,
  type DataCommand,
  SlicedRead,
} from './commands/table.js';
import type { KeyContents } from './databases.js';
import { stateDigest } from './digests/state-digest.js';
import type { SampleOptions } from './digests/state-samples.js';
import type { Disk } from './disk/disk.js';
import { snapshotPath, type WrittenSnapshot } from './disk/snapshot.js';
import { type OpenedDisk, SqliteDisk } from './disk/sqlite-disk.js';
import { hasDue } from './due-keys.js';
import type { FileDone } from './effects.js';
import {
  EntryRunner,
  type IsPauseDue,
  internalError,
  type MachineEntry,
  notAgreed,
  type ReplySink,
  replyBytesMaxAt,
  replyTooLong,
  type TransactionProgress,
} from './entry-runner.js';
import { isFatal } from './error-kinds.js';
import { chooseVictims, type Victim, type VictimSearch } from './eviction.js';
import type { ExecutedCommand } from './key-changes.js';
import type { Keyspace } from './keyspace.js';
import { KeyspaceCounts } from './keyspace-counts.js';
import type { RecordPlace } from './left-out.js';
import { LiveState, type StateOptions } from './live-state.js';
import type { UseMeasure } from './memory/access-clock.js';
import { packScripts } from './moves/moved-scripts.js';
import type { SlotCopy } from './moves/slot-copy.js';
import type { IncomingMove, OutgoingMove } from './moves/slot-moves.js';
import type { SlotRange } from './owned-slots.js';
import type { Refusal } from './permissions.js';
import type { ProxySession } from './proxy-sessions.js';
import { ReleasedMachine } from './released-machine.js';
import { HeldSlotError, heldSlot } from './rounds/open-rounds.js';
import { RoundWork } from './rounds/round-work.js';
import { readFormOf } from './scripts/promised-reads.js';
import type { ScriptMessage } from './scripts/script-calls.js';
import { ScriptRunner } from './scripts/script-runner.js';
import type { ScriptCounts } from './scripts/script-store.js';
import type { WriteBackSchedule } from './write-back-pace.js';

/** Returned by `read` when the applied stamp must first catch up with the reader's clock. */
export const needsNewerStamp: unique symbol = Symbol('needsNewerStamp');

export interface MachineOptions extends StateOptions {
  /** Default `transactionReplyBytesMax`. No result depends on it, only what a client is told. */
  readonly transactionReplyBytesMax?: number;
  /** Commands besides the built-in ones. The same on every replica, as all commands must be. */
  readonly commands?: readonly DataCommand[];
  /** Replies may be `BulksReply`s, which are quick to send. Left out: they are what these mean. */
  readonly givesBulks?: boolean;
  /** Where the lookups of answered commands are counted; its owner may reset it. */
  readonly counts?: KeyspaceCounts;
  /**
   * Called with a mistake in a command's code, after the command was undone, for a log line.
   * Without a name, the command threw once, and not when it ran again.
   */
  readonly onCommandFailure?: (error: unknown, commandName: string | undefined) => void;
}

export class SqliteStateMachine extends ReleasedMachine {
  /**
   * `live`: the file of an earlier run was intact. `snapshot`: it was not, and the machine
   * continues from `restoreFrom`. `empty`: it starts at index 0.
   */
  readonly startedFrom: 'live' | 'snapshot' | 'empty';
  /** Why, as a phrase for a log line: `the marker is of another boot`. */
  readonly startReason: string;

  /**
   * Told of keys that come to have elements, while an entry is applied: its owner must not call the
   * machine from within, and the command may yet be undone.
   */
  onNewElements: ((db: number, name: Buffer) => void) | undefined;
  /** Told of databases that are emptied, under the same conditions. */
  onFlush: ((db: number) => void) | undefined;
  /**
   * Told of each applied command that has changed keys, also on a follower and again after a
   * restart. Its owner must not call the machine from within. Undefined, it costs nothing.
   */
  onKeyChanges: ((executed: ExecutedCommand) => void) | undefined;
  /**
   * Told when a running script has made a change that is collected for `onKeyChanges`. If its owner
   * unsets `onKeyChanges` now, none of the script's changes is told.
   */
  onScriptChange: (() => void) | undefined;
  /**
   * Told of each record of an entry before it is executed, by its 0-based number, under the same
   * conditions.
   */
  onRecord: ((position: number) => void) | undefined;
  /** Told when a command looks for a value that is not there, under the same conditions. */
  onMiss: ((db: number, name: Buffer) => void) | undefined;

  /**
   * Told of what scripts publish, on the replica that answers the client. Its owner must not call
   * the machine from within.
   */
  onScriptMessage: ((message: ScriptMessage) => void) | undefined;
  /** As `onScriptMessage`, of the commands that scripts call. */
  onScriptCall: ((db: number, args: readonly Buffer[]) => void) | undefined;
  /** Called when a script that is answered here may not do something, because its user may not. */
  onScriptRefusal: ((refusal: Refusal) => void) | undefined;

  /** For commands over several groups. */
  readonly rounds: RoundWork;

  readonly #options: MachineOptions;
  readonly #commands: CommandTable;
  readonly #counts: KeyspaceCounts;
  readonly #state: LiveState;
  /** Where the last snapshot was begun. */
  #snapshotDirectory: string | undefined;
  /** As decided, whether or not they have come. */
  #leftOut: readonly RecordPlace[] = [];
  /** The reads share a budget. */
  #isInTransaction = false;
  /** For the present keyspace. */
  #runner!: EntryRunner;

  /**
   * Opens the file of an earlier run if it can be trusted. Otherwise it continues from
   * `restoreFrom`, or starts empty. SQLite runs on the caller's thread. Throws `FatalMachineError`
   * when the file or the snapshot was written by a newer program, or the snapshot by one that is
   * too old, and the errors of files and SQLite.
   */
  static open(options: MachineOptions): SqliteStateMachine {
    const machine = new SqliteStateMachine(options, SqliteDisk.open(options));
    machine.#state.loadNow();
    return machine;
  }

  /** With a disk that may belong to another thread. Call `load` next. */
  constructor(options: MachineOptions, opened: OpenedDisk<Disk>) {
    super();
    this.startedFrom = opened.startedFrom;
    this.startReason = opened.startReason;
    this.#options = options;
    this.#counts = options.counts ?? new KeyspaceCounts();
    this.#commands = new CommandTable([
      ...dataCommands,
      ...internalCommands,
      ...(options.commands ?? []),
    ]);
    this.#state = new LiveState(options, opened.disk, opened.state, {
      onKeyspace: (keyspace) => {
        keyspace.leftOut.decide(this.#leftOut);
        keyspace.scriptRunner = new ScriptRunner(this.#commands, {
          publish: (message) => {
            if (this.#runner.isHeard) this.onScriptMessage?.(message);
          },
          onRefusal: (refusal) => {
            if (keyspace.isOutsideLog || this.#runner.isHeard) this.onScriptRefusal?.(refusal);
          },
        });
        keyspace.onScriptCall = (db, args) => {
          if (keyspace.isOutsideLog || this.#runner.isHeard) this.onScriptCall?.(db, args);
        };
        keyspace.wantsMoreCalls = () => {
          this.onScriptChange?.();
          return this.onKeyChanges !== undefined;
        };
        this.#runner = this.#makeRunner(keyspace);
      },
      onNewElements: (db, name) => this.onNewElements?.(db, name),
      onFlush: (db) => this.onFlush?.(db),
      onMiss: (db, name) => this.onMiss?.(db, name),
    });
    this.rounds = new RoundWork({
      state: this.#state,
      commands: this.#commands,
      counts: this.#counts,
      random: options.random,
      onCommandFailure: (error, name) => options.onCommandFailure?.(error, name),
    });
  }

  /**
   * Reads the keys into memory, interleaved with other work. Until `done`, only `close` and the
   * getters of numbers may be called.
   */
  load(done: FileDone): void {
    this.#state.load(done);
  }

  /** Index of the last entry applied; 0 before the first. */
  get appliedIndex(): number {
    return this.#state.appliedIndex;
  }

  /** Term of that entry. */
  get appliedTerm(): number {
    return this.#state.appliedTerm;
  }

  /**
   * The last entry that live.db includes. Later ones are applied again from the log after a crash.
   */
  get savedIndex(): number {
    return this.#state.savedIndex;
  }

  get writeBacks(): WriteBackSchedule {
    return this.#state.writeBacks;
  }

  /** Stamp of the last entry applied, in milliseconds since the epoch; 0 before the first. */
  get lastStamp(): number {
    return this.#state.lastStamp;
  }

  /**
   * The time up to which keys have expired: the last stamp, or a later one of a group from which
   * slots have come.
   */
  get timeMs(): number {
    return Math.max(this.lastStamp, this.#state.keyspace.slotMoves.clockMs);
  }

  /** The group's agreement on the meaning of commands. */
  get applyVersion(): number {
    return this.#state.keyspace.applyVersion;
  }

  /** Recent number of bytes of the state that must be in memory: names and short values. */
  get neededBytes(): number {
    return this.#state.neededBytes;
  }

  /** Recent number of bytes that all keys and values would take in memory. */
  get dataBytes(): number {
    return this.#state.dataBytes;
  }

  /**
   * The state is being read, or replaced by a snapshot: nothing may be applied or read until then.
   */
  get isInstalling(): boolean {
    return this.#state.isIncomplete;
  }

  /** Keys of a database, including expired ones that are not deleted yet. */
  keyCount(db: number): number {
    return this.#state.keyspace.databases.count(db);
  }

  /** Keys of a database that have an expiry. */
  expiresCount(db: number): number {
    return this.#state.keyspace.databases.volatileCount(db);
  }

  /** How long the keys with an expiry have left on average, in milliseconds: an estimate. */
  averageTtlMs(db: number, nowMs: number): number {
    return Math.max(0, Math.round(this.#state.keyspace.databases.averageExpiryMs(db) - nowMs));
  }

  /** As the function of this name. */
  readFormOf(args: readonly Buffer[]): string | undefined {
    return readFormOf(args, this.#state.keyspace);
  }

  get scriptCounts(): ScriptCounts {
    const { scripts, libraries } = this.#state.keyspace;
    return {
      count: scripts.count,
      bytes: scripts.byteLength,
      libraryCount: libraries.libraries.size,
      functionCount: libraries.functionCount,
      libraryBytes: libraries.byteLength,
    };
  }

  keysInSlot(db: number, slot: number): number {
    return this.#state.keyspace.databases.countInSlot(db, slot);
  }

  /** Counts all databases, and keys that are not served here as well. */
  get totalKeyCount(): number {
    return this.#state.keyspace.databases.all.reduce((sum, keys) => sum + keys.orders.count, 0);
  }

  /** The keys of all databases, also when the slot is not served here. */
  countInSlot(slot: number): number {
    let count = 0;
    for (const keys of this.#state.keyspace.databases.all) count += keys.countInSlot(slot);
    return count;
  }

  /** The memory of the keys of some slots, if all keys of the group are of about the same size. */
  estimateBytes(slots: readonly SlotRange[]): number {
    let inSlots = 0;
    for (const [first, last] of slots) {
      for (let slot = first; slot <= last; slot += 1) inSlots += this.countInSlot(slot);
    }
    return inSlots === 0 ? 0 : Math.round((this.dataBytes * inSlots) / this.totalKeyCount);
  }

  /** Up to `limit` names of keys in a slot, including expired ones that are not deleted yet. */
  namesInSlot(db: number, slot: number, limit: number): Buffer[] {
    if (this.isInstalling) return [];
    return this.#state.keyspace.databases.readNamesInSlot(db, slot, limit);
  }

  /** The type and size of a key's value, as applied. */
  contentsOf(db: number, name: Buffer): KeyContents | undefined {
    return this.isInstalling ? undefined : this.#state.keyspace.databases.contentsIn(db, name);
  }

  /** The length of a string as applied; 0 when there is no such key. */
  stringLength(db: number, name: Buffer): number {
    return this.isInstalling ? 0 : this.#state.keyspace.databases.lengthIn(db, name);
  }

  /** Whether the group owns a slot, 0 to 16383: only then may its keys be served. */
  ownsSlot(slot: number): boolean {
    return this.#state.keyspace.ownedSlots.has(slot);
  }

  /** Ascending, with gaps between them. Empty: the group has never owned any. */
  get ownedSlots(): readonly SlotRange[] {
    return this.#state.keyspace.ownedSlots.ranges;
  }

  /** Slots that come from other groups, and those that came and whose source may not know it. */
  get incomingMoves(): readonly IncomingMove[] {
    return this.#state.keyspace.slotMoves.incoming;
  }

  /** Slots that were handed over to groups which may not have taken them. */
  get outgoingMoves(): readonly OutgoingMove[] {
    return this.#state.keyspace.slotMoves.outgoing;
  }

  /** Slots have come or gone, so the group does not take its first slots any more. */
  get hasMovedSlots(): boolean {
    return this.#state.keyspace.slotMoves.text !== '';
  }

  /** Whether `slotMoveArgs.purge` has something to delete. */
  get hasKeysToPurge(): boolean {
    return this.#state.keyspace.slotMoves.purge !== undefined;
  }

  /** Reads all keys of some slots for another group, until it is told to `end`. */
  copySlots(slots: readonly SlotRange[]): SlotCopy {
    this.#state.assertOpen();
    this.goOn();
    return this.#state.copySlots(slots);
  }

  /** Scripts and libraries, for another group that gets slots. */
  packScripts(): Buffer {
    this.goOn();
    return packScripts(this.#state.keyspace);
  }

  /** Keys that were written or deleted since the last snapshot, or since the machine was opened. */
  get changesSinceSnapshot(): number {
    return this.#state.changesSinceSnapshot;
  }

  /** The last number that was given out, as a version or whatever else. */
  get counter(): number {
    return this.#state.keyspace.numbers.last;
  }

  /** A proxy's session as of the last entry applied; `undefined` when it has ended. */
  proxySession(session: number): ProxySession | undefined {
    return this.#state.keyspace.sessions.get(session);
  }

  /** Ascending by `session`. */
  get proxySessions(): Iterable<ProxySession> {
    return this.#state.keyspace.sessions.all;
  }

  /**
   * Records that are not executed when they come: their clients get an error. All replicas of the
   * group have to be told the same. Replaces earlier calls.
   */
  leaveOut(records: readonly RecordPlace[]): void {
    this.#leftOut = records;
    this.#state.keyspace.leftOut.decide(records);
  }

  /** Records of `leaveOut` that were executed before: the state is not that of other replicas. */
  get missedRecords(): readonly RecordPlace[] {
    return this.#state.keyspace.leftOut.missed(this.#state.appliedIndex);
  }

  /** Whether an entry of this stamp with `expireDueCommand` would delete keys. */
  hasDueKeys(stamp: number): boolean {
    if (this.isInstalling) return false;
    return hasDue(this.#state.keyspace, stamp);
  }

  /**
   * Keys that `evictCommand` should delete. None when the policy allows none, and in the middle of
   * an entry.
   */
  chooseVictims(search: VictimSearch): readonly Victim[] {
    if (this.isInstalling || this.isMidEntry) return [];
    const { databases, slotMoves, rounds } = this.#state.keyspace;
    const isHidden = (slot: number): boolean => slotMoves.isHidden(slot) || rounds.isHeld(slot);
    const { random } = this.#options;
    return chooseVictims(databases.all, isHidden, this.#state.accesses, random, search);
  }

  /** Sets what OBJECT and `chooseVictims` go by. */
  measureUses(how: UseMeasure): void {
    const isOther = this.#state.accesses.how.measure !== how.measure;
    this.#state.accesses.how = how;
    if (isOther) this.#state.keyspace.databases.forgetUses();
  }

  /**
   * To be called when this replica begins to answer the reads: it does not know those before. All
   * keys count as used a second before `nowMs`, in milliseconds since the epoch, so that a use from
   * now on makes a difference.
   */
  forgetUses(nowMs: number): void {
    this.#state.accesses.nowMs = nowMs - 1000;
    this.#state.keyspace.databases.forgetUses();
  }

  /**
   * Applies the next entry. Each command's reply goes to the sink. Without a sink, reads are
   * skipped and replies dropped. Throws `FatalMachineError`; also throws the sink's error, after
   * the entry has been applied completely.
   */
  apply(entry: MachineEntry, sink?: ReplySink): void {
    this.begin(entry, sink);
    this.goOn();
  }

  /** As `apply`, but nothing is run before `goOn`, which may do so in parts. */
  begin(entry: MachineEntry, sink?: ReplySink): void {
    const state = this.#state;
    state.assertOpen();
    assert(!this.isMidEntry, 'Entries are applied one after another');
    assert(entry.index === state.appliedIndex + 1, 'Entries are applied in order');
    assert(entry.term >= state.appliedTerm, 'Terms never go back');
    assert(entry.stamp >= state.lastStamp, 'Stamps never go back');
    this.#runner.begin(entry, sink);
    state.isMidEntry = true;
  }

  /**
   * Applies what is left of the entry, and returns true. When `isPauseDue` says so between two
   * commands, it returns false, and has to be called again. Until then `appliedIndex` is that of
   * the entry before, and nothing is written to live.db. All other reads of the state, and its
   * replacement, see whole entries only: the entry is applied to its end first. Throws as `apply`
   * does.
   */
  goOn(isPauseDue?: IsPauseDue): boolean {
    const state = this.#state;
    const { entry } = this.#runner;
    if (entry === undefined || !state.isMidEntry) return true;
    state.assertOpen();
    let isDone: boolean;
    try {
      isDone = this.#runner.goOn(isPauseDue);
    } catch (error) {
      throw state.fail(error);
    }
    if (!isDone) return false;
    state.onApplied(entry);
    this.#runner.rethrowSinkFailure();
    return true;
  }

  /** Undefined unless `goOn` has paused within a transaction. */
  get transactionProgress(): TransactionProgress | undefined {
    return this.#runner.progress;
  }

  /** `goOn` has to be called. */
  get isMidEntry(): boolean {
    return this.#state.isMidEntry;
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
    const command = this.#commands.find(args[0] as Buffer);
    assert(command !== undefined && !command.isWrite, 'Only known reads may bypass the log');
    if (!arityFits(command, args.length)) return wrongArity(command.name);
    if ((command.applyVersion ?? 1) > this.applyVersion) return notAgreed(command.name);
    if (command.runsScripts === true) {
      // The rest of an entry runs with its own value.
      this.goOn();
      this.#state.keyspace.isForProxy = isForProxy;
    }
    return command.begin?.(args) ?? this.#runRead(db, nowMs, command, args, isNoTouch, permissions);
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
    this.#state.keyspace.isNoTouch = isNoTouch;
    this.#state.keyspace.permissions = permissions;
    const isSlice = read instanceof SlicedRead;
    const { budget } = this.#state.keyspace;
    if (!this.#isInTransaction) {
      budget.begin(isSlice ? read.bytesLeft : undefined);
      if (!isSlice && read.isScript !== true) budget.beginLone();
    }
    budget.beginCommand();
    try {
      const reply = isSlice
        ? read.step(this.#state.keyspace)
        : read.run(this.#state.keyspace, args);
      // The read will be repeated, and counted then.
      if (this.#state.keyspace.needsNewerStamp) return needsNewerStamp;
      if (isSlice) read.bytesLeft = budget.left.bytes;
      this.#counts.add(this.#state.keyspace.counts);
      return this.#options.givesBulks === true ? reply : withoutBulks(reply);
    } catch (error) {
      if (isFatal(error)) throw this.#state.fail(error);
      if (error instanceof BeyondBudgetError) return beyondBudget;
      if (error instanceof HeldSlotError) return heldSlot;
      const name = isSlice ? read.commandName : read.name;
      this.#options.onCommandFailure?.(error, name);
      return internalError(name);
    } finally {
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
      throw this.#state.fail(error);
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
    for (const { db, name, version } of transaction.watched) {
      const versions = this.readVersions(db, [name], nowMs);
      if (versions === needsNewerStamp) return needsNewerStamp;
      if (versions[0] !== version || this.#state.keyspace.hasDueElements(name))
        return nullArrayReply;
    }
    // The budget of a read must not limit the rest of an entry.
    this.goOn();
    const { budget } = this.#state.keyspace;
    budget.begin();
    this.#isInTransaction = true;
    try {
      return this.#readEach(transaction, nowMs, isNoTouch);
    } finally {
      this.#isInTransaction = false;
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

  /**
   * Brings live.db to the present state: before it returns when SQLite runs on the caller's thread,
   * otherwise soon.
   */
  save(): void {
    this.#state.assertOpen();
    this.goOn();
    this.#state.save();
  }

  /** From now on, or never when it is undefined. */
  takeSamples(options: SampleOptions | undefined): void {
    this.#state.sampler.options = options;
  }

  /** A sample without an entry. Those of replicas are equal at the same index and `period`. */
  takeIdleSample(period: number): void {
    this.#state.takeIdleSample(period);
  }

  /** Compares the next rows of live.db with memory, now or at the next write-back. */
  scrub(onDifference: () => void): void {
    this.#state.scrub(onDifference);
  }

  /**
   * SHA-256 of the state, in hexadecimal: equal on replicas that applied the same entries. Reads
   * everything; for tests and audits.
   */
  digest(): string {
    this.#state.assertOpen();
    this.goOn();
    return stateDigest(this.#state.keyspace, {
      stamp: this.lastStamp,
      applyVersion: this.applyVersion,
    });
  }

  /**
   * Writes the state into `directory`, which exists and is empty, while entries go on being
   * applied. `written` has the last entry that is included, one between the call and `done`, and
   * the checksums of the files. Nothing is durable then.
   *
   * One call at a time. After an error the machine works as before, unless it is a
   * `FatalMachineError`: then live.db itself is not what was written, and the owner ends the
   * process.
   */
  writeSnapshot(
    directory: string,
    done: (error: Error | undefined, written: WrittenSnapshot | undefined) => void,
  ): void {
    this.#state.assertOpen();
    this.#snapshotDirectory = directory;
    this.#state.writeSnapshot(directory, done);
  }

  /**
   * The snapshot under way has no entry that is applied from now on. Its file is made when its
   * entry is chosen (disk/snapshot-writer.ts).
   */
  get isSnapshotFixed(): boolean {
    const directory = this.#snapshotDirectory;
    if (directory === undefined) return false;
    return this.#options.files.stat(snapshotPath(directory)) !== undefined;
  }

  /**
   * Replaces the state with that of a directory that `writeSnapshot` filled. The directory is not
   * changed. Until `done`, only `close` and the getters of numbers may be called. Afterwards the
   * applied index and everything else are those of the snapshot.
   *
   * A snapshot that this program cannot read is refused before anything is changed. After any other
   * error the state is lost, and the next start begins with a snapshot, as after a power loss.
   */
  readSnapshot(directory: string, done: FileDone): void {
    try {
      this.goOn();
    } catch (error) {
      queueMicrotask(() => done(error as Error));
      return;
    }
    this.#state.install(directory, done);
  }

  /**
   * Brings live.db to the present state and closes it, and the next open trusts the file. Calls
   * `done` afterwards: before it returns when SQLite runs on the caller's thread.
   */
  close(done: () => void = () => {}): void {
    this.#state.close(done);
  }

  get isClosed(): boolean {
    return this.#state.isClosed;
  }

  /** Only `close` and the getters of numbers may be called. */
  get hasFailed(): boolean {
    return this.#state.hasFailed;
  }

  /** For the owner of a disk in another thread: that disk has failed, so `close` does not save. */
  fail(error: Error): void {
    this.#state.fail(error);
  }

  // ---------------------------------------------------------------------------- inside

  #enter(db: number, nowMs: number): void {
    this.goOn();
    const { lastStamp } = this.#state;
    // Entries that were applied while a read waited may be later than the reader's clock.
    this.#state.keyspace.enter(db, lastStamp, Math.max(nowMs, lastStamp));
  }

  #makeRunner(keyspace: Keyspace): EntryRunner {
    return new EntryRunner(
      {
        commands: this.#commands,
        counts: this.#counts,
        transactionReplyBytesMax: this.#options.transactionReplyBytesMax,
        givesBulks: this.#options.givesBulks === true,
        onRecord: (position) => this.onRecord?.(position),
        onKeyChanges: () => this.onKeyChanges,
        onCommandFailure: (error, name) => this.#options.onCommandFailure?.(error, name),
      },
      keyspace,
    );
  }

  get #transactionReplyBytesMax(): number {
    return this.#options.transactionReplyBytesMax ?? replyBytesMaxAt(this.applyVersion);
  }
}
