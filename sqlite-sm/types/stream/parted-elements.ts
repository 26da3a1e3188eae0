// Elements in parts: each is found by its name, and those of a part are in the order of their
// names.
//
// The number of the part is the detail of an element, by which `IndexedElements` ranks them. The
// elements of all parts from one number on are also in a list by their names alone.
//
// Those of the first part come at its end only. When there are many, they are in pages
// (`StreamElements`).
//
// Every search, visit and removal is charged here, so the commands on streams need not. The charge
// comes first in each public method, because it must not depend on whether there is an index.

import { Buffer } from 'node:buffer';
import { putBytes } from '../../base/bytes.js';
import type { ColdRange, Element, NumberRange } from '../../base/element.js';
import { streamLookupPrices } from '../../base/prices/types.js';
import { featuresAt } from '../../base/versions.js';
import { type CollectionData, rangeMin } from '../../keyspace/containers/collection-data.js';
import type { Size } from '../../keyspace/containers/collection-type.js';
import { NamedElements } from '../../keyspace/containers/named-elements.js';
import { packedCountMax } from '../../keyspace/containers/packed-elements.js';
import { chargeBlocks, chargeTrim, countAccess } from './disk-price.js';
import * as packed from './packed-parts.js';
import { type PartedElement, packedOthersMax } from './packed-parts.js';
import { isId, type OnCopied, StreamElements } from './stream-elements.js';
import type { StreamPages } from './stream-pages.js';
import { ReusedBuffer } from './stream-texts.js';

/** The part for what a stream knows of itself: see `stream.ts`. */
export const headPart = 1;

const noName = Buffer.alloc(0);
const reused = new ReusedBuffer();
/** Fewer elements are deleted one by one. */
const togetherMin = 16;
/** With more bytes of entries, a stream is not made anew when most of its elements go. */
const rebuiltBytesMax = 16 * 1024 * 1024;

export class PartedElements {
  readonly #data: CollectionData;
  readonly #elements: NamedElements;
  readonly #listedFrom: number;
  readonly #isCharged: boolean;
  /** The count at the first charge, if so many elements may be packed; otherwise 0. */
  #smallCount: number | undefined;
  /** Of packed elements: at least as many as there are besides the first part. */
  #otherCount: number | undefined;

  constructor(data: CollectionData, listedFrom: number) {
    this.#data = data;
    this.#listedFrom = listedFrom;
    this.#elements = new NamedElements(
      data,
      { hasValues: true, listedFrom },
      StreamElements.create,
    );
    this.#isCharged = featuresAt(data.owner.applyVersion()).streamLookupPrices;
  }

  get count(): number {
    return this.#elements.count;
  }

  measure(): Size {
    return this.#indexed?.measure() ?? this.#elements.measure();
  }

  /** As in `Collection`. */
  measureFrom(from: number): Pick<Size, 'count' | 'byteLength'> {
    return this.#indexed?.measureFrom(from) ?? this.measure();
  }

  /** The first part, unless it is packed. Its use is not charged. */
  get pages(): StreamPages | undefined {
    return this.#indexed?.entries;
  }

  has(name: Uint8Array): boolean {
    this.#charge(isId(name) ? streamLookupPrices.entry : streamLookupPrices.lookup, name.length);
    if (isId(name)) this.#chargeDiskAt(name);
    return this.#elements.find(name);
  }

  /** The value: a view until the next change. */
  get(name: Uint8Array): Buffer | undefined {
    return this.has(name) ? this.#elements.value : undefined;
  }

  /** The part of the element that `get` has found just now. */
  get foundPart(): number {
    return this.#elements.detail as number;
  }

  /** Names are unique in all parts. An element of this name may come from another one. */
  put(part: number, name: Uint8Array, value: Uint8Array): void {
    // `NamedElements` charges the change itself.
    this.#charge(0, name.length);
    const isNew = !this.#elements.find(name);
    this.#elements.put(name, value, part);
    if (isNew) this.#onAdded(part);
  }

  /** Returns whether it existed. */
  delete(name: Uint8Array): boolean {
    if (!this.has(name)) return false;
    if (this.#isCharged) this.#data.owner.budget.removeNames(name.length);
    this.#elements.remove();
    return true;
  }

  /** Deletes elements of the first part. Returns the names of those that existed. */
  deleteFromFirst(names: readonly string[]): readonly string[] {
    this.#chargeEach(names.length);
    const sorted = names.toSorted();
    for (const name of sorted) this.#chargeDiskAt(reused.ofText(name));
    const indexed = this.#indexed;
    if (indexed === undefined || names.length < togetherMin) {
      return names.filter((name) => this.#remove(Buffer.from(name, 'latin1')));
    }
    const deleted: string[] = [];
    indexed.entries.removeNamed(sorted, (name, number) => {
      this.#data.remove(number);
      deleted.push(name);
    });
    return deleted;
  }

  /** As `delete`, for many short names outside the first part. Returns how many existed. */
  deleteAll(names: Iterable<Uint8Array>, nameCount: number): number {
    this.#chargeEach(nameCount);
    return this.#elements.removeNamed(names, nameCount);
  }

  /** How many elements come before this name of a part, or before the whole part. */
  rankOf(part: number, name: Uint8Array = noName): number {
    this.#chargeRank(0, name.length);
    if (part === 0) this.#chargeDiskAt(name);
    return this.#indexed?.rankOf(part, name) ?? packed.rankOf(this.#elements, part, name);
  }

  /** The ranks of a part's elements whose names begin with `prefix`, which ends in ASCII. */
  ranksOf(part: number, prefix: Buffer): [first: number, end: number] {
    const end = reused.take(prefix.length);
    putBytes(end, 0, prefix);
    end[end.length - 1]! += 1;
    return [this.rankOf(part, prefix), this.rankOf(part, end)];
  }

  /** Copies of the elements from one rank up to another, which is excluded. */
  slice(first: number, end: number): readonly PartedElement[] {
    const elements: PartedElement[] = [];
    let byteLength = 0;
    this.visit(first, end, (element) => {
      elements.push(copyOf(element));
      byteLength += element.name.length;
    });
    this.#charge(streamLookupPrices.copy * elements.length, byteLength);
    return elements;
  }

  /** As `slice`, with views until the next change. */
  visit(first: number, end: number, onElement: (element: PartedElement) => void): void {
    if (first >= end) return;
    this.#chargeVisit(end - first);
    const indexed = this.#indexed;
    if (indexed !== undefined) indexed.walkRanks(first, upTo(end - first, onElement));
    else packed.sliceRanks(this.#elements, first, end).forEach(onElement);
  }

  /** The names of elements of the first part. */
  namesOfFirstPart(first: number, end: number): string[] {
    this.#chargeRank();
    // The first id is always in memory.
    if (end > 1) this.#chargeDisk(first, end);
    const names = this.#indexed?.entryIds(first, end);
    return names ?? packed.sliceRanks(this.#elements, first, end).map(({ name }) => String(name));
  }

  /** Copies of elements of the first part: their names, and where their values are. */
  copyFirstPart(first: number, end: number, onCopied: OnCopied): void {
    this.#chargeRank(streamLookupPrices.lookup * Math.max(0, end - first));
    this.#chargeDisk(first, end);
    const indexed = this.#indexed;
    if (indexed !== undefined) return indexed.copyEntries(first, end, onCopied);
    for (const { name, value } of packed.sliceRanks(this.#elements, first, end)) {
      const bytes = Buffer.from(value!);
      onCopied(String(name), bytes, 0, bytes.length);
    }
  }

  /** As `rankOf`, in the list. */
  listRankOf(name: Uint8Array): number {
    this.#chargeRank(0, name.length);
    const rank = this.#indexed?.listedBefore(name);
    return rank ?? packed.listRankOf(this.#elements, this.#listedFrom, name);
  }

  /** As `visit`, in the list. */
  visitList(first: number, end: number, onElement: (element: PartedElement) => void): void {
    if (first >= end) return;
    this.#chargeVisit(end - first);
    const indexed = this.#indexed;
    if (indexed !== undefined) indexed.walkList(first, upTo(end - first, onElement));
    else packed.sliceList(this.#elements, this.#listedFrom, first, end).forEach(onElement);
  }

  /** Removes the elements from one rank up to another, which is excluded. */
  removeRanks(first: number, end: number): void {
    const { budget } = this.#data.owner;
    if (this.#isCharged && budget.left.changeWeight !== 0) {
      let byteLength = 0;
      this.visit(first, end, ({ name }) => (byteLength += name.length));
      budget.removeNames(byteLength);
    }
    if (this.#indexed !== undefined)
      this.#elements.removeRanks(
        first,
        end,
        this.pages!.byteLength <= rebuiltBytesMax && this.pages!.coldBytes === 0,
      );
    else this.#removePacked(packed.sliceRanks(this.#elements, first, end));
  }

  /** As `removeRanks`, in the list, whose names are short. */
  removeListed(first: number, end: number): void {
    this.#chargeUndoable(streamLookupPrices.visit * (end - first));
    if (this.#indexed !== undefined) this.#elements.removeListed(first, end);
    else this.#removePacked(packed.sliceList(this.#elements, this.#listedFrom, first, end));
  }

  /** Removes the first `count` elements of the first part. */
  trim(count: number): void {
    this.#chargeRank();
    this.#chargeUndoable(
      streamLookupPrices.trim * count +
        streamLookupPrices.lookup * Math.min(count, this.#smallCount ?? 0),
    );
    const { budget } = this.#data.owner;
    if (countAccess(budget, 1) && this.pages !== undefined) chargeTrim(budget, this.pages, count);
    const indexed = this.#indexed;
    if (indexed === undefined) {
      return this.#removePacked(packed.sliceRanks(this.#elements, 0, count));
    }
    indexed.trim(count, (from, to) => this.#reportRemoved(from, to));
  }

  walk(from: number, onElement: (element: Element) => boolean): void {
    this.#elements.walk(from, onElement);
  }

  load(element: Element): void {
    this.#elements.load(element);
    this.#onAdded(element.detail!);
  }

  loadCold(range: ColdRange): void {
    this.#useIndex().entries.loadCold(range);
  }

  /** As in `Collection`. */
  patch(removed: readonly NumberRange[], elements: readonly Element[]): void {
    const indexed = this.#useIndex();
    for (const [from, to] of removed) {
      indexed.removeNumbers(from, to);
      this.#reportRemoved(from, to);
    }
    for (const element of elements) {
      indexed.find(element.name);
      indexed.put(element);
      this.#data.put(element);
    }
  }

  /** For a command that searches by rank. Later versions charge each search instead. */
  chargeReleasedSearch(): void {
    if (!this.#isCharged) this.#data.owner.budget.spend(streamLookupPrices.releasedSearch);
  }

  // ---------------------------------------------------------------------------- inside

  /** Many elements. */
  get #indexed(): StreamElements | undefined {
    return this.#elements.indexed as StreamElements | undefined;
  }

  #useIndex(): StreamElements {
    if (this.#indexed === undefined) this.#elements.buildIndex();
    return this.#indexed!;
  }

  #reportRemoved(from: number, to: number): void {
    const data = this.#data;
    if (to - from >= rangeMin) data.removeRange(from, to);
    else for (let number = from; number < to; number++) data.remove(number);
  }

  #onAdded(part: number): void {
    if (part === 0 || this.#data.staysPacked || this.#indexed !== undefined) return;
    const elements = this.#elements;
    this.#otherCount =
      this.#otherCount === undefined
        ? elements.count - packed.rankOf(elements, 1, noName)
        : this.#otherCount + 1;
    if (this.#otherCount > packedOthersMax) elements.buildIndex();
  }

  #remove(name: Uint8Array): boolean {
    if (!this.#elements.find(name)) return false;
    this.#elements.remove();
    return true;
  }

  #removePacked(views: readonly PartedElement[]): void {
    for (const name of views.map((view) => Buffer.from(view.name))) this.#remove(name);
  }

  /** One search, with so many bytes of names. */
  #charge(steps: number, nameBytes = 0): void {
    const { budget } = this.#data.owner;
    if (!this.#isCharged) return budget.noteWork(steps + nameBytes);
    budget.spend(steps + streamLookupPrices.pass * this.#countIfSmall());
    budget.findName(nameBytes);
  }

  #chargeRank(steps = 0, nameBytes = 0): void {
    const passed = this.#isCharged ? this.#countIfSmall() : 0;
    this.#charge(
      streamLookupPrices.rank +
        steps +
        (streamLookupPrices.rankPass - streamLookupPrices.pass) * passed,
      nameBytes,
    );
  }

  /** For the entries from one rank up to another, which is excluded. */
  #chargeDisk(first: number, end: number): void {
    const { owner, number } = this.#data;
    const pages = countAccess(owner.budget, end - first) ? this.pages : undefined;
    if (pages !== undefined) chargeBlocks(owner.budget, number, pages, [first, end]);
  }

  /** For the entry at which a search ends. */
  #chargeDiskAt(id: Uint8Array): void {
    const { owner, number } = this.#data;
    const pages = countAccess(owner.budget, 1) ? this.pages : undefined;
    if (pages === undefined) return;
    const rank = pages.rankOf(id);
    chargeBlocks(owner.budget, number, pages, [rank, rank + 1]);
  }

  /** So many searches for short names. */
  #chargeEach(count: number): void {
    if (this.#isCharged)
      this.#charge(
        count * (streamLookupPrices.lookup + streamLookupPrices.pass * this.#countIfSmall()),
      );
  }

  #chargeVisit(count: number): void {
    const sorted = this.#isCharged ? Math.min(packedOthersMax, this.#countIfSmall()) : 0;
    this.#chargeRank(streamLookupPrices.visit * count + streamLookupPrices.sort * sorted);
  }

  /** A command alone may remove whatever there is. A script that is undone can do it again. */
  #chargeUndoable(steps: number): void {
    const { budget } = this.#data.owner;
    if (this.#isCharged) budget.spend(budget.left.changeWeight * steps);
  }

  #countIfSmall(): number {
    if (this.#smallCount === undefined) {
      const { count } = this;
      this.#smallCount = count <= packedCountMax ? count : 0;
    }
    return this.#smallCount;
  }
}

/** A callback for a walk, which ends after so many elements. */
function upTo(count: number, onElement: (element: Element) => void): (element: Element) => boolean {
  let left = count;
  return (element) => {
    onElement(element);
    return --left > 0;
  };
}

function copyOf({ name, value, detail }: PartedElement): PartedElement {
  return { name: Buffer.from(name), value: value && Buffer.from(value), detail };
}
