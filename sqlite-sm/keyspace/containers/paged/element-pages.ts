// Reads the cold elements of one collection, in pages: the rows of a range of numbers.
//
// A page stays in memory while it is pinned, and a few more of the latest do. An element is taken
// from a page only while it is cold, and is verified each time.
//
// A page can become outdated: one of its elements changes, is written back and leaves memory again.
// The checksum must not be what notices that, because a client can choose a value with the same
// CRC. So pages belong to an epoch, and changed elements leave memory only after the pages of
// earlier epochs are gone.

import type { Buffer } from 'node:buffer';
import type { ColdData, ElementRange } from '../../../base/cold-data.js';
import { checksumOfElement } from '../../../base/cold-range.js';
import type { Element } from '../../../base/element.js';
import {
  headBytes,
  seekNumber,
  unpackElementAt,
  unpackElements,
} from '../../../storage/disk/element-pack.js';
import type { CopySource, RowSource } from '../row-source.js';
import { segmentLimits } from '../segment-cache.js';
import type { ColdElement, ColdElements } from './cold-elements.js';

/** No page and no stored checksum crosses a multiple of this number. */
export const blockNumbers = 512;
/** What a page counts as besides its rows. That limits how many scattered ones a read may need. */
const pageOverheadBytes = 1024;
/** So many full pages stay without a pin. */
const recentPages = 4;
/** A read so shortly behind the last one is taken for a part of a walk. */
const followingGapMax = 4;

interface Epoch {
  pinCount: number;
  isOver: boolean;
}

interface Page {
  readonly rows: ElementRange;
  readonly source: CopySource | undefined;
  pinCount: number;
  /** Undefined while it is not in memory. */
  bytes: Buffer | undefined;
  /** The element that was looked for last, from which a walk goes on. */
  lastNumber: number;
  lastOffset: number;
}

export function blockOf(number: number): number {
  return Math.floor(number / blockNumbers);
}

export class ElementPages {
  readonly rowSource: RowSource;
  usedBytes = 0;
  readonly #cold: ColdElements;
  readonly #bringBack: (element: Element) => void;
  readonly #byBlock = new Map<number, Page[]>();
  /** The pages in memory that are not pinned, the oldest first. */
  readonly #recent = new Set<Page>();
  #recentBytes = 0;
  #epoch: Epoch = { pinCount: 0, isOver: false };
  #earlier: Epoch | undefined;
  #lastReadNumber = Number.NaN;

  /** `bringBack` gets the elements that were fetched one by one, between two commands. */
  constructor(cold: ColdElements, rowSource: RowSource, bringBack: (element: Element) => void) {
    this.#cold = cold;
    this.rowSource = rowSource;
    this.#bringBack = bringBack;
  }

  // ---------------------------------------------------------------------------- reading

  /** May throw `ColdMiss`. `others`: the elements that the command is going to read too. */
  read(number: number, others: () => readonly number[]): Element {
    const gap = number - this.#lastReadNumber;
    const isInOrder = gap > 0 && gap <= followingGapMax;
    return this.#read(this.#cold.get(number), isInOrder, () => this.scattered(others()));
  }

  /** As `read`, for a walk that is likely to go on for so many more elements. */
  readInOrder(element: ColdElement, count: number): Element {
    return this.#read(element, true, () => this.adjacent(element.number, count));
  }

  #read(wanted: ColdElement, isInOrder: boolean, following: () => Iterable<ColdData>): Element {
    const { number } = wanted;
    const { rowSource } = this;
    for (;;) {
      const page = this.#pageWith(number) ?? this.#readPage(wanted, isInOrder, following);
      const element = elementIn(page, number);
      if (element !== undefined && checksumOfElement(element) === wanted.checksum) return element;
      this.#drop(page);
      if (page.source === undefined) throw rowSource.failure(number, number);
      rowSource.reject(page.source);
    }
  }

  #readPage(wanted: ColdElement, isInOrder: boolean, following: () => Iterable<ColdData>): Page {
    const { cold } = this.rowSource.home.owner;
    const { page, data } = isInOrder
      ? this.#pageFrom(wanted.number)
      : this.#makePage(wanted.number, wanted.number + 1, wanted.byteLength, true);
    this.#add(page, cold.read(data, following));
    this.#lastReadNumber = page.rows.to - 1;
    return page;
  }

  // ---------------------------------------------------------------------------- fetching

  /** For a fetch of these cold elements, which then stay in memory like changed ones. */
  *scattered(numbers: readonly number[]): Generator<ColdData> {
    const sorted = Float64Array.from(numbers).sort();
    for (let at = 0; at < sorted.length;) {
      const from = sorted[at++]!;
      if (this.#pageWith(from) !== undefined) continue;
      let to = from + 1;
      let { byteLength } = this.#cold.get(from);
      for (; sorted[at] === to && to % blockNumbers !== 0; at++, to++) {
        if (byteLength >= segmentLimits.pageBytes) break;
        byteLength += headBytes + this.#cold.get(to).byteLength;
      }
      yield this.#makePage(from, to, byteLength, true).data;
    }
  }

  /**
   * For a fetch of at least so many cold elements from a number on. They stay cold. It has several
   * pages in any case, because a scan or slot move continues in a walk that knows nothing of this.
   */
  *adjacent(from: number, count: number): Generator<ColdData> {
    const cold = this.#cold;
    const end = Math.min(cold.count, cold.countBelow(from) + count);
    for (let [next, pageCount] = [from, 0]; ; pageCount++) {
      if (cold.countBelow(next) >= (pageCount < recentPages ? cold.count : end)) return;
      cold.walkNumbers(next, (number) => {
        next = number;
        return false;
      });
      const known = this.#pageWith(next);
      const { page, data } = known === undefined ? this.#pageFrom(next) : { page: known };
      if (data !== undefined) yield data;
      next = page.rows.to;
    }
  }

  #pageFrom(from: number): { page: Page; data: ColdData } {
    let [to, byteLength] = [from, 0];
    this.#cold.walk(from, (element) => {
      const isFull = to > from && byteLength + element.byteLength > segmentLimits.pageBytes;
      if (isFull || blockOf(element.number) !== blockOf(from)) return false;
      to = element.number + 1;
      byteLength += headBytes + element.byteLength;
      return true;
    });
    return this.#makePage(from, to, byteLength, false);
  }

  #makePage(from: number, to: number, byteLength: number, bringsBack: boolean) {
    const { source, home } = this.rowSource;
    const rows = { typeCode: home.typeCode, collection: (source ?? home).collection, from, to };
    const epoch = this.#epoch;
    const page: Page = {
      rows,
      source,
      pinCount: 0,
      bytes: undefined,
      lastNumber: 0,
      lastOffset: 0,
    };
    const data: ColdData = {
      rows,
      byteLength: byteLength + pageOverheadBytes,
      pin: () => {
        epoch.pinCount++;
        if (page.pinCount++ === 0) this.#forget(page);
      },
      unpin: () => {
        epoch.pinCount--;
        if (--page.pinCount === 0 && page.bytes !== undefined) this.#remember(page);
      },
      keep: (bytes) => {
        if (epoch.isOver || page.bytes !== undefined) return;
        // Rows that do not match stay as a page. The key may have been deleted during the fetch,
        // so only the next read reports damage.
        if (bringsBack && this.#bringBackAll(rows, bytes)) this.rowSource.recount();
        else this.#add(page, bytes);
      },
    };
    return { page, data };
  }

  /** Returns whether no element of the range is cold any more. */
  #bringBackAll({ from, to }: ElementRange, bytes: Buffer): boolean {
    const cold = this.#cold;
    for (const element of unpackElements(bytes)) {
      const checksum = cold.find(element.number)?.checksum;
      if (checksum === checksumOfElement(element)) this.#bringBack(element);
    }
    let isDone = true;
    cold.walkNumbers(from, (number) => {
      isDone = number >= to;
      return false;
    });
    return isDone;
  }

  // ---------------------------------------------------------------------------- epochs

  /** live.db has got elements that are about to become cold. */
  beginEpoch(): void {
    this.#earlier = this.#epoch;
    this.#epoch = { pinCount: 0, isOver: false };
  }

  /** Returns false while pages from before `beginEpoch` are pinned. */
  endEarlierEpoch(): boolean {
    if (this.#earlier === undefined) return true;
    if (this.#earlier.pinCount > 0) return false;
    this.#earlier.isOver = true;
    this.#earlier = undefined;
    this.dropUnpinned();
    return true;
  }

  /** Returns whether there were any. */
  dropUnpinned(): boolean {
    const { size } = this.#recent;
    for (const page of this.#recent) this.#drop(page);
    return size > 0;
  }

  // ---------------------------------------------------------------------------- the cache

  #pageWith(number: number): Page | undefined {
    const pages = this.#byBlock.get(blockOf(number));
    return pages?.findLast(({ rows }) => rows.from <= number && number < rows.to);
  }

  #add(page: Page, bytes: Buffer): void {
    page.bytes = bytes;
    const block = blockOf(page.rows.from);
    this.#byBlock.set(block, [...(this.#byBlock.get(block) ?? []), page]);
    this.usedBytes += sizeOf(page);
    if (page.pinCount === 0) this.#remember(page);
    this.rowSource.recount();
  }

  #remember(page: Page): void {
    for (const oldest of this.#recent) {
      if (this.#recentBytes <= recentPages * segmentLimits.pageBytes) break;
      this.#drop(oldest);
    }
    this.#recent.add(page);
    this.#recentBytes += sizeOf(page);
  }

  #forget(page: Page): void {
    if (this.#recent.delete(page)) this.#recentBytes -= sizeOf(page);
  }

  #drop(page: Page): void {
    this.#forget(page);
    this.usedBytes -= sizeOf(page);
    page.bytes = undefined;
    page.lastNumber = page.lastOffset = 0;
    const block = blockOf(page.rows.from);
    const others = this.#byBlock.get(block)?.filter((each) => each !== page) ?? [];
    if (others.length > 0) this.#byBlock.set(block, others);
    else this.#byBlock.delete(block);
    this.rowSource.recount();
  }
}

function sizeOf({ bytes }: Page): number {
  return pageOverheadBytes + (bytes?.length ?? 0);
}

function elementIn(page: Page, number: number): Element | undefined {
  const { bytes } = page;
  if (bytes === undefined) return undefined;
  const offset = seekNumber(bytes, number >= page.lastNumber ? page.lastOffset : 0, number);
  page.lastNumber = number;
  page.lastOffset = offset;
  const element = offset < bytes.length ? unpackElementAt(bytes, offset) : undefined;
  return element?.number === number ? element : undefined;
}
