// Polls during a failback. A copy may take hours, so the timeout counts only time without progress.

import { setTimeout as sleep } from 'node:timers/promises';
import { DirectoryError } from '../../../disk/index.js';

export interface Patience {
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

export interface NotYet {
  /** The error, should it stay so. */
  readonly reason: string;
  readonly isProgressing?: boolean;
}

const pollMs = 20;

/** Repeats `check` until it returns undefined. Throws `DirectoryError`. */
export async function waitUntil(
  { timeoutMs, signal }: Patience,
  check: () => Promise<NotYet | undefined>,
): Promise<void> {
  for (let sinceMs = performance.now(); ; await sleep(pollMs)) {
    signal.throwIfAborted();
    const notYet = await check();
    if (notYet === undefined) return;
    if (notYet.isProgressing) sinceMs = performance.now();
    else if (performance.now() - sinceMs > timeoutMs) throw new DirectoryError(notYet.reason);
  }
}
