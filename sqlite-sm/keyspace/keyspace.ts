// The state as commands see it: they read and change it through this object, and get nothing else
// but their arguments.
//
// The methods here are for keys of any type and for values with elements. Strings have `strings`.
// `KeyFinder` decides which keys exist for the running command, and what time it is.
//
// Methods that begin with `read` leave a key alone that has expired. `edit`, and those that begin
// with `find`, are for writes, and delete it.
//
// A command opens a value with elements with
// `read` or `edit`, works on it, and passes it to `save`.

import assert from 'node:assert/strict';
import type { Buffer } from 'node:buffer';
import type { Reply } from '../../resp/internal.js';
import type { ColdReader } from '../base/cold-data.js';
import {
  type DecodedCommand,
  databaseCount,
  type Shortage,
  shortages,
} from '../base/command-codec.js';
import type { DrawnNumbers } from '../base/drawn-numbers.js';
import type { ElementChanges } from '../base/element.js';
import { idOfKey } from '../base/named-key.js';
import { chooseRanks, seededRandom } from '../base/random-ranks.js';
import { firstSingleShardDatabase, singleShardSlot, slotOf } from '../base/slot.js';
import { stringType } from '../base/type-codes.js';
import { type Features, featuresAt } from '../base/versions.js';
import type { MeasuredUses, UseMeasure } from '../memory/access-clock.js';
import type { Expiry } from '../memory/entries.js';
import type { Keys } from '../memory/keys.js';
import type { StoredState } from '../storage/disk/disk.js';
import type { AppliedBulkChange, BulkChange } from './bulk-change.js';
import type { Collection, CollectionType } from './containers/collection-type.js';
import type { DatabaseChanges } from './databases.js';
import { FeedCatalog } from './group-state/feed-catalog.js';
import { ImportMode } from './group-state/import-mode.js';
import { IndexCatalog } from './group-state/index-catalog.js';
import { LeftOutRecords } from './group-state/left-out.js';
import { type FoundFunction, LibraryStore } from './group-state/library-store.js';
import { ProxySessions } from './group-state/proxy-sessions.js';
import { ScriptStore } from './group-state/script-store.js';
import { LockedSlotError, TwoPhaseState } from './group-state/two-phase-state.js';
import { WorkBudget } from './group-state/work-budget.js';
import type { KeyChange, KeyChanges } from './key-changes.js';
import { KeyFinder, type KeyFinderOptions } from './key-finder.js';
import { entryColumn, type KeyHead, type KeyLength, typeColumn } from './key-head.js';
import { Strings } from './strings.js';
import { SuspectKeys } from './suspect-keys.js';

/** A command that a script has called. */
export interface ScriptCall {
  readonly args: readonly Buffer[];
  readonly database: number;
  readonly reply: Reply;
  readonly changes: readonly KeyChange[] | 'all';
}

interface Executable {
  readonly name: string;
  readonly isWrite: boolean;
  readonly run: (keyspace: Keyspace, args: readonly Buffer[]) => Reply;
}

/** Runs scripts, which call any command. */
export interface ScriptRunner {
  evaluate(
    keyspace: Keyspace,
    text: Buffer,
    keys: readonly Buffer[],
    args: readonly Buffer[],
    isReadonly: boolean,
  ): Reply;
  evaluateKnown(
    keyspace: Keyspace,
    sha1: Buffer,
    keys: readonly Buffer[],
    args: readonly Buffer[],
    isReadonly: boolean,
  ): Reply;
  load(keyspace: Keyspace, text: Buffer, mayBeEvicted?: boolean): Reply;
  callFunction(
    keyspace: Keyspace,
    called: FoundFunction,
    keys: readonly Buffer[],
    args: readonly Buffer[],
    isReadonly: boolean,
  ): Reply;
}

/** Brings changes to live.db. */
export interface KeyspaceChanges extends DatabaseChanges {
  readonly elements: ElementChanges & { settle(): void; rollBack(): void };
}

export interface KeyspaceOptions extends KeyFinderOptions {
  readonly changes: KeyspaceChanges;
  readonly listeners: KeyChanges;
  /** Those of another keyspace, which are only called. Left out: it has its own. */
  readonly libraries?: LibraryStore;
}

export class Keyspace extends KeyFinder {
  readonly strings: Strings = new Strings(this);
  /** The running command was called by a script or a function. */
  isInScript = false;
  /** The kinds of data that the running script may not add, for lack of free space. */
  shortage: Shortage = shortages.none;
  /** What the running script may do, as `encodePermissions` returns it; undefined: everything. */
  permissions: Buffer | undefined;
  /** The running command came through a base port, whose clients see one Redis. */
  isForProxy = false;
  readonly changes: KeyChanges;
  /** State besides the keys, for internal commands. */
  readonly sessions: ProxySessions;
  readonly scripts: ScriptStore;
  readonly libraries: LibraryStore;
  readonly leftOut = new LeftOutRecords();
  /** @internal Those of commands that threw on this replica. They are not part of the state. */
  readonly skippedKeys = new SuspectKeys();
  /** @internal Those to sample after this entry. */
  readonly comparedKeys = new SuspectKeys();
  /** @internal The state of open two-phase commits: locks and unacknowledged commits. */
  readonly twoPhase: TwoPhaseState;
  readonly importMode = new ImportMode(this.undo);
  /** @internal */
  readonly workBudget = new WorkBudget(this.undo, this.budget);
  readonly indexes = new IndexCatalog(this.undo);
  /** @internal */
  readonly feeds = new FeedCatalog(this.undo);
  /** Set while a part of a two-phase commit runs (sharding/two-phase-commit/dry-run.ts). */
  part:
    | {
        readonly timeMs: number;
        readonly seeds: DrawnNumbers;
        /** @internal Among the parts of its lock. */
        readonly place?: number;
      }
    | undefined;
  /** Runs a write of that part as a command of its own. Set by the owner. */
  runInPart!: (command: Pick<DecodedCommand, 'kind' | 'db' | 'args'>) => void;
  /** In a scratch keyspace: the keys that the commands name, by `idOfKey`. No others are there. */
  declared: ReadonlySet<string> | undefined;
  /** Set by the owner, who knows all commands. */
  scriptRunner!: ScriptRunner;
  /** The calls of the running script; undefined while `onKeyChanges` is not set. */
  calls: ScriptCall[] | undefined;
  /** Asked after each addition to `calls`. False ends the collection. */
  wantsMoreCalls: (() => boolean) | undefined;
  /** @internal Set by the owner. */
  onBulkChange: ((change: AppliedBulkChange) => void) | undefined;
  /** Told of every command that a script calls, before that runs. */
  onScriptCall: ((database: number, args: readonly Buffer[]) => void) | undefined;
  /**
   * In [0, 1), for reads that choose at random. While a script runs that is in the log, all
   * replicas have the same numbers.
   */
  random: () => number;
  readonly #options: KeyspaceOptions;

  constructor(options: KeyspaceOptions) {
    super(options);
    this.#options = options;
    this.changes = options.listeners;
    this.changes.attach(this);
    this.sessions = new ProxySessions(this.undo);
    this.scripts = new ScriptStore(this.undo);
    this.libraries = options.libraries ?? new LibraryStore(this.undo);
    this.twoPhase = new TwoPhaseState(this.undo);
    this.random = options.random;
  }

  /** @internal */
  get cold(): ColdReader {
    return this.#options.changes.cold;
  }

  get features(): Features {
    return featuresAt(this.applyVersion);
  }

  /** @internal Whether the work budget applies here. Commands over several groups have less. */
  get hasWorkBudget(): boolean {
    return this.features.workBudget && this.declared === undefined;
  }

  /** How many databases there are for commands. */
  get databaseCount(): number {
    const hasAll = this.features.singleShardDatabases;
    return hasAll ? databaseCount : firstSingleShardDatabase;
  }

  /** Whether there are no other groups for the keys of the selected database. */
  get isWhole(): boolean {
    if (this.declared !== undefined) return false;
    return this.ownedSlots.isAlone || singleShardSlot(this.db) !== undefined;
  }

  /**
   * A machine that is used without a cluster owns no slots, and has all keys. Throws
   * `LockedSlotError` for a locked slot: the leader can defer a command only for the keys that it
   * declares.
   */
  owns(db: number, name: Buffer): boolean {
    if (this.declared !== undefined) return this.declared.has(idOfKey({ db, name }));
    const mayBeLocked = this.twoPhase.locks.length > 0 && this.part === undefined;
    if (mayBeLocked && this.twoPhase.isHeld(slotOf(db, name))) throw new LockedSlotError();
    return this.ownedSlots.isAlone || this.ownedSlots.has(slotOf(db, name));
  }

  /** Call after `enter`. A part of a two-phase commit runs at the time when its lock was taken. */
  usePartTime(): void {
    if (this.part === undefined) return;
    this.stampMs = this.part.timeMs;
    this.nowMs = this.part.timeMs;
  }

  /** It never goes back. */
  raiseApplyVersion(version: number): void {
    const before = this.applyVersion;
    if (version <= before) return;
    this.undo.pushUndo(() => {
      this.applyVersion = before;
    });
    this.applyVersion = version;
    if (!featuresAt(before).correctedLua && featuresAt(version).correctedLua)
      this.libraries.correct();
  }

  /** Loads everything but the keys from the file. The keys follow; there must be none yet. */
  load(stored: StoredState): void {
    assert(
      this.databases.all.every(({ orders }) => orders.count === 0),
      'Keys are loaded last',
    );
    const { counter, applyVersion, spaces, ownedSlots, slotMoves, sessions } = stored;
    this.numbers.last = counter;
    this.applyVersion = applyVersion;
    this.databases.load(spaces);
    this.ownedSlots.load(ownedSlots);
    this.slotMoves.load(slotMoves ?? '');
    this.importMode.load(stored.importMode ?? '');
    this.workBudget.load(stored.workBudget ?? '');
    this.indexes.load(stored.indexes ?? '');
    this.feeds.load(stored.feeds ?? []);
    this.twoPhase.load(stored.rounds);
    this.sessions.load(sessions);
    this.scripts.load(stored.scripts);
    this.libraries.load(stored.libraries, featuresAt(applyVersion).correctedLua);
    this.leftOut.load(stored.leftOut ?? []);
  }

  /** Runs a command of a committed entry, or one that its script calls. */
  execute(command: Executable, args: readonly Buffer[], run = command.run): Reply {
    const { capture } = this.feeds;
    if (capture === undefined || !command.isWrite) return this.#propagate(command, args, run);
    return capture.record(command, args, () => this.#propagate(command, args, run));
  }

  #propagate(command: Executable, args: readonly Buffer[], run: Executable['run']): Reply {
    const { propagation } = this;
    if (propagation === undefined || !command.isWrite) return run(this, args);
    return propagation.record(command.name, args, () => run(this, args));
  }

  /** The command is complete, or was undone after it threw. */
  settle(): void {
    this.changes.settle();
    this.propagation?.settle();
    this.#options.changes.elements.settle();
    this.#options.changes.counter?.settle();
  }

  // ---------------------------------------------------------------------------- reads

  /** Unlike the other methods that read, this is no use of the key. */
  readHead(name: Buffer): KeyHead | undefined {
    const entry = this.findLive(name);
    this.countFound(entry >= 0, name);
    return entry < 0 ? undefined : this.headOf(this.keys, entry, undefined);
  }

  /** A use of the key and nothing else, even with `isNoTouch`. Returns whether there is one. */
  touch(name: Buffer): boolean {
    this.isNoTouch = false;
    return this.findUsed(name) >= 0;
  }

  /** A value with elements, to be looked at; null when the key holds another type. */
  read<Value extends Collection>(
    name: Buffer,
    type: CollectionType<Value>,
  ): Value | null | undefined {
    const entry = this.findUsed(name);
    if (entry < 0) return undefined;
    return this.collections.read(this.keys, entry, type, name);
  }

  /** As `read`, where several types will do. */
  readOneOf<Value extends Collection>(
    name: Buffer,
    types: readonly CollectionType<Value>[],
  ): Value | null | undefined {
    const entry = this.findUsed(name);
    if (entry < 0) return undefined;
    for (const type of types) {
      const value = this.collections.read(this.keys, entry, type, name);
      if (value !== null) return value;
    }
    return null;
  }

  /** The length of the value in bytes. Does not count as a lookup or a use of the key. */
  peekLength(name: Buffer): KeyLength | undefined {
    const entry = this.findLive(name);
    return entry < 0 ? undefined : this.lengthOf(entry);
  }

  /** Does not count as a lookup; undefined when there is no such key, or it is a string. */
  peekCollection(name: Buffer): Collection | undefined {
    const entry = this.findLive(name);
    if (entry < 0 || this.keys.type(entry) === stringType) return undefined;
    this.collections.use(this.keys, entry, true);
    return this.collections.at(this.keys, entry);
  }

  /**
   * Counts a lookup by a write that returns the value, such as GETSET. Methods that begin with
   * `read` count by themselves, those that begin with `find` do not. Clients are told of a miss
   * only when `name` is given.
   */
  countLookup(found: KeyHead | undefined, name?: Buffer): void {
    this.countFound(found !== undefined, name);
  }

  /**
   * A number that changes with every change of the key and is never reused; 0 when there is no such
   * key. WATCH remembers it, so what groups of consumers do with a stream does not count.
   */
  readVersion(name: Buffer): number {
    const entry = this.findLive(name);
    return entry < 0 ? 0 : this.keys.entries.version(entry);
  }

  /**
   * Whether the key has elements that are due: its contents have changed for clients, and its
   * version has not.
   */
  hasDueElements(name: Buffer): boolean {
    const entry = this.findLive(name);
    return entry >= 0 && this.areElementsDue(this.keys, entry, this.nowMs);
  }

  /** Ranks below `size`, for a read that chooses at random: see `chooseRanks`. */
  chooseRanks(size: number, count: number): number[] {
    return chooseRanks(this.random, size, count);
  }

  /**
   * Like `chooseRanks`, for a write: all replicas choose the same ranks. A client that knows the
   * counter, which SCAN shows in its cursors, can predict them.
   */
  drawRanks(size: number, count: number): number[] {
    return chooseRanks(seededRandom((this.part?.seeds ?? this.numbers).draw()), size, count);
  }

  /** How `idleSeconds` and `frequency` measure uses: one of them has no meaning. */
  get useMeasure(): UseMeasure['measure'] {
    return this.#options.accesses.how.measure;
  }

  /** Seconds since the last use, as far as this replica knows. */
  idleSeconds(head: KeyHead): number {
    return this.#options.accesses.idleSeconds(this.keys.entries.access(head[entryColumn]));
  }

  /** Rises with the logarithm of the number of uses that this replica knows: 0 to 255. */
  frequency(head: KeyHead): number {
    return this.#options.accesses.frequency(this.keys.entries.access(head[entryColumn]));
  }

  /** Where uses are measured in another way, the key counts as used now. */
  setUses(head: KeyHead, uses: MeasuredUses): void {
    const access = this.#options.accesses.ofMeasured(uses);
    if (access !== undefined) this.keys.entries.setAccess(head[entryColumn], access);
  }

  /** The exact expiry, where the number in the head is rounded. */
  expiryOf(head: KeyHead): Expiry {
    return this.keys.expiry(head[entryColumn]);
  }

  // ---------------------------------------------------------------------------- writes

  /** As `readHead`; deletes the key when it is due. */
  findHead(name: Buffer): KeyHead | undefined {
    return this.findHeadIn(this.db, name);
  }

  /** As `findHead`, in any database. */
  findHeadIn(db: number, name: Buffer): KeyHead | undefined {
    const keys = this.#keysIn(db);
    const entry = this.findOrExpire(keys, name);
    return entry < 0 ? undefined : this.headOf(keys, entry, undefined);
  }

  /**
   * A value with elements, to be changed; null when the key holds another type. When there is no
   * such key, or it is due, the value is a new one without elements. Nothing has changed before
   * `save`.
   */
  edit<Value extends Collection>(name: Buffer, type: CollectionType<Value>): Value | null {
    const entry = this.findOrExpire(this.keys, name);
    if (entry < 0) return this.collections.create(type, name);
    this.tellEdit(this.keys, entry);
    return this.collections.open(this.keys, entry, type, name);
  }

  /** Tells the observers. Code that changes a value without `edit` calls this first. */
  tellEdit(keys: Keys, entry: number): void {
    const { observers } = this.changes;
    if (observers.size > 0) for (const observer of observers) observer.onEdit?.(keys, entry);
    this.changes.capture?.onTouch(keys, entry, 'opened');
  }

  /** As `edit`, for a new value that takes the place of whatever the key has. */
  replace<Value extends Collection>(name: Buffer, type: CollectionType<Value>): Value {
    const head = this.findHead(name);
    if (head !== undefined) this.remove(head);
    return this.collections.create(type, name);
  }

  /** A new value that no key has before `save`. It is either saved or discarded. */
  create<Value extends Collection>(name: Buffer, type: CollectionType<Value>): Value {
    return this.collections.create(type, name);
  }

  /** Saves a value that `create` gave, in the place of whatever the key has. */
  putInPlace(collection: Collection): void {
    const head = this.findHead(collection.data.name as Buffer);
    if (head !== undefined) this.remove(head);
    this.save(collection);
  }

  discard(collection: Collection): void {
    this.collections.discard(collection);
  }

  /** Keeps what has changed of a value that `edit` gave. A key without elements is deleted. */
  save(collection: Collection): void {
    const { data, count, events } = collection;
    const isCorrected = this.features.unchangedKeepsVersion;
    const keepsVersion = isCorrected && collection.keepsVersion === true;
    this.collections.save(this.keys, collection, keepsVersion);
    for (const event of events ?? []) this.addEvent(data.name as Buffer, event);
    const hasArrived = data.entry < 0 || collection.hasNewElements === true;
    if (hasArrived && count > 0) this.onNewElements(this.db, data.name as Buffer);
  }

  setExpiry(head: KeyHead, expiresMs: Expiry): void {
    this.keys.setExpiry(head[entryColumn], expiresMs, this.numbers.draw());
  }

  /** Deletes a key of this database, or of another. */
  remove(head: KeyHead, db = this.db): void {
    this.removeEntry(this.#keysIn(db), head[entryColumn]);
  }

  /**
   * Moves a key to another name, another database or both, with value and expiry. The target must
   * not exist. The key gets a new id: a SCAN that has passed the old id must still find the new
   * name, which may have been another key's before.
   */
  move(head: KeyHead, db: number, name: Buffer): void {
    const { keys } = this;
    const entry = head[entryColumn];
    if (keys.type(entry) !== stringType) {
      this.collections.use(keys, entry);
      this.collections.chargeMove(keys, entry);
    }
    const value = keys.blocks.peekValue(entry);
    if (keys.type(entry) === stringType) this.budget.write(value.length);
    const target = this.#keysIn(db);
    const moved = target.insert(
      name,
      value,
      keys.type(entry),
      keys.expiry(entry),
      this.numbers.draw(),
    );
    if (keys.type(entry) !== stringType) this.onNewElements(db, name);
    target.addForm(moved, keys.form(entry));
    target.orders.setElementsDueMs(moved, keys.entries.elementsDueMs(entry));
    // Elements stay with their collection, whatever its key is called.
    if (head[typeColumn] !== stringType) {
      this.collections.move(keys, entry, target);
      this.onNewElements(this.db, keys.blocks.name(entry));
    }
    keys.remove(entry, target);
  }

  /** As `move`, but the original key remains. */
  copy(head: KeyHead, db: number, name: Buffer): void {
    const { keys } = this;
    const target = this.#keysIn(db);
    const entry = head[entryColumn];
    const type = keys.type(entry);
    const version = this.numbers.draw();
    if (type === stringType) {
      const value = keys.blocks.peekValue(entry);
      this.budget.write(value.length);
      const copy = target.insert(name, value, type, keys.expiry(entry), version);
      target.addForm(copy, keys.form(entry));
    } else {
      this.collections.copy(keys, entry, target, name, version);
      this.onNewElements(db, name);
    }
  }

  /**
   * Deletes a key of this database, by its id, if it still has this version. Returns whether it
   * did. Hidden keys stay: of a collection that is on its way here, only the rest would be left. So
   * do those of locked slots.
   */
  removeUnchanged(id: number, version: number): boolean {
    const { keys } = this;
    const entry = keys.orders.findId(id);
    if (entry < 0 || keys.entries.version(entry) !== version || this.importMode.isOn) return false;
    const slot = keys.slot(entry);
    if (this.slotMoves.isHidden(slot) || this.twoPhase.isHeld(slot)) return false;
    this.removeEntry(keys, entry);
    return true;
  }

  /** As `removeUnchanged`, for lack of memory. */
  evict(id: number, version: number): boolean {
    const isRemoved = this.removeUnchanged(id, version);
    if (isRemoved) this.counts.evicted += 1;
    return isRemoved;
  }

  /** As `ProxySessions.open`. */
  openSession(incarnation: Buffer, server: Buffer): number {
    return this.sessions.open(incarnation, server, () => this.numbers.draw());
  }

  /** Restores the state before the running command. */
  rollBack(counter: number): void {
    this.undo.undo();
    this.propagation?.rollBack();
    if (this.calls !== undefined) this.calls = [];
    this.#options.changes.elements.rollBack();
    this.#options.changes.counter?.rollBack();
    this.numbers.last = counter;
  }

  /** A keyspace event for a changed key, which follows those of the command's row. */
  addEvent(name: Buffer, event: string): void {
    this.addEventIn(this.keys, name, event);
  }

  /** @internal The same in any database. */
  addEventIn(keys: Keys, name: Buffer, event: string): void {
    const touch = { keys, name, kind: 'changed', expiresMs: null, event } as const;
    this.undo.push({ describe: () => touch, undo: () => {}, settle: () => {} });
  }

  /** @internal The owner hears of it when the command is complete, unless it is undone. */
  reportBulkChange(change: BulkChange): void {
    this.changes.capture?.onBulkChange(change);
    const { stampMs: stamp, isInScript, part } = this;
    const inBatch = part?.place !== undefined && { placeInBatch: part.place };
    const applied = { ...change, stamp, isInScript, ...inBatch };
    this.undo.push({ undo: () => {}, settle: () => this.onBulkChange?.(applied) });
  }

  #keysIn(db: number): Keys {
    return this.databases.all[db] as Keys;
  }
}
