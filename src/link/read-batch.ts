// Simple reads of many clients that share one confirmation by a leader in the same process.
//
// The group answers a prefix of each client's reads, possibly none. The frontend dispatches the
// rest as usual, so a batch has no rules of its own for redirects, retries or lost leaders.

import type { Reply } from '../../resp/internal.js';
import type { Command } from '../../sqlite-sm/internal.js';
import { noArguments, PendingRead, type ReplyTarget } from './pending-command.js';

/** One client's part of a batch: one command, with different arguments. */
export interface ClientReads {
  readonly command: Command;
  readonly isNoTouch: boolean;
  readonly unansweredCount: number;
  /** Set by either side. No further read may be answered. */
  isStopped: boolean;
  /** The arguments of the next read. */
  next(): readonly Buffer[] | undefined;
  /** Encodes and counts the reply to the oldest unanswered read. It keeps neither. */
  answer(args: readonly Buffer[], reply: Reply): void;
  onSlow(microseconds: number, args: readonly Buffer[]): void;
}

/** Its `connection` is settled when it has run, and destroyed if it cannot run. */
export class ReadBatch extends PendingRead {
  readonly clients: readonly ClientReads[];
  /** The leader's end of the link that brought it. Undefined at a replica port. */
  link: ReplyTarget | undefined = undefined;

  constructor(target: ReplyTarget, database: number, slot: number, clients: ClientReads[]) {
    super(target, database, slot, noArguments);
    this.clients = clients;
  }
}
