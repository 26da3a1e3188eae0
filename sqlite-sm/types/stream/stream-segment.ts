// A part of a long stream that leaves memory as a whole: one page, and what is known without it.
//
// Once it has left memory a segment is sealed, and can only lose entries. So its rows in live.db
// always include all of its entries, however far the write-backs are.

import { Buffer } from 'node:buffer';
import { viewOf } from '../../../resp/internal.js';
import { type ColdRange, checksumOf } from '../../base/cold-range.js';
import { makeElement } from '../../base/element.js';
import type { CachedSegment } from '../../keyspace/containers/segment-cache.js';
import { unpackElements } from '../../storage/disk/element-pack.js';
import type { StreamId } from './stream-ids.js';
import { entryOverheadBytes, StreamPage } from './stream-page.js';
import { WordReader } from './stream-texts.js';

/** The part that has the entries: see `stream.ts`. */
export const entriesPart = 0;

/** Stands in for a page that is not in memory. */
export interface PageSummary {
  readonly firstId: StreamId;
  readonly lastId: StreamId;
  readonly checksum: number;
}

export class Segment implements CachedSegment {
  count = 0;
  /** The size of the names and values. */
  byteLength = 0;
  firstNumber = 0;
  lastNumber = 0;
  page: StreamPage | undefined;
  /** A cold segment always has one. A change discards it. */
  summary: PageSummary | undefined;
  /** How often the page has left memory. */
  evictionCount = 0;
  /** Deleted entries between the first and the last one, whose rows live.db may still have. */
  deletedNumbers: number[] | undefined;
  /** The write-back that takes the last change. */
  writeBack = 0;
  /** The last command that has removed entries, and whether its undo needs the page. */
  changingCommand = -1;
  undoNeedsPage = false;
  /** The last command that has read it from live.db. */
  readingCommand = -1;
  pinCount = 0;
  isUsed = false;
  /** See scans.ts: the index at which a range has last ended, and whether a scan is to reach it. */
  readEnd = -1;
  isPrefetched = false;
  /** Its summary was given to live.db. */
  isStored = false;

  /** The counterpart of `toRange`. */
  static fromRange({ to, checksum, summary }: ColdRange): Segment {
    const words = new WordReader(Buffer.from(summary));
    const segment = new Segment();
    segment.count = words.number();
    segment.byteLength = words.number();
    segment.firstNumber = words.number();
    segment.lastNumber = to - 1;
    segment.summary = { firstId: words.text(), lastId: words.text(), checksum };
    segment.evictionCount = 1;
    segment.isStored = true;
    return segment;
  }

  /** It must have a summary. No element may lie between `from` and the first entry. */
  toRange(from: number): ColdRange {
    const { firstId, lastId, checksum } = this.summary!;
    const text = `${this.count} ${this.byteLength} ${this.firstNumber} ${firstId} ${lastId}`;
    return { from, to: this.lastNumber + 1, checksum, summary: Buffer.from(text, 'latin1') };
  }

  get isSealed(): boolean {
    return this.evictionCount > 0;
  }

  /** The size of a page with exactly these entries. */
  get pageBytes(): number {
    return this.byteLength + entryOverheadBytes * this.count;
  }

  get firstId(): StreamId {
    return this.summary?.firstId ?? this.page!.idOf(0);
  }

  /** Negative if the first entry comes before `name`. */
  compareFirst(name: Uint8Array): number {
    return this.page?.compare(0, name) ?? compareId(this.summary!.firstId, name);
  }

  compareLast(name: Uint8Array): number {
    return this.page?.compare(this.count - 1, name) ?? compareId(this.summary!.lastId, name);
  }

  /** Both share the page until one of them changes it. */
  copy(writeBack: number): Segment {
    const copy = new Segment();
    copy.count = this.count;
    copy.byteLength = this.byteLength;
    copy.firstNumber = this.firstNumber;
    copy.lastNumber = this.lastNumber;
    copy.page = this.page;
    copy.summary = this.summary;
    copy.evictionCount = this.evictionCount;
    copy.deletedNumbers = this.deletedNumbers?.slice();
    copy.writeBack = writeBack;
    copy.isStored = this.isStored;
    if (this.page !== undefined) this.page.isShared = true;
    return copy;
  }

  /** A cold segment with some entries of the page. */
  slice(first: number, end: number): Segment {
    const page = this.page!;
    const slice = new Segment();
    slice.count = end - first;
    slice.byteLength = page.byteLengthOf(first, end);
    slice.firstNumber = page.numberOf(first);
    slice.lastNumber = page.numberOf(end - 1);
    slice.summary = summarize(page, first, end);
    return slice;
  }

  isPageNeededBy(commandNumber: number): boolean {
    return this.changingCommand === commandNumber && this.undoNeedsPage;
  }

  beforeEviction(): void {
    this.summary ??= summarize(this.page!);
    this.evictionCount++;
  }

  /** The page, to be changed. */
  ownPage(): StreamPage {
    if (this.page!.isShared) this.page = this.page!.resized(this.page!.bytes.length);
    return this.page!;
  }

  /** Undefined if the rows do not have exactly its entries. */
  pageFrom(rows: Buffer): StreamPage | undefined {
    const page = new StreamPage(this.pageBytes, this.firstNumber);
    const deleted = new Set(this.deletedNumbers);
    const checksum = checksumOf((add) => {
      for (const element of unpackElements(rows)) {
        const { number, name, value, detail } = element;
        if (detail !== entriesPart || deleted.has(number)) continue;
        add(element);
        const fits = page.filledBytes + entryOverheadBytes + name.length + value!.length;
        const isInRange = number >= this.firstNumber && number <= this.lastNumber;
        if (isInRange && fits <= this.pageBytes && name.length < 256)
          page.append(number, name, value!);
      }
    });
    return page.count === this.count && checksum === this.summary!.checksum ? page : undefined;
  }
}

export function summarize(page: StreamPage, first = 0, end = page.count): PageSummary {
  const { buffer } = page.bytes;
  const checksum = checksumOf((add) => {
    for (let index = first; index < end; index++) {
      const offset = page.offsetOf(index);
      const valueStart = page.valueStartAt(offset);
      const nameStart = page.nameStartAt(offset);
      const name = viewOf(buffer, nameStart, valueStart - nameStart);
      const value = viewOf(buffer, valueStart, page.endAt(offset) - valueStart);
      add(makeElement(page.numberAt(offset), name, value, entriesPart));
    }
  });
  return { firstId: page.idOf(first), lastId: page.idOf(end - 1), checksum };
}

function compareId(id: StreamId, name: Uint8Array): number {
  const length = Math.min(id.length, name.length);
  for (let at = 0; at < length; at++) {
    const difference = id.charCodeAt(at) - name[at]!;
    if (difference !== 0) return difference;
  }
  return id.length - name.length;
}
