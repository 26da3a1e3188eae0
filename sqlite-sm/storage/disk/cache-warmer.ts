// Reads live.db into the page cache of the operating system, ahead of write-backs that change much
// of it (docs/decisions/storage.md#warming-the-page-cache).
//
// SQLite reads each page before it changes it, one request at a time. The pages that a write-back
// changes are those that nobody has touched since the last one, so a kernel that evicts idle pages
// has often dropped them. A hundred thousand such reads take a minute on a busy disk, and reading
// the whole file in order takes seconds.

import { Buffer } from 'node:buffer';
import type { MachineFile } from '../../base/effects.js';

const MiB = 1024 * 1024;
const sliceBytes = 4 * MiB;
/** So a cached file costs at most sixteen bytes of copying for each byte that is written. */
const changedShareMin = 1 / 16;
/** Even scattered reads of a smaller file take only a moment. */
const fileBytesMin = 64 * MiB;

export interface CacheWarmerOptions {
  /** A larger file would push itself out of the cache. */
  readonly fileBytesMax: number;
  /** Reads `file`. Does not call `done` if the file has been closed or replaced meanwhile. */
  readonly read: (...args: Parameters<MachineFile['read']>) => void;
}

export class CacheWarmer {
  readonly #options: CacheWarmerOptions;
  #changedBytes = 0;
  #isReading = false;

  constructor(options: CacheWarmerOptions) {
    this.#options = options;
  }

  /** A write-back begins, which changes pages of about this size. */
  onWriteBack(changedBytes: number, fileBytes: number): void {
    const { fileBytesMax, read } = this.#options;
    this.#changedBytes += changedBytes;
    if (fileBytes < fileBytesMin || fileBytes > fileBytesMax) return;
    if (this.#changedBytes < changedShareMin * fileBytes) return;
    if (this.#isReading) return;
    this.#changedBytes = 0;
    this.#isReading = true;
    const slice = Buffer.allocUnsafeSlow(sliceBytes);
    const readFrom = (position: number): void =>
      read(slice.subarray(0, Math.min(sliceBytes, fileBytes - position)), position, (error) => {
        // If a read fails, SQLite finds out whether that matters.
        const next = position + sliceBytes;
        if (error === undefined && next < fileBytes) readFrom(next);
        else this.#isReading = false;
      });
    readFrom(0);
  }
}
