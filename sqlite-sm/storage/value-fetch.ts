// Brings long values into memory that a start has left to live.db.
//
// A start reads all names and short values, but only the first of the long ones, so that a server
// with many gigabytes serves within seconds. The others are read by the disk's thread afterwards, a
// slice at a time, while there is free memory. A value that is asked for earlier is read at once
// (`ChangeLog.readValue`).
//
// An answer may be older than the key: then the key has changed, so its value is in memory, and
// what was read is dropped. It cannot be left to live.db again before the answer is here, because
// that takes a write-back, whose end the thread reports later.

import type { MachineTimers } from '../base/effects.js';
import type { Keys } from '../memory/keys.js';
import type { Disk } from './disk/disk.js';
import { unpackRows } from './disk/row-unpacker.js';

/**
 * Size of the long values that a start reads before the server serves. Each of them may take a disk
 * request, and one that is missing delays only the command that needs it.
 */
export const promptValueBytesMax = 4 * 1024 * 1024;

/**
 * Longer values are read when they are asked for, because copying one takes longer than a slice.
 */
const valueBytesMax = 1024 * 1024;
const sliceBytes = 256 * 1024;
/** Entries that one slice looks at. */
const entriesMax = 10_000;
/** Between two slices, for clients and write-backs. */
const pauseMs = 2;
const recoveryPauseMs = 100;

export interface ValueFetchOptions {
  readonly disk: Pick<Disk, 'readValues'>;
  readonly timers: MachineTimers;
  readonly databases: () => readonly Keys[];
  /** Memory for more values. */
  readonly freeBytes: () => number;
  /** As in `WriteBackSchedule`. Fetching would slow that down, and read values that it replaces. */
  readonly isRecovering: () => boolean;
  /** Values came into memory. */
  readonly onFetched: () => void;
}

export class ValueFetch {
  readonly #options: ValueFetchOptions;
  /** The present position: each key is visited once. */
  #db = 0;
  #entry = 0;
  #isStopped = true;
  #cancel: (() => void) | undefined;

  constructor(options: ValueFetchOptions) {
    this.#options = options;
  }

  /** To be called when the keys are loaded. */
  begin(): void {
    this.#db = 0;
    this.#entry = 0;
    this.#isStopped = false;
    this.#later();
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel?.();
  }

  #later(ms = pauseMs): void {
    const { databases, timers } = this.#options;
    while (databases()[this.#db]?.entries.end === 0) this.#db++;
    if (this.#isStopped || databases()[this.#db] === undefined) return;
    this.#cancel = timers.after(ms, () => this.#goOn());
  }

  #goOn(): void {
    const { disk, databases, freeBytes, onFetched } = this.#options;
    if (this.#options.isRecovering()) return this.#later(recoveryPauseMs);
    const keys = databases()[this.#db] as Keys;
    const entries = this.#nextEntries(keys);
    if (entries.length === 0) return this.#later();
    const byteLength = entries.reduce((sum, entry) => sum + keys.blocks.bytesInFile(entry), 0);
    if (byteLength > freeBytes()) return;
    const ids = Float64Array.from(entries, (entry) => keys.entries.id(entry));
    disk.readValues(ids, (rows) => {
      let at = 0;
      unpackRows(rows, ({ id, value }) => {
        while (ids[at] !== id) at++;
        keys.blocks.fetched(entries[at] as number, id, value as Buffer);
      });
      onFetched();
      this.#later();
    });
  }

  /** Entries whose values are to be fetched next; none where the values are in memory. */
  #nextEntries(keys: Keys): number[] {
    const chosen: number[] = [];
    const end = Math.min(this.#entry + entriesMax, keys.entries.end);
    for (let bytes = 0; this.#entry < end && bytes < sliceBytes; this.#entry++) {
      const byteLength = keys.blocks.bytesInFile(this.#entry);
      if (byteLength === 0 || byteLength > valueBytesMax) continue;
      chosen.push(this.#entry);
      bytes += byteLength;
    }
    if (this.#entry >= keys.entries.end) {
      this.#db++;
      this.#entry = 0;
    }
    return chosen;
  }
}
