// One client that waits for elements of keys, as the queue of the keys sees it.

import type { Buffer } from 'node:buffer';
import type { AwaitedStreams } from '../../sqlite-sm/index.js';

export interface KeyWait {
  readonly database: number;
  readonly names: readonly Buffer[];
  /** The type of the values that the client can take elements from. */
  readonly type: string;
  readonly stream?: AwaitedStreams;
}

export interface KeyWaiter {
  /** There was nothing left. */
  waitOn(): void;
  /** It has got something, or has given up. */
  leave(): void;
}
