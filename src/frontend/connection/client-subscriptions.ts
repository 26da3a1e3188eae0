// The subscriptions of one client. `../subscriptions/subscriptions.ts` has those of a port.

import { NameSet } from '../../../sqlite-sm/internal.js';

/** `shard`: channels of SSUBSCRIBE, which have nothing to do with the others. */
export type SubscriptionKind = 'channel' | 'pattern' | 'shard';

/** Names by kind, as latin1. */
export class ClientSubscriptions {
  readonly channel = new NameSet();
  readonly pattern = new NameSet();
  readonly shard = new NameSet();

  get count(): number {
    return this.channel.size + this.pattern.size + this.shard.size;
  }
}
