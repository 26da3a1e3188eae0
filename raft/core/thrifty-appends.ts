// Which followers get each entry at once ("thrifty" replication).
//
// A commit needs a majority. The other followers decide nothing, yet each entry costs them a
// wake-up, a disk write and a reply. So while entries are frequent, all followers race once in a
// heartbeat period. Until the next race the majority that won gets each entry at once, and the
// others get several entries together.
//
//                race                                  race
//   follower a    │ 1  2  3  4  5  6  7  8  9  10 11    │ 12 13 14
//   follower b    │ 1           2-5         6-9         │ 10-12
//
// Messages are only delayed, so nothing is committed that would not be otherwise. The price: when a
// follower of that majority stalls, commits wait until the caller starts another race.

import { majority } from './quorum.js';
import type { LogIndex, ReplicaId } from './types.js';

/** With fewer entries in a period there is too little to save. */
const frequentEntriesMin = 10;
/** The fixed cost of a larger message does not matter. */
const deferredBytesMax = 1024 * 1024;

export class ThriftyAppends {
  readonly #periodTicks: number;
  #ticks = 0;
  /** The first entry of this period. */
  #periodIndex: LogIndex;
  /** The first entry of the race. Every follower gets it at once. */
  #raceIndex: LogIndex;
  #areEntriesFrequent = false;
  #winners: ReplicaId[] = [];
  #isDecided = false;
  /** Followers that have served reads in this period. They would wait for deferred entries. */
  readonly #readers = new Set<ReplicaId>();
  /** No entry up to this one is deferred. */
  #releasedIndex: LogIndex = 0;
  #deferredBytes = 0;

  constructor(firstIndex: LogIndex, periodTicks: number) {
    this.#periodTicks = periodTicks;
    this.#periodIndex = firstIndex;
    this.#raceIndex = firstIndex;
  }

  /** Whether the entries from `next` on may wait for this follower. */
  defers(follower: ReplicaId, next: LogIndex): boolean {
    if (!this.#isDecided || next <= this.#releasedIndex) return false;
    return !this.#winners.includes(follower) && !this.#readers.has(follower);
  }

  release(lastIndex: LogIndex): void {
    this.#releasedIndex = lastIndex;
    this.#deferredBytes = 0;
  }

  onProposed(index: LogIndex, byteLength: number): void {
    this.#deferredBytes += byteLength;
    if (this.#deferredBytes >= deferredBytesMax) this.release(index);
  }

  onStored(follower: ReplicaId, match: LogIndex, voters: readonly ReplicaId[]): void {
    if (!this.#areEntriesFrequent || this.#isDecided || match < this.#raceIndex) return;
    if (!voters.includes(follower) || this.#winners.includes(follower)) return;
    this.#winners.push(follower);
    // The leader completes the majority.
    this.#isDecided = this.#winners.length + 1 >= majority(voters.length);
  }

  onRead(follower: ReplicaId): void {
    this.#readers.add(follower);
  }

  onTick(lastIndex: LogIndex): void {
    this.#ticks += 1;
    if (this.#ticks < this.#periodTicks) return;
    this.#ticks = 0;
    this.#areEntriesFrequent = lastIndex + 1 - this.#periodIndex >= frequentEntriesMin;
    this.#periodIndex = lastIndex + 1;
    this.#readers.clear();
    this.startRace(lastIndex);
  }

  /** Nothing is deferred until a majority has the next entry. */
  startRace(lastIndex: LogIndex): void {
    this.#raceIndex = lastIndex + 1;
    this.#winners = [];
    this.#isDecided = false;
    this.release(lastIndex);
  }
}
