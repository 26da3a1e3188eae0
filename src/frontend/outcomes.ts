// How a step of the dispatcher ends a command's checks: it refuses, holds or accepts the command.
// A boolean result is that of `Dispatcher.dispatch`.

import { encodedLength, isErrorReply, type Reply } from '../../resp/internal.js';
import type { Route } from '../cluster/index.js';
import { crossSlotReply, movedReply, type PendingCommand } from '../link/index.js';
import type { CommandStatistics, Executed, Statistics } from '../statistics/index.js';
import { notMemberReply } from './client-errors.js';
import type { ClientPause } from './client-pause.js';
import type { Connection, HoldReason } from './connection/connection.js';

export interface Holds {
  readonly pause: ClientPause;
  hold(connection: Connection, reason: HoldReason): void;
}

export class Outcomes {
  /** The command that is being checked; undefined when it is unknown or was refused. */
  commandName: string | undefined;
  readonly #holds: Holds;
  readonly #statistics: Statistics;
  readonly #nowMicroseconds: () => number;

  constructor(holds: Holds, statistics: Statistics, nowMicroseconds: () => number) {
    this.#holds = holds;
    this.#statistics = statistics;
    this.#nowMicroseconds = nowMicroseconds;
  }

  redirect(connection: Connection, route: Exclude<Route, { kind: 'here' }>): boolean {
    switch (route.kind) {
      case 'moved':
      case 'elsewhere':
        return this.refuse(connection, movedReply(route));
      case 'crossSlot':
      case 'spread':
        return this.refuse(connection, crossSlotReply);
      case 'notMember':
        return this.refuse(connection, notMemberReply);
      case 'noLeader':
        return this.hold(connection, 'election');
      case 'busy':
        return this.hold(connection, 'overload');
    }
  }

  hold(connection: Connection, reason: HoldReason): false {
    // Waiting for the client's own commands is part of the time of those.
    if (reason !== 'order') connection.heldSince ||= this.#nowMicroseconds();
    this.#holds.hold(connection, reason);
    return false;
  }

  refuse(connection: Connection, reply: Reply): boolean {
    const { session } = connection;
    if (session.transaction !== undefined) session.transaction.isFlawed = true;
    if (this.commandName !== undefined) this.#statistics.of(this.commandName).rejectedCalls += 1;
    this.commandName = undefined;
    if (isErrorReply(reply)) this.#statistics.countError(reply.text);
    connection.reply(reply);
    return true;
  }

  /** The command is accepted, and its time is counted when it has been executed. */
  timeLater(connection: Connection, pending: PendingCommand, command: Executed): void {
    pending.command = command;
    pending.statistics = this.count(connection, command.name);
    pending.statistics.passedCalls += 1;
  }

  /** Not for commands such as BLPOP, whose clients want to wait. */
  timeWait({ heldSince }: Connection, pending: PendingCommand): void {
    const held = heldSince === 0 ? 0 : this.#nowMicroseconds() - heldSince;
    pending.onAnswered = this.#statistics.requestTimes.begin(this.#nowMicroseconds, held);
  }

  /** Notes the keys of an accepted command. `pending` is undefined if the command is queued. */
  countKeys(
    { session }: Connection,
    { name }: Executed,
    keys: readonly Buffer[],
    args: readonly Buffer[],
    pending?: PendingCommand,
  ): void {
    const { hotKeys, keyProfile } = this.#statistics;
    hotKeys.see(session.selectedDatabase, keys);
    if (keys.length === 0 || !keyProfile?.isActive()) return;
    const addBytes = keyProfile.add(name, session.selectedDatabase, keys);
    addBytes(encodedLength(args));
    if (pending === undefined) return;
    const { onAnswered } = pending;
    pending.onAnswered = () => {
      onAnswered?.();
      addBytes(encodedLength(pending.reply));
    };
  }

  count({ session }: Connection, name: string, calls = 1): CommandStatistics {
    session.commandCount += calls;
    session.lastCommand = name;
    this.#statistics.commandsProcessed += calls;
    const counts = this.#statistics.of(name);
    counts.calls += calls;
    return counts;
  }
}
