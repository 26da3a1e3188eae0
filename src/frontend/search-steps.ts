// The dispatcher's last steps for the commands that a `SearchCoordinator` runs.
//
// None of them is logged behind a write of its client, as other reads are. A query waits until the
// writes before it are answered, and later writes wait for it. A change of an index, a cursor
// command and HOLT FEED run alone.

import { type ErrorReply, errorReply, isErrorReply, type Reply } from '../../resp/internal.js';
import { mayUsePrefixes, usablePrefixes } from '../../sqlite-sm/internal.js';
import { noArguments, PendingCommand, PendingRead } from '../link/index.js';
import { limits } from '../options/index.js';
import type { ClientCall, SearchClient } from '../search/index.js';
import type { CrossGroupTransaction } from '../transactions/index.js';
import { checkedRow } from './access.js';
import { auditOf } from './audit.js';
import { auditBulkCommand, isBulkCommand } from './bulk-audit.js';
import { findServerCommand } from './commands/index.js';
import { errorCodeOf, queuedReplies } from './commands/search.js';
import type { ServerCommand } from './commands/table.js';
import type { Connection } from './connection/connection.js';
import type { Transaction } from './connection/transaction.js';
import type { DispatchParts } from './dispatch-parts.js';
import { changesFeeds, runFeedCommand } from './feeds/feed-command.js';
import { shownArguments } from './redaction.js';

/** Each has to be told of every write while the transaction runs. */
const queuedSearchesMax = 256;
/** A client that has closed its side counts as gone once its query has taken so long. */
const endedMicrosecondsMax = 1_000_000;

export class SearchSteps {
  readonly #parts: DispatchParts;

  constructor(parts: DispatchParts) {
    this.#parts = parts;
  }

  /** Returns false when the command is held. */
  run(connection: Connection, command: ServerCommand, args: readonly Buffer[]): boolean {
    const { outcomes, search, times, nowMicroseconds } = this.#parts;
    const isQuery = command.search === 'query';
    const mayFollow =
      isQuery && connection.hasPendingRead && connection.loggedReadCount < limits.loggedReadsMax;
    if (connection.hasPending && !mayFollow) return outcomes.hold(connection, 'order');
    const counts = outcomes.count(connection, command.name);
    const pending = isQuery
      ? new PendingRead(connection, 0, 0, noArguments)
      : new PendingCommand(connection);
    if (isQuery) pending.loggedReads = 1;
    else connection.barrier = pending;
    pending.isWrite = command.search === 'change';
    pending.statistics = counts;
    outcomes.timeWait(connection, pending);
    if (!isQuery && isBulkCommand(command.name)) {
      auditBulkCommand(this.#parts.context, connection.session, pending, args);
    }
    connection.replyLater(pending);
    const startedAt = nowMicroseconds();
    const done = (reply: Reply): void => {
      const microseconds = nowMicroseconds() - startedAt;
      if (times.add(counts, microseconds)) {
        times.addSlow(command, microseconds, connection.session, shownArguments(args));
      }
      this.#settle(pending, reply);
    };
    const [client, call] = [
      new Client(connection, nowMicroseconds),
      { db: connection.session.database, args },
    ];
    if (command.search === undefined) this.#runFeedCommand(connection, args, done);
    else if (command.search === 'change') search.change(client, call, done);
    else if (!isQuery) search.cursor(client, call, done);
    else
      search.query(client, [call], undefined, (result) =>
        done('kind' in result ? result : result.replies[0]!),
      );
    return true;
  }

  #runFeedCommand(
    { session }: Connection,
    args: readonly Buffer[],
    done: (reply: Reply) => void,
  ): void {
    const { context, search } = this.#parts;
    const { database: db, permissions } = session;
    const call = { db, args, permissions, wallMs: context.nowMs };
    const audit = changesFeeds(args) ? auditOf(context, session, args) : undefined;
    search.run(
      (groups) => runFeedCommand(groups, call),
      (reply) => {
        audit?.(reply);
        done(reply);
      },
    );
  }

  /** For a transaction with searches. */
  refusalOf(transaction: Transaction): ErrorReply | undefined {
    if (transaction.hasWrites || transaction.runsScripts) return notWithWrites;
    if (transaction.needsAllGroups) return notWithKeyless;
    // The replies of searches are encoded before the other server commands run.
    const hasHello = transaction.items.some(
      (item) => typeof item !== 'number' && findServerCommand(item[0]!)?.name === 'hello',
    );
    if (hasHello) return notWithHello;
    return transaction.searches.length > queuedSearchesMax ? tooManySearches : undefined;
  }

  /** Runs it outside the log. Its other server commands run when `pending` is answered. */
  exec(
    connection: Connection,
    transaction: Transaction,
    watched: CrossGroupTransaction['watched'],
    pending: PendingCommand,
  ): void {
    const { searches, dataCommands: commands } = transaction;
    const reads = commands.length + watched.length > 0 ? { watched, commands } : undefined;
    const { search, nowMicroseconds } = this.#parts;
    search.query(new Client(connection, nowMicroseconds), searches, reads, (result) => {
      if ('kind' in result) return this.#settle(pending, result);
      for (const [at, { args }] of searches.entries()) queuedReplies.set(args, result.replies[at]!);
      this.#settle(pending, result.reads);
    });
  }

  #settle(pending: PendingCommand, reply: Reply): void {
    const { statistics, context } = this.#parts;
    if (isErrorReply(reply)) {
      statistics.countError(errorCodeOf(reply));
      if (pending.statistics !== undefined) pending.statistics.failedCalls += 1;
    }
    const connection = pending.connection as Connection;
    connection.settle(pending, reply);
    if (pending.tracked !== undefined) context.tracking.onRead(pending, reply);
    context.subscriptions.flushes.add(connection);
  }
}

class Client implements SearchClient {
  readonly isReadonly: boolean;
  readonly protocol: 2 | 3;
  readonly userName: string;
  readonly #permissions: Connection['session']['permissions'];
  readonly #connection: Connection;
  readonly #nowMicroseconds: () => number;
  readonly #endsAt: number;

  constructor(connection: Connection, nowMicroseconds: () => number) {
    const { session } = connection;
    this.isReadonly = session.isReadonly;
    this.protocol = session.protocol;
    this.userName = session.userName;
    this.#permissions = session.permissions;
    this.#connection = connection;
    this.#nowMicroseconds = nowMicroseconds;
    this.#endsAt = nowMicroseconds() + endedMicrosecondsMax;
  }

  get isClosed(): boolean {
    const { isClosed, hasEnded } = this.#connection;
    return isClosed || (hasEnded && this.#nowMicroseconds() > this.#endsAt);
  }

  mayUse({ db, args }: ClientCall, prefixes: () => readonly string[], isWrite: boolean): boolean {
    if (this.#permissions === undefined) return true;
    const row = checkedRow(findServerCommand(args[0]!)!);
    return mayUsePrefixes(this.#permissions, row, args, db, prefixes(), isWrite);
  }

  readablePrefixes({ db, args }: ClientCall): string[][] | undefined {
    if (this.#permissions === undefined) return undefined;
    const row = checkedRow(findServerCommand(args[0]!)!);
    return usablePrefixes(this.#permissions, row, args, db, false);
  }
}

const notWithWrites = errorReply(
  'ERR A search cannot be in a transaction with writes or scripts, because indexes are not part ' +
    'of the replicated state. Send it before or after the transaction',
);
const notWithKeyless = errorReply(
  'ERR A search cannot be in a transaction with a command about all keys, such as DBSIZE',
);
const notWithHello = errorReply('ERR A search cannot be in a transaction with HELLO');
const tooManySearches = errorReply(
  `ERR A transaction can have at most ${queuedSearchesMax} searches`,
);
