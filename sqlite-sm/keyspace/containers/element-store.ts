// The memory of the elements of a large collection, without any index.
//
//   element ─▶ number
//           └▶ block (memory/slabs.ts)   │ two lengths │ detail │ name │ value │
//
// There is no object for each element: an element is its position in `#chunks`. All memory belongs
// to the collection, so it is freed at once, whatever is in it. A block is written once.

import type { Buffer } from 'node:buffer';
import { compareName, isSameName, putBytes } from '../../base/bytes.js';
import { type Element, makeElement, type OnStored } from '../../base/element.js';
import { type Memory, Slabs, slabBlockBytesMax } from '../../memory/slabs.js';

const lengthBytes = 8;
/** The bytes of an element in `#chunks`, and in the order. */
const elementBytes = 16;
const orderBytes = 4;
export const detailBytes = 8;
/** Longer names are compared by a native call. */
const loopedLengthMax = 64;
const chunkShift = 10;
const chunkElements = 1 << chunkShift;
const chunkMask = chunkElements - 1;
/** The length of the first chunk, which doubles until it is whole. */
const firstChunkElements = 64;
/** Added to the reference of a block that has a buffer of its own. */
const largeBlock = 2 ** 32;
/** Most collections that are large are not very large. */
const slabsOptions = { firstSlabBytes: 2048, firstSlabBlocks: 1, growth: 2, keepsLast: false };

export class ElementStore {
  readonly slabs: Slabs;
  readonly #hasValues: boolean;
  /** For each element its number and the reference of its block. */
  #chunks: Float64Array[] = [new Float64Array(2 * firstChunkElements)];
  /** By chunk: whether a copy of the collection has the same chunk. */
  #sharedChunks: boolean[] = [];
  /** Elements are below this. */
  #end = 0;
  /** The element freed last, + 1; each free one has the next in the place of its block. */
  #free = 0;

  /** Empty, or a copy that shares the memory of `source` until one of them changes it. */
  constructor(hasValues: boolean, source?: ElementStore) {
    this.#hasValues = hasValues;
    this.slabs = source?.slabs.copy() ?? new Slabs(slabsOptions);
    if (source === undefined) return;
    this.#chunks = [...source.#chunks];
    source.#sharedChunks = source.#chunks.map(() => true);
    this.#sharedChunks = [...source.#sharedChunks];
    this.#end = source.#end;
    this.#free = source.#free;
  }

  /** All elements are below this. */
  get end(): number {
    return this.#end;
  }

  get usedBytes(): number {
    return this.slabs.byteLength + (elementBytes + orderBytes) * this.#end;
  }

  add(added: Element): number {
    const element = this.#allocate();
    this.#ownChunk(element)[2 * (element & chunkMask)] = added.number;
    this.setBlock(element, this.makeBlock(added));
    return element;
  }

  valueOf(element: number): Buffer {
    const { bytes, words } = this.#locate(this.blockOf(element));
    const { offset } = this.slabs;
    const head = words[offset >>> 2] as number;
    const start = offset + headBytesOf(head) + (head >>> 1);
    return bytes.subarray(start, start + (words[(offset >>> 2) + 1] as number));
  }

  isNameBelow(element: number, name: Uint8Array): boolean {
    const { bytes, words } = this.#locate(this.blockOf(element));
    const { offset } = this.slabs;
    const head = words[offset >>> 2] as number;
    const start = offset + headBytesOf(head);
    return compareName(bytes, start, start + (head >>> 1), name) < 0;
  }

  /** For `NameTable`. */
  isNamed(element: number, name: Uint8Array): boolean {
    const { bytes, words } = this.#locate(this.blockOf(element));
    const { offset } = this.slabs;
    const head = words[offset >>> 2] as number;
    if (head >>> 1 !== name.length) return false;
    return isSameName(name, bytes, offset + headBytesOf(head));
  }

  /** For `Prefetch`, as in `Entries`. */
  toBlocks(found: Uint32Array, count: number): number {
    let length = 0;
    for (let at = 0; at < count; at++) {
      const block = found[at] === 0 ? largeBlock : this.blockOf(found[at]! - 1);
      if (block < largeBlock) found[length++] = block;
    }
    return length;
  }

  /** NaN for a free one. */
  numberOf(element: number): number {
    return (this.#chunks[element >>> chunkShift] as Float64Array)[
      2 * (element & chunkMask)
    ] as number;
  }

  blockOf(element: number): number {
    const chunk = this.#chunks[element >>> chunkShift] as Float64Array;
    return chunk[2 * (element & chunkMask) + 1] as number;
  }

  setBlock(element: number, block: number): void {
    this.#ownChunk(element)[2 * (element & chunkMask) + 1] = block;
  }

  /** The chunk of the element, to be written to: not shared with a copy. */
  #ownChunk(element: number): Float64Array {
    const at = element >>> chunkShift;
    if (this.#sharedChunks[at] === true) {
      this.#chunks[at] = (this.#chunks[at] as Float64Array).slice();
      this.#sharedChunks[at] = false;
    }
    return this.#chunks[at] as Float64Array;
  }

  freeBlock(block: number): void {
    if (block >= largeBlock) this.slabs.freeLarge(block - largeBlock);
    else this.slabs.free(block);
  }

  /** Frees an element whose removal is final. */
  free(element: number): void {
    this.freeBlock(this.blockOf(element));
    this.setBlock(element, this.#free);
    this.#ownChunk(element)[2 * (element & chunkMask)] = Number.NaN;
    this.#free = element + 1;
  }

  #locate(block: number): Memory {
    // A remainder of doubles would be a division in software.
    const isLarge = block >= largeBlock;
    return this.slabs.locate(isLarge ? block - largeBlock : block, isLarge);
  }

  elementAt(element: number): Element {
    const { bytes, words } = this.#locate(this.blockOf(element));
    const { offset } = this.slabs;
    const head = words[offset >>> 2] as number;
    const nameStart = offset + headBytesOf(head);
    const valueStart = nameStart + (head >>> 1);
    const valueEnd = valueStart + (words[(offset >>> 2) + 1] as number);
    return makeElement(
      this.numberOf(element),
      bytes.subarray(nameStart, valueStart),
      this.#hasValues ? bytes.subarray(valueStart, valueEnd) : undefined,
      head & 1 ? bytes.readDoubleLE(offset + lengthBytes) : undefined,
    );
  }

  /**
   * Elements in the order of their details lie anywhere in memory. The processor fetches them at
   * the same time when nothing is done in between that depends on one of them. Returns the sum of
   * their heads.
   */
  fetch(elements: Uint32Array, length: number): number {
    let sum = 0;
    for (let at = 0; at < length; at++) {
      const { words } = this.#locate(this.blockOf(elements[at] as number));
      sum += words[this.slabs.offset >>> 2] as number;
    }
    return sum;
  }

  show(element: number, onStored: OnStored): boolean {
    const { bytes, words, numbers } = this.#locate(this.blockOf(element));
    const { offset } = this.slabs;
    const head = words[offset >>> 2] as number;
    const start = offset + headBytesOf(head);
    const valueStart = start + (head >>> 1);
    const end = valueStart + (words[(offset >>> 2) + 1] as number);
    const detail = head & 1 ? numbers[(offset + lengthBytes) >>> 3] : undefined;
    onStored(bytes, start, valueStart, end, detail);
    return true;
  }

  hasDetail(element: number): boolean {
    const { words } = this.#locate(this.blockOf(element));
    return ((words[this.slabs.offset >>> 2] as number) & 1) === 1;
  }

  /** The element must have a detail. */
  detailOf(element: number): number {
    const { numbers } = this.#locate(this.blockOf(element));
    return numbers[(this.slabs.offset + lengthBytes) >>> 3] as number;
  }

  /** The detail of the element in a block; undefined when it has none. */
  rankedDetail(block: number): number | undefined {
    const { numbers, words } = this.#locate(block);
    const { offset } = this.slabs;
    const hasDetail = ((words[offset >>> 2] as number) & 1) === 1;
    return hasDetail ? numbers[(offset + lengthBytes) >>> 3] : undefined;
  }

  /**
   * Both must have details. Every change of a large sorted set or stream compares often, so no
   * views are made.
   */
  compareNames(a: number, b: number): number {
    const first = this.#locate(this.blockOf(a));
    const firstAt = this.slabs.offset;
    const second = this.#locate(this.blockOf(b));
    return compareNamesAt(first, firstAt, second, this.slabs.offset);
  }

  makeBlock({ name, value, detail }: Element): number {
    const slabs = this.slabs;
    const valueLength = value?.length ?? 0;
    const head = 2 * name.length + (detail === undefined ? 0 : 1);
    const headBytes = headBytesOf(head);
    const byteLength = headBytes + name.length + valueLength;
    const isLarge = byteLength > slabBlockBytesMax;
    const reference = isLarge ? slabs.allocateLarge(byteLength) : slabs.allocate(byteLength);
    const { bytes, words } = slabs.locate(reference, isLarge);
    const { offset } = slabs;
    words[offset >>> 2] = head;
    words[(offset >>> 2) + 1] = valueLength;
    if (detail !== undefined) bytes.writeDoubleLE(detail, offset + lengthBytes);
    putBytes(bytes, offset + headBytes, name);
    if (value !== undefined) putBytes(bytes, offset + headBytes + name.length, value);
    return isLarge ? largeBlock + reference : reference;
  }

  #allocate(): number {
    if (this.#free !== 0) {
      const element = this.#free - 1;
      // Without `| 0`, V8 would store the number of every element as a double from now on.
      this.#free = this.blockOf(element) | 0;
      return element;
    }
    const element = this.#end;
    this.#end++;
    const last = this.#chunks.at(-1) as Float64Array;
    if ((element & chunkMask) * 2 < last.length && element >>> chunkShift < this.#chunks.length) {
      return element;
    }
    if (last.length === 2 * chunkElements) this.#chunks.push(new Float64Array(2 * chunkElements));
    else {
      const longer = new Float64Array(2 * last.length);
      longer.set(last);
      this.#chunks[this.#chunks.length - 1] = longer;
      this.#sharedChunks[this.#chunks.length - 1] = false;
    }
    return element;
  }
}

/**
 * `head` is the first word of a block: the length of the name, and in the lowest bit whether there
 * is a detail.
 */
function headBytesOf(head: number): number {
  return lengthBytes + (head & 1 ? detailBytes : 0);
}

/** The names in two blocks with details. */
function compareNamesAt(first: Memory, firstAt: number, second: Memory, secondAt: number): number {
  const firstLength = (first.words[firstAt >>> 2] as number) >>> 1;
  const secondLength = (second.words[secondAt >>> 2] as number) >>> 1;
  const firstName = firstAt + lengthBytes + detailBytes;
  const secondName = secondAt + lengthBytes + detailBytes;
  const length = Math.min(firstLength, secondLength);
  if (length > loopedLengthMax) {
    const [firstEnd, secondEnd] = [firstName + firstLength, secondName + secondLength];
    return first.bytes.compare(second.bytes, secondName, secondEnd, firstName, firstEnd);
  }
  for (let i = 0; i < length; i++) {
    const difference =
      (first.bytes[firstName + i] as number) - (second.bytes[secondName + i] as number);
    if (difference !== 0) return difference;
  }
  return firstLength - secondLength;
}
