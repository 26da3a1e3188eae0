// The slots of decided batches whose commits or aborts are still in flight.
//
// The next batch may start at once if it needs none of them. Otherwise it waits for all, so that
// single-group commands that queued behind the locks run first. Commands such as FLUSHDB need a
// moment without any lock, so only a few batches in a row may overlap.

import type { DecodedTransaction } from '../../../sqlite-sm/internal.js';
import { slotsOf } from '../../link/index.js';
import { isKeylessCall } from '../../transactions/index.js';

interface Unlock {
  readonly group: number;
  readonly slots: ReadonlySet<number>;
  /** How often `keep` has found it unanswered. */
  ticks: number;
}

const overlapsMax = 3;
/** About three seconds. Requests that wait here cannot time out, but deferred ones can. */
const ticksMax = 30;

export class UnlockingSlots {
  readonly #unlocks = new Set<Unlock>();
  readonly #onEmpty: () => void;
  /** Remembered, so that each waiting request is examined only once. */
  #isConflict = false;
  /** Batches since the last one that started without commits in flight. */
  #overlaps = 0;

  constructor(onEmpty: () => void) {
    this.#onEmpty = onEmpty;
  }

  get isEmpty(): boolean {
    return this.#unlocks.size === 0;
  }

  onBatchStarted(): void {
    this.#overlaps = this.isEmpty ? 0 : this.#overlaps + 1;
  }

  /** Returns a function to call when the group has answered. */
  add(group: number, slots: readonly number[]): () => void {
    const unlock = { group, slots: new Set(slots), ticks: 0 };
    this.#unlocks.add(unlock);
    return () => this.#remove(unlock);
  }

  /** Stops waiting for the other groups. They defer parts whose slots are still locked. */
  keep(isAwaited: (group: number) => boolean): void {
    for (const unlock of this.#unlocks) {
      if (!isAwaited(unlock.group) || ++unlock.ticks > ticksMax) this.#remove(unlock);
    }
  }

  /** Whether a batch of these requests has to wait. */
  blocks(requests: readonly { readonly transaction: DecodedTransaction }[]): boolean {
    if (this.isEmpty) return false;
    if (this.#overlaps >= overlapsMax) return true;
    this.#isConflict ||= requests.some(({ transaction }) => this.#conflictsWith(transaction));
    return this.#isConflict;
  }

  #conflictsWith(transaction: DecodedTransaction): boolean {
    if (transaction.commands.some(isKeylessCall)) return true;
    const needed = slotsOf(transaction);
    return [...this.#unlocks].some(({ slots }) => needed.some((slot) => slots.has(slot)));
  }

  #remove(unlock: Unlock): void {
    if (!this.#unlocks.delete(unlock) || !this.isEmpty) return;
    this.#isConflict = false;
    this.#onEmpty();
  }
}
