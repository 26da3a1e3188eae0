// One client that waits for elements of keys, as the queue of the keys sees it.

import type { Buffer } from 'node:buffer';
import type { AwaitedStreams } from '../../sqlite-sm/internal.js';

export interface KeyWait {
  readonly database: number;
  readonly names: readonly Buffer[];
  /** The type of the values that the client can take elements from. */
  readonly type: string;
  /** It takes nothing from a key with fewer elements. Default: 1. */
  readonly countMin?: number | undefined;
  readonly stream?: AwaitedStreams;
  /** Omitted: the client can only be called. */
  readonly attempts?: Attempts;
}

/** Lets the leader log a client's command directly behind a write that may serve it. */
export interface Attempts {
  isInLog(): boolean;
  /** Returns false if it cannot be logged now. Otherwise `waitOn` or `leave` follows. */
  append(): boolean;
}

export interface KeyWaiter {
  /** There was nothing left. */
  waitOn(): void;
  /** It has got something, or has given up. */
  leave(): void;
  /** At a proxy: asks the leader to end the delegation. */
  recall?(): void;
}
