// The elements of a large collection. An index finds them by name, and they are walked in the order
// in which they came.
//
//   name ─▶ NameTable ─▶ element (element-store.ts)
//                           ├─ order, by number
//                           ├─ ranks, by detail and name, of those that have a detail
//                           └─ list, by name alone, of those that the layout wants there
//
// The old block of a changed element is kept until the command is done.
//
// Undoing a change costs as much as making it. So when a command has changed a good part of the
// collection, a copy-on-write checkpoint takes the place of further undo steps.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import type { Element, OnStored } from '../../base/element.js';
import { fitsOneLoad, type Large } from '../../memory/large-values.js';
import type { NameHash } from '../../memory/name-hash.js';
import { NameTable } from '../../memory/name-table.js';
import { Prefetch } from '../../memory/prefetch.js';
import {
  type KeyBlock,
  type PrefixBlock,
  SortedEntries,
  type Summarize,
} from '../../memory/sorted-entries.js';
import type { Undo } from '../../memory/undo.js';
import { Addition, RangeRemoval, Removal, Replacement } from './element-steps.js';
import { detailBytes, ElementStore } from './element-store.js';
import type { PackedLayout } from './packed-elements.js';

/** An element and its detail. */
const rankBytes = 4 + detailBytes;
/** Elements that `visitRanks` reads together. */
const fetchedTogether = 64;
/** Looking at so many elements takes less time than finding one element in the order of all. */
const seenWhileOneIsFound = 32;
const checkpointChangesMin = 1024;
/** Writes after a checkpoint may copy all memory. Each change so far justifies so many bytes. */
const checkpointBytesPerChange = 256;

/** Gets the numbers of removed elements that had no other element between them. */
export type OnRemoved = (numbers: readonly number[]) => void;

/** `nameOf` makes a view, and is called where details alone do not decide. */
export type IsBefore = (detail: number, nameOf: () => Buffer) => boolean;

export class IndexedElements implements Large {
  readonly #hash: NameHash;
  readonly #undo: Undo;
  readonly #layout: PackedLayout;
  #store!: ElementStore;
  #table!: NameTable;
  #order!: SortedEntries;
  /** Made for the first element with a detail. */
  #ranks: SortedEntries | undefined;
  /** Made for the first element that belongs there: see `PackedLayout.listedFrom`. */
  #list: SortedEntries | undefined;
  /** The element that `find` found last, -1 when there was none, and the hash of the name. */
  #found = -1;
  #soughtHash = 0;
  #prefetch: Prefetch | undefined;
  /** Changes by the running command, and whether a checkpoint undoes the further ones. */
  #changeCount = 0;
  #countedCommand = -1;
  #hasCheckpoint = false;

  /** With the elements of another collection, or empty. */
  constructor(hash: NameHash, undo: Undo, layout: PackedLayout, source?: IndexedElements) {
    this.#hash = hash;
    this.#undo = undo;
    this.#layout = layout;
    if (source !== undefined) {
      this.#shareMemoryOf(source);
      return;
    }
    this.#store = new ElementStore(layout.hasValues);
    this.#table = new NameTable(this.#store.slabs, 1);
    this.#order = new SortedEntries((a, b) => this.#store.numberOf(a) - this.#store.numberOf(b));
  }

  #shareMemoryOf(source: IndexedElements): void {
    this.#store = new ElementStore(this.#layout.hasValues, source.#store);
    this.#table = source.#table.copy(this.#store.slabs);
    this.#order = source.#order.copy((a, b) => this.#store.numberOf(a) - this.#store.numberOf(b));
    this.#ranks = source.#ranks?.copy(this.#byName(), (element) => this.#store.detailOf(element));
    this.#list = source.#list?.copy(this.#byName());
  }

  /**
   * As cheap for a million elements as for a thousand, because both share the memory until one of
   * them changes it.
   */
  copy(): IndexedElements {
    return new IndexedElements(this.#hash, this.#undo, this.#layout, this);
  }

  /** @internal Another one for the same kind of elements. */
  makeEmpty(): IndexedElements {
    return new IndexedElements(this.#hash, this.#undo, this.#layout);
  }

  /** As in `Slabs`. */
  copyRevocably(keepsCopies: (slabBytes: number) => boolean): this {
    return this.#store.slabs.copyRevocably(() => this.copy() as this, keepsCopies);
  }

  get count(): number {
    return this.#order.length;
  }

  /** Memory that it takes. */
  get usedBytes(): number {
    const ranked = this.#ranks?.length ?? 0;
    return this.#store.usedBytes + detailBytes * ranked;
  }

  /** @internal What the ranks take beyond `usedBytes`, because their arrays are partly empty. */
  get spareRankBytes(): number {
    const ranks = this.#ranks;
    return ranks === undefined ? 0 : rankBytes * ranks.capacity - detailBytes * ranks.length;
  }

  /** @internal */
  get leavableBytes(): number {
    const { usedBytes } = this;
    return fitsOneLoad(usedBytes, this.count) ? usedBytes : 0;
  }

  /** @internal */
  get pageableBytes(): number {
    return this.#layout.isPageable ? this.usedBytes - this.leavableBytes : 0;
  }

  // --------------------------------------------------------------------- as NamedElements has them

  find(name: Uint8Array): boolean {
    const prefetch = this.#prefetch;
    this.#soughtHash = prefetch?.has(name) ? prefetch.hash : this.#hash(name);
    this.#found = this.#table.find(0, this.#soughtHash, this.#store, name);
    return this.#found >= 0;
  }

  /** As `Prefetch.load`. A call without names must follow before the next other command. */
  prefetch(names: readonly Uint8Array[]): void {
    if (names.length === 0) this.#prefetch = undefined;
    else
      this.#prefetch ??= new Prefetch({
        table: this.#table,
        entries: this.#store,
        slabs: this.#store.slabs,
        hash: this.#hash,
        slotOf: () => 0,
      });
    this.#prefetch?.load(names);
  }

  /** Moves behind the last element, to add one whose name does not exist yet. */
  seekEnd(name: Uint8Array): void {
    this.#soughtHash = this.#hash(name);
    this.#found = -1;
  }

  /** The number of the element that was found, or the highest number when none was. */
  get number(): number {
    return this.#found >= 0 ? this.#store.numberOf(this.#found) : this.lastNumber;
  }

  /** 0 when there are none. */
  get lastNumber(): number {
    const { last } = this.#order;
    return last === undefined ? 0 : this.#store.numberOf(last);
  }

  get isAtElement(): boolean {
    return this.#found >= 0;
  }

  get value(): Buffer {
    return this.#store.valueOf(this.#found);
  }

  get detail(): number | undefined {
    return this.#store.hasDetail(this.#found) ? this.#store.detailOf(this.#found) : undefined;
  }

  /** In the place of the element that was found; or, when none was, a new one of this name. */
  put(element: Element): void {
    this.#beginChanges(1);
    if (this.#found >= 0) return this.#replace(this.#found, element);
    this.#add(element);
    if (!this.#hasCheckpoint) this.#undo.push(new Addition(this, this.#found));
  }

  /** Adds an element while this object is being made: nothing can undo it. */
  load(element: Element): void {
    this.seekEnd(element.name);
    this.#add(element);
  }

  /** The element that was found. */
  remove(): void {
    this.#beginChanges(1);
    const element = this.#found;
    this.#unlink(element, this.#soughtHash);
    this.#undo.push(new Removal(this, element));
    this.#found = -1;
  }

  /**
   * @internal Removes the element with the lowest number, between two commands. Returns the lowest
   * number that is left, or infinity.
   */
  dropFirst(): number {
    const { first } = this.#order;
    assert(first !== undefined, 'There is an element to drop');
    this.#unlink(first, this.#hashOf(first));
    this.forget(first);
    const next = this.#order.first;
    return next === undefined ? Infinity : this.#store.numberOf(next);
  }

  /** Removes the elements from one rank up to another, which is excluded. */
  removeRanks(first: number, end: number, onRemoved: OnRemoved): void {
    this.#removeFrom(this.#ranks, first, end, onRemoved);
  }

  /** As `removeRanks`, in the list. */
  removeListed(first: number, end: number, onRemoved: OnRemoved): void {
    this.#removeFrom(this.#list, first, end, onRemoved);
  }

  #removeFrom(
    order: SortedEntries | undefined,
    first: number,
    end: number,
    onRemoved: OnRemoved,
  ): void {
    if (first >= end) return;
    const removed = new Uint32Array(end - first);
    let length = 0;
    order?.walkFrom(first, (element) => {
      removed[length++] = element;
      return length < removed.length;
    });
    assert(length === removed.length, 'There are not that many ranks');
    this.#removeMany(removed, onRemoved);
  }

  /** Removes the elements of so many names, and returns how many there were. */
  removeNamed(names: Iterable<Uint8Array>, nameCount: number, onRemoved: OnRemoved): number {
    const found = new Uint32Array(nameCount);
    let length = 0;
    for (const name of names) {
      const element = this.#table.find(0, this.#hash(name), this.#store, name);
      if (element >= 0) found[length++] = element;
    }
    // A name may come twice. In this order, they are also near each other in memory.
    const sorted = found.subarray(0, length).sort();
    const removed = sorted.filter((element, at) => element !== sorted[at - 1]);
    if (removed.length > 0) this.#removeMany(removed, onRemoved);
    return removed.length;
  }

  #removeMany(removed: Uint32Array, onRemoved: OnRemoved): void {
    this.#beginChanges(removed.length);
    if (removed.length * seenWhileOneIsFound < this.count) {
      for (const element of removed) {
        onRemoved([this.#store.numberOf(element)]);
        this.#unlink(element, this.#hashOf(element));
      }
    } else {
      this.#unlinkMany(removed, onRemoved);
    }
    this.#undo.push(new RangeRemoval(this, removed));
    this.#found = -1;
  }

  walk(from: number, onElement: (element: Element) => boolean): void {
    this.#order.walk(
      (element) => this.#store.numberOf(element) < from,
      (element) => onElement(this.#store.elementAt(element)),
    );
  }

  /** Visits only the numbers, from `from` on. */
  walkNumbers(from: number, onNumber: (number: number) => boolean): void {
    this.#order.walk(
      (element) => this.#store.numberOf(element) < from,
      (element) => onNumber(this.#store.numberOf(element)),
    );
  }

  /**
   * As `walk`. An element keeps its place until it is removed, also in a copy. Places are dense,
   * and differ between replicas.
   */
  walkPlaces(from: number, onElement: (element: Element, place: number) => boolean): void {
    this.#order.walk(
      (element) => this.#store.numberOf(element) < from,
      (element) => onElement(this.#store.elementAt(element), element),
    );
  }

  /** Between two commands: whether the element with this number is still in this place. */
  isIn(place: number, number: number): boolean {
    return place < this.#store.end && this.#store.numberOf(place) === number;
  }

  /** Has the processor load the elements in these places, all at once. It overwrites the list. */
  prefetchPlaces(places: Uint32Array): void {
    const store = this.#store;
    let count = 0;
    for (const place of places) {
      if (place < store.end && store.numberOf(place) > 0) places[count++] = place + 1;
    }
    store.slabs.prefetch(places, store.toBlocks(places, count));
  }

  elementIn(place: number): Element {
    return this.#store.elementAt(place);
  }

  visit(onStored: OnStored): void {
    this.#order.walkFrom(0, (element) => this.#store.show(element, onStored));
  }

  /** The element with this rank, from 0, in the order. */
  at(rank: number): Element {
    return this.#store.elementAt(this.#order.at(rank));
  }

  /** @internal */
  numberAt(rank: number): number {
    return this.#store.numberOf(this.#order.at(rank));
  }

  /** @internal */
  countBelow(number: number): number {
    return this.#order.countBefore((element) => this.#store.numberOf(element) < number);
  }

  // ---------------------------------------------------------------------------- ranks

  /** @internal How many elements have a detail. */
  get rankedCount(): number {
    return this.#ranks?.length ?? 0;
  }

  /** @internal The rank of the element that was found. */
  get foundRank(): number {
    assert(this.#ranks !== undefined && this.#found >= 0, 'An element with a detail was found');
    return this.#ranks.rankOf(this.#found);
  }

  /** @internal A view, valid until the next change. */
  elementAtRank(rank: number): Element {
    return this.#store.elementAt(this.#ranks!.at(rank));
  }

  get firstDetail(): number | undefined {
    const first = this.#ranks?.first;
    return first === undefined ? undefined : this.#store.detailOf(first);
  }

  get lastDetail(): number | undefined {
    const last = this.#ranks?.last;
    if (last === undefined || this.#ranks?.length !== this.count) return undefined;
    return this.#store.detailOf(last);
  }

  /** Whether at least one element, or at least two, have this detail. */
  hasDetail(detail: number, count: 1 | 2): boolean {
    return this.#ranks?.hasKey(detail, count) === true;
  }

  /** How many elements come before a bound in the order of details and names. */
  countBefore(isBefore: IsBefore): number {
    if (this.#ranks === undefined) return 0;
    return this.#ranks.countBeforeKey((detail, element) =>
      isBefore(detail, () => this.#store.elementAt(element).name as Buffer),
    );
  }

  /** A view, valid until the next change. */
  nameAtRank(rank: number): Buffer {
    return this.elementAtRank(rank).name as Buffer;
  }

  /** @internal Shows one element where it lies in memory. */
  visitRank(rank: number, onStored: OnStored): void {
    this.#store.show(this.#ranks!.at(rank), onStored);
  }

  /** @internal For the first bytes of names, as in `SortedEntries`. */
  prefixBlock(rank: number): PrefixBlock {
    return this.#ranks!.prefixBlock(rank);
  }

  /** @internal The details of a range of ranks, as in `SortedEntries.keyBlocks`. */
  detailBlocks(first: number, end: number, summarize: Summarize): KeyBlock[] {
    return this.#ranks!.keyBlocks(first, end, summarize);
  }

  namesBefore(isBefore: (detail: number) => boolean, limit: number): Buffer[] {
    const names: Buffer[] = [];
    this.walkRanks(0, ({ name, detail }) => {
      if (names.length === limit || !isBefore(detail as number)) return false;
      names.push(Buffer.from(name));
      return true;
    });
    return names;
  }

  /**
   * Visits the elements in the order of their ranks, from one rank on, until the callback returns
   * false. The elements are views, valid until the next change.
   */
  walkRanks(from: number, onElement: (element: Element) => boolean): void {
    this.#ranks?.walkFrom(from, (element) => onElement(this.#store.elementAt(element)));
  }

  /** How many elements of the list come before a name. */
  listedBefore(name: Uint8Array): number {
    if (this.#list === undefined) return 0;
    return this.#list.countBefore((element) => this.#store.isNameBelow(element, name));
  }

  /** How many elements come before this detail and name. */
  rankedBefore(detail: number, name: Uint8Array): number {
    if (this.#ranks === undefined) return 0;
    return this.#ranks.countBeforeKey((other, element) =>
      other === detail ? this.#store.isNameBelow(element, name) : other < detail,
    );
  }

  /** As `walkRanks`, in the order of the list. */
  walkList(from: number, onElement: (element: Element) => boolean): void {
    this.#list?.walkFrom(from, (element) => onElement(this.#store.elementAt(element)));
  }

  /** So many of them, from a rank on, or backwards from there. */
  visitRanks(from: number, count: number, isBackwards: boolean, onStored: OnStored): void {
    if (count <= 0) return;
    const batch = new Uint32Array(Math.min(count, fetchedTogether));
    let length = 0;
    let left = count;
    const onElement = (element: number): boolean => {
      batch[length++] = element;
      left--;
      if (length === batch.length || left === 0) {
        // V8 leaves out reads whose result is not used, so the result is checked.
        assert(this.#store.fetch(batch, length) > 0, 'Ranked elements have details');
        for (let at = 0; at < length; at++) this.#store.show(batch[at] as number, onStored);
        length = 0;
      }
      return left > 0;
    };
    if (isBackwards) this.#ranks?.walkBackFrom(from, onElement);
    else this.#ranks?.walkFrom(from, onElement);
  }

  // ---------------------------------------------------------------------------- for the undo

  /** Gives the element another block. The old block stays as it is. */
  replaceBlock(element: number, block: number): void {
    const before = this.#store.rankedDetail(this.#store.blockOf(element));
    const after = this.#store.rankedDetail(block);
    // Its name is the same. So it keeps its place in the list, and with the same detail its rank.
    if (before !== after) {
      const staysInList = this.#isListedWith(before) && this.#isListedWith(after);
      this.#unrank(element, staysInList);
      this.#store.setBlock(element, block);
      this.#rank(element, staysInList);
    } else this.#store.setBlock(element, block);
  }

  undoReplacement(element: number, before: number): void {
    if (this.#hasCheckpoint) return;
    const block = this.#store.blockOf(element);
    this.replaceBlock(element, before);
    this.freeBlock(block);
  }

  undoAddition(element: number): void {
    this.#unlink(element, this.#hashOf(element));
    this.forget(element);
  }

  undoRemoval(element: number): void {
    if (this.#hasCheckpoint) return;
    this.#table.add(0, this.#hashOf(element), element);
    this.#order.add(element);
    this.#rank(element);
  }

  forget(element: number): void {
    this.#store.free(element);
  }

  freeBlock(block: number): void {
    this.#store.freeBlock(block);
  }

  // ---------------------------------------------------------------------------- inside

  #beginChanges(count: number): void {
    const { commandNumber } = this.#undo;
    if (commandNumber !== this.#countedCommand) this.#changeCount = 0;
    this.#countedCommand = commandNumber;
    this.#changeCount += count;
    if (this.#changeCount < checkpointChangesMin || this.#hasCheckpoint) return;
    if (this.#changeCount * checkpointBytesPerChange < this.usedBytes) return;
    const checkpoint = new IndexedElements(this.#hash, this.#undo, this.#layout, this);
    this.#hasCheckpoint = true;
    const settle = (): void => {
      this.#hasCheckpoint = false;
    };
    const undo = (): void => {
      this.#shareMemoryOf(checkpoint);
      settle();
    };
    this.#undo.push({ undo, settle });
  }

  #hashOf(element: number): number {
    return this.#hash(this.#store.elementAt(element).name);
  }

  #add(added: Element): void {
    const element = this.#store.add(added);
    this.#table.add(0, this.#soughtHash, element);
    this.#order.add(element);
    this.#rank(element);
    this.#found = element;
  }

  #replace(element: number, next: Element): void {
    const before = this.#store.blockOf(element);
    this.replaceBlock(element, this.#store.makeBlock(next));
    this.#undo.push(new Replacement(this, element, before));
  }

  #unlink(element: number, hash: number): void {
    this.#table.remove(0, hash, element);
    this.#order.remove(element);
    this.#unrank(element);
  }

  #unlinkMany(elements: Uint32Array, onRemoved: OnRemoved): void {
    const marks = new Uint8Array(this.#store.end);
    for (const element of elements) marks[element] = 1;
    this.#table.removeMarked(0, marks);
    let left = elements.length;
    let numbers: number[] = [];
    this.#order.walkFrom(0, (element) => {
      if (marks[element] !== 0) {
        numbers.push(this.#store.numberOf(element));
        left--;
      } else if (numbers.length > 0) {
        onRemoved(numbers);
        numbers = [];
      }
      return left > 0;
    });
    if (numbers.length > 0) onRemoved(numbers);
    this.#order.removeMarked(marks, elements.length);
    this.#ranks?.removeMarked(marks, elements.length);
    this.#list?.removeMarked(marks, elements.length);
  }

  #byName(): (a: number, b: number) => number {
    return (a, b) => this.#store.compareNames(a, b);
  }

  #rank(element: number, staysInList = false): void {
    if (!this.#store.hasDetail(element)) return;
    this.#ranks ??= new SortedEntries(
      this.#byName(),
      (element) => this.#store.detailOf(element),
      !this.#layout.isRankedByName,
    );
    this.#ranks.add(element);
    if (staysInList || !this.#isListed(element)) return;
    this.#list ??= new SortedEntries(this.#byName());
    this.#list.add(element);
  }

  #unrank(element: number, staysInList = false): void {
    if (this.#ranks === undefined || !this.#store.hasDetail(element)) return;
    this.#ranks.remove(element);
    if (!staysInList && this.#isListed(element)) this.#list?.remove(element);
  }

  /** The element must have a detail. */
  #isListed(element: number): boolean {
    return (
      this.#layout.listedFrom !== undefined && this.#isListedWith(this.#store.detailOf(element))
    );
  }

  #isListedWith(detail: number | undefined): boolean {
    const { listedFrom } = this.#layout;
    return listedFrom !== undefined && detail !== undefined && detail >= listedFrom;
  }
}
