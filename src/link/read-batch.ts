// Simple reads of many clients that share one confirmation by a leader in the same process.
//
// The group answers a prefix of each client's reads, possibly none. The frontend dispatches the
// rest as usual, so a batch has no rules of its own for redirects, retries or lost leaders.
//
// Reads of small cold values are postponed to parts of the batch, with one fetch for each part.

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
  /** Puts the only unanswered read back. The client stays in the batch until it is taken again. */
  postpone(args: readonly Buffer[]): void;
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

  get isPart(): boolean {
    return this.client > 0;
  }

  /** For postponed reads, which are confirmed already. `number` counts from 1. */
  part(number: number, clients: ClientReads[]): ReadBatch {
    const part = new ReadBatch(this.connection, this.database, this.slot, clients);
    part.client = number;
    part.clockMs = this.clockMs;
    part.link = this.link;
    return part;
  }
}
