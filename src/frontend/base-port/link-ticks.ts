// The timer of a proxy's links. It runs at half its rate while the proxy is idle, so that it shares
// its wake-ups with the other timers of the process.

import type { Timers } from '../../../raft/internal.js';
import { linkTickMs } from '../../link/index.js';

const idleTickMs = 2 * linkTickMs;
/** Quiet ticks in a row after which the proxy is idle: a second. */
const quietTicksMin = 20;

/**
 * Calls `tick` with the period that has just ended. `tick` returns whether the proxy had nothing to
 * do. Returns a function that stops the timer.
 */
export function startLinkTicks(
  timers: Pick<Timers, 'every'>,
  tick: (periodMs: number) => boolean,
): () => void {
  let periodMs = linkTickMs;
  let quietTicks = 0;
  let cancel = timers.every(periodMs, onTimer);

  function onTimer(): void {
    quietTicks = tick(periodMs) ? quietTicks + 1 : 0;
    const nextMs = quietTicks >= quietTicksMin ? idleTickMs : linkTickMs;
    if (nextMs === periodMs) return;
    periodMs = nextMs;
    cancel();
    cancel = timers.every(periodMs, onTimer);
  }

  return () => cancel();
}
