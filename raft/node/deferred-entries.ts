// Bounds the time for which the core defers entries for a follower (`core/thrifty-appends.ts`).

import type { RaftCore } from '../core/index.js';
import type { Timers } from '../effects/effects.js';

/** Also the longest that a stalled follower delays a commit. */
const deferredMsMax = 4;

type Core = Pick<RaftCore, 'hasDeferredEntries' | 'releaseDeferredEntries'>;

export class DeferredEntries {
  readonly #core: Core;
  readonly #timers: Pick<Timers, 'after'>;
  readonly #onReleased: () => void;
  #cancel: (() => void) | undefined;

  constructor(core: Core, timers: Pick<Timers, 'after'>, onReleased: () => void) {
    this.#core = core;
    this.#timers = timers;
    this.#onReleased = onReleased;
  }

  /** To be called after each `ready()`. */
  onTurn(): void {
    if (this.#cancel !== undefined || !this.#core.hasDeferredEntries) return;
    this.#cancel = this.#timers.after(deferredMsMax, () => {
      this.#cancel = undefined;
      if (!this.#core.hasDeferredEntries) return;
      this.#core.releaseDeferredEntries();
      this.#onReleased();
    });
  }

  stop(): void {
    this.#cancel?.();
  }
}
