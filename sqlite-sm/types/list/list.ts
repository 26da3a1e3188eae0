// Lists: elements in an order that their writers choose.
//
//   a short list   in the value of its key   │ f64 position of the first │ u32 count │ elements … │
//   a long one     a `Quicklist`, and nothing more in the value
//
// An element is `name` in its row, and `number` is its position: see memory/element-block.ts.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { putBytes } from '../../base/bytes.js';
import type { ColdRange, Element, NumberRange } from '../../base/element.js';
import { makeElement, numberBytes } from '../../base/element.js';
import { type CollectionData, rangeMin } from '../../keyspace/containers/collection-data.js';
import type {
  Collection,
  CollectionType,
  Size,
} from '../../keyspace/containers/collection-type.js';
import {
  type ChangedBlock,
  type ElementBlock,
  endOf,
  keepsLeading,
  type OnElements,
  type Positions,
  passedCount,
  type RowLog,
  splice,
  tellRows,
  walkElements,
  walkFrom,
  withoutEqual,
} from '../../memory/element-block.js';
import {
  addTexts,
  elementByteLength,
  listpackFrameBytes,
  type OnElement,
  packElement,
  readElement,
  seekElement,
  type Texts,
  walkBackwards,
  walkForwards,
  writeElement,
} from '../../memory/listpack.js';
import { Excerpt } from './excerpt.js';
import { Quicklist } from './quicklist.js';
import { freeSearchBytes, SearchPrice } from './search-price.js';

/**
 * Redis' `list-max-listpack-size` of -2 is 8 KiB. A list that was larger stays `quicklist` down to
 * half of it.
 */
const listpackBytesMax = 8 * 1024;

const listpackForm = 0;
const quicklistForm = 1;

/** What a row takes besides its element. */
const rowBytes = 16;
const positionBytes = 8;
const headBytes = positionBytes + 4;
/** A packed element is at most so much longer than its text. */
const packingBytesMax = 10;
/** A `BulkWriter` tells the budget less than this too little. */
const untoldBytesMax = 1024 * 1024;
/** Measuring a range passes all nodes before it, which only a long range pays for. */
const measuredBytesMin = 32 * 1024 * 1024;
/** A sample takes so much of a longer list. */
const excerptBytes = 4 * 1024 * 1024;

export const listType: CollectionType<List> = {
  code: 3,
  name: 'list',
  encodings: ['listpack', 'quicklist'],
  open: (data) => new List(data),
};

export class List implements Collection, RowLog {
  readonly data: CollectionData;
  /** A client of BLMOVEM may wait until the list is long enough. */
  hasNewElements = false;
  /** The elements of a short list. */
  #block: ElementBlock = emptyBlock;
  /** Its memory is no longer the key's. */
  #isOwn = false;
  /** The elements of a long list. */
  #quicklist: Quicklist | undefined;

  constructor(data: CollectionData) {
    this.data = data;
    const { bytes, start, end, large } = data;
    if (large !== undefined) {
      this.#quicklist = large as Quicklist;
      this.#quicklist.rows = this;
    } else if (end > start) {
      this.#block = {
        bytes,
        start: start + headBytes,
        end,
        position: bytes.readDoubleLE(start),
        count: bytes.readUInt32LE(start + positionBytes),
      };
    }
  }

  get count(): number {
    return this.#quicklist?.length ?? this.#block.count;
  }

  /** Undefined for a short list. */
  get quicklist(): Quicklist | undefined {
    return this.#quicklist;
  }

  /** Bytes of the elements, as Redis packs them. */
  #byteLength(): number {
    return this.#quicklist?.byteLength ?? this.#block.end - this.#block.start;
  }

  // ---------------------------------------------------------------------------- reads

  /** A copy. Undefined: there is no such element. */
  at(index: number): Buffer | undefined {
    const isThere = index >= 0 && index < this.count;
    if (!isThere) return undefined;
    const element = this.#read(index);
    this.data.owner.budget.visit(1);
    this.data.owner.budget.handle(element.length);
    return element;
  }

  #read(index: number): Buffer {
    if (this.#quicklist !== undefined) return this.#quicklist.reader.read(index);
    const { bytes, start, end, count } = this.#block;
    return readElement(bytes, seekElement(bytes, start, end, count, index));
  }

  /** Copies of `length` elements, from `index` on, in their order or in the other direction. */
  range(index: number, length: number, isBackwards = false): Buffer[] {
    const elements: Buffer[] = [];
    if (length <= 0) return elements;
    const { budget } = this.data.owner;
    this.#refuseIfTooLong(index, length, isBackwards);
    const onElement: OnElement = (bytes, start) => {
      const element = readElement(bytes, start);
      budget.write(element.length);
      elements.push(element);
      return elements.length < length;
    };
    this.visit(index, isBackwards, onElement, length);
    return elements;
  }

  /**
   * Fails as copying these elements would fail. That would happen only after a gigabyte of them had
   * been read, into more memory than the server may have.
   */
  #refuseIfTooLong(index: number, length: number, isBackwards: boolean): void {
    const { budget } = this.data.owner;
    if (this.#quicklist === undefined || this.#byteLength() <= budget.left.bytes) return;
    if ((length * this.#byteLength()) / this.count < measuredBytesMin) return;
    const { reader } = this.#quicklist;
    const first = Math.max(0, isBackwards ? index + 1 - length : index);
    const end = Math.min(this.count, isBackwards ? index + 1 : index + length);
    const packedBytes = reader.bytesBefore(end) - reader.bytesBefore(first);
    const textBytesMin = packedBytes - packingBytesMax * (end - first) - untoldBytesMax;
    if (textBytesMin > budget.left.bytes) budget.write(textBytesMin);
  }

  /** As `visit` from one end, for a command that looks for an element. */
  search(isBackwards: boolean, onElement: OnElement): void {
    const first = isBackwards ? this.count - 1 : 0;
    if (this.#byteLength() <= freeSearchBytes) return this.visit(first, isBackwards, onElement);
    const price = new SearchPrice(this.data.owner.budget);
    this.visit(first, isBackwards, (bytes, start, end) => {
      price.pass(end - start);
      return onElement(bytes, start, end);
    });
    price.pay();
  }

  /**
   * Calls back with elements as they lie in memory, from `index` on to the last or to the first.
   * `length`: how many the caller is going to take, if it knows.
   */
  visit(index: number, isBackwards: boolean, onElement: OnElement, length?: number): void {
    let visited = 0;
    const onEach: OnElement = (bytes, start, end) => {
      visited++;
      return onElement(bytes, start, end);
    };
    const walk = isBackwards ? walkBackwards : walkForwards;
    const onBlock: OnElements = (bytes, start, end) => walk(bytes, start, end, onEach);
    this.#walkBlocks(index, isBackwards, onBlock, length);
    this.data.owner.budget.visit(visited);
  }

  /**
   * As `range`, into a reply. The elements must be there. Each block has one loop, because calls
   * back for each element would cost more than copying it.
   */
  addRange(texts: Texts, index: number, length: number, isBackwards: boolean): void {
    if (length <= 0) return;
    this.#refuseIfTooLong(index, length, isBackwards);
    let left = length;
    const onBlock: OnElements = (bytes, start, end) => {
      left -= addTexts(texts, bytes, start, end, left, isBackwards);
      return left > 0;
    };
    this.#walkBlocks(index, isBackwards, onBlock, length);
    this.data.owner.budget.visit(length);
  }

  #walkBlocks(index: number, isBackwards: boolean, onBlock: OnElements, length?: number): void {
    const reader = this.#quicklist?.reader;
    if (reader !== undefined) reader.walkBlocks(index, isBackwards, onBlock, length);
    else if (index >= 0 && index < this.count) walkFrom(this.#block, index, isBackwards, onBlock);
  }

  // ---------------------------------------------------------------------------- changes

  /** One after the other: the last one becomes the first, or the last, of the list. */
  push(values: readonly Uint8Array[], isLeft: boolean): void {
    this.#count(values);
    this.#grow(values);
    if (this.#quicklist !== undefined) return this.#quicklist.push(values, isLeft);
    const added = isLeft ? values.toReversed() : values;
    this.#replace(splice(this.#block, isLeft ? 0 : this.count, 0, added));
  }

  /** As `push` at the end, of values that are made one after the other. */
  pushEach(values: Iterable<Uint8Array>): void {
    let next: Uint8Array[] = [];
    let byteLength = 0;
    for (const value of values) {
      next.push(value);
      byteLength += value.length;
      // With so many the list is long, as it is with all of them at once.
      if (byteLength <= listpackBytesMax) continue;
      this.push(next, false);
      next = [];
      byteLength = 0;
    }
    if (next.length > 0) this.push(next, false);
  }

  /** As `range` and `drop` of one element, without a walk. */
  pop(isLeft: boolean): Buffer {
    assert(this.count > 0, 'The list is empty');
    const { budget } = this.data.owner;
    const element = this.#read(isLeft ? 0 : this.count - 1);
    budget.write(element.length);
    budget.visit(1);
    this.drop(1, isLeft);
    return element;
  }

  /** Takes out `count` elements at one end. */
  drop(count: number, isLeft: boolean): void {
    assert(count <= this.count, 'The list has fewer elements');
    if (count === 0) return;
    if (this.#quicklist !== undefined) this.#quicklist.drop(count, isLeft);
    else this.#replace(splice(this.#block, isLeft ? 0 : this.count - count, count, []));
    this.#shrink();
  }

  set(index: number, value: Uint8Array): void {
    assert(index >= 0 && index < this.count, 'The list has no such element');
    this.#count([value]);
    this.#chargeShift(0, 1);
    this.#grow([value]);
    if (this.#quicklist !== undefined) this.#quicklist.set(index, value);
    else this.#replace(splice(this.#block, index, 1, [value]));
    this.#shrink();
  }

  /** Before the element that has this index now, or at the end. */
  insert(index: number, value: Uint8Array): void {
    this.#count([value]);
    this.#chargeShift(Math.min(index, this.count - index), 1);
    this.#grow([value]);
    if (this.#quicklist !== undefined) return this.#quicklist.insert(index, value);
    this.#replace(splice(this.#block, index, 0, [value]));
  }

  /** Takes out up to `limit` elements that are equal to this one. Returns how many. */
  removeEqual(value: Uint8Array, limit: number, isBackwards: boolean): number {
    const { count } = this;
    const { budget } = this.data.owner;
    const price = new SearchPrice(budget);
    let passed = this.#quicklist?.removeEqual(value, limit, isBackwards, price);
    if (passed === undefined) {
      const changed = withoutEqual(this.#block, packElement(value), limit, isBackwards);
      passed = changed === undefined ? count : passedCount(this.#block, changed, isBackwards);
      if (changed !== undefined) this.#replace(changed);
    }
    this.#shrink();
    price.pay();
    const removed = count - this.count;
    if (removed < limit) budget.visit(count);
    else budget.spend(budget.prices.passedListElement * passed);
    this.#chargeShift(removed < limit ? count : passed - removed, removed);
    return removed;
  }

  /**
   * Each change in the middle gives other positions, and so new rows, to a part of its block. The
   * size of the list limits that for a command alone.
   */
  #chargeShift(shiftedMax: number, changeCount: number): void {
    const { budget } = this.data.owner;
    if (changeCount > 0) budget.spend(budget.prices.listBlock);
    if (budget.left.changeWeight === 0 || this.count === 0) return;
    const shiftedBytes = Math.floor(shiftedMax * (rowBytes + this.#byteLength() / this.count));
    const byteLength = Math.min(shiftedBytes, (changeCount * listpackBytesMax) / 2);
    budget.write(budget.prices.shiftedListByte * byteLength);
  }

  /** These are about to be added. */
  #count(values: readonly Uint8Array[]): void {
    const { budget } = this.data.owner;
    this.hasNewElements = true;
    budget.visit(values.length);
    for (const { length } of values) {
      budget.write(length);
      budget.handle(length);
    }
  }

  // --------------------------------------------------------------------------- as every collection

  walk(from: number, onElement: (element: Element) => boolean): void {
    walkElements(this.#quicklist?.reader.blocks(from) ?? [this.#block], from, onElement);
  }

  measure(): Size {
    const byteLength = this.#byteLength();
    return { count: this.count, byteLength, mayBePacked: byteLength <= listpackBytesMax };
  }

  load({ number, name }: Element): void {
    const { data } = this;
    const { start, end, position, count } = this.#block;
    const next = { position: count === 0 ? number : position, count: count + 1 };
    const byteLength = elementByteLength(name);
    // In a short list positions follow each other.
    const fits = data.staysPacked || end - start + byteLength <= listpackBytesMax;
    const isShort = number === endOf(next) - 1 && fits;
    if (this.#quicklist !== undefined || !isShort) {
      this.#makeLong().load(number, name);
    } else if (this.#isOwn && end + byteLength <= data.bytes.length) {
      writeElement(data.bytes, end, name);
      this.#set(data.bytes, start, end + byteLength, next);
    } else {
      // Reserves the same amount of free space for elements that will follow.
      this.#keep([data.bytes.subarray(start, end), packElement(name)], next, end - start);
    }
  }

  loadCold(range: ColdRange): void {
    this.#makeLong().loadCold(range);
  }

  rangeInMemory(from: number): readonly [from: number, last: number] {
    return this.#quicklist?.reader.rangeInMemory(from) ?? [from, Infinity];
  }

  excerpts(beginningCount: number, place: number): readonly [Excerpt, Excerpt] | undefined {
    const list = this.#quicklist;
    if (list === undefined || list.byteLength <= excerptBytes) return undefined;
    if (!this.data.owner.budget.features.coldLists) return undefined;
    const count = Math.ceil((list.length * excerptBytes) / list.byteLength);
    const first = count * Math.floor(place * Math.ceil(list.length / count));
    return [new Excerpt(list, 0, beginningCount), new Excerpt(list, first, count)];
  }

  measureFrom(from: number): Pick<Size, 'count' | 'byteLength'> {
    return this.#quicklist?.reader.measureFrom(from) ?? this.measure();
  }

  patch(removed: readonly NumberRange[], elements: readonly Element[]): void {
    this.#makeLong().patch(removed, elements);
  }

  // ---------------------------------------------------------------------------- rows

  put(position: number, element: Uint8Array): void {
    this.data.put(makeElement(position, element));
  }

  remove(from: number, to: number): void {
    if (to - from >= rangeMin) return this.data.removeRange(from, to);
    for (let position = from; position < to; position++) this.data.remove(position);
  }

  // ---------------------------------------------------------------------------- short

  #replace(changed: ChangedBlock): void {
    const before = this.#block;
    const { pieces, count } = changed;
    const isLeadingKept = keepsLeading(changed);
    const position = isLeadingKept ? before.position : endOf(before) - count;
    this.#keep(pieces, { position, count });
    tellRows(this, before, this.#block, changed);
  }

  #keep(pieces: readonly Uint8Array[], positions: Positions, spareBytes = 0): void {
    const byteLength = pieces.reduce((sum, piece) => sum + piece.length, 0);
    const start = numberBytes + headBytes;
    const bytes = Buffer.allocUnsafe(start + byteLength + spareBytes);
    let end = start;
    for (const piece of pieces) {
      putBytes(bytes, end, piece);
      end += piece.length;
    }
    this.#isOwn = true;
    this.#set(bytes, start, end, positions);
  }

  #set(bytes: Buffer, start: number, end: number, { position, count }: Positions): void {
    const { data } = this;
    this.#block = { bytes, start, end, position, count };
    data.bytes = bytes;
    data.start = start - headBytes;
    data.end = end;
    bytes.writeDoubleLE(position, data.start);
    bytes.writeUInt32LE(count, data.start + positionBytes);
  }

  // ---------------------------------------------------------------------------- short and long

  /** Redis reckons with the length that values have as text, before it takes them. */
  #grow(values: readonly Uint8Array[]): void {
    let byteLength = listpackFrameBytes + this.#byteLength();
    for (const value of values) byteLength += value.length;
    if (byteLength <= listpackBytesMax) return;
    this.data.form = quicklistForm;
    this.#makeLong();
  }

  /** Once long, it stays so in memory. */
  #makeLong(): Quicklist {
    if (this.#quicklist !== undefined) return this.#quicklist;
    const { data } = this;
    const { owner, typeCode, number: collection } = data;
    const quicklist = new Quicklist({ owner, typeCode, collection });
    quicklist.rows = this;
    quicklist.take(this.#block);
    this.#block = emptyBlock;
    this.#quicklist = quicklist;
    data.large = quicklist;
    return quicklist;
  }

  /** Chooses the encoding by what the list has, as Redis does with a list that it reads. */
  chooseForm(): void {
    const isSmall = listpackFrameBytes + this.#byteLength() <= listpackBytesMax;
    this.data.form = isSmall ? listpackForm : quicklistForm;
  }

  #shrink(): void {
    if (listpackFrameBytes + this.#byteLength() <= listpackBytesMax / 2)
      this.data.form = listpackForm;
  }
}

const noBytes = Buffer.alloc(0);
const emptyBlock: ElementBlock = { bytes: noBytes, start: 0, end: 0, position: 0, count: 0 };
