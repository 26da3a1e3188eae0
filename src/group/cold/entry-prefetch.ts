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
/** An entry that still lacks data after so many fetches reads the rest at once. */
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

  /** As in `FetchBacklog`. */
  get pendingBytesMax(): number {
    return this.#machine.cold.isFetchUseful ? this.#backlog.bytesMax : Infinity;
  }

  /** As `StateMachine.prepare`. */
  prepare(entryAt: (index: number) => CommittedEntry | undefined): boolean {
    const { cold, appliedIndex } = this.#machine;
    this.releaseApplied();
    // If the disk hangs, the entry blocks this thread, and the others elect a new leader.
    if (!cold.isFetchUseful || cold.isStalled) return true;
    if (!this.#waits(appliedIndex + 1) && !this.#beginsFetch(appliedIndex + 1, entryAt))
      return true;
    for (let bytes = 0; bytes < examinedBytesMax && this.#byteLength < memoryShares.fetchBytes;) {
      const entry = entryAt(this.#examinedIndex + 1);
      if (entry === undefined || entry.index > appliedIndex + entriesAheadMax) break;
      const fetch = this.#examine(entry);
      if (fetch !== undefined) this.#fetches.push(fetch);
      bytes += entry.payload.length;
    }
    return false;
  }

  releaseApplied(): void {
    while (this.#fetches.length > 0 && this.#fetches[0]!.index <= this.#machine.appliedIndex) {
      const { byteLength, release } = this.#fetches.shift()!;
      this.#byteLength -= byteLength;
      release();
    }
  }

  /** The latest fetch of an entry is the first in the list. */
  #waits(index: number): boolean {
    const first = this.#fetches[0];
    return first?.index === index && !first.isDone;
  }

  /** For the next entry to be applied. */
  #beginsFetch(index: number, entryAt: (index: number) => CommittedEntry | undefined): boolean {
    if (this.#turn.index !== index) {
      const rounds = this.#machine.coldForecast.hasColdKeys
        ? roundsMax
        : Number(this.#examinedIndex < index);
      this.#turn = { index, rounds };
    }
    const entry = this.#turn.rounds > 0 ? entryAt(index) : undefined;
    if (entry === undefined) return false;
    const fetch = this.#examine(entry);
    this.#turn.rounds = fetch === undefined ? 0 : this.#turn.rounds - 1;
    if (fetch !== undefined) this.#fetches.unshift(fetch);
    return fetch !== undefined;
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
