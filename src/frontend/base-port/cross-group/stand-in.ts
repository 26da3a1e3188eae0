// Takes the place of a client for the commands that a proxy makes of one of the client's.

import type { Reply } from '../../../../resp/internal.js';
import type { Caller, PendingCommand, ReplyTarget } from '../../../link/index.js';

export class StandIn implements ReplyTarget {
  /** The client is flushed, not this object. */
  isDirty = true;
  readonly takesParts = true;
  readonly #client: ReplyTarget;
  readonly #onReply: (reply: Reply, pending: PendingCommand) => void;

  constructor(client: ReplyTarget, onReply: (reply: Reply, pending: PendingCommand) => void) {
    this.#client = client;
    this.#onReply = onReply;
  }

  get session(): Caller {
    return this.#client.session;
  }

  get isClosed(): boolean {
    return this.#client.isClosed;
  }

  settle(pending: PendingCommand, reply: Reply): void {
    pending.isSettled = true;
    this.#onReply(reply, pending);
  }

  flush(): void {}

  destroy(): void {}
}
