import type { Timers } from './effects.js';

export function sleep(timers: Pick<Timers, 'after'>, ms: number): Promise<void> {
  return new Promise((resolve) => timers.after(ms, resolve));
}
