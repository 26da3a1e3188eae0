// A command that waits for its keys. It stands for the client where its attempts are answered.
//
// While there is no leader, or its slot is locked, it is tried again. A client whose time is up
// gets an error at last, and one whose keys have moved is sent to their group.

import type { Reply } from '../../../resp/internal.js';
import type { Command } from '../../../sqlite-sm/internal.js';
import type { Route } from '../../cluster/index.js';
import {
  clusterDownReply,
  type KeyWaiter,
  movedReply,
  type PendingCommand,
  type ReplyTarget,
} from '../../link/index.js';
import type { Connection } from '../connection/connection.js';
import type { Session } from '../connection/session.js';
import type { BlockedPopsOptions } from './key-queue.js';

/** After this time it is checked again whether there is a leader. */
export const againMs = 50;
/** How long a client whose time is up waits for a leader. */
const leaderMsMax = 6000;

export abstract class BlockedCommand implements ReplyTarget {
  protected readonly options: BlockedPopsOptions;
  protected readonly client: Connection;
  protected readonly pending: PendingCommand;
  protected readonly command: Command;
  /** The command, as an entry would hold it. */
  protected readonly record: Buffer;
  protected waiter: KeyWaiter | undefined;
  protected hasLooked = false;
  /** The client is answered, or has gone. */
  protected hasLeft = false;
  /** The time of the client is up. */
  isOver = false;
  isDirty = false;
  #lateMs = 0;

  constructor(
    options: BlockedPopsOptions,
    client: Connection,
    pending: PendingCommand,
    command: Command,
    record: Buffer,
  ) {
    this.options = options;
    this.client = client;
    this.pending = pending;
    this.command = command;
    this.record = record;
  }

  get session(): Session {
    return this.client.session;
  }

  get isClosed(): boolean {
    return this.client.isClosed;
  }

  abstract settle(attempt: PendingCommand, reply: Reply): void;

  abstract flush(): void;

  destroy(): void {}

  /** Undefined when the command cannot be served now. `again` is called later if it may be then. */
  route(isRead: boolean, again: () => void): Extract<Route, { kind: 'here' }> | undefined {
    const { router, blocked } = this.options;
    const route = router.routeOfSlot(this.pending.slot, isRead, this.session);
    if (route.kind === 'here') return route;
    if (route.kind === 'elsewhere') blocked.end(this.client, movedReply(route));
    else this.later(again);
    return undefined;
  }

  /** Calls `again` after a while, unless the client has waited for too long. */
  protected later(again: () => void): void {
    const { blocked } = this.options;
    if (this.#lateMs >= leaderMsMax) return blocked.end(this.client, clusterDownReply);
    blocked.whenFree(againMs, (isLate) => {
      if (isLate && this.isOver) this.#lateMs += againMs;
      again();
    });
  }
}
