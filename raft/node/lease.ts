// The lease of a leader: how long it may answer reads without asking a majority whether it still
// leads.
//
// Each heartbeat asks the follower to promise that it elects no other leader for its own election
// timeout, and the answer says how long that is. So when a majority has promised, there can be no
// other leader until the shortest of these times after the heartbeats *were sent*. The leader does
// not know when they arrived.
//
//     heartbeats are sent     a majority has answered              lease ends    earliest election
//     ├───────────────────────┼────────────────────────────────────┼─────────────┤
//                             the lease holds from here …          … to here       margin
//
// This assumes that the monotonic clocks of leader and followers run at the same pace within a
// tenth, and that the monotonic clock of a process goes on while the process does not run. That
// holds for a process that is stopped, swapped out or waits for a disk, but not for a virtual
// machine that is frozen, moved or suspended together with its clock. A pause between checking the
// lease and answering does no harm: the read takes effect when the lease is checked, and the state
// does not change meanwhile.
//
// Followers keep their side also after a restart (`raft/core/lease-promise.ts`).

import type { Configuration } from '../core/index.js';

/** The share of an election timeout that remains when clocks run at different paces. */
const driftShare = 0.85;

/** The vote file and the messages have 32 bits for it. */
const promiseMsMax = 2 ** 32 - 1;

/**
 * How long a promise lasts after the heartbeat was sent, in milliseconds: the shortest time that
 * `electionTicks` ticks of a follower take. The first tick may come at once, one may come early
 * after a pause, and timers count in whole milliseconds.
 */
export function leaseMilliseconds(electionTicks: number, tickMs: number): number {
  return Math.max(0, electionTicks - 2) * Math.max(0, Math.floor(tickMs) - 1) * driftShare;
}

/** The options of the core for promises. `storedMs`: the promise from before the start. */
export function promiseOptions(
  electionTicks: number,
  tickMs: number,
  storedMs = 0,
): { readonly promiseMs: number; readonly earlierPromiseTicks: number } {
  const promiseMs = Math.min(Math.floor(leaseMilliseconds(electionTicks, tickMs)), promiseMsMax);
  // A timer takes at least a millisecond.
  const shortestTickMs = Math.max(1, Math.floor(tickMs) - 1) * driftShare;
  const earlierPromiseTicks = storedMs === 0 ? 0 : 2 + Math.ceil(storedMs / shortestTickMs);
  return { promiseMs, earlierPromiseTicks };
}

export class ReadLease {
  readonly #durationMs: number;
  #sent: { readonly round: number; readonly atMs: number } | undefined;
  #untilMs = Number.NEGATIVE_INFINITY;
  /** The configuration whose majority answered. A majority of another one may lack it. */
  #configuration: Configuration | undefined;

  /** `durationMs`: the most that it lasts, whatever followers promise. */
  constructor(durationMs: number) {
    this.#durationMs = durationMs;
  }

  /**
   * `round` is the latest one sent; if it is new, it was sent after `atMs` of the monotonic clock.
   */
  onRoundSent(round: number, atMs: number, configuration: Configuration): void {
    if (configuration !== this.#configuration) this.#untilMs = Number.NEGATIVE_INFINITY;
    this.#configuration = configuration;
    if (round > (this.#sent?.round ?? 0)) this.#sent = { round, atMs };
  }

  /** A majority has answered `round`. A short promise does not revoke a longer one before it. */
  onRoundConfirmed(round: number, promisedMs: number): void {
    if (this.#sent?.round !== round) return;
    const untilMs = this.#sent.atMs + Math.min(this.#durationMs, promisedMs);
    this.#untilMs = Math.max(this.#untilMs, untilMs);
  }

  isHeld(nowMs: number, configuration: Configuration): boolean {
    return nowMs < this.#untilMs && configuration === this.#configuration;
  }

  /** The leadership has ended. The next one numbers its rounds from the beginning. */
  end(): void {
    this.#sent = undefined;
    this.#untilMs = Number.NEGATIVE_INFINITY;
  }
}
