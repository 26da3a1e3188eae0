// The checks that every command of every client passes, in order.
//
// The order matters: it decides which error a client gets. Each step either answers the command,
// holds it until something changes, or passes it on.
//
//   1. Is the command known, with the right arity?
//   2. Is the client authenticated and permitted, and not in subscriber mode?
//   3. Is CLIENT PAUSE in effect?
//      A server command is then queued in MULTI, or runs (`server-command-steps.ts`).
//   4. Are the keys short enough, and where do they belong (`routing-policy.ts`)?
//   5. Does the group know the command, and have the memory and disk space for it?
//      Inside MULTI the command is then queued (`transactions.ts`).
//   6. Can the group take it now?
//   7. Must it wait for earlier commands of its client, or for an index (`paced-writes.ts`)?
//   8. It is sent: to `base-port/group-links.ts`, or at a replica port to `src/group/admission.ts`.
//
// Every write passes all steps. Simple reads of idle clients can share a confirmation instead
// (`read-batcher.ts`), if the functions of steps 2, 3, 5 and 6 have no objection.
//
// Writes become part of the open entry. Reads are confirmed, by a majority or at a follower by the
// leader, and then answered from the state. On one connection, a read that follows an unfinished
// write is put into an entry as well, and a write that follows an unfinished read waits for it:
// commands of a connection take effect in order.

import { type ErrorReply, type Reply, wrongArity } from '../../resp/internal.js';
import {
  type Awaited,
  arityFits,
  type Command,
  commandKeys,
  containerRefusal,
  findCommand,
  findSubcommand,
  isOfImporter,
  keyTooLong,
  parseSlotCursor,
} from '../../sqlite-sm/internal.js';
import type { Route } from '../cluster/index.js';
import {
  concernsAllKeys,
  isOfKeyspace,
  noArguments,
  PendingCommand,
  PendingRead,
  type ReplyTarget,
} from '../link/index.js';
import { limits } from '../options/index.js';
import { checkedRow } from './access.js';
import { AccessChecks } from './access-checks.js';
import { crossGroupSlot } from './base-port/cross-group/cross-group-commands.js';
import type { BatchedReads } from './batched-reads.js';
import { mayFollowWrites, startBlocking } from './blocked/blocked-pops.js';
import type { BlockedPopsOptions } from './blocked/key-queue.js';
import { auditBulkCommand, auditBulkScript, isBulkCommand } from './bulk-audit.js';
import {
  limitedImporter,
  notAuthenticated,
  notWhileListening,
  unknownCommand,
} from './client-errors.js';
import { isListening } from './commands/connection.js';
import { findServerCommand } from './commands/index.js';
import { refusalOf } from './commands/refused.js';
import { lowerCase, type ServerCommand } from './commands/table.js';
import { mayBeKept, readNamesOf } from './connection/client-tracking.js';
import type { Connection } from './connection/connection.js';
import { Session, sessionOf } from './connection/session.js';
import { type Unfinished, unfinished } from './connection/steps.js';
import { isQueuedInMulti } from './connection/transaction.js';
import type { DispatcherOptions, DispatchParts } from './dispatch-parts.js';
import { isFeedCommand } from './feeds/feed-command.js';
import { Outcomes } from './outcomes.js';
import { PacedWrites } from './paced-writes.js';
import { PausedScripts } from './paused-scripts.js';
import { ReadBatcher } from './read-batcher.js';
import {
  type RoutingPolicy,
  routeOfCommand,
  type SpreadCommand,
  versionRefusal,
} from './routing-policy.js';
import { SearchSteps } from './search-steps.js';
import { fullName, isAdministrative, ServerCommandSteps } from './server-command-steps.js';
import { Monitors } from './subscriptions/monitors.js';
import { Transactions } from './transactions.js';

export class Dispatcher {
  readonly #parts: DispatchParts;
  readonly #policy: RoutingPolicy;
  readonly #outcomes: Outcomes;
  readonly #pops: BlockedPopsOptions | undefined;
  readonly #serverCommands: ServerCommandSteps;
  readonly #searches: SearchSteps;
  readonly #transactions: Transactions;
  readonly #monitors: Monitors;
  readonly #pausedScripts: PausedScripts;
  readonly #paced: PacedWrites;
  /** By database. */
  readonly #reads: (ReadBatcher | undefined)[] = [];

  constructor(options: DispatcherOptions) {
    const { policy, scripts, keys, holds, blocked, timers } = options;
    const outcomes = new Outcomes(holds, options.statistics, options.nowMicroseconds);
    const access = new AccessChecks({ ...options, commandName: () => outcomes.commandName });
    const isPaused = (): boolean => holds.pause.mode !== 'none';
    this.#parts = { ...options, outcomes, access };
    this.#policy = policy;
    this.#outcomes = outcomes;
    this.#pops = keys && { ...policy, keys, blocked, isPaused, timers };
    this.#serverCommands = new ServerCommandSteps(this.#parts);
    this.#pausedScripts = new PausedScripts(this.#parts);
    this.#paced = new PacedWrites(this.#parts);
    const showScriptCall = (database: number, args: readonly Buffer[]): void => {
      // Followers apply what another replica has taken.
      if (policy.replica?.isServing !== false) this.#monitors.show(database, 'lua', args);
    };
    this.#monitors = new Monitors(options.nowMs, options.context.subscriptions.flushes, () => {
      scripts.onScriptCall = this.#monitors.isWatched ? showScriptCall : undefined;
    });
    this.#searches = new SearchSteps(this.#parts);
    this.#transactions = new Transactions(this.#parts, this.#monitors, this.#searches);
    scripts.onBulkCalls = (caller, calls) => {
      if (caller instanceof Session) auditBulkScript(options.context, caller, calls);
    };
    scripts.onRefusals = (caller, refusals) => {
      if (caller instanceof Session) access.logRefusals(caller, refusals);
    };
  }

  /** Runs a server command of a transaction when EXEC is answered, or continues it. */
  runQueued(connection: Connection, args: readonly Buffer[]): Reply | Unfinished {
    return this.#serverCommands.runQueued(connection, args);
  }

  /** False when the command has to be dispatched again later (see `Holds`). */
  dispatch(connection: Connection, args: Buffer[]): boolean {
    // One look at the clock serves all commands that have arrived together.
    if (connection.hasNewInput) connection.session.lastCommandAtMs = this.#parts.nowMs();
    connection.hasNewInput = false;
    const isTaken = this.#dispatch(connection, args);
    if (connection.session.tracking?.isCachingGiven === true && isTaken) {
      this.#forgetCaching(connection.session, args);
    }
    if (this.#monitors.isWatched && isTaken) this.#showMonitors(connection, args);
    return isTaken;
  }

  /** Reads can skip `dispatch` if nothing but their number and their keys is of interest. */
  batchReads(connection: Connection, bytes: Buffer, length: number): BatchedReads | undefined {
    if (this.#monitors.isWatched || this.#parts.statistics.keyProfile?.isActive()) return undefined;
    const { database } = connection.session;
    this.#reads[database] ??= new ReadBatcher(this.#parts, database);
    return this.#reads[database].add(connection, bytes, length);
  }

  forget(closed: Connection): void {
    for (const batcher of this.#reads) batcher?.forget(closed);
  }

  /** CLIENT CACHING is about one command, or about a whole transaction. */
  #forgetCaching({ tracking, transaction }: Session, args: readonly Buffer[]): void {
    if (transaction === undefined && lowerCase(args[0]!) !== 'client') {
      tracking!.isCachingGiven = false;
    }
  }

  #showMonitors({ session }: Connection, args: readonly Buffer[]): void {
    const name = this.#outcomes.commandName;
    if (name === undefined || isAdministrative(name)) return;
    this.#monitors.show(session.database, session.address, args);
  }

  #dispatch(connection: Connection, args: Buffer[]): boolean {
    if (connection.hasOpenTransaction || connection.barrier?.isSettled === false) {
      return this.#outcomes.hold(connection, 'order');
    }
    const name = args[0]!;
    const command = findCommand(name);
    if (command === undefined || command.isOfServerCommand) {
      const serverCommand = findServerCommand(name);
      if (serverCommand === undefined) {
        if (isOfHttp(name)) {
          connection.breakOff(webPageSentence);
          return true;
        }
        this.#outcomes.commandName = undefined;
        return this.#outcomes.refuse(connection, this.#refusal(connection, args));
      }
      this.#outcomes.commandName = fullName(serverCommand, args);
      return this.#runServerCommand(connection, serverCommand, args);
    }
    this.#outcomes.commandName = command.name;
    if (!arityFits(command, args.length)) {
      return this.#outcomes.refuse(connection, wrongArity(command.name));
    }
    // Checked here and not when it runs, because inside MULTI it must not be queued.
    const refusal = command.subcommands === undefined ? undefined : containerRefusal(command, args);
    if (refusal !== undefined) return this.#outcomes.refuse(connection, refusal);
    if (!connection.session.isAuthenticated)
      return this.#outcomes.refuse(connection, notAuthenticated);
    if (connection.session.permissions !== undefined) {
      const forbidden = this.#parts.access.check(connection, command, args);
      if (forbidden === unfinished) return this.#outcomes.hold(connection, 'order');
      if (forbidden !== undefined) return this.#outcomes.refuse(connection, forbidden);
    }
    if (isListening(connection.session)) {
      const { name: fullName } = findSubcommand(command, args) ?? command;
      return this.#outcomes.refuse(connection, notWhileListening(fullName));
    }
    if (command.subcommands !== undefined && connection.session.transaction === undefined) {
      const constant = findSubcommand(command, args)!.constantReply;
      if (constant !== undefined) {
        this.#outcomes.count(connection, command.name);
        connection.reply(constant);
        return true;
      }
    }
    return this.#dispatchData(connection, command, args);
  }

  #refusal({ session }: Connection, args: readonly Buffer[]): Reply {
    const known = refusalOf(args[0]!);
    if (known === undefined) return unknownCommand(args);
    return session.isAuthenticated ? known : notAuthenticated;
  }

  #runServerCommand(connection: Connection, command: ServerCommand, args: Buffer[]): boolean {
    const { session } = connection;
    if (!arityFits(command, args.length)) {
      return this.#refuseServerCommand(connection, command, wrongArity(command.name));
    }
    const needsUser =
      !command.flags.includes('no_auth') &&
      command.needsNoUser?.(this.#parts.context, args) !== true;
    if (!session.isAuthenticated && needsUser) {
      return this.#refuseServerCommand(connection, command, notAuthenticated);
    }
    const data = command.findData?.(args, this.#parts.context, session);
    // From here on the row is found by its own name: `memory|usage` for MEMORY USAGE.
    if (data !== undefined) {
      this.#outcomes.commandName = data.name;
      // Before the keys are looked at: they may be missing.
      if (!arityFits(data, args.length))
        return this.#outcomes.refuse(connection, wrongArity(data.name));
    }
    if (session.permissions !== undefined && needsUser) {
      const forbidden = this.#parts.access.check(connection, data ?? checkedRow(command), args);
      if (forbidden === unfinished) return this.#outcomes.hold(connection, 'order');
      if (forbidden === undefined && data?.isWrite && isOfImporter(data)) {
        return this.#outcomes.refuse(connection, limitedImporter);
      }
      if (forbidden !== undefined) return this.#refuseServerCommand(connection, command, forbidden);
    }
    if (isListening(session) && !commandsWhileListening.has(command.name)) {
      return this.#outcomes.refuse(connection, notWhileListening(this.#outcomes.commandName!));
    }
    if (this.#parts.holds.pause.affects(command)) return this.#outcomes.hold(connection, 'pause');
    if (data !== undefined) {
      const given = command.dataArguments?.(session, args) ?? args;
      if ('kind' in given) return this.#outcomes.refuse(connection, given);
      return this.#dispatchData(connection, data, given.with(0, Buffer.from(data.name)));
    }
    if (session.transaction !== undefined && isQueuedInMulti(command.name)) {
      return this.#transactions.queueServer(connection, session.transaction, command, args);
    }
    if (command.name === 'exec') return this.#transactions.exec(connection, command, args);
    if (command.name === 'watch') return this.#transactions.watch(connection, command, args);
    if (command.search !== undefined || isFeedCommand(command.name, args))
      return this.#searches.run(connection, command, args);
    if (command.name === 'monitor') this.#monitors.add(connection);
    return this.#serverCommands.run(connection, command, args);
  }

  #refuseServerCommand(
    connection: Connection,
    { name }: ServerCommand,
    error: ErrorReply,
  ): boolean {
    if (name === 'exec') return this.#transactions.abort(connection, error);
    return this.#outcomes.refuse(connection, error);
  }

  #dispatchData(connection: Connection, command: Command, args: Buffer[]): boolean {
    const { session } = connection;
    const { log, replica } = this.#policy;
    const outcomes = this.#outcomes;
    const { pause } = this.#parts.holds;
    if (pause.affects(command)) {
      if (pause.mode === 'all') return outcomes.hold(connection, 'pause');
      return this.#runAsRead(connection, command, args);
    }
    const keys = commandKeys(command, args);
    for (const key of keys) {
      // Some libraries pass data to a script as its keys. The script is refused if it uses one.
      const isRefused = key.length > limits.keyBytesMax && command.runsScripts !== true;
      if (isRefused) return outcomes.refuse(connection, keyTooLong);
    }
    if (command.name === 'scan' && (replica !== undefined || session.transaction !== undefined)) {
      // These scans are in id order, where a cursor in slot order would mean the end.
      if (parseSlotCursor(args[1]!) !== undefined) args[1] = Buffer.from('0');
    }
    const route = routeOfCommand(this.#policy, session, command, keys, args);
    if (route.kind === 'here') {
      if (replica?.postponesCheckOf(command)) return outcomes.hold(connection, 'overload');
      const refusal =
        versionRefusal(log, session, command, route.slot, args) ??
        replica?.refusalOf(command, session.database, args);
      if (refusal !== undefined) return outcomes.refuse(connection, refusal);
    }
    if (session.transaction !== undefined) {
      if (route.kind !== 'here' && !mayQueue(route, keys))
        return outcomes.redirect(connection, route);
      if (this.#paced.mustWait(connection, command, keys))
        return outcomes.hold(connection, 'backpressure');
      outcomes.countKeys(connection, command, keys, args);
      return this.#transactions.queueData(connection, session.transaction, command, args);
    }
    if (keys.length === 0 && this.#policy.groups !== undefined && keyspaceReads.has(command.name)) {
      return this.#readKeyspace(connection, command, route, args);
    }
    if (route.kind === 'spread') return this.#dispatchParts(connection, command, keys, args);
    if (route.kind !== 'here') return outcomes.redirect(connection, route);
    const delay = replica?.delayOf(command.isWrite, concernsAllKeys(command));
    if (delay !== undefined) return outcomes.hold(connection, delay);
    if (
      this.#awaitsEarlier(connection, command, args) ||
      this.#wouldOvertake(connection, command, route.slot, keys)
    ) {
      return outcomes.hold(connection, 'order');
    }
    if (this.#paced.mustWait(connection, command, keys))
      return outcomes.hold(connection, 'backpressure');
    this.#accept(connection, command, route, args, keys);
    return true;
  }

  /** At a base port these reads may need several requests, so they are never logged. */
  #readKeyspace(connection: Connection, command: Command, route: Route, args: Buffer[]): boolean {
    const outcomes = this.#outcomes;
    if (route.kind !== 'here' && route.kind !== 'spread')
      return outcomes.redirect(connection, route);
    const isBehind = route.kind === 'spread' ? connection.hasPending : isBehindWrite(connection);
    if (isBehind || this.#awaitsEarlier(connection, command, args)) {
      return outcomes.hold(connection, 'order');
    }
    const slot = route.kind === 'here' ? route.slot : 0;
    const pending = this.#pend(connection, command, slot, args, false) as PendingRead;
    outcomes.timeLater(connection, pending, command);
    outcomes.timeWait(connection, pending);
    connection.replyLater(pending);
    this.#policy.groups!.readKeyspace(pending, command);
    return true;
  }

  /** While writes are paused, a script that declares no writes may still run. */
  #runAsRead(connection: Connection, command: Command, args: readonly Buffer[]): boolean {
    const name = this.#pausedScripts.readFormOrHold(connection, command, args);
    if (name === undefined) return false;
    const readForm = Buffer.from(name);
    return this.#dispatchData(connection, findCommand(readForm)!, [readForm, ...args.slice(1)]);
  }

  /** Whether the command has to wait until earlier ones of its client are answered. */
  #awaitsEarlier(connection: Connection, command: Command, args: readonly Buffer[]): boolean {
    if (connection.pendingCount >= limits.pendingCommandsMax) return true;
    if (command.isWrite && connection.hasPendingRead) return true;
    if (!command.isWrite && connection.loggedReadCount >= limits.loggedReadsMax) return true;
    // SCRIPT LOAD goes to all groups by itself.
    const mayShare = command.isScript === true && command.name !== 'script|load';
    if (mayShare && this.#parts.scripts.share?.(connection, command.name, args) === false)
      return true;
    if (!isBehindWrite(connection)) return false;
    // It would go into the log, where a read can neither run in slices nor wait.
    if (!command.isWrite && command.begin?.(args) !== undefined) return true;
    const awaited = this.#awaitedBy(command, args);
    if (awaited !== undefined && !mayFollowWrites(command, awaited)) return true;
    // A follower cannot append. The write is from a leadership that it has lost.
    return this.#policy.replica?.isServing === false;
  }

  /** Commands over several groups use another link than those of one group. */
  #wouldOvertake(
    connection: Connection,
    { isWrite }: Command,
    slot: number,
    keys: readonly Buffer[],
  ): boolean {
    const { groups } = this.#policy;
    if (groups === undefined) return false;
    if (isBehindWrite(connection)) return groups.wouldOvertake(connection.session, slot, isWrite);
    return connection.hasPendingRead && !groups.admitsRead(connection.session, slot, keys);
  }

  #accept(
    connection: Connection,
    command: Command,
    { slot, isSlotOpen }: Extract<Route, { kind: 'here' }>,
    args: readonly Buffer[],
    keys: readonly Buffer[],
  ): void {
    const isLogged = command.isWrite || isBehindWrite(connection);
    const pending = this.#pend(connection, command, slot, args, isLogged);
    if (isSlotOpen === true && pending instanceof PendingRead) pending.isSlotOpen = true;
    this.#outcomes.timeLater(connection, pending, command);
    const awaited = this.#awaitedBy(command, args);
    if (awaited === undefined) this.#outcomes.timeWait(connection, pending);
    this.#outcomes.countKeys(connection, command, keys, args, pending);
    if (awaited !== undefined)
      return startBlocking(this.#pops!, connection, pending, command, args, awaited);
    if (keys.length === 0 && isBulkCommand(command.name)) {
      auditBulkCommand(this.#parts.context, connection.session, pending, args);
      if (slot === crossGroupSlot) connection.barrier = pending;
    }
    connection.replyLater(pending);
    this.#send(connection.session, pending, command, args);
  }

  /** `log` is `GroupLinks` at a base port, and `Admission` at a replica port. */
  #send(
    session: Session,
    pending: PendingCommand,
    command: Command,
    args: readonly Buffer[],
  ): void {
    const { log } = this.#policy;
    const permissions = command.runsScripts === true ? session.scriptPermissions : undefined;
    if (!(pending instanceof PendingRead))
      return log.appendCommand(pending, command, args, permissions);
    pending.permissions = permissions;
    log.requestRead(pending);
  }

  /** The last steps for a command of which each group executes a part. */
  #dispatchParts(
    connection: Connection,
    command: Command,
    keys: readonly Buffer[],
    args: readonly Buffer[],
  ): boolean {
    const { router, groups } = this.#policy;
    const outcomes = this.#outcomes;
    const spread = groups!.spreadOf(command, args);
    if ('kind' in spread) return outcomes.refuse(connection, spread);
    // A group that does not own the slot may return an earlier command, and one about all keys
    // would overtake it.
    if (keys.length === 0 && connection.hasPending) return outcomes.hold(connection, 'order');
    for (const { slot } of spread.parts) {
      const route = router.routeOfSlot(slot, !command.isWrite, connection.session);
      if (route.kind !== 'here') return outcomes.redirect(connection, route);
    }
    if (this.#awaitsEarlier(connection, command, args)) return outcomes.hold(connection, 'order');
    this.#spread(connection, command, spread, keys, args);
    return true;
  }

  /** Undefined when it does not wait, or has wrong arguments. */
  #awaitedBy(command: Command, args: readonly Buffer[]): Awaited | undefined {
    const awaited = this.#pops && command.awaits?.(args);
    return awaited === undefined || 'kind' in awaited ? undefined : awaited;
  }

  /** Sends each group its part. Nothing can happen in between, because all groups have capacity. */
  #spread(
    connection: Connection,
    command: Command,
    { parts, gather }: SpreadCommand,
    keys: readonly Buffer[],
    wholeArgs: readonly Buffer[],
  ): void {
    const isLogged = command.isWrite || isBehindWrite(connection);
    const whole = this.#pend(connection, command, parts[0]!.slot, noArguments, isLogged);
    this.#outcomes.timeLater(connection, whole, command);
    this.#outcomes.timeWait(connection, whole);
    this.#outcomes.countKeys(connection, command, keys, wholeArgs, whole);
    if (isBulkCommand(command.name)) {
      auditBulkCommand(this.#parts.context, connection.session, whole, parts[0]!.args);
    }
    connection.replyLater(whole);
    if (command.isWrite && isOfKeyspace(command)) connection.barrier = whole;
    const gathering = gather(whole);
    for (const { slot, args } of parts) {
      const part = this.#pend(gathering, command, slot, args, isLogged);
      part.command = command;
      if (whole.tracked !== undefined) {
        whole.tracked.names = [...whole.tracked.names, ...part.tracked!.names];
        part.tracked = whole.tracked;
      }
      gathering.add(part);
      this.#send(connection.session, part, command, args);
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
      // A link delivers replies even if the client reads none, so their number is limited.
      if (this.#policy.groups !== undefined) pending.loggedReads = 1;
      return pending;
    }
    if (command.isWrite) {
      pending.isWrite = true;
      pending.repliesAtCommit = command.replyAtCommit?.(args) === true;
    } else pending.loggedReads = 1;
    return pending;
  }
}

function isBehindWrite(connection: Connection): boolean {
  return connection.hasPending && !connection.hasPendingRead;
}

/** A leader is needed only for EXEC, which will wait for one. */
function mayQueue({ kind }: Route, keys: readonly Buffer[]): boolean {
  return kind === 'noLeader' || kind === 'busy' || (kind === 'spread' && keys.length === 0);
}

const keyspaceReads: ReadonlySet<string> = new Set(['dbsize', 'keys', 'randomkey', 'scan']);

const commandsWhileListening: ReadonlySet<string> = new Set([
  'psubscribe',
  'ssubscribe',
  'subscribe',
  'punsubscribe',
  'sunsubscribe',
  'unsubscribe',
  'ping',
  'quit',
  'reset',
]);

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
