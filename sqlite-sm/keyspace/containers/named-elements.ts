// Elements that are found by their names, in the order in which they came: the fields of a hash,
// the members of a set.
//
// Look for an element with `search`, then `put` or `remove` it. This class stores the change and
// reports it for live.db. Few elements are packed, many have an index, and very many may be partly
// cold. No result and no price depends on that.

import type { Buffer } from 'node:buffer';
import { type Element, makeElement, type OnStored } from '../../base/element.js';
import { featuresAt } from '../../base/versions.js';
import type { Large } from '../../memory/large-values.js';
import { type CollectionData, rangeMin } from './collection-data.js';
import type { Size } from './collection-type.js';
import { IndexedElements } from './indexed-elements.js';
import {
  PackedElements,
  type PackedLayout,
  packedBytesMax,
  packedCountMax,
} from './packed-elements.js';
import { PagedElements } from './paged/paged-elements.js';

/** When one of so many elements stays, those that stay are made anew. */
const stayingShare = 16;
/** Unless they have more than so many bytes for each one that is removed. */
const stayingBytesMax = 64;
/** Packed elements get an index when more than this is left by a removal. */
const removedFromBytesMax = 64 * 1024;
/** A collection with more elements has an index on every replica. */
export const smallCountMax = 1024;

type ManyElements = IndexedElements | PagedElements;
type MakeIndex = (data: CollectionData, layout: PackedLayout) => IndexedElements;

const makeUsualIndex: MakeIndex = ({ owner }, layout) =>
  new IndexedElements(owner.hash, owner.undo, layout);

export class NamedElements {
  readonly #data: CollectionData;
  readonly #layout: PackedLayout;
  #held: PackedElements | ManyElements | undefined;
  #released: { readonly count: number; readonly reload: () => Large } | undefined;
  readonly #makeIndex: MakeIndex;
  #hasChanged = false;
  /** The command of the last search. A run of equal commands uses one object for all. */
  #searchingCommand = -1;

  constructor(data: CollectionData, layout: PackedLayout, makeIndex = makeUsualIndex) {
    this.#makeIndex = makeIndex;
    this.#data = data;
    this.#layout = layout;
    const large = data.large as ManyElements | undefined;
    this.#held = large ?? new PackedElements(data, layout);
  }

  get count(): number {
    return (this.#held ?? this.#released!).count;
  }

  get #elements(): PackedElements | ManyElements {
    return this.#held ?? (this.#released!.reload() as ManyElements);
  }

  /** @internal For a reader: drops the index, which `reload` provides for each further use. */
  release(reload: () => Large): void {
    this.#released = { count: this.count, reload };
    this.#held = undefined;
    this.#data.large = undefined;
  }

  /** @internal Undefined if the elements are packed. */
  get many(): ManyElements | undefined {
    const elements = this.#elements;
    return elements instanceof PackedElements ? undefined : elements;
  }

  /** Many elements, which have an index and are all in memory. */
  get indexed(): IndexedElements | undefined {
    return this.#elements instanceof IndexedElements ? this.#elements : undefined;
  }

  /** As `find`, for commands: it charges the budget. */
  search(name: Uint8Array): boolean {
    this.#chargeSearch();
    return this.#elements.find(name);
  }

  /** Free of charge, for searches that depend on whether there is an index. */
  find(name: Uint8Array): boolean {
    return this.#elements.find(name);
  }

  /** The value of the element that was found: a view until the next change. */
  get value(): Buffer {
    return this.#elements.value;
  }

  /** The number of the element that was found. */
  get number(): number {
    return this.#elements.number;
  }

  /** The detail of the element that was found. */
  get detail(): number | undefined {
    return this.#elements.detail;
  }

  /**
   * Replaces the element that was found just now or, when none was, adds one at the end, with a
   * number above `lastNumber` too.
   */
  put(name: Uint8Array, value?: Uint8Array, detail?: number, lastNumber = 0): void {
    const { budget } = this.#data.owner;
    budget.visit(1);
    this.#chargeChange(detail !== undefined);
    budget.write(name.length + (value?.length ?? 0));
    budget.handle(name.length + (value?.length ?? 0));
    const elements = this.#elements;
    const number = elements.isAtElement
      ? elements.number
      : Math.max(elements.number, lastNumber) + 1;
    const element = makeElement(number, name, value, detail);
    this.#put(element);
    this.#data.put(element);
  }

  /** Removes the element that was found just now. */
  remove(): void {
    // Small collections are emptied in other ways, depending on how they lie in memory.
    if ((this.many?.count ?? 0) > smallCountMax) this.#chargeChange(this.detail !== undefined);
    this.#data.remove(this.#elements.number);
    this.#elements.remove();
    // Each further removal would copy all that is packed.
    const { start, end, large } = this.#data;
    if (large === undefined && end - start > removedFromBytesMax) this.buildIndex();
  }

  /** The element with this rank, from 0; views until the next change. */
  at(rank: number): Element {
    this.#chargeSearch();
    return this.#elements.at(rank);
  }

  /** The lowest detail; undefined when no element has one. */
  get firstDetail(): number | undefined {
    return this.#elements.firstDetail;
  }

  /** The highest detail; undefined when an element has none, or there are no elements. */
  get lastDetail(): number | undefined {
    return this.#elements.lastDetail;
  }

  /**
   * How many have a detail for which this is true. It has to be true of all details up to one of
   * them, which it is asked about.
   */
  countBefore(isBefore: (detail: number) => boolean): number {
    return this.#elements.countBefore(isBefore);
  }

  /** Copies of the first names of those that `countBefore` counts: by detail, then by name. */
  namesBefore(isBefore: (detail: number) => boolean, limit: number): Buffer[] {
    return this.#elements.namesBefore(isBefore, limit);
  }

  /** As in `Collection`. */
  walk(from: number, onElement: (element: Element) => boolean): void {
    this.#elements.walk(from, onElement);
  }

  /** All elements, in their order. */
  visit(onStored: OnStored): void {
    this.#elements.visit(onStored);
  }

  /** As in `Collection`. */
  measure(): Size {
    let [count, byteLength, longest] = [0, 0, 0];
    const add = (length: number): void => {
      count++;
      byteLength += length;
      if (length > longest) longest = length;
    };
    const elements = this.#elements;
    if (elements instanceof PagedElements) elements.visitLengths(add);
    else elements.visit((_, start, __, end) => add(end - start));
    const mayBePacked = count <= packedCountMax && byteLength - longest <= packedBytesMax;
    return { count, byteLength, mayBePacked };
  }

  /** As in `Collection`. */
  load(element: Element): void {
    const { many } = this;
    const { undo, elements } = this.#data.owner;
    const isFinal = many instanceof PagedElements ? elements.nextWriteBack === 0 : undo.isAside;
    if (many !== undefined && isFinal) return many.load(element);
    this.#elements.seekEnd(element.name);
    this.#put(element);
  }

  /**
   * Removes the elements from one rank up to another, which is excluded. There must be an index.
   */
  removeRanks(first: number, end: number, mayRebuild = true): void {
    const indexed = this.#elements as ManyElements;
    if (first >= end) return;
    const areFewLeft = stayingShare * (this.count - (end - first)) < this.count;
    if (mayRebuild && areFewLeft && indexed instanceof IndexedElements) {
      const kept: Element[] = [];
      indexed.walkRanks(0, (element) => kept.length < first && kept.push(element) > 0);
      indexed.walkRanks(end, (element) => kept.push(element) > 0);
      let byteLength = 0;
      for (const { name, value } of kept) byteLength += name.length + (value?.length ?? 0);
      if (byteLength <= stayingBytesMax * (end - first)) return this.keepOnly(kept);
    }
    indexed.removeRanks(first, end, (numbers) => this.#tellRemoved(numbers));
  }

  /** As `removeRanks`, in the list of those that the layout wants there. */
  removeListed(first: number, end: number): void {
    const indexed = this.#elements as IndexedElements;
    indexed.removeListed(first, end, (numbers) => this.#tellRemoved(numbers));
  }

  /** Removes the elements of so many names, and returns how many there were. */
  removeNamed(names: Iterable<Uint8Array>, nameCount: number): number {
    const elements = this.#elements;
    if (elements instanceof IndexedElements) {
      return elements.removeNamed(names, nameCount, (numbers) => this.#tellRemoved(numbers));
    }
    let count = 0;
    for (const name of names) {
      if (!this.find(name)) continue;
      this.remove();
      count++;
    }
    return count;
  }

  /** No other element is between them. */
  #tellRemoved(numbers: readonly number[]): void {
    const data = this.#data;
    if (numbers.length < rangeMin) for (const number of numbers) data.remove(number);
    else data.removeRange(numbers[0] as number, (numbers.at(-1) as number) + 1);
  }

  /**
   * Removes all elements but some, in any order: quicker than one by one when few of many stay.
   * There must be an index.
   */
  keepOnly(kept: readonly Element[]): void {
    const data = this.#data;
    const indexed = this.#makeIndex(this.#data, this.#layout);
    data.removeRange(Number.NEGATIVE_INFINITY, Number.POSITIVE_INFINITY);
    for (const element of kept.toSorted((a, b) => a.number - b.number)) {
      indexed.load(element);
      data.put(element);
    }
    this.#held = indexed;
    data.large = indexed;
  }

  /** So often, all elements are passed if they are packed. */
  chargePasses(passCount: number): void {
    const { budget } = this.#data.owner;
    const { count } = this;
    if (count <= packedCountMax) budget.spend(budget.prices.packedSearch * passCount * count);
  }

  /** A search passes all packed elements. The price of a command covers its first one. */
  #chargeSearch(): void {
    const { undo } = this.#data.owner;
    if (this.#searchingCommand === undo.commandNumber) this.chargePasses(1);
    this.#searchingCommand = undo.commandNumber;
  }

  /** The price of a command covers its first change. A detail is in a second index. */
  #chargeChange(hasDetail: boolean): void {
    if (this.#hasChanged) this.#data.owner.budget.change(hasDetail ? 2 : 1);
    this.#hasChanged = true;
  }

  #put(element: Element): void {
    if (this.#elements instanceof PackedElements && this.#elements.isFull) {
      this.buildIndex();
      this.#elements.find(element.name);
    }
    this.#elements.put(element);
  }

  /** For packed elements. It stays until a restart, even when the elements become few again. */
  buildIndex(): void {
    const indexed = this.#makeIndex(this.#data, this.#layout);
    this.#elements.walk(Number.NEGATIVE_INFINITY, (element) => {
      indexed.load(element);
      return true;
    });
    this.#held = indexed;
    this.#data.large = indexed;
  }
}

/** For a search by a name that may come from another collection, as in SINTER. */
export function chargeName({ owner }: CollectionData, { length }: Uint8Array): void {
  if (featuresAt(owner.applyVersion()).chargedNameLookups) owner.budget.findName(length);
}

/** For commands: walks through the elements, and charges for those that it visits. */
export function walkCounted(
  elements: NamedElements,
  { owner }: CollectionData,
  from: number,
  onElement: (element: Element) => boolean,
): void {
  let visited = 0;
  elements.walk(from, (element) => {
    visited++;
    owner.budget.handle(element.name.length + (element.value?.length ?? 0));
    return onElement(element);
  });
  owner.budget.visit(visited);
}
