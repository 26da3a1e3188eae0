// Gathers the replies to a command that was split among groups without two-phase commit.

import { errorReply, isErrorReply, type Reply } from '../../../resp/index.js';
import type { ClusterView } from '../../cluster/index.js';
import type { PendingCommand, ReplyTarget } from '../../link/index.js';
import { type Spread, spreadOf } from '../../transactions/index.js';
import type { Gathering, SpreadOf } from '../routing-policy.js';

/** How the dispatcher of a proxy splits commands. `settle` answers a client. */
export function spreading(
  view: ClusterView,
  random: () => number,
  settle: (pending: PendingCommand, reply: Reply) => void,
): SpreadOf {
  return (command, args) => {
    const spread = spreadOf(command, args, view, random);
    if ('kind' in spread) return spread;
    return { parts: spread.parts, gather: (whole) => new PartReplies(whole, spread, settle) };
  };
}

/**
 * Collects the replies to the parts of a command, in place of a client, and answers it when all
 * have arrived.
 */
class PartReplies implements Gathering {
  /** The client is flushed, not this object. */
  isDirty = true;
  readonly takesParts = true;
  readonly #whole: PendingCommand;
  readonly #spread: Spread;
  readonly #settle: (pending: PendingCommand, reply: Reply) => void;
  readonly #replies: Reply[] = [];
  readonly #parts: PendingCommand[] = [];
  #left: number;

  constructor(
    whole: PendingCommand,
    spread: Spread,
    settle: (pending: PendingCommand, reply: Reply) => void,
  ) {
    this.#whole = whole;
    this.#spread = spread;
    this.#settle = settle;
    this.#left = spread.parts.length;
  }

  get isClosed(): boolean {
    return this.#whole.connection.isClosed;
  }

  get session(): ReplyTarget['session'] {
    return this.#whole.connection.session;
  }

  /** The parts are added in order. */
  add(part: PendingCommand): void {
    this.#parts.push(part);
  }

  settle(part: PendingCommand, reply: Reply): void {
    part.isSettled = true;
    this.#replies[this.#parts.indexOf(part)] = reply;
    this.#left -= 1;
    if (this.#left === 0) this.#settle(this.#whole, this.#merged());
  }

  #merged(): Reply {
    const errors = this.#replies.filter(isErrorReply);
    if (errors.length === 0) return this.#spread.merge(this.#replies);
    const uncertain = errors.find(({ text }) => text.startsWith('UNCERTAIN'));
    if (uncertain !== undefined) return uncertain;
    const isWhole = errors.length === this.#replies.length || !this.#whole.isWrite;
    return isWhole
      ? errors[0]!
      : errorReply(`UNCERTAIN Some of the keys were written, and others not: ${errors[0]!.text}`);
  }

  flush(): void {}

  destroy(): void {}
}
