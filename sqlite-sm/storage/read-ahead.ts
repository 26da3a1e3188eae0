// Fetches cold data for a reader that walks through many values, one window at a time.
//
// Windows begin small, because the reader may stop early. If memory is short, each is evicted when
// the next begins. Otherwise a long walk would replace all the values that clients use.

import { type ColdData, type ColdReader, coldByteLength } from '../base/cold-data.js';

const firstCount = 16;
const countMax = 256;
const bytesMax = 2 * 1024 * 1024;
/** Once the windows of a replica have this size together, readers fetch only what they need. */
const totalBytesMax = 32 * 1024 * 1024;

export class ReadAhead {
  readonly #cold: ColdReader;
  #cachedCount: number;
  #count = firstCount;
  #window: ColdData[] = [];
  #releases: (() => void)[] = [];

  /** The first `cachedCount` values are not evicted early. */
  constructor(cold: ColdReader, cachedCount = 0) {
    this.#cold = cold;
    this.#cachedCount = cachedCount;
  }

  /** Releases the present window, and fetches the next. `done` as in `ColdReader.fetch`. */
  fetch(needed: readonly ColdData[], following: Iterable<ColdData>, done: () => void): void {
    this.#start(this.nextWindow(needed, following), done);
  }

  /** Adds to the present window. */
  fetchMore(needed: readonly ColdData[], done: () => void): void {
    for (const data of needed) this.#window.push(data);
    this.#start(needed, done);
  }

  /** As `fetch`, for a caller that has the result fetched in another way. */
  nextWindow(needed: readonly ColdData[], following: Iterable<ColdData>): readonly ColdData[] {
    this.release();
    const window = [...needed];
    const freeBytes = Math.min(bytesMax, totalBytesMax - this.#cold.readAheadBytes);
    let bytes = coldByteLength(needed);
    for (const data of following) {
      bytes += data.byteLength;
      if (bytes > freeBytes || window.length >= this.#count) break;
      window.push(data);
    }
    this.#count = Math.min(2 * this.#count, countMax);
    this.#window = [...window];
    return window;
  }

  /** Also cancels a fetch. Not in the middle of a command. */
  release(): void {
    if (this.#window.length === 0) return;
    for (const release of this.#releases.splice(0)) release();
    const { isMemoryShort } = this.#cold;
    for (const data of this.#window.splice(0)) {
      if (--this.#cachedCount < 0 && isMemoryShort) data.evict?.();
    }
  }

  #start(wanted: readonly ColdData[], done: () => void): void {
    const cold = this.#cold;
    const bytes = coldByteLength(wanted);
    const release = cold.fetch(wanted, done);
    cold.readAheadBytes += bytes;
    this.#releases.push(() => {
      cold.readAheadBytes -= bytes;
      release();
    });
  }
}
