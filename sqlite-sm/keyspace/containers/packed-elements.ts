// The elements of a small collection, back to back in the value of its key.
//
//   │ number │ name length │ value length  │ detail f64 │ name │ value │ next element …
//     varint   varint        varint, if the  if it has
//                            type has values one
//
// The lowest bit of the number says whether there is a detail.
//
// A search goes through all elements, which is faster than any index for up to a few hundred of
// them. A cursor stands at one of them; a change moves what is behind it.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { isSameName, putBytes } from '../../base/bytes.js';
import type { Element, OnStored } from '../../base/element.js';
import { makeElement, numberBytes } from '../../base/element.js';
import type { CollectionData } from './collection-data.js';

export interface PackedLayout {
  readonly hasValues: boolean;
  /**
   * Elements whose detail is at least this are also found in the order of their names alone. Left
   * out: none are.
   */
  readonly listedFrom?: number;
  /** @internal The ranks of an index follow the names alone, so it cannot search by detail. */
  readonly isRankedByName?: true;
  /** @internal Many such elements may leave memory one by one (paged/). */
  readonly isPageable?: true;
}

const detailBytes = 8;
/** Longer names are compared by native code. */
const loopedBytesMax = 64;
/**
 * Redis packs up to 128 elements of 64 bytes. Beyond these an index is quicker than a search.
 * Prices depend on both limits, so changing one needs a new apply version.
 */
export const packedCountMax = 512;
/** The change that exceeds it may add an element of any length. */
export const packedBytesMax = 16 * 1024;
/** Only tests change this, so that small collections can leave memory element by element. */
export const packing = { includesPageable: true };

export class PackedElements {
  readonly #data: CollectionData;
  readonly #layout: PackedLayout;
  /** The memory does not belong to the key any more. */
  #isOwn = false;
  /** Elements up to the cursor. */
  #walked = 0;
  /** Known once the cursor has been after the last element. */
  #count: number | undefined;
  /** Kept until the next change, because a command asks for them several times. */
  #details: readonly number[] | undefined;
  /** The offsets of the element at the cursor and of the next one. */
  #at: number;
  #nextAt: number;
  /** The number of the element at the cursor. */
  number = 0;
  nameStart = 0;
  valueStart = 0;
  #hasDetail = false;

  constructor(data: CollectionData, layout: PackedLayout) {
    this.#data = data;
    this.#layout = layout;
    this.#at = data.start;
    this.#nextAt = data.start;
  }

  /** May move the cursor after the last element. After a search, few or none are left to count. */
  get count(): number {
    while (this.#count === undefined) this.next();
    return this.#count;
  }

  /** Moves the cursor before the first element. */
  rewind(): void {
    this.#at = this.#data.start;
    this.#nextAt = this.#at;
    this.#walked = 0;
    this.number = 0;
  }

  /** Whether the elements need an index before one more is added, or one becomes longer. */
  get isFull(): boolean {
    if (this.#data.staysPacked) return false;
    if (!packing.includesPageable && this.#layout.isPageable) return true;
    return this.#walked >= packedCountMax || this.#data.end - this.#data.start > packedBytesMax;
  }

  /** Moves behind the last element, to add one whose name does not exist yet. */
  seekEnd(_name: Uint8Array): void {
    while (this.next());
  }

  /** False after the last element, and where one was removed. */
  get isAtElement(): boolean {
    return this.#nextAt > this.#at;
  }

  /** Returns false after the last element; `number` is then still that of the last one. */
  next(): boolean {
    const { bytes, end } = this.#data;
    const { hasValues } = this.#layout;
    let at = this.#nextAt;
    this.#at = at;
    if (at === end) {
      this.#count = this.#walked;
      return false;
    }
    let byte = bytes[at++] as number;
    this.#hasDetail = (byte & 1) === 1;
    let number = (byte & 127) >>> 1;
    for (let scale = 64; byte > 127; scale *= 128) {
      byte = bytes[at++] as number;
      number += (byte & 127) * scale;
    }
    this.number = number;
    const nameLength = lengthAt(bytes, at);
    at += sizeOfLength(nameLength);
    const valueLength = hasValues ? lengthAt(bytes, at) : 0;
    if (hasValues) at += sizeOfLength(valueLength);
    if (this.#hasDetail) at += detailBytes;
    this.nameStart = at;
    this.valueStart = at + nameLength;
    this.#nextAt = this.valueStart + valueLength;
    this.#walked++;
    return true;
  }

  /**
   * Moves the cursor to the element with this name. Returns false when there is none; the cursor is
   * then after the last one.
   */
  find(name: Uint8Array): boolean {
    const { bytes, start, end } = this.#data;
    const { hasValues } = this.#layout;
    const { length } = name;
    // Names often share a prefix or a suffix, so the byte that differed last is compared first.
    let probeAt = Math.max(0, length - 1);
    let isFound = false;
    let elementAt = start;
    let passed = 0;
    // This is faster than moving the cursor to each element.
    for (let at = start; at < end && !isFound; passed++) {
      elementAt = at;
      const detailLength = (bytes[at]! & 1) * detailBytes;
      while (bytes[at++]! > 127);
      const nameLength = lengthAt(bytes, at);
      at += sizeOfLength(nameLength);
      const valueLength = hasValues ? lengthAt(bytes, at) : 0;
      at += detailLength + (hasValues ? sizeOfLength(valueLength) : 0);
      if (nameLength === length && (length === 0 || bytes[at + probeAt] === name[probeAt])) {
        probeAt = lastDifference(name, bytes, at);
        isFound = probeAt < 0;
      }
      at += nameLength + valueLength;
    }
    this.rewind();
    this.#nextAt = elementAt;
    this.#walked = Math.max(0, passed - 1);
    this.next();
    return isFound || this.next();
  }

  get detail(): number | undefined {
    return this.#hasDetail
      ? this.#data.bytes.readDoubleLE(this.nameStart - detailBytes)
      : undefined;
  }

  /** The name of the element at the cursor; a view until the next change. */
  get name(): Buffer {
    return this.#data.bytes.subarray(this.nameStart, this.valueStart);
  }

  /** Like `name`. */
  get value(): Buffer {
    return this.#data.bytes.subarray(this.valueStart, this.#nextAt);
  }

  /** The element at the cursor; views until the next change. */
  get element(): Element {
    const { number, name, detail } = this;
    return makeElement(number, name, this.#layout.hasValues ? this.value : undefined, detail);
  }

  /** The element with this rank, from 0. */
  at(rank: number): Element {
    this.rewind();
    for (let i = 0; i <= rank; i++) this.next();
    return this.element;
  }

  walk(from: number, onElement: (element: Element) => boolean): void {
    for (this.rewind(); this.next();) {
      if (this.number >= from && !onElement(this.element)) return;
    }
  }

  visit(onStored: OnStored): void {
    const { bytes } = this.#data;
    for (this.rewind(); this.next();) {
      onStored(bytes, this.nameStart, this.valueStart, this.#nextAt, this.detail);
    }
  }

  // --------------------------------------------------------------------- as NamedElements has them

  get firstDetail(): number | undefined {
    const details = this.#readDetails();
    return details.length === 0 ? undefined : details.reduce((a, b) => Math.min(a, b));
  }

  get lastDetail(): number | undefined {
    const details = this.#readDetails();
    if (details.length === 0 || details.length < this.count) return undefined;
    return details.reduce((a, b) => Math.max(a, b));
  }

  countBefore(isBefore: (detail: number) => boolean): number {
    return this.#readDetails().reduce((count, detail) => (isBefore(detail) ? count + 1 : count), 0);
  }

  #readDetails(): readonly number[] {
    if (this.#details !== undefined) return this.#details;
    const { bytes } = this.#data;
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    const details: number[] = [];
    for (this.rewind(); this.next();) {
      if (this.#hasDetail) details.push(view.getFloat64(this.nameStart - detailBytes, true));
    }
    this.#details = details;
    return details;
  }

  namesBefore(isBefore: (detail: number) => boolean, limit: number): Buffer[] {
    const found: { readonly name: Buffer; readonly detail: number }[] = [];
    for (this.rewind(); this.next();) {
      const { detail } = this;
      if (detail === undefined || !isBefore(detail)) continue;
      found.push({ name: Buffer.from(this.name), detail });
    }
    found.sort((a, b) => a.detail - b.detail || Buffer.compare(a.name, b.name));
    return found.slice(0, limit).map(({ name }) => name);
  }

  // ---------------------------------------------------------------------------- changes

  /**
   * Replaces the element at the cursor, or adds one after the last. The cursor is then at the new
   * element.
   */
  put(element: Element): void {
    const { number, name, value = noBytes, detail } = element;
    const { hasValues } = this.#layout;
    const flaggedNumber = 2 * number + (detail === undefined ? 0 : 1);
    const headBytes =
      sizeOfNumber(flaggedNumber) +
      sizeOfLength(name.length) +
      (hasValues ? sizeOfLength(value.length) : 0) +
      (detail === undefined ? 0 : detailBytes);
    const replacedBytes = this.#nextAt - this.#at;
    const growth = headBytes + name.length + value.length - replacedBytes;
    this.#own(headBytes + name.length + value.length);
    this.#details = undefined;
    const { bytes, end: tailEnd } = this.#data;
    const at = this.#at;
    const tailAt = this.#nextAt;
    const movesTail = tailAt < tailEnd;
    // If the element shrinks, the tail moves last. The name may be a view of the old element, and
    // the tail would overwrite it.
    if (movesTail && growth > 0) bytes.copyWithin(tailAt + growth, tailAt, tailEnd);
    let end = writeNumber(bytes, at, flaggedNumber);
    end = writeNumber(bytes, end, name.length);
    if (hasValues) end = writeNumber(bytes, end, value.length);
    if (detail !== undefined) end = bytes.writeDoubleLE(detail, end);
    assert(end === at + headBytes, 'The head has the computed length');
    putBytes(bytes, end, name);
    putBytes(bytes, end + name.length, value);
    if (movesTail && growth < 0) bytes.copyWithin(tailAt + growth, tailAt, tailEnd);
    this.#data.end = tailEnd + growth;
    if (replacedBytes > 0) this.#walked--;
    else if (this.#count !== undefined) this.#count++;
    this.#nextAt = at;
    this.next();
  }

  /** Removes the element at the cursor, which is then before the next one. */
  remove(): void {
    this.#own(0);
    this.#details = undefined;
    const { bytes, end } = this.#data;
    bytes.copyWithin(this.#at, this.#nextAt, end);
    this.#data.end = end - (this.#nextAt - this.#at);
    this.#nextAt = this.#at;
    this.#walked--;
    if (this.#count !== undefined) this.#count--;
  }

  /**
   * From now on the memory belongs to this object, with `room` free bytes after the last element.
   */
  #own(space: number): void {
    const data = this.#data;
    const usedBytes = data.end - data.start;
    if (this.#isOwn && data.end + space <= data.bytes.length) return;
    const needed = numberBytes + usedBytes + space;
    const bytes = Buffer.allocUnsafe(this.#isOwn ? 2 * needed : needed);
    data.bytes.copy(bytes, numberBytes, data.start, data.end);
    const moved = numberBytes - data.start;
    this.#at += moved;
    this.#nextAt += moved;
    data.bytes = bytes;
    data.start = numberBytes;
    data.end = numberBytes + usedBytes;
    this.#isOwn = true;
  }
}

const noBytes = Buffer.alloc(0);

function lengthAt(bytes: Buffer, at: number): number {
  const byte = bytes[at]!;
  return byte < 128 ? byte : (byte & 127) + 128 * lengthAt(bytes, at + 1);
}

function sizeOfLength(length: number): number {
  return length < 128 ? 1 : 1 + sizeOfLength(length >>> 7);
}

/** -1 if the name is at `start`. Otherwise where it differs, or the last byte of a long one. */
function lastDifference(name: Uint8Array, bytes: Buffer, start: number): number {
  let at = name.length - 1;
  if (at >= loopedBytesMax) return isSameName(name, bytes, start) ? -1 : at;
  while (at >= 0 && name[at] === bytes[start + at]) at--;
  return at;
}

/** As `sizeOfLength`, for a number that may exceed 32 bits. */
function sizeOfNumber(number: number): number {
  return number < 128 ? 1 : 1 + sizeOfNumber(Math.floor(number / 128));
}

/** Returns the offset after the number. */
function writeNumber(bytes: Buffer, start: number, number: number): number {
  let at = start;
  let rest = number;
  while (rest > 127) {
    bytes[at++] = (rest % 128) | 128;
    rest = Math.floor(rest / 128);
  }
  bytes[at++] = rest;
  return at;
}
