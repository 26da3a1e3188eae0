// Which followers are asked in a round of reads.
//
// A round needs a majority, and a busy leader starts thousands a second. Each wakes every follower
// that is asked, and the answers beyond the majority decide nothing. So while rounds are frequent,
// all are asked once in a tick, and until the next tick only the majority that answered first.
//
//   tick                                        tick
//   │ a b │  a  │  a  │  a  │  a … no answer    │ a b │  b  │  b  │
//
// Only messages are left out, so no read is confirmed that would not be otherwise. The price: when
// one of that majority stops, reads wait for the next tick.

import type { ReplicaId } from './types.js';

/** With fewer rounds in a tick there is too little to save. */
const frequentRoundsMin = 4;

export class RoundAudience {
  /** Rounds that were confirmed since the last tick. */
  #roundCount = 0;
  #areRoundsFrequent = false;
  /** Undefined: all are asked. */
  #quickest: readonly ReplicaId[] | undefined;

  get isEveryone(): boolean {
    return this.#quickest === undefined;
  }

  includes(follower: ReplicaId): boolean {
    return this.#quickest?.includes(follower) ?? true;
  }

  /** A round was confirmed by those of the `voters` that have answered. */
  onConfirmed(voters: readonly ReplicaId[], hasAnswered: (voter: ReplicaId) => boolean): void {
    this.#roundCount += 1;
    if (this.#areRoundsFrequent) this.#quickest ??= voters.filter(hasAnswered);
  }

  onTick(): void {
    this.#areRoundsFrequent = this.#roundCount >= frequentRoundsMin;
    this.#roundCount = 0;
    this.#quickest = undefined;
  }
}
