// Copies the pages of a file as they are at the beginning, while the file is being changed.
//
// The copy is made from front to back, in slices of a megabyte. Before pages are overwritten,
// `keep` copies those that no slice has reached yet:
//
//   source  │ copied …   │ . a . . b . │ . . . c . . │
//   target  │ written    │ a b         │ c           │
//
// Kept pages wait at the start of their slice in the target. At their own places, each would take a
// disk request, and would fragment the file.
//
// Each page is copied at most once ahead of its turn, and `keep` costs as much as is overwritten.
//
// The copy is summed slice by slice, so it need not be read again for that. The sum is that of the
// intended contents: a page that was written wrong is detected when the copy is verified.

import { Buffer } from 'node:buffer';
import type { FileDone, MachineFile } from '../../base/effects.js';
import { pageBytes } from '../database.js';
import { fastCrc32 } from './value-checksum.js';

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
  /** For each page: its position among the kept pages of its slice, from 1; 0 if not kept. */
  readonly #keptPositions: Uint16Array;
  /** For each slice. */
  readonly #keptCounts: Uint16Array;
  /** Pages before this one are copied. */
  #nextPage = 0;
  #isCloned = false;
  /** The checksum of these pages. */
  #crc32 = 0;
  readonly #slice = Buffer.allocUnsafeSlow(slicePages * pageBytes);
  /** For `keep`, which may be called while a slice is being written. */
  readonly #kept = Buffer.allocUnsafeSlow(slicePages * pageBytes);

  constructor(options: PageCopyOptions) {
    this.#options = options;
    this.#keptPositions = new Uint16Array(options.pageCount);
    this.#keptCounts = new Uint16Array(Math.ceil(options.pageCount / slicePages));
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
  }

  /** One at a time. `done` may be called before this returns. */
  copySlice(done: FileDone): void {
    const { source, target, amend } = this.#options;
    const first = this.#nextPage;
    const slice = this.#slice.subarray(0, this.nextSliceBytes);
    readWhole(this.#isCloned ? target : source, slice, first * pageBytes);
    this.#fetchKept(slice, first);
    if (first === 0) amend(slice);
    this.#crc32 = fastCrc32(slice, this.#crc32);
    this.#nextPage += slice.length / pageBytes;
    if (this.#isCloned && first > 0) return done(undefined);
    // `write` bypasses the page cache, where finding fresh pages is most of the cost of a copy.
    target.write([slice], first * pageBytes, done);
  }

  /**
   * To be called before these pages are overwritten. They are counted from 0, and may include pages
   * after the end of the copy. Returns how many bytes were copied.
   */
  keep(pages: ReadonlySet<number>): number {
    if (this.#isCloned) return 0;
    const wanted = Uint32Array.from(pages).filter((page) => {
      return (
        page >= this.#nextPage && page < this.#options.pageCount && this.#keptPositions[page] === 0
      );
    });
    wanted.sort();
    for (let from = 0, to = 0; from < wanted.length; from = to) {
      const sliceNumber = Math.floor(wanted[from]! / slicePages);
      while (to < wanted.length && wanted[to]! < (sliceNumber + 1) * slicePages) to++;
      this.#keepInSlice(sliceNumber, wanted.subarray(from, to));
    }
    return wanted.length * pageBytes;
  }

  #keepInSlice(sliceNumber: number, pages: Uint32Array): void {
    const { source, target } = this.#options;
    const kept = this.#kept.subarray(0, pages.length * pageBytes);
    for (let from = 0, to = 0; from < pages.length; from = to) {
      while (pages[to] === pages[from]! + to - from) to++;
      readWhole(source, kept.subarray(from * pageBytes, to * pageBytes), pages[from]! * pageBytes);
    }
    const earlier = this.#keptCounts[sliceNumber]!;
    target.writeSync(kept, (sliceNumber * slicePages + earlier) * pageBytes);
    for (const [at, page] of pages.entries()) this.#keptPositions[page] = earlier + at + 1;
    this.#keptCounts[sliceNumber] = earlier + pages.length;
  }

  /** Puts pages that were copied before into a slice of the source. */
  #fetchKept(slice: Buffer, first: number): void {
    const kept = this.#kept.subarray(0, this.#keptCounts[first / slicePages]! * pageBytes);
    if (kept.length === 0) return;
    readWhole(this.#options.target, kept, first * pageBytes);
    for (let offset = 0; offset < slice.length; offset += pageBytes) {
      const end = this.#keptPositions[first + offset / pageBytes]! * pageBytes;
      if (end > 0) kept.copy(slice, offset, end - pageBytes, end);
    }
  }
}

function readWhole(file: MachineFile, target: Buffer, position: number): void {
  if (file.readSync(target, position) !== target.length) {
    throw new Error('the file has become shorter');
  }
}
