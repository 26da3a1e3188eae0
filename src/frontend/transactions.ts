// The dispatcher's steps for transactions: queueing after MULTI, WATCH and EXEC.
//
// A command passes the checks up to its route and is queued (`Transaction`). If one is refused
// there, EXEC refuses all. EXEC is a write, and WATCH a read, of all their keys together. On a
// follower, for a client that sent READONLY, an EXEC that only reads is a read. So is a plain read
// at a leader, unless it is pipelined: in the log, all clients would wait for its cold data.

import {
  type ErrorReply,
  errorReply,
  queuedReply,
  type Reply,
  wrongArity,
} from '../../resp/internal.js';
import {
  addPermissions,
  type Command,
  commandByteLength,
  commandKeys,
  commandSlots,
  type DecodedCommand,
  encodeTransaction,
  featureVersions,
  keyInOtherDatabase,
  keyTooLong,
  setShortage,
  singleShardSlot,
  slotOf,
  transactionByteLength,
  watchedByteLength,
} from '../../sqlite-sm/internal.js';
import type { Route, Router } from '../cluster/index.js';
import type { WatchedKey } from '../link/index.js';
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
import { auditBulkTransaction, isBulkCommand } from './bulk-audit.js';
import { notInMultiReply, notMemberReply } from './client-errors.js';
import { isPausedAsWrite } from './client-pause.js';
import { parseDatabase } from './commands/connection.js';
import { checkSubcommand, findSubcommand } from './commands/containers.js';
import { findServerCommand } from './commands/index.js';
import type { ServerCommand } from './commands/table.js';
import { readNamesOf } from './connection/client-tracking.js';
import type { Connection } from './connection/connection.js';
import { type Unfinished, unfinished } from './connection/steps.js';
import type { Transaction } from './connection/transaction.js';
import type { WatchedKeys } from './connection/watched-keys.js';
import type { DispatchParts } from './dispatch-parts.js';
import { checkedConditions, conditionKindOf, parseConditions } from './exec-conditions.js';
import type { Outcomes } from './outcomes.js';
import { lacksOwnWrites, refusalOfScripts } from './routing-policy.js';
import type { SearchSteps } from './search-steps.js';
import { fullName, isAdministrative } from './server-command-steps.js';
import { toShare } from './shared-scripts.js';
import type { Monitors } from './subscriptions/monitors.js';

export class Transactions {
  readonly #parts: DispatchParts;
  readonly #outcomes: Outcomes;
  readonly #router: Router;
  readonly #monitors: Monitors;
  readonly #searches: SearchSteps;

  constructor(parts: DispatchParts, monitors: Monitors, searches: SearchSteps) {
    this.#searches = searches;
    this.#monitors = monitors;
    this.#parts = parts;
    this.#outcomes = parts.outcomes;
    this.#router = parts.policy.router;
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
    if (refusal !== undefined) return this.#outcomes.refuse(connection, refusal);
    if (!this.#hasSpace(connection, commandByteLength(args))) {
      return this.#outcomes.refuse(connection, transactionTooLong);
    }
    const startedAt = this.#parts.nowMicroseconds();
    transaction.queueServer(args, command.search !== undefined);
    command.onQueued?.(transaction, connection.session, args);
    if (isPausedAsWrite(command)) transaction.isPausedAsWrite = true;
    connection.spend(this.#parts.nowMicroseconds() - startedAt);
    transaction.database = this.#databaseAfter(args, transaction.database);
    return this.#answerQueued(connection);
  }

  queueData(
    connection: Connection,
    transaction: Transaction,
    command: Command,
    args: readonly Buffer[],
  ): boolean {
    if (!this.#hasSpace(connection, commandByteLength(args))) {
      return this.#outcomes.refuse(connection, transactionTooLong);
    }
    const { database, slots } = transaction;
    const needed = commandSlots(command, database, args);
    transaction.keyCount += commandKeys(command, args).length;
    if (transaction.keyCount > limits.transactionKeysMax) {
      return this.#outcomes.refuse(connection, tooManyKeys);
    }
    for (const slot of needed) slots.add(slot);
    if (needed.length === 0 && isKeyless(command, args)) transaction.needsAllGroups = true;
    // A replica runs MOVE where its key is, and answers with an error if the target is elsewhere.
    const other = this.#parts.policy.groups && keyInOtherDatabase(command, args);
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
    const chosen = parseDatabase(this.#parts.context, args[1]!);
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

  #hasSpace({ session }: Connection, byteLength: number): boolean {
    const queued = session.transaction?.byteLength ?? 0;
    return queued + session.watched.byteLength + byteLength <= limits.transactionBytesMax;
  }

  #answerQueued(connection: Connection): true {
    // MONITOR shows it when it runs.
    this.#outcomes.commandName = undefined;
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
      if (key.length > limits.keyBytesMax) return this.#outcomes.refuse(connection, keyTooLong);
      byteLength += watchedByteLength(key);
    }
    const { log, replica } = this.#parts.policy;
    const { database, watched } = session;
    const singleShard = singleShardSlot(database);
    const route =
      singleShard === undefined
        ? this.#router.route(keys, true, session)
        : this.#router.routeOfSlot(singleShard, true, session);
    if (route.kind !== 'here') return this.#outcomes.redirect(connection, route);
    if (
      singleShard !== undefined &&
      !log.hasVersion(featureVersions.singleShardDatabases, singleShard)
    ) {
      return this.#outcomes.refuse(connection, unknownElsewhereReply);
    }
    const [earlier] = watched.slots;
    if (earlier !== undefined && this.#router.join(earlier, route.slot) === undefined) {
      return this.#outcomes.refuse(connection, crossSlotReply);
    }
    if (watched.count + keys.length > limits.watchedKeysMax) {
      return this.#outcomes.refuse(connection, tooManyWatched);
    }
    if (!this.#hasSpace(connection, byteLength)) {
      return this.#outcomes.refuse(connection, transactionTooLong);
    }
    const delay = replica?.delayOf(false, false);
    if (delay !== undefined) return this.#outcomes.hold(connection, delay);
    // A WATCH must see earlier writes of its connection, but cannot be put into an entry, because
    // the versions are needed here.
    if (connection.hasPending && !connection.hasPendingRead)
      return this.#outcomes.hold(connection, 'order');
    const added = watched.add(database, keys);
    const pending = new WatchRead(connection, database, route.slot, args, added);
    pending.isSlotOpen = route.isSlotOpen === true;
    this.#outcomes.timeLater(connection, pending, command);
    this.#outcomes.timeWait(connection, pending);
    connection.replyLater(pending);
    log.requestRead(pending);
    return true;
  }

  exec(connection: Connection, command: ServerCommand, args: readonly Buffer[]): boolean {
    const { session } = connection;
    const { transaction, watched } = session;
    // Redis has no conditions, and answers any other argument like this.
    if (args[1] !== undefined && conditionKindOf(args[1]) === undefined) {
      return this.abort(connection, wrongArity('exec'));
    }
    if (transaction === undefined) return this.#outcomes.refuse(connection, execWithoutMulti);
    if (transaction.isPausedAsWrite && this.#parts.holds.pause.mode !== 'none') {
      return this.#outcomes.hold(connection, 'pause');
    }
    // The versions are only known when the WATCH under way is done. A write also waits for earlier
    // reads.
    if (connection.hasPendingRead) return this.#outcomes.hold(connection, 'order');
    // An EXEC that was held comes here again.
    if (args.length > 1 && !watched.hasConditions) {
      const refusal = this.#addConditions(connection, transaction, args);
      if (refusal === unfinished) return this.#outcomes.hold(connection, 'order');
      if (refusal !== undefined) return this.abort(connection, refusal);
    }
    // Only now: a slot may have moved since its command was queued. The former owner would send the
    // transaction back, and later commands of the client would overtake it at the new owner.
    const ofGroups = transaction.needsAllGroups ? (this.#router.slotsOfGroups ?? []) : [];
    const slots = [...watched.slots, ...transaction.slots, ...ofGroups];
    const slot = this.#join(slots);
    if (slot === undefined) return this.#refuseExec(connection, crossSlotReply);
    if (transaction.isFlawed) return this.#refuseExec(connection, abortReply);
    if (session.permissions !== transaction.permissions) {
      const refusal = this.#parts.access.checkQueued(connection, transaction);
      if (refusal === unfinished) return this.#outcomes.hold(connection, 'order');
      if (refusal !== undefined) return this.abort(connection, refusal);
    }
    if (transaction.searches.length > 0)
      return this.#execSearches(connection, command, transaction);
    if (transaction.dataCommandCount === 0 && watched.count === 0) {
      return this.#execHere(connection, command, transaction);
    }
    const { log, replica, groups } = this.#parts.policy;
    const isRead = !transaction.hasWrites;
    const ofAll = slots.length === 0 ? this.#router.route([], isRead, session) : undefined;
    // Scripts without keys run once, wherever that is.
    const route =
      ofAll === undefined || ofAll.kind === 'spread'
        ? this.#router.routeOfSlot(slot, isRead, session)
        : ofAll;
    if (route.kind === 'here' && replica?.isServing === false) {
      return this.#execReads(connection, command, transaction, route);
    }
    if (route.kind === 'moved' || route.kind === 'elsewhere') {
      return this.#refuseExec(connection, movedReply(route));
    }
    if (route.kind === 'notMember') return this.#refuseExec(connection, notMemberReply);
    if (route.kind !== 'here') return this.#outcomes.redirect(connection, route);
    if (transaction.looksAtAllKeys && this.#router.hasLockedSlots === true) {
      return this.#outcomes.redirect(connection, { kind: 'noLeader' });
    }
    if (!this.#shareScripts(connection, transaction))
      return this.#outcomes.hold(connection, 'order');
    if (connection.hasPending && groups?.wouldOvertake(session, route.slot, true) === true) {
      return this.#outcomes.hold(connection, 'order');
    }
    // They were queued when there was free space, or no leader.
    const permissions = transaction.runsScripts ? session.scriptPermissions : undefined;
    const { applyVersion } = transaction;
    if (applyVersion > 1 && !log.hasVersion(applyVersion, route.slot)) {
      return this.abort(connection, unknownElsewhereReply);
    }
    const refusalOfUser = refusalOfScripts(permissions, log, route.slot);
    if (refusalOfUser !== undefined) return this.abort(connection, refusalOfUser);
    const shortage = transaction.isGrowing ? replica?.refusalOfGrowth : undefined;
    if (shortage !== undefined) return this.abort(connection, shortage);
    const delay = replica?.delayOf(transaction.hasWrites, transaction.isAboutAllKeys);
    if (delay !== undefined) return this.#outcomes.hold(connection, delay);
    // Many small ones may follow each other. One with more reads than that goes alone.
    const reads = connection.loggedReadCount + transaction.readCount;
    if (connection.loggedReadCount > 0 && reads > limits.loggedReadsMax) {
      return this.#outcomes.hold(connection, 'order');
    }
    if (this.#mayBypassLog(connection, transaction, route.slot)) {
      return this.#execReads(connection, command, transaction, route);
    }
    const refusal = replica?.refusalOfTransaction(transaction);
    if (refusal !== undefined) return this.abort(connection, refusal);

    const pending = new PendingCommand(connection, session.database, slot);
    pending.loggedReads = transaction.readCount;
    pending.isWrite = transaction.hasWrites;
    this.#take(connection, pending, command, transaction);
    log.appendRecord(pending, {
      byteLength: recordByteLength(transaction, watched),
      applyVersion,
      permissions,
      write: (target, offset, shortage) => {
        writeRecord(target, offset, transaction, watched);
        if (transaction.hasScripts) setShortage(target, offset, shortage);
      },
    });
    this.#endExec(connection, transaction);
    return true;
  }

  /** Returns why they are refused. */
  #addConditions(
    connection: Connection,
    transaction: Transaction,
    args: readonly Buffer[],
  ): ErrorReply | Unfinished | undefined {
    const { database, watched } = connection.session;
    const conditions = parseConditions(database, args);
    if (!Array.isArray(conditions)) return conditions;
    if (transaction.searches.length > 0) return conditionsWithSearch;
    // The user's permissions are checked for the database that the queued commands have selected.
    if (transaction.database !== database) return conditionsWithSelect;
    const refusal = this.#parts.access.check(connection, checkedConditions, args);
    if (refusal !== undefined) return refusal;
    watched.addConditions(conditions);
    if (!this.#hasSpace(connection, 0)) return transactionTooLong;
    transaction.applyVersion = Math.max(transaction.applyVersion, featureVersions.execConditions);
    return undefined;
  }

  /** As `DispatchedScripts.share`, for each command. */
  #shareScripts(connection: Connection, transaction: Transaction): boolean {
    const { names, runsScripts } = transaction;
    if (this.#parts.scripts.share === undefined || transaction.hasSharedScripts) return true;
    if (!runsScripts && !names.includes('script|flush')) return true;
    transaction.hasSharedScripts = toShare(transaction).every(({ name, args }) => {
      return this.#parts.scripts.share!(connection, name, args);
    });
    return transaction.hasSharedScripts;
  }

  /** Pipelined transactions are logged, because there they need not wait for each other. */
  #mayBypassLog(connection: Connection, transaction: Transaction, slot: number): boolean {
    if (!transaction.isPlainRead || connection.session.watched.count > 0) return false;
    if (connection.hasPending || connection.parser.hasNext) return false;
    // A transaction over several groups has no slot, and its own way around the log.
    return (
      slot >= 0 && this.#parts.policy.log.hasVersion(featureVersions.unloggedTransactions, slot)
    );
  }

  /** From the replica's state: checks the watched keys and reads, without interruption. */
  #execReads(
    connection: Connection,
    command: ServerCommand,
    transaction: Transaction,
    { slot, isSlotOpen }: Extract<Route, { kind: 'here' }>,
  ): boolean {
    // The commands that are pending here are writes of a lost leadership.
    if (connection.hasPending) return this.#outcomes.hold(connection, 'order');
    const { database, watched, scriptPermissions } = connection.session;
    const permissions = transaction.runsScripts ? scriptPermissions : undefined;
    const byteLength = recordByteLength(transaction, watched);
    const record = Buffer.alloc(byteLength + (permissions?.length ?? 0));
    const pending = new TransactionRead(connection, database, slot, record);
    pending.isSlotOpen = isSlotOpen === true;
    pending.looksAtAllKeys = transaction.looksAtAllKeys;
    // While it waits for a lock or a newer stamp, a later read would see an older state.
    connection.barrier = pending;
    this.#take(connection, pending, command, transaction);
    writeRecord(record, 0, transaction, watched);
    if (permissions !== undefined) addPermissions(record, 0, permissions);
    this.#endExec(connection, transaction);
    this.#parts.policy.log.requestRead(pending);
    return true;
  }

  #execSearches(connection: Connection, command: ServerCommand, transaction: Transaction): boolean {
    const refusal = this.#searches.refusalOf(transaction);
    if (refusal !== undefined) return this.abort(connection, refusal);
    if (connection.hasPending) return this.#outcomes.hold(connection, 'order');
    const pending = new PendingCommand(connection);
    const watched = [...connection.session.watched.list()] as WatchedKey[];
    this.#take(connection, pending, command, transaction);
    // Reads on the links of search are not tracked, so the client must not cache these keys.
    if (pending.tracked !== undefined) pending.tracked.isUntold = true;
    this.#endExec(connection, transaction);
    this.#searches.exec(connection, transaction, watched, pending);
    return true;
  }

  #take(
    connection: Connection,
    pending: PendingCommand,
    command: ServerCommand,
    transaction: Transaction,
  ): void {
    this.#outcomes.timeLater(connection, pending, command);
    this.#outcomes.timeWait(connection, pending);
    if (connection.session.tracking?.keepsNext === true) {
      pending.tracked = { names: transaction.readKeys, isUntold: false };
    }
    if (transaction.hasServerCommands) pending.transaction = transaction;
    if (this.#monitors.isWatched) this.#showMonitors(connection, pending, transaction);
    if (transaction.isAboutAllKeys && transaction.names.some(isBulkCommand)) {
      auditBulkTransaction(this.#parts.context, connection.session, pending, transaction);
    }
    connection.replyLater(pending);
  }

  /** With watched keys, only the reply tells whether the commands have run. */
  #showMonitors({ session }: Connection, pending: PendingCommand, transaction: Transaction): void {
    const { database, address, watched } = session;
    if (watched.count === 0) return this.#showQueued(database, address, transaction);
    this.#outcomes.commandName = undefined;
    const { onAnswered } = pending;
    pending.onAnswered = () => {
      onAnswered?.();
      if (Array.isArray(pending.reply)) this.#showQueued(database, address, transaction);
      this.#monitors.show(database, address, [Buffer.from('EXEC')]);
    };
  }

  #showQueued(firstDatabase: number, address: string, transaction: Transaction): void {
    const data = transaction.dataCommands.values();
    let database = firstDatabase;
    for (const item of transaction.items) {
      if (typeof item === 'number') {
        const [name, ...rest] = (data.next().value as DecodedCommand).args;
        // MEMORY USAGE is queued under the name `memory|usage`.
        this.#monitors.show(database, address, [Buffer.from(String(name).split('|')[0]!), ...rest]);
      } else if (!isAdministrative(fullName(findServerCommand(item[0]!)!, item))) {
        database = this.#databaseAfter(item, database);
        this.#monitors.show(database, address, item);
      }
    }
  }

  /** None of its commands uses data. */
  #execHere(connection: Connection, command: ServerCommand, transaction: Transaction): boolean {
    if (connection.hasPending) return this.#outcomes.hold(connection, 'order');
    // A command of the transaction may show the state, which must include the client's own writes.
    if (lacksOwnWrites(this.#parts.policy, connection.session)) {
      return this.#outcomes.hold(connection, 'apply');
    }
    const pending = new PendingCommand(connection);
    pending.transaction = transaction;
    if (this.#monitors.isWatched) this.#showMonitors(connection, pending, transaction);
    const counts = this.#outcomes.count(connection, command.name);
    this.#endExec(connection, transaction);
    connection.replyLater(pending);
    const startedAt = this.#parts.nowMicroseconds();
    connection.settle(pending, []);
    const microseconds = this.#parts.nowMicroseconds() - startedAt;
    if (this.#parts.times.add(counts, microseconds)) {
      this.#parts.times.addSlow(command, microseconds, connection.session, noArguments);
    }
    return true;
  }

  #endExec(connection: Connection, transaction: Transaction): void {
    connection.session.endTransaction();
    connection.session.commandCount += transaction.count;
    this.#parts.statistics.commandsProcessed += transaction.count;
    for (const name of transaction.names) this.#parts.statistics.of(name).calls += 1;
  }

  #refuseExec(connection: Connection, reply: Reply): boolean {
    connection.session.endTransaction();
    const { commandName } = this.#outcomes;
    this.#outcomes.refuse(connection, reply);
    // It ends the transaction, so MONITOR has to show it.
    this.#outcomes.commandName = commandName;
    return true;
  }

  /** EXEC itself was refused, and this ends the transaction. */
  abort(connection: Connection, refusal: ErrorReply): boolean {
    return this.#refuseExec(connection, abortBecauseOf(refusal));
  }
}

const execWithoutMulti = errorReply('ERR EXEC without MULTI');
const conditionsWithSearch = errorReply('ERR EXEC cannot have conditions together with a search');
const conditionsWithSelect = errorReply('ERR EXEC cannot have conditions after a queued SELECT');
const watchInMulti = errorReply('ERR WATCH inside MULTI is not allowed');
const abortReply = errorReply('EXECABORT Transaction discarded because of previous errors.');
const transactionTooLong = errorReply(
  `ERR transaction is longer than the limit of ${limits.transactionBytesMax} bytes`,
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
  const subcommand = subcommands && args[1] && findSubcommand(subcommands, args[1]);
  return subcommand?.flags?.includes('no_multi') === true;
}
