// The elements of a large stream: its entries are in pages, and all others have an index.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { type Element, makeElement, type OnStored } from '../../base/element.js';
import type { CollectionData } from '../../keyspace/containers/collection-data.js';
import type { Size } from '../../keyspace/containers/collection-type.js';
import { IndexedElements, type OnRemoved } from '../../keyspace/containers/indexed-elements.js';
import {
  type PackedLayout,
  packedBytesMax,
  packedCountMax,
} from '../../keyspace/containers/packed-elements.js';
import { SegmentCache } from '../../keyspace/containers/segment-cache.js';
import type { Eviction } from '../../memory/large-values.js';
import type { NameHash } from '../../memory/name-hash.js';
import type { Undo } from '../../memory/undo.js';
import type { PageCursor } from './page-cursor.js';
import type { StreamId } from './stream-ids.js';
import { StreamPages } from './stream-pages.js';
import type { Segment } from './stream-segment.js';
import { entriesPart } from './stream-segment.js';

/** Ids begin with a letter from here on, and other names with capital ones. */
const firstIdLetter = 0x61;

export type OnCopied = (id: StreamId, bytes: Buffer, start: number, end: number) => void;

type Making = readonly [hash: NameHash, undo: Undo, layout: PackedLayout];

export class StreamElements extends IndexedElements {
  readonly #making: Making;
  readonly entries: StreamPages;
  /** Whether the last search was for an entry, and where it was found. */
  #isEntry = false;
  #entry: PageCursor | undefined;

  static create({ owner, typeCode, number }: CollectionData, layout: PackedLayout): StreamElements {
    const cache = new SegmentCache<Segment>({ owner, typeCode, collection: number });
    return new StreamElements([owner.hash, owner.undo, layout], new StreamPages(cache));
  }

  /** `source` has the other elements. */
  private constructor(making: Making, entries: StreamPages, source?: StreamElements) {
    super(...making, source);
    this.#making = making;
    this.entries = entries;
  }

  /** The ranks are as in `StreamPages.copy`. */
  override copy(first?: number, end?: number): StreamElements {
    return new StreamElements(this.#making, this.entries.copy(undefined, first, end), this);
  }

  copyAs(collection: number): StreamElements {
    return new StreamElements(this.#making, this.entries.copy(collection), this);
  }

  override get count(): number {
    return this.entries.length + super.count;
  }

  override get usedBytes(): number {
    return this.entries.usedBytes + super.usedBytes;
  }

  get leavesInParts(): boolean {
    return true;
  }

  override get leavableBytes(): number {
    return this.entries.leavableBytes;
  }

  get coldBytes(): number {
    return this.entries.coldBytes;
  }

  evict(eviction: Eviction): boolean {
    this.#entry = undefined;
    return this.entries.evict(eviction, (from) => this.#nextOther(from));
  }

  #nextOther(from: number): number {
    let next = Infinity;
    this.walkNumbers(from, (number) => {
      next = number;
      return false;
    });
    return next;
  }

  /** Without reading entries. Undefined for a small stream, where the longest element matters. */
  measure(): Size | undefined {
    const { count } = this;
    let { byteLength, entryBytesMax: longest } = this.entries;
    super.visit((_, start, __, end) => {
      byteLength += end - start;
      longest = Math.max(longest, end - start);
    });
    const isSmall = count <= packedCountMax && byteLength - longest <= packedBytesMax;
    return isSmall ? undefined : { count, byteLength, mayBePacked: false };
  }

  /** As in `Collection`. */
  measureFrom(from: number): Pick<Size, 'count' | 'byteLength'> {
    const size = this.entries.measureFrom(from);
    super.walk(from, ({ name, value }) => {
      size.count++;
      size.byteLength += name.length + value!.length;
      return true;
    });
    return size;
  }

  // --------------------------------------------------------------------- as NamedElements has them

  override find(name: Uint8Array): boolean {
    this.#isEntry = isId(name);
    if (!this.#isEntry) return super.find(name);
    this.#entry = this.entries.find(name);
    return this.#entry !== undefined;
  }

  override seekEnd(name: Uint8Array): void {
    this.#isEntry = isId(name);
    this.#entry = undefined;
    if (!this.#isEntry) super.seekEnd(name);
  }

  override get isAtElement(): boolean {
    return this.#isEntry ? this.#entry !== undefined : super.isAtElement;
  }

  override get number(): number {
    if (this.isAtElement) return this.#isEntry ? (this.#entry as PageCursor).number : super.number;
    return this.lastNumber;
  }

  override get lastNumber(): number {
    return Math.max(this.entries.lastNumber, super.lastNumber);
  }

  override get value(): Buffer {
    return this.#isEntry ? (this.#entry as PageCursor).value : super.value;
  }

  override get detail(): number | undefined {
    return this.#isEntry ? entriesPart : super.detail;
  }

  override put(element: Element): void {
    if (!this.#isEntry) return super.put(element);
    assert(this.#entry === undefined, 'An entry never changes');
    this.entries.add(element.number, element.name, element.value as Uint8Array);
  }

  override load(element: Element): void {
    this.seekEnd(element.name);
    if (this.#isEntry) this.put(element);
    else super.load(element);
  }

  override remove(): void {
    if (!this.#isEntry) return super.remove();
    this.entries.remove(this.#entry as PageCursor);
    this.#entry = undefined;
  }

  override walk(from: number, onElement: (element: Element) => boolean): void {
    const entry = this.entries.fromNumber(from);
    const onEntriesBefore = (number: number): boolean => {
      for (; entry.isAtEntry && entry.number < number; entry.next()) {
        if (!onElement(elementOf(entry))) return false;
      }
      return true;
    };
    let isGoingOn = true;
    super.walk(from, (element) => {
      isGoingOn = onEntriesBefore(element.number) && onElement(element);
      return isGoingOn;
    });
    if (isGoingOn) onEntriesBefore(Number.POSITIVE_INFINITY);
  }

  /** The entries first. */
  override visit(onStored: OnStored): void {
    for (const entry = this.entries.atRank(0); entry.isAtEntry; entry.next()) {
      onStored(entry.bytes, entry.nameStart, entry.valueStart, entry.end, entriesPart);
    }
    super.visit(onStored);
  }

  // ---------------------------------------------------------------------------- ranks

  /** How many elements come before this name of a part. */
  rankOf(part: number, name: Uint8Array): number {
    if (part === entriesPart) return this.entries.rankOf(name);
    return this.entries.length + this.rankedBefore(part, name);
  }

  /** Of the entries from one rank up to another, which is excluded. */
  entryIds(first: number, end: number): StreamId[] {
    const { firstId } = this.entries;
    if (first === 0 && end === 1 && firstId !== undefined) return [firstId];
    const ids: StreamId[] = [];
    this.entries.visitPages(first, end, (page, from, to) => {
      for (let index = from; index < to; index++) ids.push(page.idOf(index));
    });
    return ids;
  }

  override walkRanks(from: number, onElement: (element: Element) => boolean): void {
    const { length } = this.entries;
    for (const entry = this.entries.atRank(from); entry.isAtEntry; entry.next()) {
      if (!onElement(elementOf(entry))) return;
    }
    super.walkRanks(Math.max(0, from - length), onElement);
  }

  /** Entries from one rank up to another, which is excluded. The bytes never change. */
  copyEntries(first: number, end: number, onEntry: OnCopied): void {
    this.entries.visitPages(first, end, (page, from, to, isSealed) => {
      const start = page.offsetOf(from);
      const records = page.bytes.subarray(start, page.endAt(page.offsetOf(to - 1)));
      // A long reply would otherwise have its cold entries in memory twice.
      const isView = isSealed && 2 * records.length > page.bytes.length;
      const bytes = isView ? records : Buffer.from(records);
      for (let index = from; index < to; index++) {
        const offset = page.offsetOf(index);
        onEntry(
          page.idOf(index),
          bytes,
          page.valueStartAt(offset) - start,
          page.endAt(offset) - start,
        );
      }
    });
  }

  /** Only for the other elements, not for entries. */
  override removeRanks(first: number, end: number, onRemoved: OnRemoved): void {
    const { length } = this.entries;
    assert(first >= length, 'Entries are removed by `trim`');
    super.removeRanks(first - length, end - length, this.#splitAtEntries(onRemoved));
  }

  override removeListed(first: number, end: number, onRemoved: OnRemoved): void {
    super.removeListed(first, end, this.#splitAtEntries(onRemoved));
  }

  override removeNamed(
    names: Iterable<Uint8Array>,
    nameCount: number,
    onRemoved: OnRemoved,
  ): number {
    return super.removeNamed(names, nameCount, this.#splitAtEntries(onRemoved));
  }

  /** Between the numbers of the others there may be those of entries. */
  #splitAtEntries(onRemoved: OnRemoved): OnRemoved {
    return (numbers) => {
      let from = 0;
      for (let at = 1; at < numbers.length; at++) {
        if (!this.entries.mayHaveNumbers(numbers[at - 1]! + 1, numbers[at]!)) continue;
        onRemoved(numbers.slice(from, at));
        from = at;
      }
      onRemoved(from === 0 ? numbers : numbers.slice(from));
    };
  }

  /**
   * Removes the first `count` entries. Calls back with ranges of numbers that no other elements
   * have; `to` is excluded.
   */
  trim(count: number, onRemoved: (from: number, to: number) => void): void {
    const [from, to] = this.entries.drop(count);
    let next = from;
    this.walkNumbers(from, (number) => {
      if (number >= to) return false;
      if (next < number) onRemoved(next, number);
      next = number + 1;
      return true;
    });
    if (next < to) onRemoved(next, to);
  }

  /** Removes all elements with numbers from `from` up to `to`, which is excluded. */
  removeNumbers(from: number, to: number): void {
    const names: Buffer[] = [];
    super.walk(from, ({ number, name }) => number < to && names.push(Buffer.from(name)) > 0);
    super.removeNamed(names, names.length, () => {});
    if (names.length === to - from) return;
    const entries = this.entries;
    const first = entries.rankOfNumber(from);
    const count = entries.rankOfNumber(to) - first;
    if (first === 0 && count > 0) entries.drop(count);
    else for (let left = count; left > 0; left--) entries.remove(entries.atRank(first));
  }
}

export function isId(name: Uint8Array): boolean {
  return (name[0] as number) >= firstIdLetter;
}

function elementOf(entry: PageCursor): Element {
  const { number, name, value } = entry;
  return makeElement(number, name, value, entriesPart);
}
