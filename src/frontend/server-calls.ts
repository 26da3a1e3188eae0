// Runs server commands on the event loop, and charges their time to their connection, which gives
// way to other clients when it has used up its turn.

import { errorReply, isErrorReply, packedReplyLength, type Reply } from '../../resp/internal.js';
import type { Work } from '../../sqlite-sm/internal.js';
import { limits } from '../options/index.js';
import type { CommandStatistics, Executed } from '../statistics/index.js';
import { errorCodeOf } from './commands/search.js';
import type { ServerCommand } from './commands/table.js';
import type { Connection } from './connection/connection.js';
import { advance, type Unfinished, unfinished } from './connection/steps.js';
import type { DispatcherOptions } from './dispatch-parts.js';
import { shownArguments } from './redaction.js';

type ServerCallsOptions = Pick<
  DispatcherOptions,
  'context' | 'statistics' | 'times' | 'nowMicroseconds'
>;

/** Replies are encoded later, at about this speed if they have many short elements. */
const replyBytesPerMicrosecond = 200;
const chargedReplyBytesMin = 4096;

const replyTooLong = errorReply(
  `ERR the reply is longer than the limit of ${limits.outputBytesMax} bytes`,
);

interface Paused {
  readonly steps: Work<Reply>;
  readonly microseconds: number;
}

export class ServerCalls {
  readonly #options: ServerCallsOptions;
  /** By the arguments of the command. */
  readonly #paused = new WeakMap<readonly Buffer[], Paused>();

  constructor(options: ServerCallsOptions) {
    this.#options = options;
  }

  /** The command has begun, and `run` continues it. */
  isPaused(args: readonly Buffer[]): boolean {
    return this.#paused.has(args);
  }

  /** As `runWhole`, but a command with `steps` may pause. */
  run(
    connection: Connection,
    command: ServerCommand,
    counts: CommandStatistics,
    args: readonly Buffer[],
  ): Reply | Unfinished {
    const { context, nowMicroseconds } = this.#options;
    const paused = command.steps && this.#paused.get(args);
    const steps = paused?.steps ?? command.steps?.(context, connection.session, args);
    if (steps === undefined) return this.runWhole(connection, command, counts, args);
    const startedAt = nowMicroseconds();
    const reply = advance(steps, connection, nowMicroseconds);
    const microseconds = (paused?.microseconds ?? 0) + nowMicroseconds() - startedAt;
    if (reply !== unfinished) {
      this.#paused.delete(args);
      return this.#conclude(connection, command, counts, args, reply, microseconds);
    }
    this.#paused.set(args, { steps, microseconds });
    return unfinished;
  }

  runWhole(
    connection: Connection,
    command: ServerCommand,
    counts: CommandStatistics,
    args: readonly Buffer[],
  ): Reply {
    const { context, nowMicroseconds, statistics } = this.#options;
    const { resetCount } = statistics;
    const startedAt = nowMicroseconds();
    const reply = command.run(context, connection.session, args);
    const microseconds = nowMicroseconds() - startedAt;
    connection.spend(microseconds);
    const kept = statistics.resetCount === resetCount ? counts : this.#countReset();
    return this.#conclude(connection, command, kept, args, reply, microseconds);
  }

  /** As in Redis, CONFIG RESETSTAT is the first command of the new statistics. */
  #countReset(): CommandStatistics {
    const counts = this.#options.statistics.of('config|resetstat');
    counts.calls += 1;
    return counts;
  }

  /** For a command whose reply may come later: the time that it has run since `startedAt`. */
  addTime(
    connection: Connection,
    command: Executed,
    counts: CommandStatistics,
    args: readonly Buffer[],
    startedAt: number,
  ): void {
    const { times, nowMicroseconds } = this.#options;
    const microseconds = nowMicroseconds() - startedAt;
    connection.spend(microseconds);
    if (times.add(counts, microseconds)) {
      times.addSlow(command, microseconds, connection.session, shownArguments(args));
    }
  }

  countIfFailed(counts: CommandStatistics, reply: Reply, isOfSearch = false): void {
    if (!isErrorReply(reply)) return;
    counts.failedCalls += 1;
    this.#options.statistics.countError(isOfSearch ? errorCodeOf(reply) : reply.text);
  }

  #conclude(
    connection: Connection,
    command: ServerCommand,
    counts: CommandStatistics,
    args: readonly Buffer[],
    result: Reply,
    microseconds: number,
  ): Reply {
    const { session } = connection;
    const { times } = this.#options;
    if (times.add(counts, microseconds)) {
      times.addSlow(command, microseconds, session, shownArguments(args));
    }
    connection.parser.authenticated = session.isAuthenticated;
    const byteLength = packedReplyLength(result);
    if (byteLength >= chargedReplyBytesMin) connection.spend(byteLength / replyBytesPerMicrosecond);
    const reply = byteLength > limits.outputBytesMax ? replyTooLong : result;
    this.countIfFailed(counts, reply, command.group === 'search');
    return reply;
  }
}
