// Linearizable reads without writing to the log (dissertation §6.4).
//
// A leader may have been deposed without knowing it, so before it answers a read it asks a majority
// whether it still leads. Reads share these rounds: a round confirms all reads that arrived before
// it was sent, and while one is under way the next reads gather.
//
//     reads     r1 r2 │ r3 r4 r5        │ r6
//     round           1 ───majority───▶ 2 ──────▶
//               r1 and r2 are confirmed by round 1; r3, r4, r5 arrived after it was sent: round 2
//
// The leader numbers its rounds, and they end with its term: a late answer to an earlier leadership
// or an earlier round can never confirm a later read.
//
// A read needs no round if it comes with a `TermReport` of a voter that makes a majority with the
// leader. Neither had voted in a later term when the read began, so no later leader existed then.

import assert from 'node:assert/strict';
import type { LogIndex, ReplicaId, Term } from './types.js';

/** The term that a replica had at some time after a read began. */
export interface TermReport {
  readonly replicaId: ReplicaId;
  readonly term: Term;
}

export interface ConfirmedRound {
  readonly round: number;
  /** A replica that has applied up to here may answer the reads of the round. */
  readonly index: LogIndex;
  /** With a lease: for how long after the round was sent a majority elects no other leader. */
  readonly promisedMs?: number;
}

export class ReadIndexRounds {
  #started = 0;
  #confirmed = 0;
  #startedIndex: LogIndex = 0;
  #isWanted = false;

  /** The latest round that was sent. Heartbeats carry it. */
  get started(): number {
    return this.#started;
  }

  get isUnderWay(): boolean {
    return this.#confirmed < this.#started;
  }

  get isWanted(): boolean {
    return this.#isWanted;
  }

  /**
   * Registers a read and returns the round that will confirm it: always one that was not sent yet.
   */
  want(): number {
    this.#isWanted = true;
    return this.#started + 1;
  }

  /** The next round is sent now. Its reads see everything up to `commitIndex`. */
  start(commitIndex: LogIndex): void {
    assert(!this.isUnderWay, 'At most one round is under way');
    this.#started += 1;
    this.#startedIndex = commitIndex;
    this.#isWanted = false;
  }

  /** A majority has answered up to `round`. Returns what this confirms for the first time. */
  confirm(round: number): ConfirmedRound | undefined {
    assert(round <= this.#started, 'A round is confirmed after it has left');
    if (!this.isUnderWay || round < this.#started) return undefined;
    this.#confirmed = this.#started;
    return { round: this.#confirmed, index: this.#startedIndex };
  }
}
