// When and how often keys were used on this replica, for eviction and OBJECT. It is not replicated.

import {
  type Candidate,
  chooseVictims,
  type Victim,
  type VictimSearch,
} from '../keyspace/eviction.js';
import type { UseMeasure } from '../memory/access-clock.js';
import type { LiveState } from './live-state.js';

/** The cold keys that the last search has chosen. They are pinned until the next one. */
interface VictimFetch {
  readonly keys: readonly Candidate[];
  readonly sinceMs: number;
  isDone: boolean;
  release(): void;
}

/** Keys that were chosen longer ago may be in use by now. */
const choiceMsMax = 10_000;

export class KeyUsage {
  readonly #state: LiveState;
  readonly #random: () => number;
  #fetch: VictimFetch | undefined;

  constructor(state: LiveState, random: () => number) {
    this.#state = state;
    this.#random = random;
  }

  /**
   * Keys that `evictCommand` should delete. None when the policy allows none, in the middle of an
   * entry, and while the cold keys that were chosen last are being fetched.
   */
  chooseVictims(search: VictimSearch): readonly Victim[] {
    if (this.#state.isIncomplete || this.#state.isMidEntry) return [];
    if (this.#fetch?.isDone === false) return [];
    const { databases, slotMoves, twoPhase } = this.#state.keyspace;
    const isHidden = (slot: number): boolean => slotMoves.isHidden(slot) || twoPhase.isHeld(slot);
    const { accesses } = this.#state;
    const isRecent =
      this.#fetch !== undefined && accesses.nowMs - this.#fetch.sinceMs < choiceMsMax;
    const loaded = isRecent ? this.#fetch!.keys : [];
    const { victims, cold } = chooseVictims(
      databases.all,
      isHidden,
      accesses,
      this.#random,
      search,
      loaded,
    );
    this.#fetch?.release();
    this.#fetch = undefined;
    if (cold.length > 0) this.#load(cold);
    return victims;
  }

  #load(keys: readonly Candidate[]): void {
    const { cold, keyspace, accesses } = this.#state;
    const wanted = keyspace.databases.all.flatMap(({ paging }, db) =>
      paging.dataOf(
        keys.flatMap((key) => (key.db === db ? key.id : [])),
        'scattered',
      ),
    );
    const fetch = { keys, sinceMs: accesses.nowMs, isDone: !cold.canFetch, release: () => {} };
    this.#fetch = fetch;
    if (cold.canFetch) {
      fetch.release = cold.fetch(wanted, () => {
        fetch.isDone = true;
      });
    } else for (const data of wanted) data.keep(cold.read(data));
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
