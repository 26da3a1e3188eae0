// The elements of a large stream: its entries are in pages, and all others have an index.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { type Element, makeElement, type OnStored } from '../../base/element.js';
import { IndexedElements, type OnRemoved } from '../../keyspace/containers/indexed-elements.js';
import type { PackedLayout } from '../../keyspace/containers/packed-elements.js';
import type { NameHash } from '../../memory/name-hash.js';
import type { Undo } from '../../memory/undo.js';
import type { StreamId } from './stream-ids.js';
import { type PageCursor, StreamPages } from './stream-pages.js';

/** The part that has the entries: see `stream.ts`. */
const entriesPart = 0;
/** Ids begin with a letter from here on, and other names with capital ones. */
const firstIdLetter = 0x61;

export type OnCopied = (id: StreamId, bytes: Buffer, start: number, end: number) => void;

export class StreamElements extends IndexedElements {
  readonly #making: readonly [hash: NameHash, undo: Undo, layout: PackedLayout];
  readonly #entries: StreamPages;
  /** Whether the last search was for an entry, and where it was found. */
  #isEntry = false;
  #entry: PageCursor | undefined;

  /** With the elements of another stream, or empty. */
  constructor(hash: NameHash, undo: Undo, layout: PackedLayout, source?: StreamElements) {
    super(hash, undo, layout, source);
    this.#making = [hash, undo, layout];
    this.#entries = source === undefined ? new StreamPages(undo) : source.#entries.copy();
  }

  override copy(): StreamElements {
    return new StreamElements(...this.#making, this);
  }

  override get count(): number {
    return this.#entries.length + super.count;
  }

  override get usedBytes(): number {
    return this.#entries.usedBytes + super.usedBytes;
  }

  // --------------------------------------------------------------------- as NamedElements has them

  override find(name: Uint8Array): boolean {
    this.#isEntry = isId(name);
    if (!this.#isEntry) return super.find(name);
    this.#entry = this.#entries.find(name);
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
    return Math.max(this.#entries.lastNumber, super.lastNumber);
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
    this.#entries.add(element.number, element.name, element.value as Uint8Array);
  }

  override load(element: Element): void {
    this.seekEnd(element.name);
    if (this.#isEntry) this.put(element);
    else super.load(element);
  }

  override remove(): void {
    if (!this.#isEntry) return super.remove();
    this.#entries.remove(this.#entry as PageCursor);
    this.#entry = undefined;
  }

  override walk(from: number, onElement: (element: Element) => boolean): void {
    const entry = this.#entries.fromNumber(from);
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
    for (const entry = this.#entries.atRank(0); entry.isAtEntry; entry.next()) {
      onStored(entry.bytes, entry.nameStart, entry.valueStart, entry.end, entriesPart);
    }
    super.visit(onStored);
  }

  // ---------------------------------------------------------------------------- ranks

  /** How many elements come before this name of a part. */
  rankOf(part: number, name: Uint8Array): number {
    if (part === entriesPart) return this.#entries.rankOf(name);
    return this.#entries.length + this.rankedBefore(part, name);
  }

  /** Of the entries from one rank up to another, which is excluded. */
  entryIds(first: number, end: number): StreamId[] {
    const ids: StreamId[] = [];
    const entry = this.#entries.atRank(first);
    for (; ids.length < end - first && entry.isAtEntry; entry.next()) {
      ids.push(entry.bytes.toString('latin1', entry.nameStart, entry.valueStart));
    }
    return ids;
  }

  override walkRanks(from: number, onElement: (element: Element) => boolean): void {
    const { length } = this.#entries;
    for (const entry = this.#entries.atRank(from); entry.isAtEntry; entry.next()) {
      if (!onElement(elementOf(entry))) return;
    }
    super.walkRanks(Math.max(0, from - length), onElement);
  }

  /**
   * Entries from one rank up to another, which is excluded. The values are in copies of whole
   * pages, which belong to the caller.
   */
  copyEntries(first: number, end: number, onEntry: OnCopied): void {
    const entry = this.#entries.atRank(first);
    let page = -1;
    let copied = noBytes;
    let moved = 0;
    for (let left = end - first; left > 0 && entry.isAtEntry; left--) {
      if (entry.page !== page) {
        page = entry.page;
        copied = Buffer.from(entry.bytes.subarray(entry.start, entry.pageEnd));
        moved = entry.start;
      }
      const id = entry.bytes.toString('latin1', entry.nameStart, entry.valueStart);
      onEntry(id, copied, entry.valueStart - moved, entry.end - moved);
      entry.next();
    }
  }

  /** Removes the entries with these ids, which are in their order: see `StreamPages`. */
  removeEntries(ids: readonly StreamId[], onRemoved: (id: StreamId, number: number) => void): void {
    this.#entries.removeNamed(ids, onRemoved);
  }

  /** Only for the other elements, not for entries. */
  override removeRanks(first: number, end: number, onRemoved: OnRemoved): void {
    const { length } = this.#entries;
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
      if (numbers.length > 1) {
        const entry = this.#entries.fromNumber(numbers[0] as number);
        for (let at = 1; at < numbers.length && entry.isAtEntry; at++) {
          if (entry.number > (numbers[at] as number)) continue;
          onRemoved(numbers.slice(from, at));
          from = at;
          while (entry.isAtEntry && entry.number < (numbers[at] as number)) entry.next();
        }
      }
      onRemoved(from === 0 ? numbers : numbers.slice(from));
    };
  }

  /**
   * Removes the first `count` entries. Calls back with ranges of numbers that no other elements
   * have; `to` is excluded.
   */
  trim(count: number, onRemoved: (from: number, to: number) => void): void {
    const [from, to] = this.#entries.drop(count);
    let next = from;
    this.walkNumbers(from, (number) => {
      if (number >= to) return false;
      if (next < number) onRemoved(next, number);
      next = number + 1;
      return true;
    });
    if (next < to) onRemoved(next, to);
  }
}

const noBytes = Buffer.alloc(0);

export function isId(name: Uint8Array): boolean {
  return (name[0] as number) >= firstIdLetter;
}

function elementOf(entry: PageCursor): Element {
  const { number, name, value } = entry;
  return makeElement(number, name, value, entriesPart);
}
