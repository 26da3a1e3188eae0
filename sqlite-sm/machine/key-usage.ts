// When and how often keys were used on this replica, for eviction and OBJECT. It is not replicated.

import { chooseVictims, type Victim, type VictimSearch } from '../keyspace/eviction.js';
import type { UseMeasure } from '../memory/access-clock.js';
import type { LiveState } from './live-state.js';

export class KeyUsage {
  readonly #state: LiveState;
  readonly #random: () => number;

  constructor(state: LiveState, random: () => number) {
    this.#state = state;
    this.#random = random;
  }

  /**
   * Keys that `evictCommand` should delete. None when the policy allows none, and in the middle of
   * an entry.
   */
  chooseVictims(search: VictimSearch): readonly Victim[] {
    if (this.#state.isIncomplete || this.#state.isMidEntry) return [];
    const { databases, slotMoves, twoPhase } = this.#state.keyspace;
    const isHidden = (slot: number): boolean => slotMoves.isHidden(slot) || twoPhase.isHeld(slot);
    return chooseVictims(databases.all, isHidden, this.#state.accesses, this.#random, search);
  }

  /** Sets what OBJECT and `chooseVictims` go by. */
  measureUses(how: UseMeasure): void {
    const isOther = this.#state.accesses.how.measure !== how.measure;
    this.#state.accesses.how = how;
    if (isOther) this.#state.keyspace.databases.forgetUses();
  }

  /**
   * To be called when this replica begins to answer the reads: it does not know those before. All
   * keys count as used a second before `nowMs`, in milliseconds since the epoch, so that a use from
   * now on makes a difference.
   */
  forgetUses(nowMs: number): void {
    // Every replica knows all writes.
    if (this.#state.accesses.how.ignoresReads === true) return;
    this.#state.accesses.nowMs = nowMs - 1000;
    this.#state.keyspace.databases.forgetUses();
  }
}
