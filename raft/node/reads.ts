// The reads that this replica has taken, and when each can be answered.
//
//   at the leader    a round of heartbeats confirms that it still leads, ─┐
//                    or a lease or the term of a follower does            ├─▶ an index ─▶ applied
//   at a follower    the leader answers a read-index request              │               up to it:
//   a newer stamp    an entry is appended for it                         ─┘               readable
//
// `core/read-index.ts` and `core/follower-reads.ts` have the protocol. The owner reads the state,
// when it gets the contexts back.

import assert from 'node:assert/strict';
import type { LogIndex, RaftCore, Ready, Term, TermReport } from '../core/index.js';
import type { Clock } from '../effects/effects.js';
import type { StateMachine } from '../state-machine.js';
import { FollowerReads } from './follower-reads.js';
import type { LeaderClock } from './leader-clock.js';
import type { ReadLease } from './lease.js';
import { PendingReads } from './pending-reads.js';

export interface ReadEvents {
  /**
   * The state is at least as new as when these reads were registered. Keys that are due by
   * `clockMs`, the leader's clock in milliseconds since the epoch, or by the applied stamp have
   * expired.
   */
  onReadable(contexts: readonly unknown[], clockMs: number): void;
  /** The leadership was lost before the reads were confirmed. */
  onReadsDropped(contexts: readonly unknown[]): void;
  /**
   * This follower cannot answer the reads in time. The leader can answer them sooner, if there is
   * one.
   */
  onReadsRedirected(contexts: readonly unknown[]): void;
}

export interface ReadsOptions {
  readonly core: Pick<
    RaftCore,
    | 'commitIndex'
    | 'configuration'
    | 'forgetReadIndex'
    | 'isNewerStampWanted'
    | 'leaseReadIndex'
    | 'reportedReadIndex'
    | 'requestRead'
    | 'requestReadIndex'
    | 'role'
    | 'startedRound'
    | 'termAt'
  >;
  readonly machine: Pick<StateMachine, 'appliedIndex'>;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly leaderClock: Pick<LeaderClock, 'nowMs'>;
  /** Undefined: every read asks a majority. */
  readonly lease: ReadLease | undefined;
  /** How long a read waits at a follower. */
  readonly followerTimeoutMs: number;
  readonly events: ReadEvents;
}

export class Reads {
  readonly #options: ReadsOptions;
  /** Reads that were taken as leader. */
  readonly #own = new PendingReads();
  readonly #follower = new FollowerReads();
  /** Reads that wait for the next entry, which will have a newer stamp. */
  #stampContexts: unknown[] = [];

  constructor(options: ReadsOptions) {
    this.#options = options;
  }

  /** Whether this follower is too far behind for clients to wait. */
  get isLagging(): boolean {
    const { core, machine } = this.#options;
    return this.#follower.isLagging(core.commitIndex, machine.appliedIndex);
  }

  /** Whether reads of a follower wait, which are given up after a time. */
  get hasFollowerReads(): boolean {
    return !this.#follower.isEmpty;
  }

  // ---------------------------------------------------------------------------- requests

  /** `context` comes back once the state is as new as everything acknowledged before now. */
  request(context: unknown): void {
    if (this.#options.core.role === 'leader') this.#confirmByLeading(context);
    else this.#requestReadIndex(context, false);
  }

  /** As `request`, for a read that began before the report was made. */
  requestReported(context: unknown, report: TermReport): void {
    const index = this.#options.core.reportedReadIndex(report);
    if (index === undefined) this.request(context);
    else this.#own.addConfirmed(index, context);
  }

  /** `context` comes back once an entry is applied that is appended after now. */
  requestNewerStamp(context: unknown): void {
    if (this.#options.core.role === 'leader') this.#stampContexts.push(context);
    else this.#requestReadIndex(context, true);
  }

  #confirmByLeading(context: unknown): void {
    const { core, clock, lease } = this.#options;
    const { configuration, leaseReadIndex } = core;
    const isLeaseHeld = lease?.isHeld(clock.monotonicMs(), configuration);
    if (isLeaseHeld === true && leaseReadIndex !== undefined) {
      this.#own.addConfirmed(leaseReadIndex, context);
      return;
    }
    const round = core.requestRead();
    assert(round !== undefined, 'Only a leader starts rounds');
    this.#own.add(round, context);
  }

  #requestReadIndex(context: unknown, needsNewerStamp: boolean): void {
    const { core, clock, followerTimeoutMs } = this.#options;
    const request = core.requestReadIndex(needsNewerStamp);
    assert(request !== undefined, 'Only a follower sends read-index requests');
    this.#follower.add(request, clock.monotonicMs() + followerTimeoutMs, context);
  }

  // ---------------------------------------------------------------------------- newer stamps

  /** Whether an entry is needed for its stamp, although there are no commands for it. */
  get needsEntry(): boolean {
    // For a follower's read, any entry will do that is appended after it asked.
    return this.#stampContexts.length > 0 || this.#options.core.isNewerStampWanted;
  }

  /** The entry (index, term) was appended. */
  onEntryProposed(index: LogIndex, term: Term): void {
    if (this.#stampContexts.length === 0) return;
    this.#own.addForStamp(index, term, this.#stampContexts);
    this.#stampContexts = [];
  }

  /** No entry could be appended. */
  onProposalRefused(): void {
    this.#drop(this.#stampContexts.splice(0));
  }

  // ---------------------------------------------------------------------------- the turn

  /**
   * The core has decided what to send, and what was answered. `beforeMs`: the monotonic clock
   * before that, from which a lease is counted.
   */
  onReady({ reads, answers }: Pick<Ready, 'reads' | 'answers'>, beforeMs: number): void {
    const { core, lease } = this.#options;
    // These rounds were sent in earlier turns. They come first, because a round that was sent in
    // this turn takes their place.
    for (const { round, promisedMs = 0 } of reads) lease?.onRoundConfirmed(round, promisedMs);
    lease?.onRoundSent(core.startedRound, beforeMs, core.configuration);
    for (const { round, index, promisedMs = 0 } of reads) {
      this.#own.confirm(round, index);
      lease?.onRoundConfirmed(round, promisedMs);
    }
    for (const answer of answers) this.#follower.onAnswer(answer);
  }

  /** Gives the owner the reads for which the state is new enough. */
  answer(): void {
    const { core, machine, leaderClock, events } = this.#options;
    const { appliedIndex } = machine;
    for (const { contexts, clockMs } of this.#follower.takeReadable(appliedIndex)) {
      events.onReadable(contexts, clockMs);
    }
    const { contexts, lost } = this.#own.takeReadable(appliedIndex, (index) => core.termAt(index));
    this.#drop(lost);
    if (contexts.length > 0) events.onReadable(contexts, leaderClock.nowMs());
  }

  /** Sends away the reads that have waited too long here. */
  redirectHopeless(): void {
    const { core, machine, clock } = this.#options;
    const hopeless = this.#follower.takeHopeless(machine.appliedIndex, clock.monotonicMs());
    if (hopeless.length === 0) return;
    if (!this.#follower.hasUnanswered) core.forgetReadIndex();
    this.#options.events.onReadsRedirected(hopeless);
  }

  // ---------------------------------------------------------------------------- changes of role

  /** This replica leads now, so there is no other leader to ask. */
  onLeadershipBegun(): void {
    this.#options.core.forgetReadIndex();
    // They are reads of this leader, none older than its leadership.
    for (const context of this.#follower.takeAll()) this.request(context);
  }

  onLeadershipEnded(): void {
    this.#options.lease?.end();
    this.#drop([...this.#own.dropAll(), ...this.#stampContexts.splice(0)]);
  }

  /** A snapshot replaces the state, which takes long. */
  onInstalling(): void {
    this.#options.core.forgetReadIndex();
    const contexts = this.#follower.takeAll();
    if (contexts.length > 0) this.#options.events.onReadsRedirected(contexts);
  }

  /** The replica ends. */
  dropAll(): void {
    this.#drop([...this.#own.dropAll(), ...this.#follower.takeAll()]);
  }

  #drop(contexts: readonly unknown[]): void {
    if (contexts.length > 0) this.#options.events.onReadsDropped(contexts);
  }
}
