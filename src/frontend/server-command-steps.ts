// The dispatcher's last steps for a server command: it waits for earlier commands or for group
// statistics if it needs them, and then runs at this port.

import type { Reply } from '../../resp/internal.js';
import { noArguments, PendingCommand, PendingRead } from '../link/index.js';
import type { CommandStatistics } from '../statistics/index.js';
import { checkedRow } from './access.js';
import { findServerCommand } from './commands/index.js';
import { type Blocking, lowerCase, type ServerCommand } from './commands/table.js';
import type { Connection } from './connection/connection.js';
import { SharedStateLocks } from './connection/exec-reply.js';
import { type Unfinished, unfinished } from './connection/steps.js';
import type { DispatchParts } from './dispatch-parts.js';
import type { Outcomes } from './outcomes.js';
import { lacksOwnWrites } from './routing-policy.js';
import { ServerCalls } from './server-calls.js';

/** INFO is often used when something is wrong, so it does not wait until a group finds a leader. */
const keyspaceTimeoutMs = 500;

export class ServerCommandSteps {
  readonly #parts: DispatchParts;
  readonly #outcomes: Outcomes;
  readonly #calls: ServerCalls;
  readonly #locks = new SharedStateLocks();

  constructor(parts: DispatchParts) {
    this.#parts = parts;
    this.#outcomes = parts.outcomes;
    this.#calls = new ServerCalls(parts);
  }

  /** Returns false when the command is held. */
  run(connection: Connection, command: ServerCommand, args: Buffer[]): boolean {
    const { session } = connection;
    // The reply must show a state with all writes that this client knows to be done.
    if (command.showsState === true && lacksOwnWrites(this.#parts.policy, session)) {
      return this.#outcomes.hold(connection, 'apply');
    }
    const keyspaces = isMeant(command.asksGroups, args) ? this.#parts.context.keyspaces : undefined;
    // The command changes the protocol or ends the connection, so earlier replies must be sent
    // first. Or it shows what other groups know, which are asked after the earlier commands.
    if ((command.isBarrier || keyspaces !== undefined) && connection.hasPending) {
      return this.#outcomes.hold(connection, 'order');
    }
    const hasPendingWrite = connection.hasPending && !connection.hasPendingRead;
    const followsWrites = isMeant(command.followsWrites, args);
    if (followsWrites && hasPendingWrite) return this.#outcomes.hold(connection, 'order');
    if (this.#locks.blocks(command.name)) {
      connection.giveWay();
      return this.#outcomes.hold(connection, 'order');
    }
    const counts = this.#calls.isPaused(args)
      ? this.#parts.statistics.of(this.#outcomes.commandName!)
      : this.#outcomes.count(connection, this.#outcomes.commandName!);
    if (
      followsWrites &&
      command.runEverywhere !== undefined &&
      this.#parts.policy.groups !== undefined
    ) {
      return this.#runEverywhere(connection, command, counts, args);
    }
    if (this.#runBlocking(connection, command, counts, args)) return true;
    const isAnswered = keyspaces?.ask(session);
    if (isAnswered?.() === false) {
      this.#parts.blocked.block(connection, new PendingCommand(connection), {
        isDone: isAnswered,
        reply: () => this.#calls.runWhole(connection, command, counts, args),
        timeoutMs: keyspaceTimeoutMs,
        isBrief: true,
      });
      return true;
    }
    const reply = this.#calls.run(connection, command, counts, args);
    if (reply === unfinished) return this.#outcomes.hold(connection, 'order');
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
    const startedAt = this.#parts.nowMicroseconds();
    command.runEverywhere!(this.#parts.context, connection.session, args, (reply) => {
      this.#calls.countIfFailed(counts, reply);
      connection.settle(pending, reply);
      this.#parts.context.subscriptions.flushes.add(connection);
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
      const verdict = this.#parts.access.check(connection, checkedRow(command), args);
      if (verdict !== undefined) return verdict;
    }
    if (isMeant(command.asksGroups, args) && !this.#hasAskedGroups(connection)) return unfinished;
    const counts = this.#parts.statistics.of(name);
    if (isNew) counts.calls += 1;
    return this.#calls.run(connection, command, counts, args);
  }

  /** A proxy asks the groups once for each transaction, and wakes it when they have answered. */
  #hasAskedGroups(connection: Connection): boolean {
    const claim = connection.claim!;
    const { keyspaces } = this.#parts.context;
    if (keyspaces !== undefined && claim.groups === undefined) {
      const isAnswered = keyspaces.ask(connection.session);
      claim.groups = isAnswered() ? 'answered' : 'asked';
      if (claim.groups === 'answered') return true;
      this.#parts.blocked.when(isAnswered, keyspaceTimeoutMs, () => {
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
    const startedAt = this.#parts.nowMicroseconds();
    const outcome = command.block(this.#parts.context, connection.session, args);
    if (outcome === undefined) return false;
    this.#calls.addTime(connection, command, counts, args, startedAt);
    if (isBlocking(outcome)) {
      const pending = new PendingCommand(connection);
      this.#parts.blocked.block(connection, pending, outcome);
      return true;
    }
    this.#calls.countIfFailed(counts, outcome);
    connection.reply(outcome);
    return true;
  }
}

/** Includes the subcommand of a container, as Redis counts and shows it. */
export function fullName(command: ServerCommand, args: readonly Buffer[]): string {
  const { name, subcommands } = command;
  if (subcommands === undefined || args.length < 2) return name;
  const subcommand = lowerCase(args[1]!);
  return Object.hasOwn(subcommands, subcommand) ? `${name}|${subcommand}` : name;
}

/** By its full name. */
export function isAdministrative(name: string): boolean {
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
