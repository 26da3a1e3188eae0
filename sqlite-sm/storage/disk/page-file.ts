// Reads pages of a database that is not being written.
//
// In a file that was written in one go, the next page is usually close, so many are read at once:
// twice as many each time, as in the kernel's read-ahead. In one whose pages were reused, it may be
// anywhere, and is read alone.

import { Buffer } from 'node:buffer';
import type { MachineFile } from '../../base/effects.js';
import { makeSqliteError, pageBytes } from '../database.js';

const windowPagesMin = 32;
const windowPagesMax = 256;
/** Copying more unwanted pages than this costs more than a system call. */
const usualNearPagesMax = 3;

export class PageFile {
  /** The page that was requested last begins where `find` returned. */
  readonly bytes = Buffer.allocUnsafeSlow(windowPagesMax * pageBytes);
  readonly #file: MachineFile;
  readonly #pageCount: number;
  readonly #nearPagesMax: number;
  #first = 0;
  #count = 0;
  /** The page that was requested last. */
  #last = 0;

  /** `nearPagesMax`: after a step of at most so many pages, the following ones are read too. */
  constructor(file: MachineFile, pageCount: number, nearPagesMax = usualNearPagesMax) {
    this.#nearPagesMax = nearPagesMax;
    this.#file = file;
    this.#pageCount = pageCount;
  }

  /**
   * The position of a page in `bytes`, valid until the next call. Pages are counted from 1, as in
   * the file. `countWanted`: how many pages to read, if the caller knows which ones it needs next.
   */
  find(page: number, countWanted?: () => number): number {
    const at = page - this.#first;
    const step = page - this.#last;
    this.#last = page;
    if (at >= 0 && at < this.#count) return at * pageBytes;
    if (!(page >= 1 && page <= this.#pageCount)) throw damaged(`there is no page ${page}`);
    const isNear = step > 0 && step <= this.#nearPagesMax;
    this.#first = page;
    const wanted = countWanted?.() ?? (isNear ? Math.max(windowPagesMin, 2 * this.#count) : 1);
    this.#count = Math.min(wanted, windowPagesMax, this.#pageCount - page + 1);
    const target = this.bytes.subarray(0, this.#count * pageBytes);
    if (this.#file.readSync(target, (page - 1) * pageBytes) !== target.length) {
      throw damaged('it has become shorter');
    }
    return 0;
  }
}

/** An error like SQLite's. */
export function damaged(what: string): Error {
  return makeSqliteError(`database disk image is malformed: ${what}`, 'SQLITE_CORRUPT');
}
