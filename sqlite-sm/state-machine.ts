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
import { Buffer } from 'node:buffer';
import type { ReplySink } from './apply/command-runner.js';
import { dataCommands, internalCommands } from './apply/commands.js';
import { EntryRunner, type IsPauseDue, type MachineEntry } from './apply/entry-runner.js';
import { decodePermissions } from './apply/permissions-codec.js';
import { ShardingRiskDetector } from './apply/sharding-risks/detector.js';
import type { TransactionProgress } from './apply/transactions.js';
import type { RecordPlace } from './base/command-codec.js';
import type { FileDone } from './base/effects.js';
import type { SlotRange } from './base/slot-ranges.js';
import { attachFeeds, MachineFeeds } from './feeds/machine-feeds.js';
import type { ExecutedCommand } from './keyspace/command-api/executed-command.js';
import { CommandTable, type DataCommand } from './keyspace/command-api/table.js';
import { hasDue } from './keyspace/due-keys.js';
import type { ImportState } from './keyspace/group-state/import-mode.js';
import type { ProxySession } from './keyspace/group-state/proxy-sessions.js';
import type { ScriptCounts } from './keyspace/group-state/script-store.js';
import type { IncomingMove, OutgoingMove } from './keyspace/group-state/slot-moves.js';
import type { ChangeSubscriber } from './keyspace/key-changes.js';
import type { Keyspace } from './keyspace/keyspace.js';
import { KeyspaceCounts } from './keyspace/keyspace-counts.js';
import { ColdForecast } from './machine/cold-forecast.js';
import { KeyIndex } from './machine/key-index.js';
import { KeyUsage } from './machine/key-usage.js';
import { type MachineListener, silentListener } from './machine/listener.js';
import { LiveState, type StateOptions } from './machine/live-state.js';
import { MachineSearchHost } from './machine/search-host.js';
import { StateAudit } from './machine/state-audit.js';
import type { ReaderOptions } from './machine/state-reader.js';
import { StateReader } from './machine/state-reader.js';
import { TwoPhaseWork } from './machine/two-phase-work.js';
import type { EffectLog } from './redis-interop/effects/effect-log.js';
import { Propagation } from './redis-interop/effects/propagation.js';
import { readFormOf } from './scripts/promised-reads.js';
import { ScriptRunner } from './scripts/script-runner.js';
import { SearchEngine, type SearchEngineOptions } from './search/replica/search-engine.js';
import { packScripts } from './sharding/moves/moved-scripts.js';
import { SlotCopy } from './sharding/moves/slot-copy.js';
import type { DiskColdReader } from './storage/cold-reader.js';
import type { Disk } from './storage/disk/disk.js';
import { snapshotPath, type WrittenSnapshot } from './storage/disk/snapshot.js';
import { type OpenedDisk, SqliteDisk } from './storage/disk/sqlite-disk.js';
import { excessBatchesMax } from './storage/value-memory.js';
import type { WriteBackSchedule } from './storage/write-back-pace.js';

export interface MachineOptions extends StateOptions {
  /** Default `transactionReplyBytesMax`. No result depends on it, only what a client is told. */
  readonly transactionReplyBytesMax?: number;
  /** Commands besides the built-in ones. The same on every replica, as all commands must be. */
  readonly commands?: readonly DataCommand[];
  /** Replies may be `BulksReply`s, which are quick to send. Left out: they are what these mean. */
  readonly givesBulks?: boolean;
  /** Where the lookups of answered commands are counted; its owner may reset it. */
  readonly counts?: KeyspaceCounts;
  /** With a listener, the machine does not call its deprecated callbacks, such as `onFlush`. */
  readonly listener?: MachineListener;
  /**
   * Called with a mistake in a command's code, after the command was undone, for a log line.
   * Without a name, the command threw once, and not when it ran again.
   */
  readonly onCommandFailure?: (error: unknown, commandName: string | undefined) => void;
  /** @internal For the subclass in compat/. */
  readonly twoPhaseClass?: typeof TwoPhaseWork;
}

export class SqliteStateMachine {
  /**
   * `live`: the file of an earlier run was intact. `snapshot`: it was not, and the machine
   * continues from `restoreFrom`. `empty`: it starts at index 0.
   */
  readonly startedFrom: 'live' | 'snapshot' | 'empty';
  /** Why, as a phrase for a log line: `the marker is of another boot`. */
  readonly startReason: string;

  /** For reads that bypass the log. */
  readonly reader: StateReader;
  /** For statistics, admission and slot moves. */
  readonly keys: KeyIndex;
  /** For eviction. */
  readonly usage: KeyUsage;
  /** For consistency checks. */
  readonly audit: StateAudit;
  /** For commands over several groups. */
  readonly twoPhase: TwoPhaseWork;
  /** @internal For data that is only in live.db. */
  readonly cold: DiskColdReader;
  /** @internal */
  readonly coldForecast: ColdForecast;

  readonly #options: MachineOptions;
  /** Shared by entries, reads and dry runs. */
  readonly #execution: Omit<ReaderOptions, 'finishEntry'>;
  readonly #state: LiveState;
  /** Where the last snapshot was begun. */
  #snapshotDirectory: string | undefined;
  /** As decided, whether or not they have come. */
  /** @internal */
  readonly feeds: MachineFeeds;
  #leftOut: readonly RecordPlace[] = [];
  /** For the present keyspace. */
  #runner!: EntryRunner;
  /** Records are running now, not reads outside the log. */
  #isApplying = false;
  #propagation: Propagation | undefined;

  /**
   * Opens the file of an earlier run if it can be trusted. Otherwise it continues from
   * `restoreFrom`, or starts empty. SQLite runs on the caller's thread. Throws `FatalMachineError`
   * when the file or the snapshot was written by a newer program, or the snapshot by one that is
   * too old, and the errors of files and SQLite.
   */
  static open(options: MachineOptions): SqliteStateMachine {
    const machine = new SqliteStateMachine(options, SqliteDisk.open(options));
    machine.loadNow();
    return machine;
  }

  /** With a disk that may belong to another thread. Call `load` next. */
  constructor(options: MachineOptions, opened: OpenedDisk<Disk>) {
    this.startedFrom = opened.startedFrom;
    this.startReason = opened.startReason;
    this.#options = options;
    const listener = options.listener ?? silentListener;
    const commands = new CommandTable([
      ...dataCommands,
      ...internalCommands,
      ...(options.commands ?? []),
    ]);
    const risks = new ShardingRiskDetector({
      commands,
      onRisk: (risk, atMs) => listener.onShardingRisk?.(risk, atMs),
      onFailure: (error) => options.onCommandFailure?.(error, undefined),
    });
    this.#execution = {
      commands,
      risks,
      counts: options.counts ?? new KeyspaceCounts(),
      transactionReplyBytesMax: options.transactionReplyBytesMax,
      givesBulks: options.givesBulks === true,
      onCommandFailure: (error, name) => options.onCommandFailure?.(error, name),
    };
    this.#state = new LiveState(options, opened.disk, opened.state, {
      onKeyspace: (keyspace) => {
        risks.endTransaction();
        keyspace.leftOut.decide(this.#leftOut);
        keyspace.scriptRunner = new ScriptRunner(this.#execution.commands, decodePermissions, {
          observe: (script) => risks.onScript(keyspace, script),
          publish: (message) => {
            if (this.#runner.isHeard) listener.onScriptMessage(message);
          },
          onRefusal: (refusal) => {
            if (keyspace.isOutsideLog || this.#runner.isHeard) listener.onScriptRefusal(refusal);
          },
        });
        keyspace.onScriptCall = (db, args) => {
          if (!listener.wantsScriptCalls) return;
          if (keyspace.isOutsideLog || this.#runner.isHeard) listener.onScriptCall(db, args);
        };
        keyspace.onBulkChange = (change) => {
          // After a slot move, the time of commands may be ahead of the log.
          const stamp = Math.min(change.stamp, this.#runner.entry?.stamp ?? change.stamp);
          // The client of a two-phase commit has been answered by the coordinator.
          const isHeard = this.#runner.isHeard && keyspace.part === undefined;
          listener.onBulkChange?.({ ...change, stamp }, isHeard);
        };
        keyspace.budget.onProgress = () => {
          if (this.#isApplying) listener.onProgress();
        };
        keyspace.wantsMoreCalls = () => {
          listener.onScriptChange();
          return listener.wantsKeyChanges;
        };
        attachFeeds(keyspace, (error) => options.onCommandFailure?.(error, undefined));
        this.#runner = this.#makeRunner(keyspace, listener);
        this.#propagation?.fail('the replica has installed a snapshot');
        this.#propagation = new Propagation(keyspace);
      },
      onNewElements: (db, name) => listener.onNewElements(db, name),
      onFlush: (db) => listener.onFlush(db),
      onMiss: (db, name) => {
        if (listener.wantsMisses) listener.onMiss(db, name);
      },
    });
    const finishEntry = (): void => void this.goOn();
    this.reader = new StateReader(this.#state, { ...this.#execution, finishEntry });
    this.feeds = new MachineFeeds(this.#state);
    this.keys = new KeyIndex(this.#state);
    this.usage = new KeyUsage(this.#state, options.random);
    this.audit = new StateAudit(this.#state, finishEntry);
    const { counts, onCommandFailure } = this.#execution;
    this.cold = this.#state.cold;
    this.coldForecast = new ColdForecast(commands, () => this.#state.keyspace);
    this.twoPhase = new (options.twoPhaseClass ?? TwoPhaseWork)({
      state: this.#state,
      commands,
      counts,
      random: options.random,
      onCommandFailure,
    });
  }

  /**
   * Reads the keys into memory, interleaved with other work. Until `done`, only `close` and the
   * getters of numbers may be called.
   */
  load(done: FileDone): void {
    this.#state.load(done);
  }

  /** @internal As `load`, when SQLite runs on the caller's thread. */
  protected loadNow(): void {
    this.#state.loadNow();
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
    return this.#state.valueMemory.neededBytes;
  }

  /** Recent number of bytes that all keys and values would take in memory. */
  get dataBytes(): number {
    return this.#state.valueMemory.dataBytes;
  }

  /** @internal `dataBytes` of the state that live.db has. Undefined while the file changes. */
  get savedDataBytes(): number | undefined {
    return this.#state.savedDataBytes;
  }

  /** @internal Writes should wait, because changed collections are far beyond the memory limit. */
  get awaitsWriteBack(): boolean {
    const isExcessive = this.#state.valueMemory.excessBatches > excessBatchesMax.forWrites;
    return isExcessive && this.savedIndex < this.appliedIndex;
  }

  /** @internal Whether the next entry should wait for a write-back, whose end then calls `done`. */
  waitsForMemory(done: () => void): boolean {
    const state = this.#state;
    if (state.valueMemory.excessBatches <= excessBatchesMax.forEntries) return false;
    return state.saveAndWait(done);
  }

  /**
   * The state is being read, or replaced by a snapshot: nothing may be applied or read until then.
   */
  get isInstalling(): boolean {
    return this.#state.isIncomplete;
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

  /** Undefined outside an import. */
  get importState(): ImportState | undefined {
    return this.#state.keyspace.importMode.state;
  }

  /** Reports all later changes of keys. Returns a function that ends the subscription. */
  subscribe(subscriber: ChangeSubscriber): () => void {
    return this.#state.changes.subscribe(subscriber);
  }

  /** Its owner tells it of applied entries, and stops it before `close`. */
  openSearch(options: SearchEngineOptions): SearchEngine {
    const isInTransaction = (): boolean => this.transactionProgress !== undefined;
    const host = new MachineSearchHost(
      this.#state,
      this.reader,
      this.coldForecast,
      isInTransaction,
    );
    return new SearchEngine(host, options);
  }

  /** Writes the effects of all later entries to `log`, until it is closed. */
  propagateTo(log: EffectLog): void {
    this.#propagation!.add(log);
  }

  /** Whether `slotMoveArgs.purge` has something to delete. */
  get hasKeysToPurge(): boolean {
    return this.#state.keyspace.slotMoves.purge !== undefined;
  }

  /** Reads all keys of some slots for another group, until it is told to `end`. */
  copySlots(slots: readonly SlotRange[]): SlotCopy {
    this.#state.assertOpen();
    this.goOn();
    return new SlotCopy(() => this.#state.keyspace, slots);
  }

  /** Scripts and libraries, for another group that gets slots. */
  packScripts(): Buffer {
    this.goOn();
    return packScripts(this.#state.keyspace);
  }

  /** As `packScripts`. Undefined if there is no index or dictionary. */
  packIndexes(): Buffer | undefined {
    this.goOn();
    const { items } = this.#state.keyspace.indexes;
    return items.length === 0 ? undefined : Buffer.from(JSON.stringify(items));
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
    assert(!state.cold.mayWait, 'An entry cannot be interrupted by a fetch');
    let isDone: boolean;
    this.#isApplying = true;
    try {
      isDone = this.#runner.goOn(isPauseDue);
    } catch (error) {
      throw state.fail(error);
    } finally {
      this.#isApplying = false;
    }
    if (!isDone) return false;
    state.onApplied(entry);
    state.keyspace.propagation?.onApplied(entry.index);
    this.feeds.onApplied();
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
   * Brings live.db to the present state: before it returns when SQLite runs on the caller's thread,
   * otherwise soon.
   */
  save(): void {
    this.#state.assertOpen();
    this.goOn();
    this.#state.save();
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

  /** @internal As `writeSnapshot`, but it may lack the latest entries if it then begins sooner. */
  writeRecentSnapshot(
    directory: string,
    done: (error: Error | undefined, written: WrittenSnapshot | undefined) => void,
  ): void {
    this.#state.assertOpen();
    this.#snapshotDirectory = directory;
    this.#state.writeSnapshot(directory, done, true);
  }

  /** @internal A copy that is under way no longer yields to writes. */
  hurrySnapshot(): void {
    this.#state.hurrySnapshot();
  }

  /**
   * The snapshot under way has no entry that is applied from now on. Its file is made when its
   * entry is chosen (storage/disk/snapshot-writer.ts).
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

  #makeRunner(keyspace: Keyspace, listener: MachineListener): EntryRunner {
    const report = (executed: ExecutedCommand): void => listener.onKeyChanges(executed);
    return new EntryRunner(
      {
        ...this.#execution,
        onRecord: (position) => listener.onRecord(position),
        onKeyChanges: () => (listener.wantsKeyChanges ? report : undefined),
      },
      keyspace,
    );
  }
}
