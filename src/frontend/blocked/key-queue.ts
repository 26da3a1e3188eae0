// The interface of a replica or proxy for clients that wait for elements.

import type { Timers } from '../../../raft/internal.js';
import type { KeyWait, KeyWaiter, PendingCommand } from '../../link/index.js';
import type { RoutingPolicy } from '../routing-policy.js';
import type { BlockedClients } from './blocked-clients.js';

export interface PopWait extends KeyWait {
  /** The command, as an entry would hold it. */
  readonly record: Buffer;
  /**
   * At a proxy: hands the command over to the leader, until the result of this call is settled.
   * Undefined: not now.
   */
  readonly delegate?: (isOfGroup: (slot: number) => boolean) => PendingCommand | undefined;
}

/** Where it is known what keys have: see `KeyWaiters`. */
export interface KeyQueue {
  join(wait: PopWait, onCall: () => void): KeyWaiter;
}

export interface BlockedPopsOptions extends RoutingPolicy {
  readonly blocked: BlockedClients;
  readonly keys: KeyQueue;
  /** CLIENT PAUSE: nothing is taken while writes wait. */
  readonly isPaused: () => boolean;
  readonly timers: Pick<Timers, 'after' | 'atTurnEnd'>;
}
