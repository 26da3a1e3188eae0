// When the open batch becomes an entry (docs/decisions/raft.md#batching).
//
// An entry costs the group as much as some tens of short commands. Clients that were answered
// together send their next commands one after another, and the first few would get entries of their
// own. So while many commands overlap, a batch waits until it has half of them, or a millisecond.
// The other half is being replicated meanwhile. If other replicas compete for the thread, they keep
// it busy instead, and the batch waits for more commands and for longer
// (docs/decisions/raft.md#busy-groups).

import type { Timers } from '../effects/effects.js';

const usual = { share: 0.5, waitMsMax: 1 };
const contended = { share: 0.8, waitMsMax: 10 };
/** With fewer commands under way the group is not busy, and a wait would only add latency. */
const busyCommandsMin = 8;
/** The peak is multiplied by this for each entry, so that it follows a falling load. */
const decay = 0.9;

export class BatchPace {
  readonly #timers: Pick<Timers, 'after'>;
  readonly #onWaited: () => void;
  /** The most commands that were under way at once, lately. */
  #peak = 0;
  #cancelWait: (() => void) | undefined;
  #hasWaited = false;
  /** @internal Set by the owner before `waits`. */
  isContended = false;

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
    const { share, waitMsMax } = this.isContended ? contended : usual;
    if (this.#peak < busyCommandsMin || open >= share * this.#peak) return false;
    this.#cancelWait ??= this.#timers.after(waitMsMax, () => {
      this.#hasWaited = true;
      this.#onWaited();
    });
    return true;
  }

  /** @internal As `waits`, but only for a wait that has begun. */
  keepsWaiting(open: number, pending: number): boolean {
    return this.#cancelWait !== undefined && this.waits(open, pending);
  }

  /** The batch was closed or dropped with so many commands. */
  onClosed(count: number): void {
    const { share } = this.isContended ? contended : usual;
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
