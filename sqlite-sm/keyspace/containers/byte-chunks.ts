// The memory of a large `ByteArray`: chunks of 16 KiB, which are copied when they are first
// written.
//
// All chunks begin as the same one, full of zeros. So a new array takes no time and no memory until
// it is used, and neither does a copy.

import { Buffer } from 'node:buffer';
import { type DeferredElements, type Element, makeElement } from '../../base/element.js';
import { fitsOneLoad, type Large } from '../../memory/large-values.js';

/** The bytes of an element. A change of one byte writes them all to live.db. */
export const pageBytes = 256;
const chunkShift = 14;
const chunkBytes = 1 << chunkShift;
export const chunkMask = chunkBytes - 1;

const zeros = Buffer.alloc(chunkBytes);

export class ByteChunks implements Large, DeferredElements {
  length = 0;
  /** The pages that live.db lacks. */
  changedPages = new Set<number>();
  #chunks: Buffer[] = [];
  /** By chunk: whether nobody else has it. */
  #isOwn: boolean[] = [];

  /** With the chunks that are not written yet, which any command may fill. */
  get usedBytes(): number {
    return this.#chunks.length * chunkBytes;
  }

  get leavableBytes(): number {
    const { usedBytes } = this;
    return fitsOneLoad(this.length, this.length / pageBytes) ? usedBytes : 0;
  }

  copy(): ByteChunks {
    const copy = new ByteChunks();
    copy.length = this.length;
    copy.#chunks = [...this.#chunks];
    copy.#isOwn = [...this.#isOwn.fill(false)];
    return copy;
  }

  /** The chunk that has this byte. */
  chunkAt(at: number): Buffer {
    return this.#chunks[at >>> chunkShift]!;
  }

  /** The first page from this one on that may have anything but zeros. */
  skipUnwritten(page: number): number {
    let at = page * pageBytes;
    while (this.chunkAt(at) === zeros) at = (at | chunkMask) + 1;
    return at / pageBytes;
  }

  /** As `chunkAt`, to be written to. */
  ownChunkAt(at: number): Buffer {
    const index = at >>> chunkShift;
    if (!this.#isOwn[index]) {
      const chunk = Buffer.allocUnsafeSlow(chunkBytes);
      chunk.set(this.#chunks[index]!);
      this.#chunks[index] = chunk;
      this.#isOwn[index] = true;
    }
    return this.#chunks[index]!;
  }

  /** The bytes after the end are always zeros. */
  resize(length: number): void {
    const count = Math.ceil(length / chunkBytes);
    const isCut = length < this.length && (length & chunkMask) !== 0;
    if (isCut) this.ownChunkAt(length).fill(0, length & chunkMask);
    this.#chunks.splice(count);
    this.#isOwn.splice(count);
    while (this.#chunks.length < count) {
      this.#chunks.push(zeros);
      this.#isOwn.push(false);
    }
    this.length = length;
  }

  reportChanged(put: (element: Element) => void, remove: (number: number) => void): () => void {
    const pages = this.changedPages;
    for (const page of pages) {
      const at = page * pageBytes;
      const element =
        at < this.length && elementOf(page, this.chunkAt(at), at & chunkMask, this.length);
      if (element) put(element);
      else remove(page);
    }
    this.changedPages = new Set();
    return () => {
      for (const page of this.changedPages) pages.add(page);
      this.changedPages = pages;
    };
  }
}

/**
 * The page that begins at `start` of this memory, in an array of this length. A page of zeros is no
 * element, except for the last one, which tells the length.
 */
export function elementOf(
  page: number,
  memory: Buffer,
  start: number,
  length: number,
): Element | undefined {
  const bytesLeft = length - page * pageBytes;
  const end = start + Math.min(pageBytes, bytesLeft);
  let at = start;
  while (at < end && memory[at] === 0) at++;
  if (at === end && bytesLeft > pageBytes) return undefined;
  return makeElement(page, memory.subarray(start, end));
}
