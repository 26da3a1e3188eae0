// The time as the checks of health need it: they have to tell waiting from working.

import type { Clock } from '../../effects/effects.js';

export interface LoopClock {
  monotonicMs(): number;
  /** For how long the event loop has had nothing to do, in total. */
  idleMs(): number;
}

/** In a simulation, work takes no time. */
export function loopClockOf(clock: Clock): LoopClock {
  const monotonicMs = (): number => clock.monotonicMs();
  return { monotonicMs, idleMs: clock.idleMs?.bind(clock) ?? monotonicMs };
}
