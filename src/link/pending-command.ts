// Commands whose replies are not known yet, and who receives the replies.
//
//   PendingCommand        in an entry, or waiting for a condition
//   └ PendingRead         answered from the state, when the leader has confirmed it
//     ├ ReadBatch         simple reads of many clients (`read-batch.ts`)
//     ├ WatchRead         WATCH: reads the versions of keys
//     └ TransactionRead   EXEC without writes: reads several keys without interruption
//
// One is created per command, so they are kept small. The two base classes assign their fields in
// the constructor, because V8 defines a class field more slowly once many subclasses share it.

import type { Reply } from '../../resp/internal.js';
import {
  commandSlots,
  findCommand,
  findSlotMoveCommand,
  type KeyCondition,
  type Refusal,
  type SlicedRead,
  slotOf,
  type WatchedVersion,
} from '../../sqlite-sm/internal.js';
import type { CommandStatistics, Executed } from '../statistics/index.js';

/** The actions of a command's scripts, as far as somebody wants to know them. */
export interface ScriptActions {
  /** The keys that they have read, as latin1. */
  readonly reads: readonly string[];
  /** The commands that they have called, for MONITOR. */
  readonly calls: readonly { readonly database: number; readonly args: readonly Buffer[] }[];
  /** What they may not do, because their user may not: the first of it, for ACL LOG. */
  readonly refusals: readonly Refusal[];
  /** Their first flushes and swaps, for the audit trail. */
  readonly bulkCalls: ScriptActions['calls'];
}

/** Hears what scripts do. Groups collect it only while a callback is set. */
export interface ScriptListener {
  onScriptCall?: ((database: number, args: readonly Buffer[]) => void) | undefined;
  onBulkCalls?: ((caller: Caller, calls: ScriptActions['calls']) => void) | undefined;
  /** The scripts of a client lacked a permission. */
  onRefusals?: ((caller: Caller, refusals: readonly Refusal[]) => void) | undefined;
}

/** All that links and groups know about the sender of a request. */
export interface Caller {
  /** CLIENT ID. */
  readonly id?: number;
  /** For the slow log. */
  readonly address: string;
  readonly name: string;
  /** CLIENT NO-TOUCH. */
  readonly isNoTouch: boolean;
  /** Defined while CLIENT TRACKING is on. */
  readonly tracking: object | undefined;
  /** The group sets it to the log index of the last write that it has answered. */
  lastWriteIndex: number;
}

/** For requests that a server sends itself. */
export function internalCaller(address = ''): Caller {
  return { address, name: '', isNoTouch: false, tracking: undefined, lastWriteIndex: 0 };
}

/** The keys of a read of a tracking client. The parts of a command share this object. */
export interface TrackedKeys {
  /** As latin1. */
  names: readonly string[];
  /** Changes of these keys are not told here, so the client must not keep them at all. */
  isUntold: boolean;
}

export class WatchedKey implements WatchedVersion {
  readonly db: number;
  /** A copy, so that the received chunk can be freed. */
  readonly name: Buffer;
  /** -1 until it has been read. */
  version = -1;
  /** For a condition of EXEC, whose version is never read. */
  readonly condition: KeyCondition | undefined;

  constructor(db: number, name: Uint8Array, condition?: KeyCondition) {
    this.db = db;
    this.name = Buffer.from(name);
    // Copied like the name, because the key outlives the bytes of an EXEC that has to wait.
    this.condition = condition && { kind: condition.kind, value: Buffer.from(condition.value) };
  }
}

/** Receives replies: a client, or a proxy that asks for many clients. */
export interface ReplyTarget {
  readonly session: Caller;
  /** Replies are not received any more. */
  readonly isClosed: boolean;
  /** Omitted: it always has space for replies. */
  readonly flow?: ReadFlow;
  /** It only sends replies on, so a `BulksReply` will do. */
  readonly takesBulks?: true;
  /** All its commands are answered, and short bulk replies were copied when they were encoded. */
  readonly keepsNoReply?: boolean;
  /** Commands run while it is answered. */
  readonly hasOpenTransaction?: boolean;
  /**
   * It finds the next leader by itself, and repeats there what was not answered when its connection
   * ended.
   */
  readonly asksAgain?: true;
  /** It gets the replies to parts of a client's command, which is answered separately. */
  readonly takesParts?: true;
  isDirty: boolean;
  /** The caller makes sure that `flush` follows. */
  settle(pending: PendingCommand, reply: Reply): void;
  /** Sends all replies in one write. */
  flush(): void;
  /** Closes the connection at once, with replies outstanding. */
  destroy(): void;
  /**
   * Asked before a read is answered, once slots of the group have moved. Returns true when it is
   * not to be answered here, because it was sent back.
   */
  takeBack?(read: PendingRead, isOwned: boolean): boolean;
  /** The command was executed. Returns whether `onSlow` should follow. */
  onExecuted?(pending: PendingCommand, microseconds: number): boolean;
  /** The command, about to be answered, has run scripts. Omitted: only `tracked` wants to know. */
  onScripts?(pending: PendingCommand, done: ScriptActions): void;
  /** `at`: seconds since the epoch. */
  onSlow?(pending: PendingCommand, microseconds: number, args: readonly Buffer[], at: number): void;
}

/** Holds reads back while their replies would only pile up: see `ParkedReads`. */
export interface ReadFlow {
  /** False when earlier replies were not taken yet; a read is then to be parked. */
  readonly hasSpace: boolean;
  park(read: PendingRead): void;
}

export class PendingCommand {
  declare readonly connection: ReplyTarget;
  declare readonly database: number;
  /** The slot of its keys, in case it has to be redirected. */
  declare readonly slot: number;
  /**
   * Reads that are in an entry, because they follow a write of their connection or are in a
   * transaction.
   */
  declare loggedReads: number;
  /** The statistics that get its execution time; undefined when it is not measured. */
  declare command: Executed | undefined;
  declare statistics: CommandStatistics | undefined;
  /** Called when it is answered, if it is in the sample of `RequestTimes`. */
  declare onAnswered: (() => void) | undefined;
  /** It may change data. */
  declare isWrite: boolean;
  /** The client requested no reply. */
  declare isSilent: boolean;
  /** Its reply is OK as soon as its entry is committed. */
  declare repliesAtCommit: boolean;
  /** It does not count as a use of its keys: CLIENT NO-TOUCH. */
  declare isNoTouch: boolean;
  /** It reads these keys, and its client wants to be told when they change. */
  declare tracked: TrackedKeys | undefined;
  /** For an EXEC with server commands, which the frontend runs when it gets the reply. */
  declare transaction: object | undefined;
  declare isSettled: boolean;
  declare reply: Reply;

  constructor(connection: ReplyTarget, database = 0, slot = 0) {
    this.connection = connection;
    this.database = database;
    this.slot = slot;
    this.isNoTouch = connection.session.isNoTouch;
    this.loggedReads = 0;
    this.command = undefined;
    this.statistics = undefined;
    this.onAnswered = undefined;
    this.isWrite = false;
    this.isSilent = false;
    this.repliesAtCommit = false;
    this.tracked = undefined;
    this.transaction = undefined;
    this.isSettled = false;
    this.reply = null;
  }
}

export class PendingRead extends PendingCommand {
  /** Views of the received bytes. */
  declare readonly args: readonly Buffer[];
  /** Whether this group owns the slot is only known when the read can run. */
  declare isSlotOpen: boolean;
  /** The leader's clock when the read was confirmed, in milliseconds since the epoch. */
  declare clockMs: number;
  /** Microseconds that were already spent on it, when it is executed in several steps. */
  declare microseconds: number;
  /** What its script may do (`encodePermissions`). Undefined: everything, or it runs none. */
  declare permissions: Buffer | undefined;
  /** Tells the clients of one link apart. Several may have the same number. */
  declare client: number;
  /** Runs instead of the command in `args`. Few reads have this field. */
  declare substitute?: SlicedRead;

  constructor(connection: ReplyTarget, database: number, slot: number, args: readonly Buffer[]) {
    super(connection, database, slot);
    this.args = args;
    this.isSlotOpen = false;
    this.clockMs = 0;
    this.microseconds = 0;
    this.permissions = undefined;
    this.client = 0;
  }

  /** The group has to own these when it answers. */
  get neededSlots(): readonly number[] {
    const command = findCommand(this.args[0]!) ?? findSlotMoveCommand(this.args[0]!)!;
    return commandSlots(command, this.database, this.args);
  }
}

export class WatchRead extends PendingRead {
  /** They get their versions from the read. */
  readonly watched: readonly WatchedKey[];

  constructor(
    connection: ReplyTarget,
    database: number,
    slot: number,
    args: readonly Buffer[],
    watched: readonly WatchedKey[],
  ) {
    super(connection, database, slot, args);
    this.watched = watched;
  }

  override get neededSlots(): readonly number[] {
    return this.watched.map(({ db, name }) => slotOf(db, name));
  }
}

export class TransactionRead extends PendingRead {
  /** The transaction, as in an entry. */
  readonly record: Buffer;
  /** As in `Transaction`. */
  looksAtAllKeys = false;

  constructor(connection: ReplyTarget, database: number, slot: number, record: Buffer) {
    super(connection, database, slot, noArguments);
    this.record = record;
  }

  override get neededSlots(): readonly number[] {
    return [this.slot];
  }
}

export const noArguments: readonly Buffer[] = [];
