// Memory for blocks of any size, outside V8's heap: five million of them are nothing to the
// collector.
//
//   slab   1 MiB, cut into blocks of one size     │ block │ free ─┼─▶ free │ block │ never used … │
//          the first ones of a size are shorter: a database may have few keys, of many sizes
//   large  a block of more than 64 KiB has a buffer of its own
//
// There are sixteen sizes to each doubling, so a block is up to a sixteenth longer than asked for.
// A block is 8-aligned and never moves. A slab whose last block is freed goes back to the system.
// One `Slabs` belongs to one database: to flush it is to let go of it.
//
// A copy of all of it costs next to nothing: both use the same slabs, and the one that is about to
// write into a slab gets a slab of its own first (`own`).
//
// A block is known by a reference, a 32-bit number: the slab's in the upper 15 bits, the place in
// the slab, in units of 8 bytes, in the lower 17. `locate` finds the bytes; a caller may keep what
// it found until it allocates or frees.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';

const slabBytes = 1024 * 1024;
const unitBytes = 8;
const cacheLineBytes = 64;
const placeBits = 17;
const placeMask = 2 ** placeBits - 1;
const slabCountMax = 2 ** (32 - placeBits);

/** Longer blocks are large. */
export const slabBlockBytesMax = 64 * 1024;
const sizeStepsPerDoubling = 16;
/** Blocks up to this size come in steps of 8 bytes. */
const fineBytesMax = 128;

/** The memory into which a reference points. */
export interface Memory {
  readonly bytes: Buffer;
  /** The same memory. */
  readonly words: Uint32Array;
  readonly numbers: Float64Array;
}

/** A block with a buffer of its own. */
export interface LargeMemory extends Memory {
  /** Another thread reads it: existing bytes must not change, but bytes after them may. */
  isBeingSaved: boolean;
  /** As `isBeingSaved`, for a reply. It is unknown when that will have been sent. */
  isShown: boolean;
  /** The bytes that were ever in use, from the first one on. */
  usedBytes: number;
}

interface Slab extends Memory {
  bytes: Buffer;
  words: Uint32Array;
  numbers: Float64Array;
  /** Another `Slabs` has the same memory. */
  isShared: boolean;
  /** It is shared only with copies that can be revoked. */
  isRevocable: boolean;
  readonly sizeClass: number;
  readonly blockBytes: number;
  /**
   * The first free block, as its position + 1. The first word of each free block names the next
   * one.
   */
  free: number;
  /** The beginning of the part that was never used. */
  unusedAt: number;
  blockCount: number;
  /** The slab is listed among the slabs of its size class that have free space. */
  hasSpace: boolean;
}

export interface SlabsOptions {
  /** The length of the first slab of a size, or so many blocks when these are longer. */
  readonly firstSlabBytes: number;
  readonly firstSlabBlocks: number;
  /** How many times as long as the last one the next is, until they are whole. */
  readonly growth: number;
  /** @internal The length of a whole slab, if that is less than a megabyte. */
  readonly wholeBytes?: number;
  /** The last slab of a size stays when it is empty: its next block is soon wanted. */
  readonly keepsLast: boolean;
}

const ofDatabase: SlabsOptions = {
  firstSlabBytes: 16 * 1024,
  firstSlabBlocks: 4,
  growth: 64,
  keepsLast: true,
};

/** What is read has to be written somewhere, or the compiler would leave out the reading. */
const prefetched = new Int32Array(1);

export class Slabs {
  readonly #options: SlabsOptions;
  /** By size class: bytes of the next slab. */
  #nextSlabBytes: number[] = [];
  #slabs: (Slab | undefined)[] = [];
  #freeSlabNumbers: number[] = [];
  /** For each size class: numbers of slabs with free space. The last one is used next. */
  #withSpace: number[][] = [];
  #large: (LargeMemory | undefined)[] = [];
  #freeLargeNumbers: number[] = [];
  #byteLength = 0;
  #usedBytes = 0;
  #keepsCopies: ((slabBytes: number) => boolean) | undefined;
  /** The position of the block that `locate` or `allocate` found last. */
  offset = 0;

  constructor(options = ofDatabase) {
    this.#options = options;
  }

  /** Memory that was taken from the system. */
  get byteLength(): number {
    return this.#byteLength;
  }

  /** The same blocks, under the same references. Large ones must not be changed in place then. */
  copy(): Slabs {
    const copy = new Slabs(this.#options);
    copy.#slabs = this.#slabs.map((slab) => {
      if (slab === undefined) return undefined;
      slab.isShared = true;
      slab.isRevocable = false;
      return { ...slab };
    });
    copy.#freeSlabNumbers = [...this.#freeSlabNumbers];
    copy.#withSpace = this.#withSpace.map((numbers) => [...numbers]);
    copy.#large = [...this.#large];
    copy.#freeLargeNumbers = [...this.#freeLargeNumbers];
    copy.#nextSlabBytes = [...this.#nextSlabBytes];
    copy.#byteLength = this.#byteLength;
    copy.#usedBytes = this.#usedBytes;
    return copy;
  }

  /**
   * `makeCopy` calls `copy`, for a reader that can give up. Before a slab is duplicated only for
   * such readers, `keepsCopies` is asked. If it returns false, their copies must not be read again.
   */
  copyRevocably<Copy>(makeCopy: () => Copy, keepsCopies: (slabBytes: number) => boolean): Copy {
    const revocable = this.#slabs.filter((slab) => slab && (!slab.isShared || slab.isRevocable));
    const copy = makeCopy();
    for (const slab of revocable) slab!.isRevocable = true;
    this.#keepsCopies = keepsCopies;
    return copy;
  }

  /**
   * To be called before writing to a block that was not allocated just now. The block may be in
   * another place afterwards.
   */
  own(reference: number): void {
    const slab = this.#slabs[reference >>> placeBits] as Slab;
    if (slab.isShared) this.#unshare(slab);
  }

  /** Memory of the blocks that are in use. */
  get usedBytes(): number {
    return this.#usedBytes;
  }

  /** The memory that holds the block; `offset` is the block's place in it, in bytes. */
  locate(reference: number, isLarge: boolean): Memory {
    if (isLarge) {
      this.offset = 0;
      return this.#large[reference] as Memory;
    }
    this.offset = (reference & placeMask) * unitBytes;
    return this.#slabs[reference >>> placeBits] as Slab;
  }

  /**
   * Loads the first two cache lines of these blocks. The loop has to be short, so that the
   * processor waits for several blocks at once.
   */
  prefetch(references: Uint32Array, count: number): void {
    const slabs = this.#slabs;
    let sum = 0;
    for (let at = 0; at < count; at++) {
      const reference = references[at]!;
      const { words, blockBytes } = slabs[reference >>> placeBits]!;
      const first = ((reference & placeMask) * unitBytes) >>> 2;
      sum ^= words[first]! ^ words[first + (Math.min(blockBytes - 4, cacheLineBytes) >>> 2)]!;
    }
    prefetched[0] = sum;
  }

  /** Whether `allocate` would return a block of the same size as this one. */
  isSizeFor(reference: number, byteLength: number): boolean {
    if (byteLength > slabBlockBytesMax) return false;
    return this.#slabs[reference >>> placeBits]!.sizeClass === sizeClassOf(byteLength);
  }

  /** Returns a reference to a new block of at least `byteLength` bytes, with undefined contents. */
  allocate(byteLength: number): number {
    const sizeClass = sizeClassOf(byteLength);
    const candidates = this.#withSpace[sizeClass];
    const number = candidates?.at(-1) ?? this.#addSlab(sizeClass);
    const slab = this.#slabs[number] as Slab;
    if (slab.isShared) this.#unshare(slab);
    slab.blockCount++;
    this.#usedBytes += slab.blockBytes;
    let offset: number;
    if (slab.free !== 0) {
      offset = (slab.free - 1) * unitBytes;
      slab.free = slab.words[offset >>> 2] as number;
    } else {
      offset = slab.unusedAt;
      slab.unusedAt += slab.blockBytes;
    }
    if (slab.free === 0 && slab.unusedAt + slab.blockBytes > slab.bytes.length) {
      slab.hasSpace = false;
      (this.#withSpace[sizeClass] as number[]).pop();
    }
    return ((number << placeBits) | (offset / unitBytes)) >>> 0;
  }

  free(reference: number): void {
    const number = reference >>> placeBits;
    const slab = this.#slabs[number] as Slab;
    if (slab.isShared) this.#unshare(slab);
    const place = reference & placeMask;
    slab.words[(place * unitBytes) >>> 2] = slab.free;
    slab.free = place + 1;
    slab.blockCount--;
    this.#usedBytes -= slab.blockBytes;
    const candidates = this.#withSpace[slab.sizeClass] as number[];
    if (!slab.hasSpace) {
      slab.hasSpace = true;
      // It is used next: no slab is fuller, and the processor has this block in its cache. When
      // values are replaced, each new one gets the block of the one before.
      candidates.push(number);
    }
    if (slab.blockCount > 0 || (candidates.length === 1 && this.#options.keepsLast)) return;
    // Otherwise a size whose only block comes and goes would make a megabyte of garbage each time.
    const wasTooLong = 2 * slab.unusedAt <= slab.bytes.length;
    this.#nextSlabBytes[slab.sizeClass] = wasTooLong ? 2 * slab.unusedAt : slab.bytes.length;
    candidates.splice(candidates.indexOf(number), 1);
    this.#slabs[number] = undefined;
    this.#freeSlabNumbers.push(number);
    this.#byteLength -= slab.bytes.length;
    // A list whose nodes have all left memory must not take a megabyte for the next one.
    if (this.#byteLength === 0) this.#nextSlabBytes = [];
  }

  /**
   * Returns a number for a block with a buffer of its own. The memory is shared between threads, so
   * that it need not be copied for another one. `spareBytes`: may be used later, after
   * `extendLarge`. They cost next to nothing until then, because the system gives memory when it is
   * written to.
   */
  allocateLarge(byteLength: number, spareBytes = 0): number {
    const memory = new SharedArrayBuffer((byteLength + spareBytes + 7) & ~7);
    const number = this.#freeLargeNumbers.pop() ?? this.#large.length;
    this.#large[number] = {
      bytes: Buffer.from(memory),
      words: new Uint32Array(memory),
      numbers: new Float64Array(memory),
      isBeingSaved: false,
      isShown: false,
      usedBytes: 0,
    };
    this.extendLarge(number, byteLength);
    return number;
  }

  /** The block's first `byteLength` bytes are in use from now on, or were before. */
  extendLarge(number: number, byteLength: number): void {
    const memory = this.#large[number] as LargeMemory;
    const addedBytes = Math.max(0, byteLength - memory.usedBytes);
    memory.usedBytes += addedBytes;
    this.#byteLength += addedBytes;
    this.#usedBytes += addedBytes;
  }

  large(number: number): LargeMemory {
    return this.#large[number] as LargeMemory;
  }

  /** A thread with which the memory was shared may go on reading it. */
  freeLarge(number: number): void {
    const memory = this.#large[number];
    assert(memory !== undefined, 'A large block was freed twice');
    this.#byteLength -= memory.usedBytes;
    this.#usedBytes -= memory.usedBytes;
    this.#large[number] = undefined;
    this.#freeLargeNumbers.push(number);
  }

  #unshare(slab: Slab): void {
    if (slab.isRevocable && !this.#keepsCopies!(slab.bytes.length)) slab.isShared = false;
    else ownSlab(slab);
  }

  #addSlab(sizeClass: number): number {
    const number = this.#freeSlabNumbers.pop() ?? this.#slabs.length;
    // The limit is for the keys of one database of one group. The leader refuses growth long
    // before.
    if (number >= slabCountMax) throw new RangeError('Array buffer allocation failed: 32 GiB');
    const blockBytes = blockBytesOf(sizeClass);
    const { firstSlabBytes, firstSlabBlocks, growth, wholeBytes = slabBytes } = this.#options;
    const firstBytes = Math.max(firstSlabBytes, firstSlabBlocks * blockBytes);
    const byteLength = this.#nextSlabBytes[sizeClass] ?? firstBytes;
    this.#nextSlabBytes[sizeClass] = Math.min(wholeBytes, growth * byteLength);
    const memory = new ArrayBuffer(byteLength);
    this.#slabs[number] = {
      bytes: Buffer.from(memory),
      words: new Uint32Array(memory),
      numbers: new Float64Array(memory),
      isShared: false,
      isRevocable: false,
      sizeClass,
      blockBytes,
      free: 0,
      unusedAt: 0,
      blockCount: 0,
      hasSpace: true,
    };
    this.#withSpace[sizeClass] ??= [];
    (this.#withSpace[sizeClass] as number[]).push(number);
    this.#byteLength += memory.byteLength;
    return number;
  }
}

function ownSlab(slab: Slab): void {
  const memory = new ArrayBuffer(slab.bytes.length);
  const bytes = Buffer.from(memory);
  bytes.set(slab.bytes);
  slab.bytes = bytes;
  slab.words = new Uint32Array(memory);
  slab.numbers = new Float64Array(memory);
  slab.isShared = false;
}

const fineClassCount = fineBytesMax / unitBytes;

function sizeClassOf(byteLength: number): number {
  assert(byteLength <= slabBlockBytesMax, 'A block does not fit into a slab');
  if (byteLength <= fineBytesMax)
    return Math.max(0, (byteLength + 7) >>> 3) - (byteLength > 0 ? 1 : 0);
  // 129 to 256 is the first doubling beyond the fine ones.
  const doubling = 31 - Math.clz32(byteLength - 1);
  // Shifts, because `**` is a call of `pow`.
  const stepBytes = (1 << doubling) / sizeStepsPerDoubling;
  const step = Math.ceil((byteLength - (1 << doubling)) / stepBytes);
  return fineClassCount + (doubling - 7) * sizeStepsPerDoubling + step - 1;
}

function blockBytesOf(sizeClass: number): number {
  if (sizeClass < fineClassCount) return (sizeClass + 1) * unitBytes;
  const doubling = 7 + Math.floor((sizeClass - fineClassCount) / sizeStepsPerDoubling);
  const step = ((sizeClass - fineClassCount) % sizeStepsPerDoubling) + 1;
  return (1 << doubling) + (step << doubling) / sizeStepsPerDoubling;
}
