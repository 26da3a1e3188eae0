// A follower's side of a leader's lease (`raft/node/lease.ts`): the promise to elect no other
// leader for an election timeout after each heartbeat.
//
// The leader asks for it, so it does not matter how the follower itself would read as a leader. The
// length of the promise is part of the hard state. Otherwise a follower that restarts with a lower
// election timeout would vote while the lease still holds.

import type { CoreOptions } from './options.js';

type Options = Pick<
  CoreOptions,
  'earlierPromiseTicks' | 'electionTicks' | 'hardState' | 'promiseMs' | 'usesLease'
>;

export class LeasePromise {
  readonly #options: Options;
  /** The length in the hard state. It is 0 while no leader asks. */
  #storedMs: number;
  /** Until the promise from before the start is kept. */
  #earlierTicks: number;
  /** Since any leader was heard, or since the start. A change of leaders does not reset it. */
  #quietTicks = 0;

  constructor(options: Options) {
    this.#options = options;
    this.#storedMs = options.hardState.promiseMs ?? 0;
    this.#earlierTicks = options.earlierPromiseTicks ?? 0;
  }

  get storedMs(): number {
    return this.#storedMs;
  }

  /** Whether a leader may rely on this replica not to elect another one yet. */
  get isBinding(): boolean {
    // Releases before 0.24.0 have promised by their own read mode, and have stored nothing.
    const hasPromised = this.#storedMs > 0 || this.#options.usesLease === true;
    return this.isEarlierBinding || (hasPromised && this.#quietTicks < this.#options.electionTicks);
  }

  /** It may outlast the election timeout, so it also keeps this replica from campaigning. */
  get isEarlierBinding(): boolean {
    return this.#earlierTicks > 0;
  }

  onTick(): void {
    this.#quietTicks += 1;
    if (this.#earlierTicks > 0) this.#earlierTicks -= 1;
  }

  onLeaderHeard(): void {
    this.#quietTicks = 0;
  }

  /**
   * Returns the length to report, or 0. `storedMs` may change, and must be durable before that is
   * sent. A leader that does not ask was elected after the leases of its predecessors had ended.
   */
  onHeartbeat(isAsked: boolean): number {
    const promisedMs = isAsked ? (this.#options.promiseMs ?? 0) : 0;
    this.#storedMs = this.isEarlierBinding ? Math.max(this.#storedMs, promisedMs) : promisedMs;
    return promisedMs;
  }
}
