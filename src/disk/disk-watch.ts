// Watches whether the disk has enough free space: `min-free-disk`.
//
// A full disk crashes the server, because a write to the log that fails leaves it unknown what is
// stored. Before that happens, commands that need space are refused with an error that is certain,
// and commands that free space continue. The state ends an eighth above the limit, so that it does
// not change at every look:
//
//     free bytes   ─────── min ─────── min + 1/8 ───────▶
//                   low    │  as before  │    not low
//
// Files that come and go, such as log segments, may be larger than that margin. So a disk that is
// low again within a minute stays low until it has been above the margin for half a minute, or has
// twice the limit.
//
// The reserved space is for deletes and for the snapshot that makes the log shorter. A snapshot
// must leave an eighth of it free, or it would fill the disk while the log is written beside it.

import type { Timers } from '../../raft/internal.js';

/** Free bytes of the file system that holds `path`, as available to users other than root. */
export type FreeBytes = (
  path: string,
  done: (error: Error | undefined, bytes: number | undefined, totalBytes?: number) => void,
) => void;

export interface DiskWatchOptions {
  readonly path: string;
  /** Bytes; with 0 the disk is never low. Read at each look. */
  readonly minFreeBytes: () => number;
  readonly freeBytes: FreeBytes;
  readonly timers: Pick<Timers, 'every'>;
  readonly onChange: (isLow: boolean, freeBytes: number) => void;
  /**
   * The free space cannot be read. Called once, until it can be read again. The last known state
   * stays.
   */
  readonly onFailed: (error: Error) => void;
}

/** Short enough: at 200 MB/s of writes, the default of `min-free-disk` lasts five times as long. */
const lookMs = 1000;
const relapseLooks = 60;
const steadyLooks = 30;

export class DiskWatch {
  readonly #options: DiskWatchOptions;
  #isLow = false;
  #minBytes = 0;
  #looksSinceLow = Number.POSITIVE_INFINITY;
  #looksAboveMargin = 0;
  #hasRelapsed = false;
  #freeBytes: number | undefined;
  #totalBytes: number | undefined;
  #isLooking = false;
  #hasFailed = false;
  #isStopped = false;
  #cancel: (() => void) | undefined;

  constructor(options: DiskWatchOptions) {
    this.#options = options;
  }

  /** Commands that need space are refused. */
  get isLow(): boolean {
    return this.#isLow;
  }

  /** The last value read; undefined until the first look has ended. */
  get freeBytes(): number | undefined {
    return this.#freeBytes;
  }

  /** The size of the file system, at the same look. */
  get totalBytes(): number | undefined {
    return this.#totalBytes;
  }

  /**
   * The reason why there is no space for a snapshot of this size, as the end of a sentence;
   * undefined when there is.
   */
  whyNoSpaceFor(snapshotBytes: number): string | undefined {
    const freeBytes = this.#freeBytes;
    const keptBytes = Math.floor(this.#options.minFreeBytes() / 8);
    if (keptBytes === 0 || freeBytes === undefined) return undefined;
    if (freeBytes - snapshotBytes >= keptBytes) return undefined;
    return (
      `it takes about ${snapshotBytes} bytes, ${freeBytes} are free, ` +
      `and ${keptBytes} must stay so, an eighth of min-free-disk`
    );
  }

  start(): void {
    this.look();
    this.#cancel = this.#options.timers.every(lookMs, () => this.look());
  }

  /** There are no more calls back after this. */
  stop(): void {
    this.#isStopped = true;
    this.#cancel?.();
  }

  /** Also called between the regular looks, for example when the option has changed. */
  look(): void {
    // A disk that does not answer is asked once, not once a second.
    if (this.#isLooking) return;
    this.#isLooking = true;
    const { path, freeBytes } = this.#options;
    freeBytes(path, (error, bytes, totalBytes) => {
      this.#isLooking = false;
      if (this.#isStopped) return;
      this.#totalBytes = totalBytes ?? this.#totalBytes;
      if (bytes !== undefined) this.#judge(bytes);
      else if (!this.#hasFailed) this.#options.onFailed(error!);
      this.#hasFailed = bytes === undefined;
    });
  }

  #judge(bytes: number): void {
    this.#freeBytes = bytes;
    const min = this.#options.minFreeBytes();
    if (min !== this.#minBytes) {
      this.#minBytes = min;
      this.#looksSinceLow = Number.POSITIVE_INFINITY;
      this.#hasRelapsed = false;
    }
    this.#looksAboveMargin = bytes < min + min / 8 ? 0 : this.#looksAboveMargin + 1;
    const looksNeeded = this.#hasRelapsed && bytes < 2 * min ? steadyLooks : 1;
    const isLow = this.#isLow ? this.#looksAboveMargin < looksNeeded : bytes < min;
    if (!this.#isLow) this.#hasRelapsed = this.#looksSinceLow < relapseLooks;
    this.#looksSinceLow = isLow ? 0 : this.#looksSinceLow + 1;
    if (isLow === this.#isLow) return;
    this.#isLow = isLow;
    this.#options.onChange(isLow, bytes);
  }
}
