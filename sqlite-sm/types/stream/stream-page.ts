// Consecutive entries of a stream in one buffer, as a slotted page.
//
//   page   │ record │ record │ … free … │ slot │ slot │
//   record │ u32 number above the page's │ u32 value length │ u8 name length │ name │ value
//
// A slot is the offset of a record, and the first slot is at the end of the buffer. Removing an
// entry only removes its slot, so an undo can put it back.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { uint32At } from '../../../resp/internal.js';
import { compareName, putBytes } from '../../base/bytes.js';

/** A read of the page's rows also passes those of the pending entries between them. */
const numbersMax = 2 ** 16;
const headBytes = 9;
const valueLengthAt = 4;
const nameLengthAt = 8;
const slotBytes = 2;
/** The memory of an entry besides its name and value. */
export const entryOverheadBytes = headBytes + slotBytes;

export class StreamPage {
  readonly bytes: Buffer;
  /** A copy of the stream has it too, so it must not change. */
  isShared = false;
  readonly #baseNumber: number;
  #recordsEnd = 0;
  /** The slots before this one are those of removed entries. */
  #firstSlot = 0;
  #slotCount = 0;
  /** Records of removed entries may lie between the others. */
  #hasGaps = false;

  constructor(capacity: number, baseNumber: number) {
    this.bytes = Buffer.allocUnsafeSlow(capacity);
    this.#baseNumber = baseNumber;
  }

  get count(): number {
    return this.#slotCount - this.#firstSlot;
  }

  /** Includes removed entries. */
  get filledBytes(): number {
    return this.#recordsEnd + slotBytes * this.#slotCount;
  }

  /** A copy with the same offsets. */
  resized(capacity: number): StreamPage {
    const page = new StreamPage(capacity, this.#baseNumber);
    const slotsLength = slotBytes * this.#slotCount;
    this.bytes.copy(page.bytes, 0, 0, this.#recordsEnd);
    this.bytes.copy(page.bytes, capacity - slotsLength, this.bytes.length - slotsLength);
    page.#recordsEnd = this.#recordsEnd;
    page.#hasGaps = this.#hasGaps;
    page.#firstSlot = this.#firstSlot;
    page.#slotCount = this.#slotCount;
    return page;
  }

  /** A copy without the removed entries. */
  compacted(capacity: number): StreamPage {
    const page = new StreamPage(capacity, this.#baseNumber);
    for (let index = 0; index < this.count;) {
      const start = this.offsetOf(index);
      let end = start;
      for (; index < this.count && this.offsetOf(index) === end; index++) {
        page.#setOffset(page.#slotCount++, page.#recordsEnd + end - start);
        end = this.endAt(end);
      }
      page.#recordsEnd += this.bytes.copy(page.bytes, page.#recordsEnd, start, end);
    }
    return page;
  }

  // ---------------------------------------------------------------------------- reads

  offsetOf(index: number): number {
    const at = this.#slotAt(index);
    return this.bytes[at]! | (this.bytes[at + 1]! << 8);
  }

  numberAt(offset: number): number {
    return this.#baseNumber + uint32At(this.bytes, offset);
  }

  nameStartAt(offset: number): number {
    return offset + headBytes;
  }

  valueStartAt(offset: number): number {
    return offset + headBytes + this.bytes[offset + nameLengthAt]!;
  }

  endAt(offset: number): number {
    return this.valueStartAt(offset) + uint32At(this.bytes, offset + valueLengthAt);
  }

  numberOf(index: number): number {
    return this.numberAt(this.offsetOf(index));
  }

  idOf(index: number): string {
    const offset = this.offsetOf(index);
    return this.bytes.toString('latin1', offset + headBytes, this.valueStartAt(offset));
  }

  /** The size of the names and values from one index up to another, which is excluded. */
  byteLengthOf(first: number, end: number): number {
    if (!this.#hasGaps && first < end)
      return this.endAt(this.offsetOf(end - 1)) - this.offsetOf(first) - headBytes * (end - first);
    let byteLength = 0;
    for (let index = first; index < end; index++) {
      const offset = this.offsetOf(index);
      byteLength += this.endAt(offset) - offset - headBytes;
    }
    return byteLength;
  }

  /** Negative if the name of the entry comes before `name`. */
  compare(index: number, name: Uint8Array): number {
    const offset = this.offsetOf(index);
    return compareName(this.bytes, offset + headBytes, this.valueStartAt(offset), name);
  }

  // ---------------------------------------------------------------------------- changes

  canHoldNumber(number: number): boolean {
    return number - this.#baseNumber < numbersMax;
  }

  /** The caller has checked that it fits. */
  append(number: number, name: Uint8Array, value: Uint8Array): void {
    assert(name.length < 256, 'An id is short');
    const { bytes } = this;
    const offset = this.#recordsEnd;
    bytes.writeUInt32LE(number - this.#baseNumber, offset);
    bytes.writeUInt32LE(value.length, offset + valueLengthAt);
    bytes[offset + nameLengthAt] = name.length;
    putBytes(bytes, offset + headBytes, name);
    putBytes(bytes, offset + headBytes + name.length, value);
    this.#recordsEnd += headBytes + name.length + value.length;
    this.#setOffset(this.count, offset);
    this.#slotCount++;
  }

  undoAppend(): void {
    this.#recordsEnd = this.offsetOf(this.count - 1);
    this.#slotCount--;
  }

  /** Removes one entry, or any number of them from the front. */
  remove(index: number, count: number): void {
    if (index > 0) {
      this.#hasGaps = true;
      const offset = this.offsetOf(index);
      this.bytes.copyWithin(this.#slotAt(index), this.#slotAt(index - 1), this.#slotAt(-1));
      this.#setOffset(0, offset);
    }
    this.#firstSlot += count;
  }

  undoRemove(index: number, count: number): void {
    this.#firstSlot -= count;
    if (index === 0) return;
    const offset = this.offsetOf(0);
    this.bytes.copyWithin(this.#slotAt(index - 1), this.#slotAt(index), this.#slotAt(0));
    this.#setOffset(index, offset);
  }

  #slotAt(index: number): number {
    return this.bytes.length - slotBytes * (this.#firstSlot + index + 1);
  }

  #setOffset(index: number, offset: number): void {
    const at = this.#slotAt(index);
    this.bytes[at] = offset;
    this.bytes[at + 1] = offset >>> 8;
  }
}
