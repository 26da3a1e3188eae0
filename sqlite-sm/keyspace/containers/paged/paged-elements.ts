// A large hash, set or sorted set whose elements leave memory one by one
// (docs/decisions/memory.md#cold-members). Each element is in exactly one of four parts:
//
//   young ── all at once ──▶ old ── in slices, once saved ──▶ cold (cold-elements.ts)
//     ▲                       │                          └──▶ kept, if its tie group is full
//     └── a change ───────────┴── a change or a fetch ◀── cold
//
// The old part only loses elements. So live.db has all of them after one write-back, no element
// needs a mark, and all its memory is returned when it is empty. A command that reads moves
// nothing, because it may be in the middle of a walk.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { viewOf } from '../../../../resp/internal.js';
import type { ColdData } from '../../../base/cold-data.js';
import { checksumOfElement } from '../../../base/cold-range.js';
import type { Element, OnStored } from '../../../base/element.js';
import type { Eviction, Large } from '../../../memory/large-values.js';
import type { CollectionOwner } from '../collection-data.js';
import { IndexedElements, type IsBefore, type OnRemoved } from '../indexed-elements.js';
import { RowSource } from '../row-source.js';
import { ColdElements, ofRanked } from './cold-elements.js';
import { blockNumbers, blockOf, ElementPages } from './element-pages.js';
import { PagedRanks, type Tie } from './paged-ranks.js';
import { TieGroups } from './tie-groups.js';

/** About two milliseconds of eviction. */
const slice = { count: 512, bytes: 512 * 1024 };
/** How much more a cold element would take in memory, besides its name and value. */
const hotOverheadBytes = 28;
/** The checksum of a block takes about as long as evicting so many elements. */
const checksumCost = 8;
/** Copying more would make clients wait. A sample then shares all memory of the collection. */
export const copiedBytesMax = 16 * 1024 * 1024;
const sampledNames = 64;
const noSummary = Buffer.alloc(0);

interface OldPart {
  readonly elements: IndexedElements;
  /** The write-back that takes its last change; undefined once that is known to be committed. */
  writeBack: number | undefined;
}

type Numbered = IndexedElements | ColdElements;

export class PagedElements implements Large {
  readonly leavesInParts = true;
  readonly isPaged = true;
  readonly pages: ElementPages;
  readonly #owner: CollectionOwner;
  readonly #cold: ColdElements;
  #young: IndexedElements;
  #old: OldPart | undefined;
  #kept: IndexedElements;
  /** The part in memory that has found the last name, or the cold element with it. */
  #found: IndexedElements | Element | undefined;

  /** It takes over the elements, which nobody else may use afterwards. */
  static of(young: IndexedElements, owner: CollectionOwner, typeCode: number, collection: number) {
    const sample = Array.from(
      { length: young.count === 0 ? 0 : sampledNames },
      (_, at) => young.at(Math.floor((at * (young.count - 1)) / (sampledNames - 1))).name,
    );
    const droppedBits = 32 - (owner.cold.keys?.fingerprintBits ?? 32);
    const cold = new ColdElements(
      (name) => owner.hash(name) >>> droppedBits,
      new TieGroups(sample),
    );
    const source = new RowSource({ owner, typeCode, collection });
    return new PagedElements(owner, source, cold, young, young.makeEmpty());
  }

  private constructor(
    owner: CollectionOwner,
    source: RowSource,
    cold: ColdElements,
    young: IndexedElements,
    kept: IndexedElements,
  ) {
    this.#owner = owner;
    this.#cold = cold;
    this.#young = young;
    this.#kept = kept;
    this.pages = new ElementPages(cold, source, (element) => {
      cold.remove(element);
      this.#young.load(element);
    });
  }

  copy(): PagedElements {
    return this.copyAs(undefined);
  }

  copyAs(collection: number | undefined): PagedElements {
    const source = this.pages.rowSource.copy(collection);
    const [young, kept] = [this.#young.copy(), this.#kept.copy()];
    const copy = new PagedElements(this.#owner, source, this.#cold.copy(), young, kept);
    const writeBack = this.#owner.elements.nextWriteBack;
    copy.#old = this.#old && { elements: this.#old.elements.copy(), writeBack };
    return copy;
  }

  /**
   * As `copy`, for a walk through the numbers from one up to another. After a whole copy, every
   * change would duplicate a megabyte of memory, until all of it is there twice.
   */
  copyBetween(from: number, to: number): PagedElements {
    const young = this.#young.makeEmpty();
    for (const part of this.#hot) {
      part.walk(from, (element) => {
        if (element.number < to) young.load(element);
        return element.number < to && young.usedBytes <= copiedBytesMax;
      });
      if (young.usedBytes > copiedBytesMax) return this.copy();
    }
    const source = this.pages.rowSource.copy(undefined);
    const cold = this.#cold.copyBetween(from, to);
    return new PagedElements(this.#owner, source, cold, young, young.makeEmpty());
  }

  get #hot(): IndexedElements[] {
    const [young, old, kept] = [this.#young, this.#old, this.#kept];
    return old === undefined ? [young, kept] : [young, old.elements, kept];
  }

  get ranks(): PagedRanks {
    return new PagedRanks(this.#hot, this.#cold, this.pages);
  }

  // ---------------------------------------------------------------------------- sizes

  get count(): number {
    const oldCount = this.#old?.elements.count ?? 0;
    return this.#young.count + oldCount + this.#kept.count + this.#cold.count;
  }

  get coldCount(): number {
    return this.#cold.count;
  }

  get usedBytes(): number {
    return this.pageableBytes + this.leavableBytes + this.#kept.usedBytes + this.#cold.usedBytes;
  }

  get leavableBytes(): number {
    return this.pages.usedBytes;
  }

  get pageableBytes(): number {
    const bytesOf = (part?: IndexedElements) => (part ? part.usedBytes + part.spareRankBytes : 0);
    return bytesOf(this.#young) + bytesOf(this.#old?.elements);
  }

  get coldBytes(): number {
    return this.#cold.byteLength + hotOverheadBytes * this.#cold.count;
  }

  /** Calls back with the size of each element's name and value. It reads nothing. */
  visitLengths(onLength: (byteLength: number) => void): void {
    for (const part of this.#hot) part.visit((_, start, __, end) => onLength(end - start));
    this.#cold.walk(-Infinity, ({ byteLength }) => {
      onLength(byteLength);
      return true;
    });
  }

  // --------------------------------------------------------------------- as NamedElements has them

  /** May throw `ColdMiss`. */
  find(name: Uint8Array): boolean {
    this.#found = this.#hot.find((part) => part.count > 0 && part.find(name));
    if (this.#found !== undefined) return true;
    const numbers = this.#cold.matches(name);
    for (const number of numbers) {
      const element = this.pages.read(number, () => numbers);
      if (Buffer.compare(element.name, name) !== 0) continue;
      this.#found = element;
      return true;
    }
    return false;
  }

  /** What `find` would read for these names. */
  coldDataOf(names: readonly Uint8Array[]): Iterable<ColdData> {
    return this.pages.scattered([...new Set(names.flatMap((name) => this.#cold.matches(name)))]);
  }

  seekEnd(): void {
    this.#found = undefined;
  }

  get isAtElement(): boolean {
    return this.#found !== undefined;
  }

  get number(): number {
    return this.#found?.number ?? this.lastNumber;
  }

  get lastNumber(): number {
    return Math.max(this.#cold.lastNumber, ...this.#hot.map(({ lastNumber }) => lastNumber));
  }

  get value(): Buffer {
    return this.#found?.value as Buffer;
  }

  get detail(): number | undefined {
    return this.#found?.detail;
  }

  put(element: Element): void {
    const young = this.#young;
    if (this.#found !== young) {
      if (this.#found !== undefined) this.remove();
      young.seekEnd(element.name);
    }
    young.put(element);
    this.#found = young;
  }

  remove(): void {
    const found = this.#found;
    assert(found !== undefined, 'An element was found');
    if (found instanceof IndexedElements) found.remove();
    else this.#owner.undo.pushUndo(this.#cold.remove(found));
    this.#found = undefined;
  }

  /** At a start, for an element behind all others. Memory has been full, so it stays cold. */
  load(element: Element): void {
    const { lastNumber } = this;
    if (blockOf(element.number) > blockOf(lastNumber)) this.#storeChecksum(blockOf(lastNumber));
    if (!this.#cold.add(element)) this.#kept.load(element);
  }

  // ---------------------------------------------------------------------------- by number

  /** As in `Collection`, up to the number `to`. May throw `ColdMiss` between two elements. */
  walk(from: number, onElement: (element: Element) => boolean, to = Infinity): void {
    // The further a walk has come, the more is fetched for it.
    let coldCount = 0;
    this.#walk(from, to, onElement, () => ++coldCount);
  }

  visit(onStored: OnStored): void {
    const onElement = (element: Element): boolean => show(element, onStored);
    this.#walk(-Infinity, Infinity, onElement, () => Infinity);
  }

  #walk(from: number, to: number, onElement: (each: Element) => boolean, ahead: () => number) {
    const parts: Numbered[] = [...this.#hot, this.#cold];
    const nextNumbers = parts.map((part) => numberFrom(part, from));
    for (let goesOn = true; goesOn;) {
      const first = Math.min(...nextNumbers);
      if (first >= to) return;
      const at = nextNumbers.indexOf(first);
      nextNumbers[at] = Infinity;
      const end = Math.min(to, ...nextNumbers);
      const isInTurn = ({ number }: { number: number }): boolean => {
        if (number >= end) nextNumbers[at] = number;
        return number < end;
      };
      const pass = (element: Element): boolean => {
        goesOn = onElement(element);
        return goesOn;
      };
      const part = parts[at];
      if (part instanceof IndexedElements) part.walk(first, (each) => isInTurn(each) && pass(each));
      else {
        const read = this.pages.readInOrder.bind(this.pages);
        this.#cold.walk(first, (each) => isInTurn(each) && pass(read(each, ahead())));
      }
    }
  }

  countBelow(number: number): number {
    const parts: Numbered[] = [...this.#hot, this.#cold];
    return parts.reduce((sum, part) => sum + part.countBelow(number), 0);
  }

  /** Of the element with this rank, from 0, in the order of numbers. It reads nothing. */
  numberAt(rank: number): number {
    const parts: Numbered[] = [...this.#hot, this.#cold];
    const first = Math.min(...parts.map((part) => numberFrom(part, -Infinity)));
    // Only the numbers that no element has can make it higher than this.
    let low = first + rank;
    for (let high = this.lastNumber - (this.count - 1 - rank); low < high;) {
      const middle = Math.floor((low + high) / 2);
      if (this.countBelow(middle + 1) <= rank) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** May throw `ColdMiss`. */
  at(rank: number): Element {
    const number = this.numberAt(rank);
    if (this.#cold.find(number) !== undefined) return this.pages.read(number, () => []);
    const part = this.#hot.find((each) => numberFrom(each, number) === number);
    assert(part !== undefined, 'A part has the element');
    return part.at(part.countBelow(number));
  }

  /** As in `Collection`. */
  rangeInMemory(from: number): readonly [from: number, last: number] {
    const hot = this.#hot;
    const first = Math.min(...hot.map((part) => numberFrom(part, from)));
    const end = numberFrom(this.#cold, first);
    if (end === Infinity) return [Math.max(from, Math.min(first, this.#cold.lastNumber + 1)), end];
    const lastOf = (part: IndexedElements): number => {
      const count = part.countBelow(end);
      return count === 0 ? first : part.at(count - 1).number;
    };
    return [first, Math.max(...hot.map(lastOf))];
  }

  // ---------------------------------------------------------------------------- by rank

  get firstDetail(): number | undefined {
    return this.ranks.firstDetail;
  }

  get lastDetail(): number | undefined {
    const { ranks } = this;
    return ranks.count === this.count ? ranks.lastDetail : undefined;
  }

  hasDetail(detail: number, count: 1 | 2): boolean {
    return this.ranks.hasDetail(detail, count);
  }

  countBefore(isBefore: IsBefore, tie?: Tie): number {
    return this.ranks.countBefore(isBefore, tie);
  }

  nameAtRank(rank: number): Buffer {
    let found: Uint8Array | undefined;
    this.ranks.walk(rank, rank + 1, false, ({ name }) => {
      found = name;
      return false;
    });
    return found as Buffer;
  }

  namesBefore(isBefore: (detail: number) => boolean, limit: number): Buffer[] {
    const names: Buffer[] = [];
    const end = Math.min(limit, this.countBefore(isBefore));
    this.ranks.walk(0, end, false, ({ name }) => names.push(Buffer.from(name)) > 0);
    return names;
  }

  walkRanks(from: number, onElement: (element: Element) => boolean, end = Infinity): void {
    const { ranks } = this;
    ranks.walk(from, Math.min(end, ranks.count), false, onElement);
  }

  visitRanks(from: number, count: number, isBackwards: boolean, onStored: OnStored): void {
    const { ranks } = this;
    const first = isBackwards ? Math.max(0, from - count + 1) : from;
    const end = Math.min(ranks.count, isBackwards ? from + 1 : from + count);
    ranks.walk(first, end, isBackwards, (element) => show(element, onStored));
  }

  /** It reads only the tie groups in which the range begins and ends. */
  removeRanks(first: number, end: number, onRemoved: OnRemoved): void {
    const { hot, coldRows } = this.ranks.between(first, end);
    const numbers = new Float64Array(end - first);
    let count = 0;
    for (const range of hot) {
      range.part.removeRanks(range.first, range.end, (removed) => {
        numbers.set(removed, count);
        count += removed.length;
      });
    }
    for (let at = ofRanked.number; at < coldRows.length; at += ofRanked.end) {
      numbers[count++] = coldRows[at]!;
    }
    assert(count === numbers.length, 'There are not that many ranks');
    const { undo, budget } = this.#owner;
    if (coldRows.length > 0) undo.pushUndo(this.#cold.removeRanked(coldRows, budget));
    this.#found = undefined;
    numbers.sort();
    for (let from = 0, to = 1; from < count; to++) {
      if (numbers[to] === numbers[to - 1]! + 1) continue;
      onRemoved([...numbers.subarray(from, to)]);
      from = to;
    }
  }

  // ---------------------------------------------------------------------------- leaving memory

  evict({ evictsNames, isSaved, savedWriteBack }: Eviction): boolean {
    const hasDroppedPages = this.pages.dropUnpinned();
    if (!evictsNames) return hasDroppedPages;
    const old = this.#old;
    if (old === undefined) {
      const elements = this.#young;
      if (elements.usedBytes === 0) return hasDroppedPages;
      this.#old = { elements, writeBack: this.#owner.elements.nextWriteBack };
      this.#young = elements.makeEmpty();
      this.#found = undefined;
      return true;
    }
    if (old.writeBack !== undefined) {
      // Without a change of the key, that write-back may never come.
      if (old.writeBack > savedWriteBack && !isSaved) return hasDroppedPages;
      old.writeBack = undefined;
      this.pages.beginEpoch();
    }
    if (!this.pages.endEarlierEpoch()) return hasDroppedPages;
    this.#evictSlice(old.elements);
    return true;
  }

  #evictSlice(old: IndexedElements): void {
    this.#found = undefined;
    for (let [count, bytes] = [0, 0]; count < slice.count && bytes < slice.bytes; count++) {
      if (old.count === 0) break;
      const element = old.at(0);
      if (!this.#cold.add(element)) this.#kept.load(element);
      bytes += element.name.length + (element.value?.length ?? 0);
      const block = blockOf(element.number);
      if (blockOf(old.dropFirst()) === block) continue;
      // A start has not loaded all of the last block yet.
      const isStart = this.#owner.elements.nextWriteBack === 0;
      if (!isStart || blockOf(this.lastNumber) > block) this.#storeChecksum(block);
      count += checksumCost;
    }
    if (old.count === 0) this.#old = undefined;
  }

  /**
   * The checksums in memory end with the process. With this one in live.db, a snapshot and a start
   * notice damage too, and so a replica is not repaired from a copy of the damaged row.
   */
  #storeChecksum(block: number): void {
    const { elements, budget } = this.#owner;
    if (!budget.features.coldMembers) return;
    const [from, to] = [block * blockNumbers, (block + 1) * blockNumbers];
    let checksum = 0;
    this.#cold.walk(from, (element) => {
      if (element.number < to) checksum = (checksum + element.checksum) >>> 0;
      return element.number < to;
    });
    for (const part of this.#hot) {
      part.walk(from, (element) => {
        if (element.number < to) checksum = (checksum + checksumOfElement(element)) >>> 0;
        return element.number < to;
      });
    }
    const { typeCode, collection } = this.pages.rowSource.home;
    elements.summarize(typeCode, collection, { from, to, checksum, summary: noSummary });
    // Otherwise the next command that fails would take the row back.
    elements.settle();
  }
}

/** The first number of the part from this one on; infinite when there is none. */
function numberFrom(part: Numbered, from: number): number {
  let found = Infinity;
  part.walkNumbers(from, (number) => {
    found = number;
    return false;
  });
  return found;
}

/** In memory and in a page alike, the value lies directly behind the name. */
function show({ name, value, detail }: Element, onStored: OnStored): true {
  const byteLength = name.length + (value?.length ?? 0);
  const bytes = value?.length
    ? viewOf(value.buffer, value.byteOffset - name.length, byteLength)
    : name;
  onStored(bytes, 0, name.length, byteLength, detail);
  return true;
}
