// Finds the first of some keys that exists, wherever they are. Each is asked for at its own group,
// and nothing is locked, so the answers are of different moments.

import { Buffer } from 'node:buffer';
import { type ErrorReply, isErrorReply, type Reply } from '../../../resp/internal.js';
import { slotOf } from '../../../sqlite-sm/internal.js';
import { type PendingCommand, PendingRead, type ReplyTarget } from '../../link/index.js';
import { type Session, sessionOf } from '../connection/session.js';
import type { BlockedPopsOptions } from './key-queue.js';

/** The place of the key. `notServed`: the group of the next key cannot be asked now. */
export type Found = number | 'none' | 'notServed' | ErrorReply;

type Options = Pick<BlockedPopsOptions, 'log' | 'router'>;

/** So many keys are asked for at once. */
const readsMax = 256;
const existsName = Buffer.from('exists');

export class KeySearch implements ReplyTarget {
  readonly #options: Options;
  readonly #whole: PendingCommand;
  readonly #names: readonly Buffer[];
  /** Undefined when it was called. */
  #done: ((found: Found) => void) | undefined;
  /** The place of the first key that is not known to be missing, and the reads from there on. */
  #place = 0;
  readonly #reads: PendingRead[] = [];
  isDirty = false;

  /** `whole`: the client's command. */
  constructor(options: Options, whole: PendingCommand, names: readonly Buffer[]) {
    this.#options = options;
    this.#whole = whole;
    this.#names = names;
  }

  get session(): Session {
    return sessionOf(this.#whole.connection.session);
  }

  get isClosed(): boolean {
    return this.#whole.connection.isClosed;
  }

  /** Once for each object. `done` may be called before this returns. */
  start(from: number, done: (found: Found) => void): void {
    this.#place = from;
    this.#done = done;
    this.#ask();
  }

  #ask(): void {
    const { log, router } = this.#options;
    const { database } = this.#whole;
    if (this.#place === this.#names.length || this.isClosed) return this.#end('none');
    for (const name of this.#names.slice(this.#place, this.#place + readsMax)) {
      const slot = slotOf(database, name);
      if (router.routeOfSlot(slot, true, this.session).kind !== 'here') break;
      const read = new PendingRead(this, database, slot, [existsName, name]);
      this.#reads.push(read);
      log.requestRead(read);
    }
    if (this.#reads.length === 0) this.#end('notServed');
  }

  settle(read: PendingCommand, reply: Reply): void {
    read.isSettled = true;
    read.reply = reply;
  }

  /** A key that exists does not wait for the groups of later ones. */
  flush(): void {
    this.isDirty = false;
    if (this.#done === undefined) return;
    while (this.#reads[0]?.isSettled === true) {
      const { reply } = this.#reads.shift()!;
      if (reply !== 0) return this.#end(isErrorReply(reply) ? reply : this.#place);
      this.#place += 1;
    }
    if (this.#reads.length === 0) this.#ask();
  }

  #end(found: Found): void {
    const done = this.#done!;
    this.#done = undefined;
    done(found);
  }

  destroy(): void {}
}
