// What a replica tells the frontend of its own port, whose clients may be waiting for it.

import type { ReplyTarget } from '../link/index.js';

export interface PortEvents {
  /** Clients whose next command could not be accepted yet. */
  readonly waiting: {
    /** CLIENT PAUSE also stops expiry and eviction. */
    readonly pause: { readonly mode: 'none' | 'write' | 'all' };
    /** The target has replies for the next `flush`. */
    markDirty(target: ReplyTarget): void;
    flush(): void;
    onLeader(): void;
    onApplied(): void;
    onSpace(isClosed?: () => boolean): void;
  };
  /** Clients in a blocking command, such as WAIT or BLPOP. */
  readonly blocked: {
    /** Their condition may be met now. */
    check(): void;
    onDemoted(): void;
    onSlotsFree(): void;
  };
}
