// Fetches the cold data of committed entries before they are applied, on every replica.
//
// Entries are applied in order, so all wait for the first one. The data of the others is fetched
// meanwhile, and a series of cold writes costs about as much time as one.

import type { CommittedEntry } from '../../../raft/internal.js';
import { coldByteLength, type SqliteStateMachine } from '../../../sqlite-sm/internal.js';
import { memoryShares } from '../../options/index.js';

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

export class EntryPrefetch {
  readonly #machine: Machine;
  readonly #onReady: () => void;
  /** In the order of the log. */
  readonly #fetches: Fetch[] = [];
  #examinedIndex = 0;
  #byteLength = 0;

  constructor(machine: Machine, onReady: () => void) {
    this.#machine = machine;
    this.#onReady = onReady;
  }

  /** As `StateMachine.prepare`. */
  prepare(entryAt: (index: number) => CommittedEntry | undefined): boolean {
    const { cold, appliedIndex } = this.#machine;
    this.releaseApplied();
    // If the disk hangs, the entry blocks this thread, and the others elect a new leader.
    if (!cold.isFetchUseful || cold.isStalled) return true;
    this.#examinedIndex = Math.max(this.#examinedIndex, appliedIndex);
    if (this.#examinedIndex === appliedIndex) this.#examine(entryAt(appliedIndex + 1));
    const first = this.#fetches[0];
    if (first === undefined || first.isDone || first.index > appliedIndex + 1) return true;
    for (let bytes = 0; bytes < examinedBytesMax && this.#byteLength < memoryShares.fetchBytes; ) {
      const entry = entryAt(this.#examinedIndex + 1);
      if (entry === undefined || entry.index > appliedIndex + entriesAheadMax) break;
      this.#examine(entry);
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

  #examine(entry: CommittedEntry | undefined): void {
    if (entry === undefined) return;
    const { cold, coldForecast } = this.#machine;
    const { index, kind, payload } = entry;
    this.#examinedIndex = index;
    const needed = kind === 'command' ? coldForecast.ofRecords(payload) : [];
    if (needed.length === 0) return;
    const done = (): void => {
      fetch.isDone = true;
      this.#onReady();
    };
    const release = cold.fetch(needed, done, true);
    const fetch: Fetch = { index, byteLength: coldByteLength(needed), release, isDone: false };
    this.#fetches.push(fetch);
    this.#byteLength += fetch.byteLength;
  }
}
