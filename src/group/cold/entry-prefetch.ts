// Fetches the cold data of committed entries before they are applied, on every replica.
//
// Entries are applied in order, so all wait for the first one. The data of the others is fetched
// meanwhile, and a series of cold writes costs about as much time as one.
//
// With cold keys, an entry is examined again when its turn comes: only the row of such a key says
// whether it has a long value, and which keys are due depends on the entries before.

import type { CommittedEntry } from '../../../raft/internal.js';
import {
  coldByteLength,
  coldReadCount,
  type SqliteStateMachine,
} from '../../../sqlite-sm/internal.js';
import { memoryShares } from '../../options/index.js';
import { FetchBacklog } from './fetch-backlog.js';

type Machine = Pick<SqliteStateMachine, 'cold' | 'coldForecast' | 'appliedIndex'>;

interface Fetch {
  readonly index: number;
  readonly byteLength: number;
  readonly release: () => void;
  isDone: boolean;
}

/** Examining entries takes time, and their keys may be evicted before their turn. */
const entriesAheadMax = 256;
const examinedBytesMax = 256 * 1024;
/** An entry that still lacks data after this many fetches gets the rest with blocking reads. */
const roundsMax = 16;

export class EntryPrefetch {
  readonly #machine: Machine;
  readonly #onReady: () => void;
  readonly #backlog = new FetchBacklog();
  /** In the order of the log. */
  readonly #fetches: Fetch[] = [];
  #examinedIndex = 0;
  #byteLength = 0;
  /** The next entry to be applied, and how often it may still be examined. */
  #turn = { index: 0, rounds: 0 };

  constructor(machine: Machine, onReady: () => void) {
    this.#machine = machine;
    this.#onReady = onReady;
  }

  /**
   * How many bytes of commands the leader may have accepted and not applied: see `FetchBacklog`.
   */
  get pendingBytesMax(): number {
    return this.#machine.cold.isFetchUseful ? this.#backlog.bytesMax : Infinity;
  }

  /** Implements `StateMachine.prepare`. Returns false if the next entry has to wait for a fetch. */
  prepare(entryAt: (index: number) => CommittedEntry | undefined): boolean {
    const { cold, appliedIndex } = this.#machine;
    this.releaseApplied();
    // If the disk hangs, the entry is applied without a fetch. It then blocks this thread, and the
    // other replicas elect a new leader. Waiting would keep a leader that can apply nothing.
    if (!cold.isFetchUseful || cold.isStalled) return true;
    const nextIndex = appliedIndex + 1;
    if (!this.#waits(nextIndex)) {
      const hasBegun = this.#beginFetch(nextIndex, entryAt);
      if (!hasBegun) return true;
    }
    // While the next entry waits, the data of the entries behind it is fetched too.
    let examinedBytes = 0;
    while (examinedBytes < examinedBytesMax && this.#byteLength < memoryShares.fetchBytes) {
      const entry = entryAt(this.#examinedIndex + 1);
      if (entry === undefined || entry.index > appliedIndex + entriesAheadMax) break;
      const fetch = this.#examine(entry);
      if (fetch !== undefined) this.#fetches.push(fetch);
      examinedBytes += entry.payload.length;
    }
    return false;
  }

  releaseApplied(): void {
    for (;;) {
      const first = this.#fetches[0];
      if (first === undefined || first.index > this.#machine.appliedIndex) return;
      this.#fetches.shift();
      const { byteLength, release } = first;
      this.#byteLength -= byteLength;
      release();
    }
  }

  /**
   * The next entry can have several fetches. `#beginFetch` puts the latest one first in the list.
   */
  #waits(index: number): boolean {
    const first = this.#fetches[0];
    return first?.index === index && !first.isDone;
  }

  /** Examines the next entry to be applied. Returns whether a fetch has begun for it. */
  #beginFetch(index: number, entryAt: (index: number) => CommittedEntry | undefined): boolean {
    if (this.#turn.index !== index) this.#turn = { index, rounds: this.#roundsFor(index) };
    const entry = this.#turn.rounds > 0 ? entryAt(index) : undefined;
    if (entry === undefined) return false;
    const fetch = this.#examine(entry);
    if (fetch === undefined) {
      this.#turn.rounds = 0;
      return false;
    }
    this.#turn.rounds -= 1;
    this.#fetches.unshift(fetch);
    return true;
  }

  /**
   * Without cold keys an entry is examined only once, which may have happened ahead of its turn.
   */
  #roundsFor(index: number): number {
    if (this.#machine.coldForecast.hasColdKeys) return roundsMax;
    return this.#examinedIndex < index ? 1 : 0;
  }

  #examine({ index, kind, payload, stamp }: CommittedEntry): Fetch | undefined {
    const { cold, coldForecast } = this.#machine;
    if (index > this.#examinedIndex) this.#backlog.onEntry(payload.length);
    this.#examinedIndex = Math.max(this.#examinedIndex, index);
    const needed = kind === 'command' ? coldForecast.ofRecords(payload, stamp) : [];
    if (needed.length === 0) return undefined;
    this.#backlog.onFetch(coldReadCount(needed));
    const done = (): void => {
      fetch.isDone = true;
      this.#onReady();
    };
    const release = cold.fetch(needed, done, true);
    const fetch: Fetch = { index, byteLength: coldByteLength(needed), release, isDone: false };
    this.#byteLength += fetch.byteLength;
    return fetch;
  }
}
