// The blocks of keys: their names and values in memory, and which values are in live.db alone.
//
//   │ u32 length of the name │ name │ value │
//
// A block is written once. A new value gets a new block, and the old one is kept until the command
// is done, so an undo copies nothing; one that the same command has made is not kept. Only large
// blocks are changed in place, because otherwise appending a byte to 500 MB would copy all of it.
// So is a block that a lone SET or INCR replaces, which needs no undo (`Keys.overwriteValue`).
//
// A long value may leave memory when live.db has it. It is back when it is read. The same holds for
// a collection, which leaves a stub in the block (keyspace/containers/cold-collections.ts).

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { isSameName, putBytes } from '../base/bytes.js';
import type { ColdData, ColdReader, ValueRows } from '../base/cold-data.js';
import { numberBytes } from '../base/element.js';
import { assertFitsRow } from '../base/row-limit.js';
import { codeOf, stringType } from '../base/type-codes.js';
import { copyBytes, copyOf } from './copies.js';
import {
  anyListedFlag,
  type Entries,
  inFileFlag,
  largeFlag,
  smallCollectionBytesMax,
  typeMask,
  typeShift,
  usedFlag,
  valueChangedFlag,
  valueInFileBytesMin,
  valueInFileFlag,
} from './entries.js';
import type { EntrySet } from './entry-set.js';
import { type LargeMemory, type Memory, type Slabs, slabBlockBytesMax } from './slabs.js';
import type { Undo } from './undo.js';

export interface BlocksOptions {
  readonly entries: Entries;
  readonly slabs: Slabs;
  readonly undo: Undo;
  readonly cold: ColdReader;
  /** As `ColdData.keep`, for a cold collection. */
  readonly keepCollection: (entry: number, rows: Buffer) => void;
  readonly evictCollection: (entry: number) => void;
}

/** The length of the name. */
export const nameLengthBytes = 4;
/**
 * A large block that has to grow gets a sixteenth more than it needs. Blocks of this length have it
 * from the beginning, because copying them takes milliseconds.
 */
const spareShare = 1 / 16;
const spareFromStartMin = 1024 * 1024;

export class Blocks {
  /** @internal The keys of the write-back under way, whose rows are not committed yet. */
  beingSaved: EntrySet | undefined;
  readonly #options: BlocksOptions;
  readonly #entries: Entries;
  readonly #slabs: Slabs;
  /** The bytes of values that may leave memory, now or when live.db has them. */
  #leavableBytes = 0;
  /** The bytes of all values that are long enough for it, in memory or not. */
  #longBytes = 0;
  /** The bytes of the strings that leave memory only with their names. */
  #shortBytes = 0;
  /**
   * @internal The collections that can leave with their names, and what they have besides long
   * values.
   */
  readonly smallCollections = { count: 0, byteLength: 0 };
  /** How often each entry is pinned (base/cold-data.ts). */
  readonly #pins = new Map<number, number>();

  constructor(options: BlocksOptions) {
    this.#options = options;
    this.#entries = options.entries;
    this.#slabs = options.slabs;
  }

  /** For `NameTable`. */
  isNamed(entry: number, name: Uint8Array): boolean {
    const { bytes, words } = this.#locate(entry);
    const { offset } = this.#slabs;
    return words[offset >>> 2] === name.length && isSameName(name, bytes, offset + nameLengthBytes);
  }

  /** A copy. */
  name(entry: number): Buffer {
    const { bytes, words } = this.#locate(entry);
    const { offset } = this.#slabs;
    const start = offset + nameLengthBytes;
    return Buffer.from(bytes.subarray(start, start + (words[offset >>> 2] as number)));
  }

  /**
   * Later changes do not affect it: a copy, or the memory of a large value, which is not copied.
   */
  value(entry: number): Buffer {
    const info = this.#entries.info(entry);
    if (info & (valueInFileFlag | largeFlag)) {
      const large = this.largeMemory(entry);
      if (large !== undefined) large.isShown = true;
      return this.usedValue(entry);
    }
    if (!(info & usedFlag)) this.#entries.setInfo(entry, info | usedFlag);
    const memory = this.#locate(entry);
    const { offset } = this.#slabs;
    const start = offset + nameLengthBytes + (memory.words[offset >>> 2] as number);
    return copyOf(memory, start, this.#entries.valueLength(entry));
  }

  /** As `value`, but valid until the next change only. */
  usedValue(entry: number): Buffer {
    const info = this.#entries.info(entry);
    if (info & valueInFileFlag) {
      const value = this.#readFromFile(entry);
      // An undo may need the present block of the key.
      if (this.#options.undo.isEmpty) {
        this.#keepValue(entry, value);
        this.#entries.setInfo(entry, this.#entries.info(entry) | usedFlag);
      }
      return value;
    }
    if (!(info & usedFlag)) this.#entries.setInfo(entry, info | usedFlag);
    return this.peekValue(entry);
  }

  /** As `usedValue`, but does not mark the value as used. */
  peekValue(entry: number): Buffer {
    if (this.#entries.info(entry) & valueInFileFlag) return this.#readFromFile(entry);
    const { memory, start, nameLength } = this.view(entry);
    const valueStart = start + nameLength;
    return memory.bytes.subarray(valueStart, valueStart + this.#entries.valueLength(entry));
  }

  /** Name and value in their memory, for the write-back; valid until the next change. */
  view(entry: number): {
    readonly memory: Memory;
    readonly start: number;
    readonly nameLength: number;
  } {
    const memory = this.#locate(entry);
    const { offset } = this.#slabs;
    return {
      memory,
      start: offset + nameLengthBytes,
      nameLength: memory.words[offset >>> 2] as number,
    };
  }

  /** For a key whose block has a buffer of its own. */
  largeMemory(entry: number): LargeMemory | undefined {
    if (!(this.#entries.info(entry) & largeFlag)) return undefined;
    return this.#slabs.large(this.#entries.block(entry));
  }

  // ---------------------------------------------------------------------------- blocks

  /** Gives the entry a new block. Its position is then in `offset` of the slabs. */
  make(entry: number, dataLength: number, spareBytes = spareFromStart(dataLength)): Memory {
    const slabs = this.#slabs;
    const byteLength = nameLengthBytes + dataLength;
    const isLarge = byteLength > slabBlockBytesMax;
    if (isLarge) assertFitsRow(dataLength);
    const block = isLarge
      ? slabs.allocateLarge(byteLength, spareBytes)
      : slabs.allocate(byteLength);
    const info = this.#entries.info(entry) & ~(largeFlag | valueInFileFlag);
    this.#entries.setBlock(entry, block);
    this.#entries.setInfo(entry, info | valueChangedFlag | (isLarge ? largeFlag : 0));
    return slabs.locate(block, isLarge);
  }

  /**
   * Allocates space for a value of `length` bytes that is about to be written from `position` on.
   * Returns whether the block is the old one; otherwise the value was copied to a new one.
   * `lengthSoon`: it is known to grow to this length.
   */
  makeSpace(entry: number, position: number, length: number, lengthSoon = 0): boolean {
    const entries = this.#entries;
    const oldLength = entries.valueLength(entry);
    const old = this.view(entry);
    const large = this.largeMemory(entry);
    if (large !== undefined && !(entries.info(entry) & valueInFileFlag)) {
      const end = old.start + old.nameLength + length;
      const isUnread = !(large.isBeingSaved || large.isShown) || position >= oldLength;
      if (end <= large.bytes.length && isUnread) {
        this.#slabs.extendLarge(entries.block(entry), end);
        return true;
      }
    }
    const isInFile = (entries.info(entry) & valueInFileFlag) !== 0;
    const inFile = isInFile ? this.peekValue(entry) : undefined;
    const isGrowing = length > oldLength;
    const spareBytes = isGrowing
      ? Math.max(lengthSoon - length, Math.ceil(length * spareShare))
      : undefined;
    const block = this.make(entry, old.nameLength + length, spareBytes);
    const { offset } = this.#slabs;
    const start = offset + nameLengthBytes;
    block.words[offset >>> 2] = old.nameLength;
    const copied = old.nameLength + (inFile === undefined ? oldLength : 0);
    copyBytes(old.memory.bytes, old.start, block.bytes, start, copied);
    if (inFile !== undefined) putBytes(block.bytes, start + old.nameLength, inFile);
    return false;
  }

  free(block: number, info: number): void {
    if (info & largeFlag) this.#slabs.freeLarge(block);
    else this.#slabs.free(block);
  }

  // ---------------------------------------------------------------------------- values in live.db

  /**
   * Drops a string that live.db has unchanged, unless it was used since the last call. Returns
   * false when the value cannot be dropped in its present state.
   */
  leaveToFile(entry: number): boolean {
    const info = this.#entries.info(entry);
    const length = this.#entries.valueLength(entry);
    if (!isString(info) || this.#leavable(info, length) === 0) return false;
    if (!this.isEvictable(entry)) return false;
    if (!this.takeUse(entry)) this.makeCold(entry, noBytes, length);
    return true;
  }

  /** @internal Whether live.db has the key as it is, and no command is waiting to use it. */
  isEvictable(entry: number): boolean {
    const flags = this.#entries.info(entry) & (inFileFlag | valueChangedFlag | anyListedFlag);
    if (flags !== inFileFlag || this.#pins.has(entry)) return false;
    return this.beingSaved?.has(entry) !== true;
  }

  /** @internal Whether the value was used since the last call. */
  takeUse(entry: number): boolean {
    const info = this.#entries.info(entry);
    this.#entries.setInfo(entry, info & ~usedFlag);
    return (info & usedFlag) !== 0;
  }

  /** @internal The block keeps `stub` in the place of a value of `length` bytes. */
  makeCold(entry: number, stub: Uint8Array, length: number): void {
    const entries = this.#entries;
    this.discount(entries.info(entry), entries.valueLength(entry));
    this.replaceValue(entry, stub);
    entries.setInfo(entry, entries.info(entry) | valueInFileFlag);
    entries.setValueLength(entry, length);
    this.count(entry);
  }

  /** @internal */
  isCold(entry: number): boolean {
    return (this.#entries.info(entry) & valueInFileFlag) !== 0;
  }

  /** The length of a string that only live.db has; 0 for all other values. */
  bytesInFile(entry: number): number {
    const info = this.#entries.info(entry);
    return info & valueInFileFlag && isString(info) ? this.#entries.valueLength(entry) : 0;
  }

  /** @internal Undefined if the block has the value. */
  coldData(entry: number): ColdData<ValueRows> | undefined {
    const entries = this.#entries;
    if (!(entries.info(entry) & valueInFileFlag)) return undefined;
    const id = entries.id(entry);
    const pins = this.#pins;
    return {
      rows: this.#rowsOf(entry),
      byteLength: entries.valueLength(entry),
      pin: () => void pins.set(entry, (pins.get(entry) ?? 0) + 1),
      unpin: () => {
        const count = pins.get(entry)! - 1;
        if (count === 0) pins.delete(entry);
        else pins.set(entry, count);
      },
      evict: () => {
        const isUnused = (entries.info(entry) & (inFileFlag | usedFlag)) === inFileFlag;
        if (entries.id(entry) !== id || !isUnused) return;
        if (isString(entries.info(entry))) this.leaveToFile(entry);
        else this.#options.evictCollection(entry);
      },
      keep: (bytes) => {
        if (entries.id(entry) !== id || !(entries.info(entry) & valueInFileFlag)) return;
        if (!isString(entries.info(entry))) return this.#options.keepCollection(entry, bytes);
        // The second read reports the damage.
        const isLost = bytes.length !== this.bytesInFile(entry);
        this.#keepValue(entry, isLost ? this.#readFromFile(entry) : bytes);
      },
    };
  }

  #rowsOf(entry: number): ValueRows {
    const info = this.#entries.info(entry);
    if (isString(info)) return this.#entries.id(entry);
    const typeCode = codeOf((info >>> typeShift) & typeMask);
    return { typeCode, collection: this.#collection(entry), from: -Infinity, to: Infinity };
  }

  #collection(entry: number): number {
    const { memory, start, nameLength } = this.view(entry);
    return memory.bytes.readDoubleLE(start + nameLength);
  }

  #readFromFile(entry: number): Buffer {
    assert(isString(this.#entries.info(entry)), 'A collection is brought back first');
    return this.#options.cold.read(this.coldData(entry)!);
  }

  /**
   * Keeps a value that was read from live.db before it is needed. The key may have changed or gone
   * since: then nothing happens.
   */
  fetched(entry: number, id: number, value: Buffer): void {
    if (this.#entries.id(entry) === id && this.bytesInFile(entry) > 0)
      this.#keepValue(entry, value);
  }

  /** A value that was only in live.db is in memory from now on. */
  #keepValue(entry: number, value: Buffer): void {
    this.replaceValue(entry, value);
    const entries = this.#entries;
    this.#leavableBytes += this.#leavable(entries.info(entry), entries.valueLength(entry));
  }

  /** The key itself does not change, so this is not a change to be undone or written. */
  replaceValue(entry: number, value: Uint8Array): void {
    const entries = this.#entries;
    const info = entries.info(entry);
    const block = entries.block(entry);
    const old = this.view(entry);
    const next = this.make(entry, old.nameLength + value.length);
    const start = this.#slabs.offset + nameLengthBytes;
    next.words[this.#slabs.offset >>> 2] = old.nameLength;
    copyBytes(old.memory.bytes, old.start, next.bytes, start, old.nameLength);
    putBytes(next.bytes, start + old.nameLength, value);
    entries.setInfo(entry, entries.info(entry) & ~valueChangedFlag);
    this.free(block, info);
  }

  // ---------------------------------------------------------------------------- sizes

  /** The memory that stays in use when all values are left to live.db that may be. */
  get neededBytes(): number {
    return this.#slabs.usedBytes - this.#leavableBytes;
  }

  /** All values that are long enough to be left to live.db, in memory or not. */
  get longBytes(): number {
    return this.#longBytes;
  }

  /** @internal The part of `longBytes` that is only in live.db. */
  get coldBytes(): number {
    return this.#longBytes - this.#leavableBytes;
  }

  /** @internal The strings that are not part of `longBytes`. */
  get shortBytes(): number {
    return this.#shortBytes;
  }

  /** The entry has a value. */
  count(entry: number): void {
    const info = this.#entries.info(entry);
    const valueLength = this.#entries.valueLength(entry);
    this.#countShort(info, valueLength, 1);
    if (valueLength < valueInFileBytesMin) return;
    this.#leavableBytes += this.#leavable(info, valueLength);
    this.#longBytes += this.#long(info, valueLength);
  }

  /**
   * The key is about to lose its value or get another one. `info` and `valueLength` are those of
   * the old value.
   */
  discount(info: number, valueLength: number): void {
    this.#countShort(info, valueLength, -1);
    if (valueLength < valueInFileBytesMin) return;
    this.#leavableBytes -= this.#leavable(info, valueLength);
    this.#longBytes -= this.#long(info, valueLength);
  }

  #countShort(info: number, valueLength: number, sign: 1 | -1): void {
    const isShort = valueLength < valueInFileBytesMin;
    if (isString(info)) {
      if (isShort) this.#shortBytes += sign * valueLength;
    } else if (isSmallCollection(valueLength)) {
      this.smallCollections.count += sign;
      this.smallCollections.byteLength += sign * (isShort ? valueLength : numberBytes);
    }
  }

  /** Bytes of a value that may be left to live.db, now or when that has it. */
  #leavable(info: number, valueLength: number): number {
    return info & valueInFileFlag ? 0 : this.#long(info, valueLength);
  }

  /** The same, of a value that may be in live.db already. */
  #long(info: number, valueLength: number): number {
    if (valueLength < valueInFileBytesMin) return 0;
    if (isString(info)) return valueLength;
    return this.#options.cold.readsElements ? valueLength - numberBytes : 0;
  }

  #locate(entry: number): Memory {
    const entries = this.#entries;
    return this.#slabs.locate(entries.block(entry), (entries.info(entry) & largeFlag) !== 0);
  }
}

/** A value with nothing but its number has its elements elsewhere. */
export function isSmallCollection(valueLength: number): boolean {
  return valueLength > numberBytes && valueLength <= smallCollectionBytesMax;
}

function isString(info: number): boolean {
  return ((info >>> typeShift) & typeMask) === stringType;
}

function spareFromStart(length: number): number {
  return length >= spareFromStartMin ? Math.ceil(length * spareShare) : 0;
}

const noBytes = Buffer.alloc(0);
