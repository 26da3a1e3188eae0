// Divides a write-back that changes much of the data into transactions of a few megabytes, each of
// which is synced while the next one is written (docs/decisions/storage.md#large-write-backs).
//
// In one transaction all rows would go through a WAL of their size, and the kernel would then write
// them in a burst, for which the log has to wait. The price: between the first part and the commit
// live.db is the state of no entry, and a crash costs a start from the snapshot.

import assert from 'node:assert/strict';
import type { Disk } from './disk/disk.js';

/** A disk with 200 MB/s writes it in 20 ms, and SQLite reuses a WAL of this size. */
export const partBytesDefault = 4 * 1024 * 1024;
/** A smaller write-back makes no burst that matters. */
const partsMin = 4;
/** So the snapshot that a crash has to copy is at most four times the size of the write-back. */
const changedShareMin = 1 / 4;

export interface WriteBackSize {
  /** Of the pages that it changes, as an estimate. */
  readonly changedBytes: number;
  /** Of all keys and values. */
  readonly dataBytes: number;
  readonly partBytes: number;
}

export type GiveWay = (goOn: () => void) => void;

export class WriteBackParts {
  readonly #disk: Disk;
  readonly #partBytes: number;
  readonly #giveWay: GiveWay;
  readonly #onSynced: () => void;
  #byteLength = 0;
  #isSyncing = false;
  #isGivingWay = false;

  /** `giveWay` calls back when the next part may follow, which is usually at once. */
  constructor(disk: Disk, size: WriteBackSize, giveWay: GiveWay, onSynced: () => void) {
    const { changedBytes, dataBytes, partBytes } = size;
    const isLarge = changedBytes >= Math.max(partsMin * partBytes, changedShareMin * dataBytes);
    this.#disk = disk;
    this.#partBytes = isLarge && disk.commitPart ? partBytes : Number.POSITIVE_INFINITY;
    this.#giveWay = giveWay;
    this.#onSynced = onSynced;
  }

  /** It is written in parts. */
  get isLarge(): boolean {
    return Number.isFinite(this.#partBytes);
  }

  /** The last commit waits for this, so that no snapshot begins before a failed sync is known. */
  get isSyncing(): boolean {
    return this.#isSyncing;
  }

  /**
   * The disk is behind, or is left to the log. Only rows that are about to change should be written
   * until `onSynced`.
   */
  get isFull(): boolean {
    return this.#isGivingWay || (this.#isSyncing && this.#byteLength >= this.#partBytes);
  }

  onWritten(byteLength: number): void {
    this.#byteLength += byteLength;
  }

  commitIfDue(): void {
    assert(!this.isFull, 'One sync at a time');
    if (this.#byteLength < this.#partBytes) return;
    this.#byteLength = 0;
    this.#isSyncing = true;
    this.#disk.commitPart!(() => {
      this.#isGivingWay = true;
      this.#giveWay(() => {
        this.#isGivingWay = false;
        this.#isSyncing = false;
        this.#onSynced();
      });
    });
  }
}
