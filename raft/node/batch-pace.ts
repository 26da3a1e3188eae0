// When the open batch becomes an entry (decision 68).
//
// An entry costs the group as much as some tens of short commands. Clients that were answered
// together send their next commands one after another, and the first few would get entries of their
// own. So while many commands overlap, a batch waits until it has half of them, or a millisecond.
// The other half is being replicated meanwhile.

import type { Timers } from '../effects/effects.js';

const share = 0.5;
/** With fewer commands under way the group is not busy, and a wait would only add latency. */
const busyCommandsMin = 8;
/** The peak is multiplied by this for each entry, so that it follows a falling load. */
const decay = 0.9;
const waitMsMax = 1;

export class BatchPace {
  readonly #timers: Pick<Timers, 'after'>;
  readonly #onWaited: () => void;
  /** The most commands that were under way at once, lately. */
  #peak = 0;
  #cancelWait: (() => void) | undefined;
  #hasWaited = false;

  constructor(timers: Pick<Timers, 'after'>, onWaited: () => void) {
    this.#timers = timers;
    this.#onWaited = onWaited;
  }

  /**
   * Whether a batch of `open` commands should wait, while earlier entries have `pending` ones. If
   * so, `onWaited` is called when its time is up.
   */
  waits(open: number, pending: number): boolean {
    if (open === 0 || this.#hasWaited) return false;
    // A single client that waits for the replies to each pipeline never overlaps.
    if (pending > 0) this.#peak = Math.max(this.#peak, open + pending);
    if (this.#peak < busyCommandsMin || open >= share * this.#peak) return false;
    this.#cancelWait ??= this.#timers.after(waitMsMax, () => {
      this.#hasWaited = true;
      this.#onWaited();
    });
    return true;
  }

  /** The batch was closed or dropped with so many commands. */
  onClosed(count: number): void {
    // After a timeout the estimate was too high, so it falls to what this batch has reached.
    this.#peak = this.#hasWaited ? Math.min(this.#peak, count / share) : this.#peak * decay;
    this.#hasWaited = false;
    this.stop();
  }

  stop(): void {
    this.#cancelWait?.();
    this.#cancelWait = undefined;
  }
}
