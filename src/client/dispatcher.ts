// The checks that every command of every client passes, in order.
//
// The order matters: it decides which error a client gets. Each step either answers the command,
// holds it until something changes, or passes it on.
//
// known? ─▶ arity? ─▶ logged in? ─▶ allowed? ─▶ paused? ─▶ server command: MULTI? ─▶ runs here, now
//                                      └▶ data command: key? ─▶ route ─▶ room? ─▶ MULTI? ─▶ log
//
// Inside MULTI a command is queued when it has come as far as `MULTI?` (`transactions.ts`).
//
// Writes become part of the open entry. Reads are confirmed, by a majority or at a follower by the
// leader, and then answered from the state. On one connection, a read that follows an unfinished
// write is put into an entry as well, and a write that follows an unfinished read waits for it:
// commands of a connection take effect in order.

import { errorReply, isErrorReply, type Reply, wrongArity } from '../../resp/index.js';
import {
  type Awaited,
  arityFits,
  type Command,
  commandByteLength,
  commandKeys,
  concernsDatabase,
  containerRefusal,
  encodeCommand,
  findCommand,
  findSubcommand,
  keyInOtherDatabase,
  readFormOf,
  readKind,
  setShortage,
  slotOf,
  undividedSlot,
  usersApplyVersion,
  versionOfCommand,
  writeKind,
} from '../../sqlite-sm/index.js';
import type { Route, Router } from '../cluster/index.js';
import {
  clusterDownReply,
  concernsAllKeys,
  crossSlotReply,
  movedReply,
  noArguments,
  PendingCommand,
  PendingRead,
  type ReplyTarget,
  type ScriptListener,
  unknownElsewhereReply,
} from '../link/index.js';
import { limits } from '../options/index.js';
import type {
  CommandStatistics,
  Executed,
  ExecutionTimes,
  Statistics,
} from '../statistics/index.js';
import { checkedRow } from './access.js';
import { AccessChecks } from './access-checks.js';
import type { BlockedClients } from './blocked/blocked-clients.js';
import { type BlockedPops, mayFollowWrites } from './blocked/blocked-pops.js';
import { keyTooLong, notAuthenticated, notMemberReply, unknownCommand } from './client-errors.js';
import { type ClientPause, isPausedAsWrite } from './client-pause.js';
import {
  allVersions,
  type CommandLog,
  type CommandVersions,
  type SpreadCommand,
  type SpreadOf,
} from './command-log.js';
import { isListening } from './commands/connection.js';
import { findServerCommand } from './commands/index.js';
import { refusalOf } from './commands/refused.js';
import { arityAllows, type Blocking, lowerCase, type ServerCommand } from './commands/table.js';
import { mayBeKept, readNamesOf } from './connection/client-tracking.js';
import type { Connection, HoldReason } from './connection/connection.js';
import { SharedStateLocks } from './connection/exec-reply.js';
import type { Room } from './connection/room.js';
import { type Session, sessionOf } from './connection/session.js';
import { type Unfinished, unfinished } from './connection/steps.js';
import { isQueuedInMulti } from './connection/transaction.js';
import { refusalOfScripts, ScriptPermissions } from './script-permissions.js';
import { ServerCalls } from './server-calls.js';
import type { ServerContext } from './server-context.js';
import { Monitors } from './subscriptions/monitors.js';
import { type SharedScripts, Transactions } from './transactions.js';

export interface Holds {
  readonly pause: ClientPause;
  hold(connection: Connection, reason: HoldReason): void;
}

/** The dispatcher's view of scripts. A proxy does not know their texts. */
export interface DispatchedScripts extends SharedScripts, ScriptListener {
  readFormOf(args: readonly Buffer[]): string | undefined;
}

export class Dispatcher {
  readonly #log: CommandLog;
  readonly #router: Router;
  readonly #versions: CommandVersions;
  readonly #scripts: DispatchedScripts;
  readonly #pops: BlockedPops | undefined;
  readonly #spreadOf: SpreadOf | undefined;
  readonly #holds: Holds;
  readonly #room: Room;
  readonly #permissions: ScriptPermissions;
  readonly #context: ServerContext;
  readonly #statistics: Statistics;
  readonly #access: AccessChecks;
  readonly #calls: ServerCalls;
  readonly #locks = new SharedStateLocks();
  readonly #blocked: BlockedClients;
  readonly #transactions: Transactions;
  readonly #monitors: Monitors;
  readonly #nowMs: () => number;
  readonly #nowMicroseconds: () => number;
  /** The command that is being checked; undefined when it is unknown or was refused. */
  #commandName: string | undefined;

  constructor(options: {
    readonly log: CommandLog;
    readonly router: Router;
    /** Left out: all commands exist. */
    readonly versions?: CommandVersions;
    readonly scripts?: DispatchedScripts;
    /** Omitted: commands with `awaits` are answered at once, as in a transaction. */
    readonly pops?: BlockedPops;
    /** Omitted at a replica, where a command belongs to one group, and no route is `spread`. */
    readonly spreadOf?: SpreadOf;
    readonly holds: Holds;
    readonly room: Room;
    readonly context: ServerContext;
    readonly statistics: Statistics;
    readonly times: ExecutionTimes;
    readonly blocked: BlockedClients;
    readonly nowMs: () => number;
    /** A monotonic clock. */
    readonly nowMicroseconds: () => number;
  }) {
    this.#log = options.log;
    this.#router = options.router;
    this.#versions = options.versions ?? allVersions;
    this.#scripts = options.scripts ?? { readFormOf };
    this.#pops = options.pops;
    this.#spreadOf = options.spreadOf;
    this.#holds = options.holds;
    this.#room = options.room;
    this.#permissions = new ScriptPermissions(options.log);
    this.#context = options.context;
    this.#statistics = options.statistics;
    this.#access = new AccessChecks({ ...options, commandName: () => this.#commandName });
    this.#calls = new ServerCalls(options);
    this.#blocked = options.blocked;
    this.#nowMs = options.nowMs;
    this.#nowMicroseconds = options.nowMicroseconds;
    this.#monitors = new Monitors(options.nowMs, () => {
      const monitors = this.#monitors;
      this.#scripts.onScriptCall = monitors.isWatched
        ? (database, args) => {
            // Followers apply what another replica has taken.
            if (this.#log.isServing) monitors.show(database, 'lua', args);
          }
        : undefined;
    });
    this.#scripts.onRefusals = (caller, refusals) =>
      this.#access.logRefusals(sessionOf(caller), refusals);
    this.#transactions = new Transactions({
      ...options,
      scripts: this.#scripts,
      pause: options.holds.pause,
      permissions: this.#permissions,
      gate: {
        refuse: (connection, reply) => this.#refuse(connection, reply),
        refuseExec: (connection, reply) => {
          const name = this.#commandName;
          this.#refuse(connection, reply);
          // It ends the transaction, so those who watch have to see it.
          this.#commandName = name;
          return true;
        },
        hold: (connection, reason) => this.#hold(connection, reason),
        redirect: (connection, route) => this.#redirect(connection, route),
        refusalOfQueued: (connection, queued) => this.#access.checkQueued(connection, queued),
        count: (connection, name) => this.#count(connection, name),
        timeLater: (connection, pending, command) => {
          this.#timeLater(pending, command);
          this.#timeWait(connection, pending);
        },
      },
    });
  }

  /** False when the command has to be dispatched again later (see `Holds`). */
  dispatch(connection: Connection, args: Buffer[]): boolean {
    // One look at the clock serves all commands that have arrived together.
    if (connection.hasNewInput) connection.session.lastCommandAtMs = this.#nowMs();
    connection.hasNewInput = false;
    const isTaken = this.#dispatch(connection, args);
    if (connection.session.tracking?.isCachingGiven === true && isTaken) {
      this.#forgetCaching(connection.session, args);
    }
    if (this.#monitors.isWatched && isTaken) this.#showMonitors(connection, args);
    return isTaken;
  }

  /** CLIENT CACHING is about one command, or about a whole transaction. */
  #forgetCaching({ tracking, transaction }: Session, args: readonly Buffer[]): void {
    if (transaction === undefined && lowerCase(args[0]!) !== 'client') {
      tracking!.isCachingGiven = false;
    }
  }

  #showMonitors({ session }: Connection, args: readonly Buffer[]): void {
    const name = this.#commandName;
    if (name === undefined || isAdministrative(name)) return;
    this.#monitors.show(session.database, session.address, args);
  }

  #dispatch(connection: Connection, args: Buffer[]): boolean {
    if (connection.hasOpenTransaction) return this.#hold(connection, 'order');
    const name = args[0]!;
    const command = findCommand(name);
    if (command === undefined || command.isOfServerCommand) {
      const serverCommand = findServerCommand(name);
      if (serverCommand === undefined) {
        if (isOfHttp(name)) {
          connection.breakOff(webPageSentence);
          return true;
        }
        this.#commandName = undefined;
        return this.#refuse(connection, this.#refusal(connection, args));
      }
      this.#commandName = fullName(serverCommand, args);
      return this.#runServerCommand(connection, serverCommand, args);
    }
    this.#commandName = command.name;
    if (!arityFits(command, args.length)) {
      return this.#refuse(connection, wrongArity(command.name));
    }
    // Checked here and not when it runs, because inside MULTI it must not be queued.
    const refusal = command.subcommands === undefined ? undefined : containerRefusal(command, args);
    if (refusal !== undefined) return this.#refuse(connection, refusal);
    if (!connection.session.isAuthenticated) return this.#refuse(connection, notAuthenticated);
    if (connection.session.permissions !== undefined) {
      const forbidden = this.#access.check(connection, command, args);
      if (forbidden === unfinished) return this.#hold(connection, 'order');
      if (forbidden !== undefined) return this.#refuse(connection, forbidden);
    }
    if (isListening(connection.session)) {
      const { name: fullName } = findSubcommand(command, args) ?? command;
      return this.#refuse(connection, notWhileListening(fullName));
    }
    if (command.subcommands !== undefined && connection.session.transaction === undefined) {
      const constant = findSubcommand(command, args)!.constantReply;
      if (constant !== undefined) {
        this.#count(connection, command.name);
        connection.reply(constant);
        return true;
      }
    }
    return this.#dispatchData(connection, command, args);
  }

  #refusal({ session }: Connection, args: readonly Buffer[]): Reply {
    const known = refusalOf(args[0]!, session.transaction !== undefined);
    if (known === undefined) return unknownCommand(args);
    return session.isAuthenticated ? known : notAuthenticated;
  }

  #runServerCommand(connection: Connection, command: ServerCommand, args: Buffer[]): boolean {
    const { session } = connection;
    if (!arityAllows(command.arity, args.length)) {
      const refusal = wrongArity(command.name);
      return command.name === 'exec'
        ? this.#transactions.abort(connection, refusal)
        : this.#refuse(connection, refusal);
    }
    const needsUser =
      !command.flags.includes('no_auth') && command.needsNoUser?.(this.#context, args) !== true;
    if (!session.isAuthenticated && needsUser) {
      return command.name === 'exec'
        ? this.#transactions.abort(connection, notAuthenticated)
        : this.#refuse(connection, notAuthenticated);
    }
    const data = command.findData?.(args, this.#context, session);
    // From here on the row is found by its own name: `memory|usage` for MEMORY USAGE.
    if (data !== undefined) {
      this.#commandName = data.name;
      // Before the keys are looked at: they may be missing.
      if (!arityFits(data, args.length)) return this.#refuse(connection, wrongArity(data.name));
    }
    if (session.permissions !== undefined && needsUser) {
      const forbidden = this.#access.check(connection, data ?? checkedRow(command), args);
      if (forbidden === unfinished) return this.#hold(connection, 'order');
      if (forbidden !== undefined) {
        return command.name === 'exec'
          ? this.#transactions.abort(connection, forbidden)
          : this.#refuse(connection, forbidden);
      }
    }
    if (isListening(session) && !commandsWhileListening.has(command.name)) {
      return this.#refuse(connection, notWhileListening(this.#commandName!));
    }
    if (this.#holds.pause.mode === 'all') return this.#hold(connection, 'pause');
    if (this.#holds.pause.mode === 'write' && isPausedAsWrite(command)) {
      return this.#hold(connection, 'pause');
    }
    if (data !== undefined) {
      return this.#dispatchData(connection, data, [Buffer.from(data.name), ...args.slice(1)]);
    }
    if (session.transaction !== undefined && isQueuedInMulti(command.name)) {
      return this.#transactions.queueServer(connection, session.transaction, command, args);
    }
    if (command.name === 'exec') return this.#transactions.exec(connection, command);
    if (command.name === 'watch') return this.#transactions.watch(connection, command, args);
    if (command.name === 'monitor') this.#monitors.add(connection);
    // The reply must show a state with all writes that this client knows to be done.
    if (command.showsState === true && this.#log.appliedIndex < session.lastWriteIndex) {
      return this.#hold(connection, 'apply');
    }
    const keyspaces = isMeant(command.asksGroups, args) ? this.#context.keyspaces : undefined;
    // The command changes the protocol or ends the connection, so earlier replies must be sent
    // first. Or it shows what other groups know, which are asked after the earlier commands.
    if ((command.isBarrier || keyspaces !== undefined) && connection.hasPending) {
      return this.#hold(connection, 'order');
    }
    const hasPendingWrite = connection.hasPending && !connection.hasPendingRead;
    const followsWrites = isMeant(command.followsWrites, args);
    if (followsWrites && hasPendingWrite) return this.#hold(connection, 'order');
    if (this.#locks.blocks(command.name)) {
      connection.giveWay();
      return this.#hold(connection, 'order');
    }
    const counts = this.#calls.isPaused(args)
      ? this.#statistics.of(this.#commandName!)
      : this.#count(connection, this.#commandName!);
    if (followsWrites && command.runEverywhere !== undefined && this.#context.isProxy === true) {
      return this.#runEverywhere(connection, command, counts, args);
    }
    if (this.#runBlocking(connection, command, counts, args)) return true;
    const isAnswered = keyspaces?.ask(session);
    if (isAnswered?.() === false) {
      this.#blocked.block(connection, new PendingCommand(connection), {
        isDone: isAnswered,
        reply: () => this.#calls.runWhole(connection, command, counts, args),
        timeoutMs: keyspaceTimeoutMs,
        isBrief: true,
      });
      return true;
    }
    const reply = this.#calls.run(connection, command, counts, args);
    if (reply === unfinished) return this.#hold(connection, 'order');
    connection.reply(reply);
    return true;
  }

  /** To later commands it is like a read: other reads may overtake it, and writes may not. */
  #runEverywhere(
    connection: Connection,
    command: ServerCommand,
    counts: CommandStatistics,
    args: readonly Buffer[],
  ): boolean {
    const pending = new PendingRead(connection, 0, 0, noArguments);
    connection.replyLater(pending);
    const startedAt = this.#nowMicroseconds();
    command.runEverywhere!(this.#context, connection.session, args, (reply) => {
      this.#calls.countIfFailed(counts, reply);
      connection.settle(pending, reply);
      this.#context.subscriptions.flushes.add(connection);
    });
    this.#calls.addTime(connection, command, counts, args, startedAt);
    return true;
  }

  /** Runs a server command of a transaction when EXEC is answered, or continues it. */
  runQueued(connection: Connection, args: readonly Buffer[]): Reply | Unfinished {
    if (!this.#locks.acquire(connection.claim!)) {
      connection.giveWay();
      return unfinished;
    }
    const command = findServerCommand(args[0]!)!;
    const name = fullName(command, args);
    const isNew = !this.#calls.isPaused(args);
    // An AUTH before it, or a change of users, may have taken the right.
    if (isNew && !command.flags.includes('no_auth')) {
      const verdict = this.#access.check(connection, checkedRow(command), args);
      if (verdict !== undefined) return verdict;
    }
    if (isMeant(command.asksGroups, args) && !this.#hasAskedGroups(connection)) return unfinished;
    const counts = this.#statistics.of(name);
    if (isNew) counts.calls += 1;
    return this.#calls.run(connection, command, counts, args);
  }

  /** A proxy asks the groups once for each transaction, and wakes it when they have answered. */
  #hasAskedGroups(connection: Connection): boolean {
    const claim = connection.claim!;
    const { keyspaces } = this.#context;
    if (keyspaces !== undefined && claim.groups === undefined) {
      const isAnswered = keyspaces.ask(connection.session);
      claim.groups = isAnswered() ? 'answered' : 'asked';
      if (claim.groups === 'answered') return true;
      this.#blocked.when(isAnswered, keyspaceTimeoutMs, () => {
        claim.groups = 'answered';
        connection.wake();
      });
    }
    return claim.groups !== 'asked';
  }

  /**
   * The time that a command waits is not counted. Returns false when the command never waits.
   */
  #runBlocking(
    connection: Connection,
    command: ServerCommand,
    counts: CommandStatistics,
    args: readonly Buffer[],
  ): boolean {
    if (command.block === undefined) return false;
    const startedAt = this.#nowMicroseconds();
    const outcome = command.block(this.#context, connection.session, args);
    if (outcome === undefined) return false;
    this.#calls.addTime(connection, command, counts, args, startedAt);
    if (isBlocking(outcome)) {
      const pending = new PendingCommand(connection);
      this.#blocked.block(connection, pending, outcome);
      return true;
    }
    this.#calls.countIfFailed(counts, outcome);
    connection.reply(outcome);
    return true;
  }

  #dispatchData(connection: Connection, command: Command, args: Buffer[]): boolean {
    const { mode } = this.#holds.pause;
    if (mode !== 'none' && (mode === 'all' || isPausedAsWrite(command))) {
      const name = mode === 'write' ? this.#scripts.readFormOf(args) : undefined;
      if (name === undefined) return this.#hold(connection, 'pause');
      const readForm = Buffer.from(name);
      return this.#dispatchData(connection, findCommand(readForm)!, [readForm, ...args.slice(1)]);
    }
    const keys = commandKeys(command, args);
    for (const key of keys) {
      if (key.length > limits.keyBytesMax) return this.#refuse(connection, keyTooLong);
    }
    const log = this.#log;
    const route = this.#routeOf(connection, command, keys, args);
    if (route.kind === 'here') {
      const refusal = this.#versionRefusal(connection.session, command, route.slot, args);
      if (refusal !== undefined) return this.#refuse(connection, refusal);
    }
    if (route.kind === 'here' && command.isWrite) {
      const isQueued = connection.session.transaction !== undefined;
      if (!isQueued && concernsAllKeys(command) && this.#room.isHandingOver) {
        return this.#hold(connection, 'election');
      }
      const refusal = this.#room.refusalOf(command, connection.session.database, args);
      if (refusal !== undefined) return this.#refuse(connection, refusal);
    }
    const { transaction } = connection.session;
    // A leader is only needed for EXEC, which will wait for one.
    const isQueueable =
      route.kind === 'here' ||
      route.kind === 'noLeader' ||
      route.kind === 'busy' ||
      (route.kind === 'spread' && keys.length === 0);
    if (transaction !== undefined && isQueueable) {
      this.#statistics.hotKeys.see(selectedDatabase(connection.session), keys);
      return this.#transactions.queueData(connection, transaction, command, args);
    }
    const isSpread = route.kind === 'spread' && transaction === undefined;
    const spread = isSpread ? this.#spreadOf!(command, args) : undefined;
    if (route.kind !== 'here' && spread === undefined) return this.#redirect(connection, route);
    if (spread !== undefined && 'kind' in spread) return this.#refuse(connection, spread);
    // A group that does not own the slot may return an earlier command, and one about all keys
    // would overtake it.
    if (spread !== undefined && keys.length === 0 && connection.hasPending) {
      return this.#hold(connection, 'order');
    }
    for (const { slot } of spread?.parts ?? noParts) {
      const routeOfPart = this.#router.routeOfSlot(slot, !command.isWrite, connection.session);
      if (routeOfPart.kind !== 'here') return this.#redirect(connection, routeOfPart);
    }
    if (log.pendingBytes > limits.pendingBytesMax) {
      return this.#hold(connection, 'overload');
    }
    if (command.isWrite && this.#room.holdsWrites()) return this.#hold(connection, 'backpressure');
    if (connection.pendingCount >= limits.pendingCommandsMax) {
      return this.#hold(connection, 'order');
    }
    if (command.isWrite && connection.hasPendingRead) {
      return this.#hold(connection, 'order');
    }
    if (!command.isWrite && connection.loggedReadCount >= limits.loggedReadsMax) {
      return this.#hold(connection, 'order');
    }
    // SCRIPT LOAD goes to all groups by itself.
    const mayShare = command.isScript === true && command.name !== 'script|load';
    if (mayShare && this.#scripts.share?.(connection, command.name, args) === false) {
      return this.#hold(connection, 'order');
    }
    // An entry has neither the slices of a long read, nor reads that wait.
    const isBehindWrite = connection.hasPending && !connection.hasPendingRead;
    if (isBehindWrite && !command.isWrite && command.begin?.(args) !== undefined) {
      return this.#hold(connection, 'order');
    }
    if (isBehindWrite && command.awaits !== undefined) {
      const awaited = this.#awaitedBy(command, args);
      if (awaited !== undefined && !mayFollowWrites(command, awaited)) {
        return this.#hold(connection, 'order');
      }
    }
    // Reads may follow reads. A read that follows an unfinished write is put into an entry, like
    // the write. A follower, where that can only be a write of a lost leadership, has no entries.
    if (isBehindWrite && !log.isServing) return this.#hold(connection, 'order');
    if (isBehindWrite && route.kind === 'here') {
      const overtakes = log.wouldOvertake?.(connection.session, route.slot, command.isWrite);
      if (overtakes === true) return this.#hold(connection, 'order');
    }
    if (connection.hasPendingRead && route.kind === 'here') {
      const isAdmitted = log.admitsRead?.(connection.session, route.slot, keys);
      if (isAdmitted === false) return this.#hold(connection, 'order');
    }
    const isLogged = command.isWrite || isBehindWrite;
    this.#statistics.hotKeys.see(connection.session.database, keys);
    const isSum = spread !== undefined && spread.parts.length > 1 && command.name === 'dbsize';
    if (isSum) this.#countKeys(connection, command, args);
    else if (spread !== undefined) this.#spread(connection, command, spread, isLogged);
    else {
      const { slot, isSlotOpen } = route as Extract<Route, { kind: 'here' }>;
      const pending = this.#pend(connection, command, slot, args, isLogged);
      if (isSlotOpen === true && pending instanceof PendingRead) pending.isSlotOpen = true;
      this.#timeLater(pending, command);
      if (this.#waits(connection, pending, command, args)) return true;
      this.#timeWait(connection, pending);
      connection.replyLater(pending);
      this.#take(pending, command, args);
    }
    return true;
  }

  /** The members of the group may not all know the command, or the database. */
  #versionRefusal(
    session: Session,
    command: Command,
    slot: number,
    args: readonly Buffer[],
  ): Reply | undefined {
    const { applyVersion = 1 } = command;
    if (applyVersion > 1 && !this.#versions.has(applyVersion, slot)) return unknownCommand(args);
    if (command.runsScripts === true) {
      const refusal = refusalOfScripts(session.scriptPermissions, this.#versions, slot);
      if (refusal !== undefined) return refusal;
    }
    const version = versionOfCommand(command, selectedDatabase(session), args);
    const isKnown = version === applyVersion || this.#versions.has(version, slot);
    return isKnown ? undefined : unknownElsewhereReply;
  }

  #routeOf(
    { session }: Connection,
    command: Command,
    keys: readonly Buffer[],
    args: readonly Buffer[],
  ): Route {
    const isRead = !command.isWrite;
    // At a proxy, the target of MOVE or COPY may be in the group of another database.
    const other = this.#spreadOf === undefined ? undefined : keyInOtherDatabase(command, args);
    if (other !== undefined) {
      let slot: number | undefined = slotOf(other.db, other.name);
      for (const key of keys) {
        if (slot !== undefined)
          slot = this.#router.join(slot, slotOf(selectedDatabase(session), key));
      }
      if (slot !== undefined) return this.#router.routeOfSlot(slot, isRead, session);
    }
    const undivided = undividedSlot(selectedDatabase(session));
    if (undivided !== undefined && (keys.length > 0 || concernsDatabase(command))) {
      return this.#router.routeOfSlot(undivided, isRead, session);
    }
    const isCounted = keys.length === 0 && command.hasCountedKeys;
    // With a wrong number of keys, any group refuses it.
    if (isCounted && !command.flags.includes('no_mandatory_keys')) {
      return this.#router.routeOfSlot(0, isRead, session);
    }
    const route = this.#router.route(keys, isRead, session);
    // A script without keys runs once, wherever that is.
    return isCounted && route.kind === 'spread'
      ? this.#router.routeOfSlot(0, isRead, session)
      : route;
  }

  /** Returns false when the command does not wait, or has wrong arguments. */
  #waits(
    connection: Connection,
    pending: PendingCommand,
    command: Command,
    args: readonly Buffer[],
  ): boolean {
    const awaited = this.#awaitedBy(command, args);
    if (awaited === undefined) return false;
    this.#pops!.start(connection, pending, command, args, awaited);
    return true;
  }

  /** Undefined when it does not wait, or has wrong arguments. */
  #awaitedBy(command: Command, args: readonly Buffer[]): Awaited | undefined {
    const awaited = this.#pops && command.awaits?.(args);
    return awaited === undefined || 'kind' in awaited ? undefined : awaited;
  }

  /** While slots move, the answers of the groups have to fit each other: see `GroupKeyspaces`. */
  #countKeys(connection: Connection, command: Command, args: readonly Buffer[]): void {
    const startedAt = this.#nowMicroseconds();
    const { session } = connection;
    const { keyspace } = this.#context;
    const keyspaces = this.#context.keyspaces!;
    const counts = this.#count(connection, command.name);
    this.#blocked.block(connection, new PendingCommand(connection), {
      isDone: keyspaces.ask(session),
      reply: () =>
        keyspaces.silentCount > 0 ? clusterDownReply : keyspace(selectedDatabase(session)).keys,
      // The links answer for a group that has no leader for too long.
      timeoutMs: 0,
      isBrief: true,
    });
    this.#calls.addTime(connection, command, counts, args, startedAt);
  }

  /** Sends each group its part. Nothing can happen in between, because all groups have room. */
  #spread(
    connection: Connection,
    command: Command,
    { parts, gather }: SpreadCommand,
    isLogged: boolean,
  ): void {
    const whole = this.#pend(connection, command, parts[0]!.slot, noArguments, isLogged);
    this.#timeLater(whole, command);
    this.#timeWait(connection, whole);
    connection.replyLater(whole);
    const gathering = gather(whole);
    for (const { slot, args } of parts) {
      const part = this.#pend(gathering, command, slot, args, isLogged);
      part.command = command;
      if (whole.tracked !== undefined) {
        whole.tracked.names = [...whole.tracked.names, ...part.tracked!.names];
        part.tracked = whole.tracked;
      }
      gathering.add(part);
      this.#take(part, command, args);
    }
  }

  #pend(
    target: ReplyTarget,
    command: Command,
    slot: number,
    args: readonly Buffer[],
    isLogged: boolean,
  ): PendingCommand {
    const { database, tracking } = sessionOf(target.session);
    const pending = isLogged
      ? new PendingCommand(target, database, slot)
      : new PendingRead(target, database, slot, args);
    if (tracking?.keepsNext === true && mayBeKept(command)) {
      pending.tracked = { names: readNamesOf(command, args), isUntold: false };
    }
    if (!isLogged) {
      if (this.#log.cannotPark === true) pending.loggedReads = 1;
      return pending;
    }
    if (command.isWrite) {
      pending.isWrite = true;
      pending.repliesAtCommit = command.replyAtCommit?.(args) === true;
    } else pending.loggedReads = 1;
    return pending;
  }

  /** Copies the command's bytes, once, from where they were parsed to the open entry. */
  #take(pending: PendingCommand, command: Command, args: readonly Buffer[]): void {
    const { scriptPermissions } = sessionOf(pending.connection.session);
    const permissions = command.runsScripts === true ? scriptPermissions : undefined;
    if (pending instanceof PendingRead) {
      pending.permissions = permissions;
      return this.#log.requestRead(pending);
    }
    if (command.applyVersion !== undefined) this.#versions.use(versionOfCommand(command, 0, args));
    const byteLength = commandByteLength(args);
    if (permissions === undefined) {
      return this.#write(this.#log.reserve(byteLength, pending), pending, command, args);
    }
    this.#versions.use(usersApplyVersion);
    this.#permissions.append(byteLength, permissions, pending, (offset) =>
      this.#write(offset, pending, command, args),
    );
  }

  #write(
    offset: number,
    { database }: PendingCommand,
    command: Command,
    args: readonly Buffer[],
  ): void {
    const kind = command.isWrite ? writeKind : readKind;
    encodeCommand(this.#log.batchBuffer, offset, kind, database, args);
    if (command.isLogged) setShortage(this.#log.batchBuffer, offset, this.#room.shortage);
  }

  #redirect(connection: Connection, route: Exclude<Route, { kind: 'here' }>): boolean {
    switch (route.kind) {
      case 'moved':
      case 'elsewhere':
        return this.#refuse(connection, movedReply(route));
      case 'crossSlot':
      case 'spread':
        return this.#refuse(connection, crossSlotReply);
      case 'notMember':
        return this.#refuse(connection, notMemberReply);
      case 'noLeader':
        return this.#hold(connection, 'election');
      case 'busy':
        return this.#hold(connection, 'overload');
    }
  }

  #hold(connection: Connection, reason: HoldReason): false {
    // Waiting for the client's own commands is part of the time of those.
    if (reason !== 'order') connection.heldSince ||= this.#nowMicroseconds();
    this.#holds.hold(connection, reason);
    return false;
  }

  #refuse(connection: Connection, reply: Reply): boolean {
    const { session } = connection;
    if (session.transaction !== undefined) session.transaction.isFlawed = true;
    session.commandCount += 1;
    if (this.#commandName !== undefined) this.#statistics.of(this.#commandName).rejectedCalls += 1;
    this.#commandName = undefined;
    if (isErrorReply(reply)) this.#statistics.countError(reply.text);
    connection.reply(reply);
    return true;
  }

  /** The command is accepted, and its time is counted when it has been executed. */
  #timeLater(pending: PendingCommand, command: Executed): void {
    pending.command = command;
    pending.statistics = this.#count(pending.connection, command.name);
    pending.statistics.passedCalls += 1;
  }

  /** Not for commands such as BLPOP, whose clients want to wait. */
  #timeWait({ heldSince }: Connection, pending: PendingCommand): void {
    const held = heldSince === 0 ? 0 : this.#nowMicroseconds() - heldSince;
    pending.onAnswered = this.#statistics.requestTimes.begin(this.#nowMicroseconds, held);
  }

  #count(connection: Pick<ReplyTarget, 'session'>, name: string): CommandStatistics {
    const session = sessionOf(connection.session);
    session.commandCount += 1;
    session.lastCommand = name;
    this.#statistics.commandsProcessed += 1;
    const counts = this.#statistics.of(name);
    counts.calls += 1;
    return counts;
  }
}

/** The database of the next command. */
function selectedDatabase({ transaction, database }: Session): number {
  return transaction?.database ?? database;
}

/** INFO is often used when something is wrong, so it does not wait until a group finds a leader. */
const keyspaceTimeoutMs = 500;

const noParts: SpreadCommand['parts'] = [];

const commandsWhileListening: ReadonlySet<string> = new Set([
  ...['psubscribe', 'ssubscribe', 'subscribe', 'punsubscribe', 'sunsubscribe', 'unsubscribe'],
  ...['ping', 'quit', 'reset'],
]);

function notWhileListening(commandName: string): Reply {
  return errorReply(
    `ERR Can't execute '${commandName}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / ` +
      'RESET are allowed in this context',
  );
}

const webPageSentence =
  'it speaks HTTP: a web page may be trying to send commands by way of a browser on this machine';

/**
 * A browser sends what a web page tells it to any port, and commands may be in the body of such a
 * request, after these words. As in Redis, the connection ends there.
 */
function isOfHttp(name: Buffer): boolean {
  return (
    (name.length === 4 || name.length === 5) && /^(?:post|host:)$/i.test(name.toString('latin1'))
  );
}

/** Includes the subcommand of a container, as Redis counts and shows it. */
function fullName(command: ServerCommand, args: readonly Buffer[]): string {
  const { name, subcommands } = command;
  if (subcommands === undefined || args.length < 2) return name;
  const subcommand = lowerCase(args[1]!);
  return Object.hasOwn(subcommands, subcommand) ? `${name}|${subcommand}` : name;
}

/** By its full name. */
function isAdministrative(name: string): boolean {
  const [first, subcommand] = name.split('|') as [string, string?];
  const command = findServerCommand(Buffer.from(first));
  const row = subcommand === undefined ? command : command?.subcommands?.[subcommand];
  return row?.flags?.includes('admin') === true;
}

/** Whether a property of a command, or of some subcommands of a container, holds here. */
function isMeant(property: true | readonly string[] | undefined, args: readonly Buffer[]): boolean {
  if (property === undefined || property === true) return property === true;
  return args[1] !== undefined && property.includes(lowerCase(args[1]));
}

function isBlocking(outcome: Blocking | Reply): outcome is Blocking {
  return typeof outcome === 'object' && outcome !== null && 'timeoutMs' in outcome;
}
