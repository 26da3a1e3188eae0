// The input of one connection in a read batch (`read-batcher.ts`). It waits as bytes, and its
// replies are encoded straight into the connection's output.

import { isErrorReply, type RepeatedRequests, type Reply } from '../../resp/internal.js';
import type { Command } from '../../sqlite-sm/internal.js';
import type { ClientReads } from '../link/index.js';
import type { Connection, JoinedBatch } from './connection/connection.js';
import type { DispatchParts } from './dispatch-parts.js';

export class BatchedReads implements ClientReads, JoinedBatch {
  readonly connection: Connection;
  readonly command: Command;
  readonly isNoTouch: boolean;
  isStopped = false;
  readonly #parts: DispatchParts;
  readonly #requests: RepeatedRequests;
  /** In microseconds of the monotonic clock. */
  readonly #arrivedAt: number;
  #answeredCount = 0;
  #postponed: readonly Buffer[] | undefined;

  constructor(
    parts: DispatchParts,
    connection: Connection,
    command: Command,
    requests: RepeatedRequests,
    arrivedAt: number,
  ) {
    this.connection = connection;
    this.command = command;
    this.isNoTouch = connection.session.isNoTouch;
    this.#parts = parts;
    this.#requests = requests;
    this.#arrivedAt = arrivedAt;
  }

  get unansweredCount(): number {
    return this.#requests.count - this.#answeredCount;
  }

  get isPostponed(): boolean {
    return this.#postponed !== undefined && !this.isStopped;
  }

  next(): readonly Buffer[] | undefined {
    if (this.isStopped) return undefined;
    const args = this.#postponed ?? this.#requests.next();
    this.#postponed = undefined;
    return args;
  }

  postpone(args: readonly Buffer[]): void {
    this.#postponed = args;
  }

  answer(args: readonly Buffer[], reply: Reply): void {
    const { connection } = this;
    const { statistics, policy } = this.#parts;
    this.#answeredCount += 1;
    if (!connection.appendBatched(reply)) this.isStopped = true;
    statistics.hotKeys.see(connection.session.database, [args[1]!]);
    statistics.requestTimes.add(this.#parts.nowMicroseconds, this.#arrivedAt);
    if (!isErrorReply(reply)) return;
    const counts = statistics.of(this.command.name);
    statistics.countError(reply.text);
    counts.failedCalls += 1;
    if (policy.groups !== undefined) counts.passedFailedCalls += 1;
  }

  onSlow(microseconds: number, args: readonly Buffer[]): void {
    this.#parts.times.addSlow(this.command, microseconds, this.connection.session, args);
  }

  end(): Buffer | undefined {
    const count = this.#answeredCount;
    this.isStopped = true;
    if (count > 0) {
      this.#parts.outcomes.count(this.connection, this.command.name, count).passedCalls += count;
    }
    if (count === this.#requests.count) return undefined;
    this.connection.heldSince = this.#arrivedAt;
    return this.#requests.bytesAfter(count);
  }
}
