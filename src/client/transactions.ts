// The dispatcher's steps for transactions: queueing after MULTI, WATCH and EXEC.
//
// A command passes the checks up to its route and is queued (`Transaction`). If one is refused
// there, EXEC refuses all. EXEC is a write, and WATCH a read, of all their keys together. On a
// follower, for a client that sent READONLY, an EXEC that only reads is a read.

import { type ErrorReply, errorReply, queuedReply, type Reply } from '../../resp/index.js';
import {
  addPermissions,
  type Command,
  commandByteLength,
  commandKeys,
  commandSlots,
  encodeTransaction,
  keyInOtherDatabase,
  setShortage,
  slotOf,
  transactionByteLength,
  undividedApplyVersion,
  undividedSlot,
  usersApplyVersion,
  watchedByteLength,
} from '../../sqlite-sm/index.js';
import type { Route, Router } from '../cluster/index.js';
import {
  crossSlotReply,
  isKeyless,
  movedReply,
  noArguments,
  PendingCommand,
  TransactionRead,
  unknownElsewhereReply,
  WatchRead,
} from '../link/index.js';
import { limits } from '../options/index.js';
import type {
  CommandStatistics,
  Executed,
  ExecutionTimes,
  Statistics,
} from '../statistics/index.js';
import type { Verdict } from './access-checks.js';
import { keyTooLong, notInMultiReply, notMemberReply } from './client-errors.js';
import { type ClientPause, isPausedAsWrite } from './client-pause.js';
import { allVersions, type CommandLog, type CommandVersions } from './command-log.js';
import { parseDatabase } from './commands/connection.js';
import { checkSubcommand } from './commands/containers.js';
import { findServerCommand } from './commands/index.js';
import { lowerCase, type ServerCommand } from './commands/table.js';
import { readNamesOf } from './connection/client-tracking.js';
import type { Connection, HoldReason } from './connection/connection.js';
import type { Room } from './connection/room.js';
import { unfinished } from './connection/steps.js';
import type { Transaction } from './connection/transaction.js';
import type { WatchedKeys } from './connection/watched-keys.js';
import { refusalOfScripts, type ScriptPermissions } from './script-permissions.js';
import type { ServerContext } from './server-context.js';
import { toShare } from './shared-scripts.js';

/** The outcomes of a step. Each returns the result of `Dispatcher.dispatch`. */
export interface Gate {
  refuse(connection: Connection, reply: Reply): boolean;
  refuseExec(connection: Connection, reply: Reply): boolean;
  hold(connection: Connection, reason: HoldReason): false;
  redirect(connection: Connection, route: Exclude<Route, { kind: 'here' }>): boolean;
  /** The rights of the client have changed since MULTI. Undefined: all commands are allowed. */
  refusalOfQueued(connection: Connection, transaction: Transaction): Verdict;
  /** The command is accepted. */
  count(connection: Connection, name: string): CommandStatistics;
  /** The same, for a command whose time is counted when it has been executed. */
  timeLater(connection: Connection, pending: PendingCommand, command: Executed): void;
}

export interface SharedScripts {
  /**
   * At a proxy: called before a command that runs or manages scripts is sent, by its full name.
   * Returns false when it has to wait for earlier commands of its connection.
   */
  share?(connection: Connection, name: string, args: readonly Buffer[]): boolean;
}

export class Transactions {
  readonly #gate: Gate;
  readonly #context: ServerContext;
  readonly #log: CommandLog;
  readonly #router: Router;
  readonly #versions: CommandVersions;
  readonly #pause: ClientPause;
  readonly #room: Room;
  readonly #permissions: ScriptPermissions;
  readonly #scripts: SharedScripts;
  readonly #statistics: Statistics;
  readonly #times: ExecutionTimes;
  readonly #nowMicroseconds: () => number;

  constructor(options: {
    readonly gate: Gate;
    readonly context: ServerContext;
    readonly log: CommandLog;
    readonly router: Router;
    readonly versions?: CommandVersions;
    readonly pause: ClientPause;
    readonly room: Room;
    readonly permissions: ScriptPermissions;
    readonly scripts: SharedScripts;
    readonly statistics: Statistics;
    readonly times: ExecutionTimes;
    /** A monotonic clock. */
    readonly nowMicroseconds: () => number;
  }) {
    this.#gate = options.gate;
    this.#context = options.context;
    this.#log = options.log;
    this.#router = options.router;
    this.#versions = options.versions ?? allVersions;
    this.#pause = options.pause;
    this.#room = options.room;
    this.#permissions = options.permissions;
    this.#scripts = options.scripts;
    this.#statistics = options.statistics;
    this.#times = options.times;
    this.#nowMicroseconds = options.nowMicroseconds;
  }

  queueServer(
    connection: Connection,
    transaction: Transaction,
    command: ServerCommand,
    args: readonly Buffer[],
  ): boolean {
    const refusal = isNeverInMulti(command, args)
      ? notInMultiReply
      : refusalOfSubcommand(command, args);
    if (refusal !== undefined) return this.#gate.refuse(connection, refusal);
    const overflow = this.#overflow(connection, transaction, args);
    if (overflow !== undefined) return this.#gate.refuse(connection, overflow);
    const startedAt = this.#nowMicroseconds();
    transaction.queueServer(args);
    if (isPausedAsWrite(command)) transaction.isPausedAsWrite = true;
    connection.spend(this.#nowMicroseconds() - startedAt);
    transaction.database = this.#databaseAfter(args, transaction.database);
    return this.#answerQueued(connection);
  }

  queueData(
    connection: Connection,
    transaction: Transaction,
    command: Command,
    args: readonly Buffer[],
  ): boolean {
    const overflow = this.#overflow(connection, transaction, args);
    if (overflow !== undefined) return this.#gate.refuse(connection, overflow);
    const { database, slots } = transaction;
    const needed = commandSlots(command, database, args);
    transaction.keyCount += commandKeys(command, args).length;
    if (transaction.keyCount > limits.transactionKeysMax) {
      return this.#gate.refuse(connection, tooManyKeys);
    }
    for (const slot of needed) slots.add(slot);
    if (needed.length === 0 && isKeyless(command, args)) transaction.needsAllGroups = true;
    // A replica runs MOVE where its key is, and answers with an error if the target is elsewhere.
    const other = this.#context.isProxy === true ? keyInOtherDatabase(command, args) : undefined;
    if (other !== undefined) slots.add(slotOf(other.db, other.name));
    if (connection.session.tracking !== undefined) {
      for (const name of readNamesOf(command, args)) transaction.readKeys.push(name);
    }
    transaction.queueData(command, args);
    if (isPausedAsWrite(command)) transaction.isPausedAsWrite = true;
    return this.#answerQueued(connection);
  }

  /** The selected database after a queued server command. */
  #databaseAfter(args: readonly Buffer[], selected: number): number {
    if (findServerCommand(args[0]!)?.name !== 'select') return selected;
    const chosen = parseDatabase(this.#context, args[1]!);
    return typeof chosen === 'number' ? chosen : selected;
  }

  /** As `Router.join`, for all of them. Any slot stands for none. */
  #join(slots: readonly number[]): number | undefined {
    let joined: number | undefined = slots[0] ?? 0;
    for (let at = 1; at < slots.length && joined !== undefined; at += 1) {
      joined = this.#router.join(joined, slots[at]!);
    }
    return joined;
  }

  /** The refusal for a command for which the transaction has no room. */
  #overflow(
    connection: Connection,
    transaction: Transaction,
    args: readonly Buffer[],
  ): Reply | undefined {
    if (transaction.count >= limits.transactionCommandsMax) return tooManyQueued;
    return this.#hasRoom(connection, commandByteLength(args)) ? undefined : transactionTooLong;
  }

  #hasRoom({ session }: Connection, byteLength: number): boolean {
    const queued = session.transaction?.byteLength ?? 0;
    return queued + session.watched.byteLength + byteLength <= limits.transactionBytesMax;
  }

  #answerQueued(connection: Connection): true {
    connection.session.commandCount += 1;
    connection.reply(queuedReply);
    return true;
  }

  watch(connection: Connection, command: ServerCommand, args: readonly Buffer[]): boolean {
    const { session } = connection;
    if (session.transaction !== undefined) {
      // As in Redis, this refusal does not affect the transaction.
      connection.reply(watchInMulti);
      return true;
    }
    const keys = args.slice(1);
    let byteLength = 0;
    for (const key of keys) {
      if (key.length > limits.keyBytesMax) return this.#gate.refuse(connection, keyTooLong);
      byteLength += watchedByteLength(key);
    }
    const log = this.#log;
    const { database, watched } = session;
    const undivided = undividedSlot(database);
    const route =
      undivided === undefined
        ? this.#router.route(keys, true, session)
        : this.#router.routeOfSlot(undivided, true, session);
    if (route.kind !== 'here') return this.#gate.redirect(connection, route);
    if (undivided !== undefined && !this.#versions.has(undividedApplyVersion, undivided)) {
      return this.#gate.refuse(connection, unknownElsewhereReply);
    }
    const [earlier] = watched.slots;
    if (earlier !== undefined && this.#router.join(earlier, route.slot) === undefined) {
      return this.#gate.refuse(connection, crossSlotReply);
    }
    if (watched.count + keys.length > limits.watchedKeysMax) {
      return this.#gate.refuse(connection, tooManyWatched);
    }
    if (!this.#hasRoom(connection, byteLength)) {
      return this.#gate.refuse(connection, transactionTooLong);
    }
    if (log.pendingBytes > limits.pendingBytesMax) return this.#gate.hold(connection, 'overload');
    // A WATCH must see earlier writes of its connection, but cannot be put into an entry, because
    // the versions are needed here.
    if (connection.hasPending && !connection.hasPendingRead)
      return this.#gate.hold(connection, 'order');
    const added = watched.add(database, keys);
    const pending = new WatchRead(connection, database, route.slot, args, added);
    pending.isSlotOpen = route.isSlotOpen === true;
    this.#gate.timeLater(connection, pending, command);
    connection.replyLater(pending);
    log.requestRead(pending);
    return true;
  }

  exec(connection: Connection, command: ServerCommand): boolean {
    const { session } = connection;
    const { transaction, watched } = session;
    if (transaction === undefined) return this.#gate.refuse(connection, execWithoutMulti);
    if (transaction.isPausedAsWrite && this.#pause.mode !== 'none') {
      return this.#gate.hold(connection, 'pause');
    }
    // The versions are only known when the WATCH under way is done. A write also waits for earlier
    // reads.
    if (connection.hasPendingRead) return this.#gate.hold(connection, 'order');
    // Only now: a slot may have moved since its command was queued. The former owner would send the
    // transaction back, and later commands of the client would overtake it at the new owner.
    const ofGroups = transaction.needsAllGroups ? (this.#router.slotsOfGroups ?? []) : [];
    const slots = [...watched.slots, ...transaction.slots, ...ofGroups];
    const slot = this.#join(slots);
    if (slot === undefined) return this.#refuseExec(connection, crossSlotReply);
    if (transaction.isFlawed) return this.#refuseExec(connection, abortReply);
    if (session.permissions !== transaction.permissions) {
      const refusal = this.#gate.refusalOfQueued(connection, transaction);
      if (refusal === unfinished) return this.#gate.hold(connection, 'order');
      if (refusal !== undefined) return this.abort(connection, refusal);
    }
    if (transaction.dataCommandCount === 0 && watched.count === 0) {
      return this.#execHere(connection, command, transaction);
    }
    const log = this.#log;
    const isRead = !transaction.hasWrites;
    const ofAll = slots.length === 0 ? this.#router.route([], isRead, session) : undefined;
    // Scripts without keys run once, wherever that is.
    const route =
      ofAll === undefined || ofAll.kind === 'spread'
        ? this.#router.routeOfSlot(slot, isRead, session)
        : ofAll;
    if (route.kind === 'here' && !log.isServing) {
      return this.#execReads(connection, command, transaction, route);
    }
    if (route.kind === 'moved' || route.kind === 'elsewhere') {
      return this.#refuseExec(connection, movedReply(route));
    }
    if (route.kind === 'notMember') return this.#refuseExec(connection, notMemberReply);
    if (route.kind !== 'here') return this.#gate.redirect(connection, route);
    if (transaction.looksAtAllKeys && this.#router.hasHeldSlots === true) {
      return this.#gate.redirect(connection, { kind: 'noLeader' });
    }
    if (!this.#shareScripts(connection, transaction)) return this.#gate.hold(connection, 'order');
    if (connection.hasPending && log.wouldOvertake?.(session, route.slot, true) === true) {
      return this.#gate.hold(connection, 'order');
    }
    // They were queued when there was room, or no leader.
    const permissions = transaction.runsScripts ? session.scriptPermissions : undefined;
    const { applyVersion } = transaction;
    if (applyVersion > 1 && !this.#versions.has(applyVersion, route.slot)) {
      return this.abort(connection, unknownElsewhereReply);
    }
    const refusalOfUser = refusalOfScripts(permissions, this.#versions, route.slot);
    if (refusalOfUser !== undefined) return this.abort(connection, refusalOfUser);
    const { refusal } = this.#room;
    if (transaction.isGrowing && refusal !== undefined) return this.abort(connection, refusal);
    if (transaction.isAboutAllKeys && this.#room.isHandingOver) {
      return this.#gate.hold(connection, 'election');
    }
    if (log.pendingBytes > limits.pendingBytesMax) return this.#gate.hold(connection, 'overload');
    if (transaction.isGrowing && this.#room.holdsWrites()) {
      return this.#gate.hold(connection, 'backpressure');
    }
    // Many small ones may follow each other. One with more reads than that goes alone.
    const reads = connection.loggedReadCount + transaction.readCount;
    if (connection.loggedReadCount > 0 && reads > limits.loggedReadsMax) {
      return this.#gate.hold(connection, 'order');
    }

    const tooSlow = transaction.runsScripts && this.#versions.refusalOfScripts?.(transaction);
    if (tooSlow) return this.abort(connection, tooSlow);

    const pending = new PendingCommand(connection, session.database, slot);
    pending.loggedReads = transaction.readCount;
    pending.isWrite = transaction.hasWrites;
    this.#take(connection, pending, command, transaction);
    if (applyVersion > 1) this.#versions.use(applyVersion);
    const byteLength = recordByteLength(transaction, watched);
    const write = (offset: number): void => {
      writeRecord(log.batchBuffer, offset, transaction, watched);
      if (transaction.hasScripts) setShortage(log.batchBuffer, offset, this.#room.shortage);
    };
    if (permissions === undefined) write(log.reserve(byteLength, pending));
    else {
      this.#versions.use(usersApplyVersion);
      this.#permissions.append(byteLength, permissions, pending, write);
    }
    this.#endExec(connection, transaction);
    return true;
  }

  /** As `SharedScripts.share`, for each command. */
  #shareScripts(connection: Connection, transaction: Transaction): boolean {
    const { names, runsScripts } = transaction;
    if (this.#scripts.share === undefined || transaction.hasSharedScripts) return true;
    if (!runsScripts && !names.includes('script|flush')) return true;
    transaction.hasSharedScripts = toShare(transaction).every(({ name, args }) => {
      return this.#scripts.share!(connection, name, args);
    });
    return transaction.hasSharedScripts;
  }

  /** On a follower, from its state: checks the watched keys and reads, without interruption. */
  #execReads(
    connection: Connection,
    command: ServerCommand,
    transaction: Transaction,
    { slot, isSlotOpen }: Extract<Route, { kind: 'here' }>,
  ): boolean {
    // The commands that are pending here are writes of a lost leadership.
    if (connection.hasPending) return this.#gate.hold(connection, 'order');
    const { database, watched, scriptPermissions } = connection.session;
    const permissions = transaction.runsScripts ? scriptPermissions : undefined;
    const byteLength = recordByteLength(transaction, watched);
    const record = Buffer.alloc(byteLength + (permissions?.length ?? 0));
    const pending = new TransactionRead(connection, database, slot, record);
    pending.isSlotOpen = isSlotOpen === true;
    pending.looksAtAllKeys = transaction.looksAtAllKeys;
    this.#take(connection, pending, command, transaction);
    writeRecord(record, 0, transaction, watched);
    if (permissions !== undefined) addPermissions(record, 0, permissions);
    this.#endExec(connection, transaction);
    this.#log.requestRead(pending);
    return true;
  }

  #take(
    connection: Connection,
    pending: PendingCommand,
    command: ServerCommand,
    transaction: Transaction,
  ): void {
    this.#gate.timeLater(connection, pending, command);
    if (connection.session.tracking?.keepsNext === true) {
      pending.tracked = { names: transaction.readKeys, isUntold: false };
    }
    if (transaction.hasServerCommands) pending.transaction = transaction;
    connection.replyLater(pending);
  }

  /** None of its commands uses data. */
  #execHere(connection: Connection, command: ServerCommand, transaction: Transaction): boolean {
    if (connection.hasPending) return this.#gate.hold(connection, 'order');
    // A command of the transaction may show the state, which must include the client's own writes.
    if (this.#log.appliedIndex < connection.session.lastWriteIndex) {
      return this.#gate.hold(connection, 'apply');
    }
    const pending = new PendingCommand(connection);
    pending.transaction = transaction;
    const counts = this.#gate.count(connection, command.name);
    this.#endExec(connection, transaction);
    connection.replyLater(pending);
    const startedAt = this.#nowMicroseconds();
    connection.settle(pending, []);
    const microseconds = this.#nowMicroseconds() - startedAt;
    if (this.#times.add(counts, microseconds)) {
      this.#times.addSlow(command, microseconds, connection.session, noArguments);
    }
    return true;
  }

  #endExec(connection: Connection, transaction: Transaction): void {
    connection.session.endTransaction();
    this.#statistics.commandsProcessed += transaction.count;
    for (const name of transaction.names) this.#statistics.of(name).calls += 1;
  }

  #refuseExec(connection: Connection, reply: Reply): boolean {
    connection.session.endTransaction();
    return this.#gate.refuseExec(connection, reply);
  }

  /** EXEC itself was refused, and this ends the transaction. */
  abort(connection: Connection, refusal: ErrorReply): boolean {
    return this.#refuseExec(connection, abortBecauseOf(refusal));
  }
}

const execWithoutMulti = errorReply('ERR EXEC without MULTI');
const watchInMulti = errorReply('ERR WATCH inside MULTI is not allowed');
const abortReply = errorReply('EXECABORT Transaction discarded because of previous errors.');
const transactionTooLong = errorReply(
  `ERR transaction is longer than the limit of ${limits.transactionBytesMax} bytes`,
);
const tooManyQueued = errorReply(
  `ERR more commands are queued than the limit of ${limits.transactionCommandsMax}`,
);
const tooManyKeys = errorReply(
  `ERR the queued commands name more keys than the limit of ${limits.transactionKeysMax}`,
);
const tooManyWatched = errorReply(
  `ERR more keys are watched than the limit of ${limits.watchedKeysMax}`,
);

function recordByteLength({ records }: Transaction, watched: WatchedKeys): number {
  return transactionByteLength(watched.list(), records.length);
}

function writeRecord(
  target: Buffer,
  offset: number,
  { dataCommandCount, records }: Transaction,
  watched: WatchedKeys,
): void {
  encodeTransaction(target, offset, watched.list(), dataCommandCount, records);
}

/** An obvious mistake in the arguments of a container, so that it need not be queued. */
function refusalOfSubcommand(command: ServerCommand, args: readonly Buffer[]): Reply | undefined {
  const { name, subcommands } = command;
  return subcommands === undefined || args.length === 1
    ? undefined
    : checkSubcommand(name, subcommands, args);
}

/** Redis omits the general code ERR, and no other. */
function abortBecauseOf(refusal: ErrorReply): Reply {
  const reason = refusal.text.replace(/^ERR /, '');
  return errorReply(`EXECABORT Transaction discarded because of: ${reason}`);
}

/** Of a container, a subcommand may be the one that is not allowed. */
function isNeverInMulti({ flags, subcommands }: ServerCommand, args: readonly Buffer[]): boolean {
  if (flags.includes('no_multi')) return true;
  const name = subcommands === undefined || args.length < 2 ? '' : lowerCase(args[1]!);
  if (subcommands === undefined || !Object.hasOwn(subcommands, name)) return false;
  return subcommands[name]!.flags?.includes('no_multi') === true;
}
