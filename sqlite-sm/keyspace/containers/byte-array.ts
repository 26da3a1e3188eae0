// A container of bytes that change in place, for a type such as a Bloom filter. It only grows.
//
// Its elements are pages of 256 bytes, so a change writes only these to live.db. A short array is
// packed into the value of its key, and a longer one is in `ByteChunks`. That depends on the length
// alone. The container undoes changes and charges the budget.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { type Element, numberBytes } from '../../base/element.js';
import type { UndoStep } from '../../memory/undo.js';
import { ByteChunks, chunkMask, elementOf, pageBytes } from './byte-chunks.js';
import type { CollectionData } from './collection-data.js';
import type { Size } from './collection-type.js';

export const byteArrayLengthMax = 128 * 1024 * 1024;
/** Each command that changes a packed array copies it. It has 32 pages, one for each bit below. */
const packedBytesMax = 32 * pageBytes;
/** The price of keeping an old byte, which is on V8's heap until the command has settled. */
const undoBytes = 64;
const double = Buffer.alloc(8);

export class ByteArray {
  readonly #data: CollectionData;
  #chunks: ByteChunks | undefined;
  #undoStep: ChunksBefore | undefined;
  /** The packed bytes do not belong to the key any more. */
  #isOwn = false;
  /** Since `endChanges`: a bit for each changed page while it is packed. */
  #changedPacked = 0;
  /** Since `endChanges`: how many pages of the chunks have changed that live.db had before. */
  #newlyChangedCount = 0;
  #hasChanged = false;
  /** The bytes that the running command has paid for. It never pays for more than all of them. */
  #paidBytes = 0;

  constructor(data: CollectionData) {
    this.#data = data;
    this.#chunks = data.large as ByteChunks | undefined;
  }

  get length(): number {
    return this.#chunks?.length ?? this.#data.end - this.#data.start;
  }

  get pageCount(): number {
    return Math.ceil(this.length / pageBytes);
  }

  byteAt(at: number): number {
    this.#data.owner.budget.visit(1);
    return this.#memoryAt(at)[this.#offsetOf(at)]!;
  }

  /** A double, at a multiple of 8. */
  numberAt(at: number): number {
    this.#data.owner.budget.spend(1);
    return this.#memoryAt(at).readDoubleLE(this.#offsetOf(at));
  }

  /** Returns a copy. */
  read(start: number, length: number): Buffer {
    assert(start + length <= this.length, 'The bytes exist');
    this.#data.owner.budget.write(length);
    const bytes = Buffer.allocUnsafe(length);
    for (let done = 0; done < length;) {
      const offset = this.#offsetOf(start + done);
      done += this.#memoryAt(start + done).copy(bytes, done, offset, offset + length - done);
    }
    return bytes;
  }

  // ---------------------------------------------------------------------------- changes

  setByte(at: number, value: number): void {
    const old = this.#memoryAt(at)[this.#offsetOf(at)]!;
    if (old === value) return;
    this.#data.owner.budget.write(undoBytes);
    this.#change(Math.floor(at / pageBytes));
    if (this.#chunks !== undefined) this.#before().saveByte(at, old);
    this.#ownMemoryAt(at)[this.#offsetOf(at)] = value;
  }

  setNumber(at: number, value: number): void {
    double.writeDoubleLE(value);
    for (let i = 0; i < double.length; i++) this.setByte(at + i, double[i]!);
  }

  write(start: number, bytes: Uint8Array): void {
    assert(start + bytes.length <= this.length, 'The bytes exist');
    this.#data.owner.budget.read(bytes.length);
    for (let at = start; at < start + bytes.length;) {
      const page = Math.floor(at / pageBytes);
      const piece = bytes.subarray(at - start, (page + 1) * pageBytes - start);
      const offset = this.#offsetOf(at);
      if (this.#memoryAt(at).compare(piece, 0, piece.length, offset, offset + piece.length) !== 0) {
        this.#change(page);
        this.#put(at, piece);
      }
      at += piece.length;
    }
  }

  /** Appends zeros. */
  grow(addedLength: number): void {
    const { length, pageCount } = this;
    this.#data.owner.budget.write(addedLength);
    this.#resize(length + addedLength);
    if (pageCount > 0) this.#change(pageCount - 1);
    this.#change(this.pageCount - 1);
  }

  /** Reports the changes for live.db. To be called before the collection is saved. */
  endChanges(): void {
    if (!this.#hasChanged) return;
    const data = this.#data;
    const chunks = this.#chunks;
    for (let page = 0, bits = this.#changedPacked; bits !== 0; page++, bits >>>= 1) {
      if ((bits & 1) === 0) continue;
      if (chunks !== undefined) {
        chunks.changedPages.add(page);
        continue;
      }
      const element = this.#elementAt(page);
      if (element === undefined) data.remove(page);
      else data.put(element);
    }
    if (chunks !== undefined) data.defer(chunks, this.#newlyChangedCount * pageBytes);
    this.#changedPacked = 0;
    this.#newlyChangedCount = 0;
    this.#hasChanged = false;
  }

  // ---------------------------------------------------------------------------- as a Collection

  walk(from: number, onElement: (element: Element) => boolean): void {
    const { pageCount } = this;
    const first = Math.max(0, from);
    let page = first;
    for (; page < pageCount; page++) {
      page = Math.min(this.#chunks?.skipUnwritten(page) ?? page, pageCount - 1);
      const element = this.#elementAt(page);
      if (element !== undefined && !onElement(element)) break;
    }
    this.#data.owner.budget.visit(Math.max(0, page - first));
  }

  measure(): Size {
    const { length, pageCount } = this;
    return { count: pageCount, byteLength: length, mayBePacked: length <= packedBytesMax };
  }

  load({ number, name }: Element): void {
    const at = number * pageBytes;
    assert(at >= this.length && name.length <= pageBytes, 'A page follows the others');
    this.#resize(at + name.length);
    this.#put(at, name);
  }

  // ---------------------------------------------------------------------------- inside

  #memoryAt(at: number): Buffer {
    return this.#chunks?.chunkAt(at) ?? this.#data.bytes;
  }

  #offsetOf(at: number): number {
    return this.#chunks === undefined ? this.#data.start + at : at & chunkMask;
  }

  #ownMemoryAt(at: number): Buffer {
    if (this.#chunks !== undefined) return this.#chunks.ownChunkAt(at);
    if (!this.#isOwn) this.#repack(this.length);
    return this.#data.bytes;
  }

  #elementAt(page: number): Element | undefined {
    const at = page * pageBytes;
    return elementOf(page, this.#memoryAt(at), this.#offsetOf(at), this.length);
  }

  /** The page is about to change. */
  #change(page: number): void {
    const { budget } = this.#data.owner;
    // A packed array is copied. `load` must not pay for that, because not every replica loads.
    if (this.#paidBytes === 0 && this.#chunks === undefined) budget.read(this.length);
    if (this.#paidBytes < this.length) {
      this.#paidBytes += pageBytes;
      budget.write(pageBytes);
    }
    this.#hasChanged = true;
    const pages = this.#chunks?.changedPages;
    if (pages === undefined) this.#changedPacked |= 1 << page;
    else this.#newlyChangedCount -= pages.size - pages.add(page).size;
  }

  /** Within one page. */
  #put(at: number, piece: Uint8Array): void {
    const memory = this.#ownMemoryAt(at);
    const offset = this.#offsetOf(at);
    if (this.#chunks !== undefined) this.#before().saveBytes(at, memory, offset, piece.length);
    memory.set(piece, offset);
  }

  #resize(length: number): void {
    assert(length <= byteArrayLengthMax, 'The type has checked the length');
    if (length <= packedBytesMax) return this.#repack(length);
    const { bytes, start, end, large } = this.#data;
    this.#chunks ??= new ByteChunks();
    this.#data.large = this.#chunks;
    this.#before();
    this.#chunks.resize(length);
    // The packed bytes fit into the first chunk.
    if (large === undefined && end > start) bytes.copy(this.#chunks.ownChunkAt(0), 0, start, end);
  }

  #repack(length: number): void {
    const data = this.#data;
    const bytes = Buffer.allocUnsafe(numberBytes + length);
    bytes.fill(0, numberBytes + data.bytes.copy(bytes, numberBytes, data.start, data.end));
    data.bytes = bytes;
    data.start = numberBytes;
    data.end = bytes.length;
    this.#isOwn = true;
  }

  #before(): ChunksBefore {
    if (this.#undoStep === undefined) {
      this.#undoStep = new ChunksBefore(this.#chunks!);
      this.#data.owner.undo.push(this.#undoStep);
    }
    return this.#undoStep;
  }
}

/** Undoes the changes of one command. */
class ChunksBefore implements UndoStep {
  readonly #chunks: ByteChunks;
  readonly #length: number;
  /** A number is a position × 256 + its old byte. */
  readonly #saved: (number | readonly [at: number, bytes: Buffer])[] = [];

  constructor(chunks: ByteChunks) {
    this.#chunks = chunks;
    this.#length = chunks.length;
  }

  saveByte(at: number, old: number): void {
    if (at < this.#length) this.#saved.push(at * 256 + old);
  }

  saveBytes(at: number, memory: Buffer, offset: number, length: number): void {
    if (at >= this.#length) return;
    this.#saved.push([at, Buffer.from(memory.subarray(offset, offset + length))]);
  }

  undo(): void {
    const chunks = this.#chunks;
    for (const saved of this.#saved.reverse()) {
      const at = typeof saved === 'number' ? Math.floor(saved / 256) : saved[0];
      if (typeof saved === 'number') chunks.ownChunkAt(at)[at & chunkMask] = saved % 256;
      else chunks.ownChunkAt(at).set(saved[1], at & chunkMask);
    }
    chunks.resize(this.#length);
  }

  settle(): void {}
}
