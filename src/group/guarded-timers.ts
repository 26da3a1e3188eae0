// Timers whose work may find the disk full: they report that like any other error of the system.

import type { Timers } from '../../raft/internal.js';
import { FatalMachineError } from '../../sqlite-sm/internal.js';

export function guardedTimers(timers: Timers, onFatal: (error: Error) => void): Timers {
  const guarded = (callback: () => void) => (): void => {
    try {
      callback();
    } catch (error) {
      if (!(error instanceof FatalMachineError)) throw error;
      onFatal(error);
    }
  };
  return {
    after: (ms, callback) => timers.after(ms, guarded(callback)),
    every: (ms, callback) => timers.every(ms, guarded(callback)),
    atTurnEnd: (callback) => timers.atTurnEnd(guarded(callback)),
  };
}
