// Copies the pages of a file as they are at the beginning, while the file is being changed.
//
// The copy is made from front to back, in slices of a megabyte. Before pages are overwritten,
// `keep` copies those that no slice has reached yet:
//
//   source  │ copied …   │ not copied yet …     │
//             may change   keep first
//   target  │ written    │   kept       kept    │
//
// Each page is copied at most once ahead of its turn, and `keep` costs as much as is overwritten.
//
// The copy is summed slice by slice, so it need not be read again for that. The sum is that of the
// intended contents: a page that was written wrong is detected when the copy is verified.

import { Buffer } from 'node:buffer';
import { crc32 } from 'node:zlib';
import type { FileDone, MachineFile } from '../../base/effects.js';
import { pageBytes } from '../database.js';

/** A megabyte, which takes about a millisecond. */
const slicePages = 256;

export interface PageCopyOptions {
  readonly source: MachineFile;
  readonly target: MachineFile;
  readonly pageCount: number;
  /** Changes the first slice where the target has to differ from the source. */
  readonly amend: (slice: Buffer) => void;
}

/** All methods throw the errors of the files. The copy cannot be used after that. */
export class PageCopy {
  readonly #options: PageCopyOptions;
  /** For each page: 1 when it was copied ahead of its turn. */
  readonly #isKept: Uint8Array;
  /** Pages before this one are copied. */
  #nextPage = 0;
  #isCloned = false;
  /** The checksum of these pages. */
  #crc32 = 0;
  readonly #slice = Buffer.allocUnsafeSlow(slicePages * pageBytes);
  /** For `keep`, which may be called while a slice is being written. */
  readonly #run = Buffer.allocUnsafeSlow(slicePages * pageBytes);

  constructor(options: PageCopyOptions) {
    this.#options = options;
    this.#isKept = new Uint8Array(options.pageCount);
  }

  /** 0 when the copy is complete. */
  get nextSliceBytes(): number {
    return Math.min(slicePages, this.#options.pageCount - this.#nextPage) * pageBytes;
  }

  /** The checksum of the complete target. */
  get crc32(): number {
    return this.#crc32;
  }

  /** The target is already a copy of the whole source. Slices only amend and sum it. */
  onCloned(): void {
    this.#isCloned = true;
    this.#isKept.fill(1);
  }

  /** One at a time. `done` may be called before this returns. */
  copySlice(done: FileDone): void {
    const { source, target, amend } = this.#options;
    const first = this.#nextPage;
    const slice = this.#slice.subarray(0, this.nextSliceBytes);
    readWhole(this.#isCloned ? target : source, slice, first * pageBytes);
    if (!this.#isCloned) this.#fetchKept(slice, first);
    if (first === 0) amend(slice);
    this.#crc32 = crc32(slice, this.#crc32);
    this.#nextPage += slice.length / pageBytes;
    if (this.#isCloned && first > 0) return done(undefined);
    // `write` bypasses the page cache, where finding fresh pages is most of the cost of a copy. But
    // kept pages are in the cache, and the kernel would first write each of them by itself.
    const hasKept = this.#isKept.subarray(first, this.#nextPage).includes(1);
    if (!hasKept) return target.write([slice], first * pageBytes, done);
    target.writeSync(slice, first * pageBytes);
    done(undefined);
  }

  /**
   * To be called before these pages are overwritten. They are counted from 0, and may include pages
   * after the end of the copy. Returns how many bytes were copied.
   */
  keep(pages: ReadonlySet<number>): number {
    const { source, target, pageCount } = this.#options;
    const wanted = Uint32Array.from(pages).filter((page) => {
      return page >= this.#nextPage && page < pageCount && this.#isKept[page] === 0;
    });
    wanted.sort();
    for (let at = 0; at < wanted.length; ) {
      const first = wanted[at] as number;
      let count = 1;
      while (count < slicePages && wanted[at + count] === first + count) count++;
      const run = this.#run.subarray(0, count * pageBytes);
      readWhole(source, run, first * pageBytes);
      target.writeSync(run, first * pageBytes);
      this.#isKept.fill(1, first, first + count);
      at += count;
    }
    return wanted.length * pageBytes;
  }

  /** Puts pages that were copied before into a slice of the source. */
  #fetchKept(slice: Buffer, first: number): void {
    for (let offset = 0; offset < slice.length; offset += pageBytes) {
      const page = first + offset / pageBytes;
      if (this.#isKept[page] === 0) continue;
      readWhole(this.#options.target, slice.subarray(offset, offset + pageBytes), page * pageBytes);
    }
  }
}

function readWhole(file: MachineFile, target: Buffer, position: number): void {
  if (file.readSync(target, position) !== target.length) {
    throw new Error('the file has become shorter');
  }
}
