// The election after a leader's process has ended, which need not wait for the election timeout.
//
// A follower learns of that when its connections to the leader close and a new one is refused. That
// is no proof, because a firewall can do the same. So it only forgets its leader and starts a
// pre-vote, which the others grant if they have forgotten that leader too. One broken link thus
// causes no election.
//
// All followers learn of it at the same moment, and would split their votes. They therefore take
// turns, in an order that each of them computes from the configuration. If some turns have not
// given a leader, the randomized timeouts take over.

import type { PreVote, ReplicaId } from './types.js';

/** For each follower. */
const campaignsMax = 3;

export class Succession {
  readonly #turnTicks: number;
  /** Undefined while no leader is known to have gone. */
  #turns: { readonly roundTicks: number; dueTicks: number; left: number } | undefined;
  /** The last pre-vote that got no answer because of the leader, and its age. */
  #ignored: { readonly message: PreVote; ticks: number } | undefined;

  /** `turnTicks`: the time that one follower gets for its election. */
  constructor(turnTicks: number) {
    this.#turnTicks = turnTicks;
  }

  get isUnderWay(): boolean {
    return this.#turns !== undefined;
  }

  /**
   * `voters`: without the leader. `shift` is equal in all replicas, and spreads the leaders of
   * several groups. Returns a pre-vote whose sender was a moment faster to notice.
   */
  begin(self: ReplicaId, voters: readonly ReplicaId[], shift: number): PreVote | undefined {
    const place = voters.indexOf(self);
    if (place >= 0) {
      const dueTicks = ((place + shift) % voters.length) * this.#turnTicks;
      this.#turns = { roundTicks: voters.length * this.#turnTicks, dueTicks, left: campaignsMax };
    }
    const ignored = this.#ignored?.message;
    this.#ignored = undefined;
    return ignored;
  }

  /** There is a leader, or a candidate that has this replica's vote. */
  end(): void {
    this.#turns = undefined;
  }

  onIgnored(message: PreVote): void {
    this.#ignored = { message, ticks: 0 };
  }

  /** This replica lets all others have a turn first. */
  skipRound(): void {
    if (this.#turns !== undefined) this.#turns.dueTicks += this.#turns.roundTicks;
  }

  /** The follower whose turn it is has a shorter log, and cannot win. */
  skipWait(): void {
    if (this.#turns?.left === campaignsMax) this.#turns.dueTicks = 0;
  }

  onTick(): void {
    if (this.#turns !== undefined) this.#turns.dueTicks -= 1;
    if (this.#ignored !== undefined && ++this.#ignored.ticks > this.#turnTicks) {
      this.#ignored = undefined;
    }
  }

  /** True once for each turn of this replica. */
  takeTurn(): boolean {
    const turns = this.#turns;
    if (turns === undefined || turns.dueTicks > 0) return false;
    turns.dueTicks = turns.roundTicks;
    if (--turns.left === 0) this.end();
    return true;
  }
}
