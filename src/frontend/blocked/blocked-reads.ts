// XREAD with BLOCK: a read that is made again and again, until it finds something.
//
//   `$`: reads the newest ids ─▶ joins the queue ──called──▶ reads ──found──▶ answered
//                                      ▲──────────── nothing ──┘
//
// Nothing of it is in the log, so it also works at followers. When its time is up it reads for a
// last time, because this replica may not have been called yet.

import { Buffer } from 'node:buffer';
import { errors, isErrorReply, nullArrayReply, type Reply } from '../../../resp/internal.js';
import { type Awaited, decodeCommand } from '../../../sqlite-sm/internal.js';
import { type PendingCommand, PendingRead } from '../../link/index.js';
import { BlockedCommand } from './blocked-command.js';

const infoArgs = ['xinfo', 'stream'].map((word) => Buffer.from(word));
const firstId = Buffer.from('0-0');

export class BlockedRead extends BlockedCommand {
  readonly #args = [...decodeCommand(this.record, 0).args];
  /** Reads of the newest ids, with the positions of the arguments that they replace. */
  readonly #newest = new Map<PendingRead, number>();
  #awaited!: Awaited;
  /** As in `PendingRead`. */
  #isSlotOpen = false;
  #isReading = false;
  #replies: { readonly attempt: PendingCommand; readonly reply: Reply }[] = [];

  start(awaited: Awaited): void {
    const { names, timeoutMs } = awaited;
    this.#awaited = awaited;
    this.options.blocked.block(this.client, this.pending, {
      timeoutMs,
      record: this.record,
      keys: { database: this.pending.database, names, areNeeded: false },
      reply: () => nullArrayReply,
      isNew: () => !this.hasLooked,
      isBusy: () => this.#isReading,
      onTimeout: () => {
        this.isOver = true;
        this.#read();
      },
      onEnd: () => {
        this.hasLeft = true;
        this.waiter?.leave();
      },
    });
    this.#readNewest();
  }

  /** The entry for which `$` stands is decided now. */
  #readNewest(): void {
    if (this.hasLeft) return;
    const { newestAt = [] } = this.#awaited.stream ?? {};
    if (newestAt.length === 0) return this.#join();
    if (!this.#isServed(() => this.#readNewest())) return;
    const { names } = this.#awaited;
    for (const at of newestAt) {
      const attempt = this.#attempt([...infoArgs, this.#args[at - names.length] as Buffer]);
      this.#newest.set(attempt, at);
    }
    for (const attempt of [...this.#newest.keys()]) this.options.log.requestRead(attempt);
  }

  #join(): void {
    const { names, type, stream } = this.#awaited;
    const { database } = this.pending;
    const copies = names.map((name) => Buffer.from(name));
    const wait = { database, names: copies, type, record: this.record };
    const { keys } = this.options;
    this.waiter = keys.join({ ...wait, ...(stream && { stream }) }, () => this.#read());
  }

  #read(): void {
    if (this.hasLeft || this.#isReading || this.#newest.size > 0) return;
    if (!this.#isServed(() => this.#read())) return;
    const attempt = this.#attempt(this.#args);
    attempt.command = this.command;
    attempt.statistics = this.pending.statistics;
    attempt.tracked = this.pending.tracked;
    this.#isReading = true;
    this.options.log.requestRead(attempt);
  }

  #attempt(args: readonly Buffer[]): PendingRead {
    const { database, slot } = this.pending;
    const attempt = new PendingRead(this, database, slot, args);
    attempt.isSlotOpen = this.#isSlotOpen;
    return attempt;
  }

  /** Calls `again` when this server may answer later. */
  #isServed(again: () => void): boolean {
    const route = this.route(true, again);
    this.#isSlotOpen = route?.isSlotOpen === true;
    return route !== undefined;
  }

  settle(attempt: PendingCommand, reply: Reply): void {
    attempt.isSettled = true;
    this.#replies.push({ attempt, reply });
    // An invalidation has to follow the entries that it is about.
    const isFound = !isNullArray(reply) && !isErrorReply(reply);
    if (attempt.tracked !== undefined && isFound && !this.hasLeft) this.client.expectReply();
  }

  flush(): void {
    this.isDirty = false;
    const replies = this.#replies;
    this.#replies = [];
    for (const { attempt, reply } of replies) {
      const at = this.#newest.get(attempt as PendingRead);
      if (at === undefined) this.#onRead(reply);
      else this.#onNewest(attempt as PendingRead, at, reply);
    }
  }

  #onNewest(attempt: PendingRead, at: number, reply: Reply): void {
    this.#newest.delete(attempt);
    if (this.hasLeft) return;
    const isError = isErrorReply(reply);
    if (isError && reply.text !== errors.noSuchKey.text) {
      return this.options.blocked.end(this.client, reply);
    }
    this.#args[at] = isError ? firstId : newestIdIn(reply);
    if (this.#newest.size > 0) return;
    if (this.isOver) this.#read();
    else this.#join();
  }

  #onRead(reply: Reply): void {
    this.#isReading = false;
    const isFirst = !this.hasLooked;
    this.hasLooked = true;
    if (this.hasLeft) return;
    const { blocked } = this.options;
    const isNothing = isNullArray(reply) || (!isFirst && this.#isReplaced(reply));
    if (!isNothing) blocked.end(this.client, reply);
    else if (!blocked.endIfOver(this.client)) this.waiter?.waitOn();
  }

  /**
   * Whether the key of the stream has a value of another type by now. It may become a stream again.
   * With several keys the answer is false: another stream may have entries, and only the error
   * tells the client.
   */
  #isReplaced(reply: Reply): boolean {
    const isAlone = this.#awaited.names.length === 1 || this.isOver;
    return isAlone && isErrorReply(reply) && reply.text === errors.wrongType.text;
  }
}

export function isNullArray(reply: Reply): boolean {
  if (reply === null || typeof reply !== 'object') return reply === null;
  return 'kind' in reply && reply.kind === 'nullArray';
}

/** In the reply to XINFO STREAM, which may have come from another server. */
function newestIdIn(reply: Reply): Buffer {
  const { entries } = reply as { readonly entries: readonly (readonly [Reply, Reply])[] };
  const [, id] = entries.find(([name]) => String(name) === 'last-generated-id') ?? [];
  return Buffer.from(String(id));
}
