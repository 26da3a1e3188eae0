// The entries of a long stream, in the order in which they came, which is that of their ids.
//
//   segments  │ page │ cold │ cold │ cold │ page │ cold │ page │ page │ ◀─ XADD
//
// A search by id, rank or number finds its segment without reading any, and reads that one only if
// the answer lies inside it. No result depends on where the segments end, or on which are cold.
//
// The name of an entry is its id, as text that sorts as ids do (stream-ids.ts).

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import type { ColdData } from '../../base/cold-data.js';
import type { ColdRange } from '../../base/cold-range.js';
import { lowerBound } from '../../base/lower-bound.js';
import { type SegmentCache, segmentLimits } from '../../keyspace/containers/segment-cache.js';
import type { Eviction } from '../../memory/large-values.js';
import { PageCursor } from './page-cursor.js';
import { onRangeRead } from './scans.js';
import { SegmentList } from './segment-list.js';
import { StoredSummaries } from './stored-summaries.js';
import type { StreamId } from './stream-ids.js';
import type { StreamPage } from './stream-page.js';
import { Segment } from './stream-segment.js';
import { ReusedBuffer } from './stream-texts.js';

/** The memory of a segment without its page. */
const segmentBytes = 300;
/** Segments that are fetched in advance for a client that reads a stream in order. */
const readAhead = 16;
/** A shorter last page stays in memory. Otherwise a slow stream would get a segment per entry. */
const lastPageShare = 1 / 8;

const reused = new ReusedBuffer();

export class StreamPages {
  readonly #cache: SegmentCache<Segment>;
  readonly #list: SegmentList;
  #summaries: StoredSummaries | undefined;

  constructor(cache: SegmentCache<Segment>) {
    this.#cache = cache;
    this.#list = new SegmentList(cache);
  }

  /** As `Large.copy`. With ranks, it has only the segments that have these entries. */
  copy(collection?: number, first = 0, end = this.length): StreamPages {
    const copy = new StreamPages(this.#cache.copy(collection));
    const { nextWriteBack } = this.#cache;
    for (const segment of this.#segmentsOf(first, end))
      copy.#list.push(segment.copy(nextWriteBack));
    return copy;
  }

  get length(): number {
    return this.#list.entryCount;
  }

  /** The size of all names and values. */
  get byteLength(): number {
    return this.#list.byteLength;
  }

  /** No entry is longer. */
  get entryBytesMax(): number {
    return this.#list.segments.reduce((most, { byteLength }) => Math.max(most, byteLength), 0);
  }

  /** The highest number; 0 when there is no entry. */
  get lastNumber(): number {
    return this.#last?.lastNumber ?? 0;
  }

  get firstId(): StreamId | undefined {
    return this.#list.segments[0]?.firstId;
  }

  get #last(): Segment | undefined {
    const { segments } = this.#list;
    return segments.length === 0 ? undefined : segments[segments.length - 1];
  }

  // ---------------------------------------------------------------------------- reads

  /** At the entry of this name. */
  find(name: Uint8Array): PageCursor | undefined {
    const at = this.#findName(name);
    if (at === this.#list.segments.length || this.#list.segments[at]!.compareFirst(name) > 0)
      return undefined;
    const page = this.pageAt(at)!;
    const index = indexOfName(page, name);
    return page.compare(index, name) === 0 ? new PageCursor(this, at, index) : undefined;
  }

  /** How many entries come before this name. */
  rankOf(name: Uint8Array): number {
    const at = this.#findName(name);
    const isInside = (this.#list.segments[at]?.compareFirst(name) ?? 0) < 0;
    return this.#list.countBefore(at) + (isInside ? indexOfName(this.pageAt(at)!, name) : 0);
  }

  /** How many entries have a lower number. */
  rankOfNumber(number: number): number {
    const at = this.#findNumber(number);
    const before = this.#list.countBefore(at);
    if ((this.#list.segments[at]?.firstNumber ?? Infinity) >= number) return before;
    const page = this.pageAt(at)!;
    return before + lowerBound(page.count, (index) => page.numberOf(index) < number);
  }

  /** The size of the names and values before this rank. */
  offsetOf(rank: number): number {
    const at = this.#list.findRank(rank);
    const index = rank - this.#list.countBefore(at);
    return this.#list.bytesBefore(at) + (index > 0 ? this.pageAt(at)!.byteLengthOf(0, index) : 0);
  }

  indexInSegment(rank: number): number {
    return rank - this.#list.countBefore(this.#list.findRank(rank));
  }

  /** At the entry with this rank, or behind the last one. */
  atRank(rank: number): PageCursor {
    const at = this.#list.findRank(rank);
    return new PageCursor(this, at, rank - this.#list.countBefore(at));
  }

  /** At the first entry with this number or a higher one, for a walk. */
  fromNumber(number: number): PageCursor {
    this.pageAt(this.#findNumber(number), readAhead);
    return this.atRank(this.rankOfNumber(number));
  }

  /** False only if no entry has a number from `from` up to `to`. It reads nothing. */
  mayHaveNumbers(from: number, to: number): boolean {
    return from < to && (this.#list.segments[this.#findNumber(from)]?.firstNumber ?? to) < to;
  }

  /** Calls back with the entries from one rank up to another, as indexes into their pages. */
  visitPages(
    first: number,
    end: number,
    onPage: (page: StreamPage, first: number, end: number, isSealed: boolean) => void,
  ): void {
    if (first >= Math.min(end, this.length)) return;
    const list = this.#list;
    const last = list.findRank(Math.min(end, this.length) - 1);
    for (let at = list.findRank(first); at <= last; at++) {
      const page = this.pageAt(at, last - at)!;
      const before = list.countBefore(at);
      const { isSealed } = list.segments[at]!;
      onPage(page, Math.max(0, first - before), Math.min(page.count, end - before), isSealed);
    }
    if (this.coldBytes > 0) onRangeRead(list, this.#cache, first, Math.min(end, this.length));
  }

  /** Whether these entries have more than so many bytes. It reads two pages at most. */
  exceeds(first: number, end: number, bytesMax: number): boolean {
    if (this.byteLength <= bytesMax) return false;
    let byteLength = this.#segmentsOf(first, end).reduce((sum, each) => sum + each.byteLength, 0);
    if (byteLength <= bytesMax) return false;
    this.visitPages(first, first + 1, (page, index) => (byteLength -= page.byteLengthOf(0, index)));
    this.visitPages(
      end - 1,
      end,
      (page, _, index) => (byteLength -= page.byteLengthOf(index, page.count)),
    );
    return byteLength > bytesMax;
  }

  /** Of the entries from a number on. A cold segment counts as a whole. */
  measureFrom(from: number): { count: number; byteLength: number } {
    const at = this.#findNumber(from);
    const segments = this.#list.segments.slice(at);
    const page = segments[0]?.page;
    const passed = page ? lowerBound(page.count, (index) => page.numberOf(index) < from) : 0;
    const byteLength = segments.reduce((sum, each) => sum + each.byteLength, 0);
    return {
      count: this.length - this.#list.countBefore(at) - passed,
      byteLength: byteLength - (page?.byteLengthOf(0, passed) ?? 0),
    };
  }

  /** As in `PageSource`. */
  pageAt(at: number, ahead = 0): StreamPage | undefined {
    const { segments } = this.#list;
    if (at >= segments.length) return undefined;
    const segment = segments[at]!;
    segment.isUsed = true;
    return segment.page ?? this.#read(at, ahead);
  }

  #read(at: number, ahead: number): StreamPage {
    const { segments } = this.#list;
    return this.#cache.read(segments[at]!, () => {
      const isInOrder = [1, 2].every((back) => segments[at - back]?.page !== undefined);
      return this.#coldDataOf(at + 1, at + 1 + Math.max(ahead, isInOrder ? readAhead : 0));
    });
  }

  /** The first segment that ends at this name or after it. */
  #findName(name: Uint8Array): number {
    const { segments } = this.#list;
    const last = this.#last;
    // Most searches are for new entries.
    if (last === undefined || last.compareLast(name) < 0) return segments.length;
    if (last.compareFirst(name) <= 0) return segments.length - 1;
    return lowerBound(segments.length, (at) => segments[at]!.compareLast(name) < 0);
  }

  #findNumber(number: number): number {
    const { segments } = this.#list;
    return lowerBound(segments.length, (at) => segments[at]!.lastNumber < number);
  }

  #segmentsOf(first: number, end: number): Segment[] {
    const list = this.#list;
    return first < end ? list.segments.slice(list.findRank(first), list.findRank(end - 1) + 1) : [];
  }

  // ---------------------------------------------------------------------------- changes

  /** Adds an entry behind the last one: number and name must be above those of all others. */
  add(number: number, name: Uint8Array, value: Uint8Array): void {
    this.#list.append(number, name, value);
  }

  /** The entry that the cursor is at. */
  remove({ segment, index }: PageCursor): void {
    this.pageAt(segment);
    this.#list.removeEntries(segment, index, 1);
  }

  /** Calls back with each of these entries that there was. */
  removeNamed(names: readonly string[], onRemoved: (name: string, number: number) => void): void {
    for (const name of names) {
      const entry = this.find(reused.ofText(name));
      if (entry === undefined) continue;
      onRemoved(name, entry.number);
      this.remove(entry);
    }
  }

  /**
   * Takes out the first `count` entries. Returns the range of their numbers, which no other entries
   * here have; `to` is excluded.
   */
  drop(count: number): readonly [from: number, to: number] {
    assert(count > 0 && count <= this.length, 'There are not that many entries');
    const list = this.#list;
    const from = list.segments[0]!.firstNumber;
    const at = list.findRank(count);
    const rest = count - list.countBefore(at);
    const last = rest > 0 ? this.pageAt(at)!.numberOf(rest - 1) : list.segments[at - 1]!.lastNumber;
    if (at > 0) list.removeSegments(0, at);
    if (rest > 0) list.removeEntries(0, 0, rest);
    return [from, last + 1];
  }

  // ---------------------------------------------------------------------------- cold segments

  get usedBytes(): number {
    return this.#cache.hotBytes + segmentBytes * this.#list.segments.length;
  }

  get leavableBytes(): number {
    if (!this.#cache.home.owner.cold.readsElements) return 0;
    return this.#cache.hotBytes - (this.#shortLast?.page?.bytes.length ?? 0);
  }

  get coldBytes(): number {
    return this.#cache.coldBytes;
  }

  get #shortLast(): Segment | undefined {
    const last = this.#last;
    if (last === undefined || last.isSealed) return undefined;
    return last.pageBytes < lastPageShare * segmentLimits.pageBytes ? last : undefined;
  }

  /** As `Large.evict`. `nextOther` is as in `SummaryContext`. */
  evict(eviction: Eviction, nextOther: (from: number) => number): boolean {
    const { segments } = this.#list;
    const context = { eviction, nextOther };
    if (eviction.storesSummaries) this.#summaries ??= new StoredSummaries();
    this.#summaries?.catchUp(context, segments);
    const shortLast = this.#shortLast;
    const isKept = (segment: Segment): boolean => segment === shortLast;
    return this.#cache.evict(eviction.savedWriteBack, isKept, (segment) => {
      segment.deletedNumbers = undefined;
      const previous = segments[this.#findNumber(segment.firstNumber) - 1];
      this.#summaries?.onEvict(context, segment, previous);
    });
  }

  loadCold(range: ColdRange): void {
    this.#list.push(Segment.fromRange(range));
  }

  /** A read that can wait gets all of these entries with one fetch. */
  expect(first: number, end: number): void {
    if (this.coldBytes === 0) return;
    const segments = this.#segmentsOf(first, end);
    const at = segments.findIndex(({ page }) => page === undefined);
    if (at >= 0) this.pageAt(this.#list.findRank(first) + at, segments.length - 1 - at);
  }

  /** The bounds of `rankOf`, without reading. */
  estimateRank(id: StreamId): readonly [least: number, most: number] {
    const name = Buffer.from(id, 'latin1');
    const list = this.#list;
    const at = this.#findName(name);
    const segment = list.segments[at];
    const isKnown =
      segment === undefined || segment.page !== undefined || segment.compareFirst(name) >= 0;
    if (!isKnown) return [list.countBefore(at), list.countBefore(at + 1) - 1];
    const rank = this.rankOf(name);
    return [rank, rank];
  }

  /** Of the entries from one rank up to another, which is excluded. */
  coldData(first: number, end: number): Iterable<ColdData> {
    const list = this.#list;
    if (Math.max(0, first) >= end) return [];
    return this.#coldDataOf(list.findRank(Math.max(0, first)), list.findRank(end - 1) + 1);
  }

  *#coldDataOf(from: number, to: number): Generator<ColdData> {
    const { segments } = this.#list;
    for (let at = from; at < Math.min(to, segments.length); at++) {
      const data = this.#cache.coldData(segments[at]!);
      if (data !== undefined) yield data;
    }
  }

  /** As in `Collection`. */
  rangeInMemory(from: number): readonly [from: number, last: number] {
    const { segments } = this.#list;
    let at = this.#findNumber(from);
    let first = from;
    for (; at < segments.length && segments[at]!.page === undefined; at++)
      first = segments[at]!.lastNumber + 1;
    while (segments[at]?.page !== undefined) at++;
    return [first, at === segments.length ? Infinity : segments[at - 1]!.lastNumber];
  }
}

function indexOfName(page: StreamPage, name: Uint8Array): number {
  return lowerBound(page.count, (index) => page.compare(index, name) < 0);
}
