// The heads of keys: 32 bytes each, and 8 more among keys that expire, in typed arrays.
//
// An entry is a number that a key keeps for as long as it is in memory; structures that find, sort
// or list keys store these numbers. The name and the value are in a block (slabs.ts).
//
//   u32  block     where name and value are
//   u32  length    of the value, in bytes
//   u32  info      slot, type and flags
//   u32  access    when or how often it was used (access-clock.ts)
//   f64  id        never reused; also the key's place in the order of SCAN
//   f64  version   another one after every change
//
//   f64  expiry    milliseconds since 1970, 0: never; the bits of an i64 when it is beyond 2^53
//
// The first six lie side by side, because most commands need several of them, and waiting for
// memory is half of what a command on one of many keys costs. Where a value has elements that
// expire, there is an f64 more: when the first of them is due.

import { storedTypeMax } from '../base/type-codes.js';

/** In `info`. The slot uses the lowest bits. */
export const slotMask = 0x3fff;
export const typeShift = 14;
export const typeMask = storedTypeMax;
/** The block has a buffer of its own. */
export const largeFlag = 1 << 20;
/** The expiry has the bits of an i64. */
export const exactExpiryFlag = 1 << 21;
/** The value is only in live.db; the block has the name, and the stub of a collection. */
export const valueInFileFlag = 1 << 22;
/** The value was read since the last search for values that can be dropped. */
export const usedFlag = 1 << 23;
/** For the write-back: the file has a row with this id, which may be outdated. */
export const inFileFlag = 1 << 24;
/** The value differs from that in the file. */
export const valueChangedFlag = 1 << 25;
/** The key is in one of the two lists of changes, which are used in turns. */
export const listedFlags = [1 << 26, 1 << 27] as const;
export const anyListedFlag = listedFlags[0] | listedFlags[1];
/** A command such as APPEND has written into the string. Only this replica's memory has it. */
export const writtenIntoFlag = 1 << 28;
/**
 * The running command has made the block, and no step of the undo needs it: it can be replaced
 * without being kept.
 */
export const ownBlockFlag = 1 << 29;
/** The string is a text even if it looks like an integer. Only this replica's memory has it. */
export const textFlag = 1 << 30;
/** For a collection the same bit says that its cold range is stored, and has not changed since. */
export const summarizedFlag = textFlag;
export const writeBackFlags = inFileFlag | valueChangedFlag | anyListedFlag | usedFlag;

/** Milliseconds since the epoch; a bigint only beyond 2^53. Null: never. */
export type Expiry = number | bigint | null;

/** Shorter values leave memory only with their names. */
export const valueInFileBytesMin = 128;

/** A packed collection of up to this length can leave memory with its name. */
export const smallCollectionBytesMax = 1024;

export const headBytes = 32;
export const expiryBytes = 8;

const chunkShift = 11;
const chunkEntries = 1 << chunkShift;
const chunkMask = chunkEntries - 1;
/** Of a head in the two views of its chunk. */
const numbersPerHead = headBytes / 8;
const wordsPerHead = headBytes / 4;

/** Stands for every chunk that was released, so that free entries can be read. Never written. */
const vacantWords = new Uint32Array(wordsPerHead * chunkEntries);
const vacantNumbers = new Float64Array(vacantWords.buffer);

/**
 * The use of a chunk's entries. An object literal would share V8's hidden class with others that
 * begin with `number`, such as a line of the slow log. Their doubles would make the number of every
 * entry a double.
 */
class ChunkUse {
  readonly number: number;
  count = 0;
  /** The entries from this position on were never used. */
  unusedAt = 0;
  /** The entry that was freed last, + 1. The block of each free entry names the next one. */
  free = 0;

  constructor(number: number) {
    this.number = number;
  }
}

export class Entries {
  /** The memory of the chunks, in two views. */
  readonly #numbers: Float64Array[] = [];
  readonly #words: Uint32Array[] = [];
  readonly #expiries = new RareNumbers();
  readonly #elementsDue = new RareNumbers();
  readonly #uses: ChunkUse[] = [];
  /** The chunks that are not full. The last one is used next. */
  readonly #withSpace: ChunkUse[] = [];
  /** The chunk that became empty last keeps its memory, because it may soon be needed. */
  #spare: ChunkUse | undefined;
  #chunksInMemory = 0;
  #end = 0;

  allocate(): number {
    const use = this.#withSpace.at(-1) ?? this.#addChunk();
    if (this.#words[use.number] === vacantWords) this.#giveMemory(use);
    if (++use.count === chunkEntries) this.#withSpace.pop();
    if (use.free !== 0) {
      const entry = use.free - 1;
      // Without `| 0`, V8 would store the number of every entry as a double from now on.
      use.free = this.block(entry) | 0;
      return entry;
    }
    const entry = use.number * chunkEntries + use.unusedAt++;
    if (entry >= this.#end) this.#end = entry + 1;
    return entry;
  }

  /** Its `info` is 0 until it is used again. */
  free(entry: number): void {
    const use = this.#uses[entry >>> chunkShift]!;
    this.setInfo(entry, 0);
    this.setElementsDueMs(entry, 0);
    this.setBlock(entry, use.free);
    use.free = entry + 1;
    if (use.count-- === chunkEntries) this.#withSpace.push(use);
    if (use.count > 0 || use === this.#spare) return;
    if (this.#spare?.count === 0) this.#releaseMemory(this.#spare);
    this.#spare = use;
  }

  #addChunk(): ChunkUse {
    const use = new ChunkUse(this.#uses.length);
    this.#uses.push(use);
    this.#withSpace.push(use);
    this.#expiries.addChunk();
    this.#elementsDue.addChunk();
    this.#giveMemory(use);
    return use;
  }

  #giveMemory({ number }: ChunkUse): void {
    const memory = new ArrayBuffer(headBytes * chunkEntries);
    this.#numbers[number] = new Float64Array(memory);
    this.#words[number] = new Uint32Array(memory);
    this.#chunksInMemory++;
  }

  #releaseMemory(use: ChunkUse): void {
    use.unusedAt = 0;
    use.free = 0;
    this.#numbers[use.number] = vacantNumbers;
    this.#words[use.number] = vacantWords;
    this.#expiries.releaseChunk(use.number);
    this.#elementsDue.releaseChunk(use.number);
    this.#chunksInMemory--;
  }

  /** Entries are below this number. */
  get end(): number {
    return this.#end;
  }

  get byteLength(): number {
    const headsBytes = this.#chunksInMemory * chunkEntries * headBytes;
    return headsBytes + this.#expiries.byteLength + this.#elementsDue.byteLength;
  }

  id(entry: number): number {
    return this.#numbers[entry >>> chunkShift]![(entry & chunkMask) * numbersPerHead + 2]!;
  }

  version(entry: number): number {
    return this.#numbers[entry >>> chunkShift]![(entry & chunkMask) * numbersPerHead + 3]!;
  }

  /** As it is stored: see `exactExpiryFlag`. */
  expiry(entry: number): number {
    return this.#expiries.get(entry);
  }

  /** Rounded beyond 2^53; 0: never. */
  expiryMs(entry: number): number {
    if (this.info(entry) & exactExpiryFlag) return Number(this.exactExpiry(entry));
    return this.#expiries.get(entry);
  }

  exactExpiry(entry: number): bigint {
    return integersOf(this.#expiries.chunkOf(entry))[entry & chunkMask]!;
  }

  block(entry: number): number {
    return this.#words[entry >>> chunkShift]![(entry & chunkMask) * wordsPerHead]!;
  }

  /**
   * Replaces entries (+ 1; 0 is none) by a list of their blocks, without the large ones, and
   * returns its length. As in `Slabs.prefetch`, the loop has to be short.
   */
  toBlocks(found: Uint32Array, count: number): number {
    const chunks = this.#words;
    let blocks = 0;
    for (let at = 0; at < count; at++) {
      const entry = found[at]! - 1;
      if (entry < 0) continue;
      const words = chunks[entry >>> chunkShift]!;
      const head = (entry & chunkMask) * wordsPerHead;
      // A head may span two cache lines.
      found[at] = words[head + wordsPerHead - 1]!;
      if (!(words[head + 2]! & largeFlag)) found[blocks++] = words[head]!;
    }
    return blocks;
  }

  valueLength(entry: number): number {
    return this.#words[entry >>> chunkShift]![(entry & chunkMask) * wordsPerHead + 1]!;
  }

  info(entry: number): number {
    return this.#words[entry >>> chunkShift]![(entry & chunkMask) * wordsPerHead + 2]!;
  }

  /** When the first element of the value is due, in milliseconds since 1970; 0: none ever is. */
  elementsDueMs(entry: number): number {
    return this.#elementsDue.get(entry);
  }

  setElementsDueMs(entry: number, dueMs: number): void {
    this.#elementsDue.set(entry, dueMs);
  }

  setId(entry: number, id: number): void {
    this.#numbers[entry >>> chunkShift]![(entry & chunkMask) * numbersPerHead + 2] = id;
  }

  setVersion(entry: number, version: number): void {
    this.#numbers[entry >>> chunkShift]![(entry & chunkMask) * numbersPerHead + 3] = version;
  }

  setExpiry(entry: number, expiry: Expiry): void {
    const info = this.info(entry) & ~exactExpiryFlag;
    const isExact = typeof expiry === 'bigint';
    this.setInfo(entry, isExact ? info | exactExpiryFlag : info);
    if (isExact) integersOf(this.#expiries.chunkOf(entry))[entry & chunkMask] = expiry;
    else this.#expiries.set(entry, expiry ?? 0);
  }

  setBlock(entry: number, block: number): void {
    this.#words[entry >>> chunkShift]![(entry & chunkMask) * wordsPerHead] = block;
  }

  setValueLength(entry: number, length: number): void {
    this.#words[entry >>> chunkShift]![(entry & chunkMask) * wordsPerHead + 1] = length;
  }

  setInfo(entry: number, info: number): void {
    this.#words[entry >>> chunkShift]![(entry & chunkMask) * wordsPerHead + 2] = info;
  }

  access(entry: number): number {
    return this.#words[entry >>> chunkShift]![(entry & chunkMask) * wordsPerHead + 3]!;
  }

  setAccess(entry: number, access: number): void {
    this.#words[entry >>> chunkShift]![(entry & chunkMask) * wordsPerHead + 3] = access;
  }

  setAllAccesses(access: number): void {
    for (const words of this.#words) {
      if (words === vacantWords) continue;
      for (let at = 3; at < words.length; at += wordsPerHead) words[at] = access;
    }
  }
}

/** A number that few entries have; it is 0 for the others. Chunks without any take no memory. */
class RareNumbers {
  readonly #chunks: (Float64Array | undefined)[] = [];
  byteLength = 0;

  addChunk(): void {
    this.#chunks.push(undefined);
  }

  releaseChunk(number: number): void {
    this.byteLength -= this.#chunks[number]?.byteLength ?? 0;
    this.#chunks[number] = undefined;
  }

  get(entry: number): number {
    const chunk = this.#chunks[entry >>> chunkShift];
    return chunk === undefined ? 0 : chunk[entry & chunkMask]!;
  }

  set(entry: number, number: number): void {
    if (number === 0 && this.#chunks[entry >>> chunkShift] === undefined) return;
    this.chunkOf(entry)[entry & chunkMask] = number;
  }

  /** The chunk of an entry, to be written to. Makes the chunk if there is none. */
  chunkOf(entry: number): Float64Array {
    let chunk = this.#chunks[entry >>> chunkShift];
    if (chunk === undefined) {
      chunk = new Float64Array(chunkEntries);
      this.#chunks[entry >>> chunkShift] = chunk;
      this.byteLength += chunk.byteLength;
    }
    return chunk;
  }
}

/** The same memory, for the few expiries that are too large for a double. */
function integersOf({ buffer }: Float64Array): BigInt64Array {
  return new BigInt64Array(buffer);
}
