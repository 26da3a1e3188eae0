// The heads of keys: 32 bytes each, and 8 more among keys that expire, in typed arrays.
//
// An entry is a number that a key keeps for as long as it exists; structures that find, sort or
// list keys store these numbers. The name and the value are in a block (slabs.ts).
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

/** In `info`. The slot uses the lowest bits. */
export const slotMask = 0x3fff;
export const typeShift = 14;
export const typeMask = 0x1f;
/** The block has a buffer of its own. */
export const largeFlag = 1 << 19;
/** The expiry has the bits of an i64. */
export const exactExpiryFlag = 1 << 20;
/** The value is only in live.db; the block has the name, and the number of a collection. */
export const valueInFileFlag = 1 << 21;
/** The value was read since the last search for values that can be dropped. */
export const usedFlag = 1 << 22;
/** For the write-back: the file has a row with this id, which may be outdated. */
export const inFileFlag = 1 << 23;
/** The value differs from that in the file. */
export const valueChangedFlag = 1 << 24;
/** The key is in one of the two lists of changes, which are used in turns. */
export const listedFlags = [1 << 25, 1 << 26] as const;
/** A command such as APPEND has written into the string. Only this replica's memory has it. */
export const writtenIntoFlag = 1 << 27;
/**
 * The running command has made the block, and no step of the undo needs it: it can be replaced
 * without being kept.
 */
export const ownBlockFlag = 1 << 28;
/** The string is a text even if it looks like an integer. Only this replica's memory has it. */
export const textFlag = 1 << 29;
export const writeBackFlags =
  inFileFlag | valueChangedFlag | listedFlags[0] | listedFlags[1] | usedFlag;

/** Milliseconds since the epoch; a bigint only beyond 2^53. Null: never. */
export type Expiry = number | bigint | null;

/** Shorter values are always in memory. */
export const valueInFileBytesMin = 128;

export const headBytes = 32;
export const expiryBytes = 8;

const chunkShift = 11;
const chunkEntries = 1 << chunkShift;
const chunkMask = chunkEntries - 1;
/** Of a head in the two views of its chunk. */
const numbersPerHead = headBytes / 8;
const wordsPerHead = headBytes / 4;

export class Entries {
  /** The memory of the chunks, in two views. */
  readonly #numbers: Float64Array[] = [];
  readonly #words: Uint32Array[] = [];
  readonly #expiries = new RareNumbers();
  readonly #elementsDue = new RareNumbers();
  #end = 0;
  /** The entry that was freed last, + 1. The block of each free entry names the next one. */
  #free = 0;

  allocate(): number {
    if (this.#free !== 0) {
      const entry = this.#free - 1;
      this.#free = this.block(entry);
      return entry;
    }
    const entry = this.#end;
    if ((entry & chunkMask) === 0) {
      const memory = new ArrayBuffer(headBytes * chunkEntries);
      this.#numbers.push(new Float64Array(memory));
      this.#words.push(new Uint32Array(memory));
      this.#expiries.addChunk();
      this.#elementsDue.addChunk();
    }
    this.#end++;
    return entry;
  }

  /** Its `info` is 0 until it is used again. */
  free(entry: number): void {
    this.setInfo(entry, 0);
    this.setElementsDueMs(entry, 0);
    this.setBlock(entry, this.#free);
    this.#free = entry + 1;
  }

  /** Entries are below this number. */
  get end(): number {
    return this.#end;
  }

  get byteLength(): number {
    const headsBytes = this.#numbers.length * chunkEntries * headBytes;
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
