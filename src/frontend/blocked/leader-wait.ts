// Whether a command that has waited for its keys can be served here now.
//
// While there is no leader, or its slot is locked, it is tried again. A client whose time is up
// gets an error at last, and one whose keys have moved is sent to their group.

import type { Route } from '../../cluster/index.js';
import { clusterDownReply, movedReply, type PendingCommand } from '../../link/index.js';
import type { Connection } from '../connection/connection.js';
import type { BlockedPopsOptions } from './key-queue.js';

/** After this time it is checked again whether there is a leader. */
export const againMs = 50;
/** How long a client whose time is up waits for a leader. */
const leaderMsMax = 6000;

export class LeaderWait {
  readonly #options: BlockedPopsOptions;
  readonly #client: Connection;
  readonly #pending: PendingCommand;
  /** The time of the client is up. */
  isOver = false;
  #lateMs = 0;

  constructor(options: BlockedPopsOptions, client: Connection, pending: PendingCommand) {
    this.#options = options;
    this.#client = client;
    this.#pending = pending;
  }

  /** Undefined when the command cannot be served now. `again` is called later if it may be then. */
  route(isRead: boolean, again: () => void): Extract<Route, { kind: 'here' }> | undefined {
    const { router, blocked } = this.#options;
    const route = router.routeOfSlot(this.#pending.slot, isRead, this.#client.session);
    if (route.kind === 'here') return route;
    if (route.kind === 'elsewhere') blocked.end(this.#client, movedReply(route));
    else this.later(again);
    return undefined;
  }

  /** Calls `again` after a while, unless the client has waited for too long. */
  later(again: () => void): void {
    const { blocked } = this.#options;
    if (this.#lateMs >= leaderMsMax) return blocked.end(this.#client, clusterDownReply);
    blocked.whenFree(againMs, (isLate) => {
      if (isLate && this.isOver) this.#lateMs += againMs;
      again();
    });
  }
}
