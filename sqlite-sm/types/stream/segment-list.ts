// The segments of a long stream in their order, and the changes of its entries with their undo.

import type { Undo, UndoStep } from '../../memory/undo.js';
import { type SegmentCache, segmentLimits } from './segment-cache.js';
import { entryOverheadBytes, StreamPage } from './stream-page.js';
import { lowerBound, Segment } from './stream-segment.js';

/** Every page begins small, because the undo log keeps those that a script has emptied. */
const pageBytesMin = 1024;
/** A page that gets no more entries is made shorter when this share of it is free. */
const spareShare = 1 / 16;

export class SegmentList {
  /** None is empty. */
  segments: Segment[] = [];
  entryCount = 0;
  /** The size of all names and values. */
  byteLength = 0;
  /** The rank of each segment's first entry, plus an offset that lets a trim change only one. */
  #ranks: number[] = [];
  readonly #cache: SegmentCache;
  readonly #undo: Undo;

  constructor(cache: SegmentCache) {
    this.#cache = cache;
    this.#undo = cache.home.owner.undo;
  }

  /** How many entries the segments before this one have. */
  countBefore(at: number): number {
    return at < this.#ranks.length ? this.#ranks[at]! - this.#ranks[0]! : this.entryCount;
  }

  /** The position of the segment that has this entry. */
  findRank(rank: number): number {
    const ranks = this.#ranks;
    if (rank >= this.entryCount) return ranks.length;
    return lowerBound(ranks.length, (at) => ranks[at]! - ranks[0]! <= rank) - 1;
  }

  /** Cannot be undone. */
  push(segment: Segment): void {
    this.#ranks.push((this.#ranks[0] ?? 0) + this.entryCount);
    this.segments.push(segment);
    this.entryCount += segment.count;
    this.byteLength += segment.byteLength;
    this.#cache.add(segment);
  }

  // ---------------------------------------------------------------------------- appending

  /** Number and name must be above those of all other entries. */
  append(number: number, name: Uint8Array, value: Uint8Array): void {
    const byteLength = name.length + value.length;
    const segment = this.#segmentFor(number, byteLength + entryOverheadBytes);
    segment.ownPage().append(number, name, value);
    segment.lastNumber = number;
    segment.writeBack = this.#cache.nextWriteBack;
    segment.count++;
    segment.byteLength += byteLength;
    this.entryCount++;
    this.byteLength += byteLength;
    this.#undo.push(this.#appendStep);
  }

  readonly #appendStep: UndoStep = {
    undo: () => {
      const at = this.segments.length - 1;
      const segment = this.segments[at]!;
      if (segment.count === 1) return void this.#splice(at, 1);
      const page = segment.ownPage();
      this.#resize(at, -1, -page.byteLengthOf(segment.count - 1, segment.count));
      page.undoAppend();
      segment.lastNumber = page.numberOf(segment.count - 1);
    },
    settle: () => {},
  };

  #segmentFor(number: number, addedBytes: number): Segment {
    const { pageBytes } = segmentLimits;
    const last = this.segments[this.segments.length - 1];
    if (last !== undefined && !last.isSealed) {
      const page = last.page!;
      const needed = page.filledBytes + addedBytes;
      if (needed <= pageBytes && page.canHoldNumber(number)) {
        const growth = this.byteLength > 4 * pageBytes ? 4 : 2;
        if (needed > page.bytes.length)
          this.#cache.setPage(last, page.resized(Math.min(pageBytes, growth * needed)));
        return last;
      }
      if (page.filledBytes < page.bytes.length * (1 - spareShare)) {
        this.#cache.setPage(last, page.resized(page.filledBytes));
      }
    }
    const segment = new Segment();
    segment.page = new StreamPage(Math.max(pageBytesMin, addedBytes), number);
    segment.firstNumber = number;
    this.push(segment);
    return segment;
  }

  // ---------------------------------------------------------------------------- removing

  /** They may be cold. */
  removeSegments(at: number, count: number): void {
    const removed = this.#splice(at, count);
    for (const segment of removed) {
      // Otherwise a script that trims step by step would keep all that it has read.
      const isChanging = segment.changingCommand === this.#undo.commandNumber;
      const needsPage = isChanging ? segment.undoNeedsPage : segment.summary === undefined;
      if (needsPage) continue;
      segment.page = undefined;
      segment.evictionCount++;
    }
    const undo = (): void => {
      this.#insert(at, removed);
      this.#cache.recount();
    };
    this.#undo.push({ undo, settle: () => {} });
  }

  /** As `StreamPage.remove`. The page must be in memory. */
  removeEntries(at: number, index: number, count: number): void {
    const segment = this.segments[at]!;
    if (count === segment.count) return this.removeSegments(at, 1);
    const cache = this.#cache;
    const { firstNumber, lastNumber, summary, evictionCount, isStored, writeBack } = segment;
    const page = segment.ownPage();
    const byteLength = page.byteLengthOf(index, index + count);
    const isListed = segment.isSealed && index > 0;
    if (isListed) {
      segment.deletedNumbers ??= [];
      segment.deletedNumbers.push(page.numberOf(index));
    }
    page.remove(index, count);
    this.#resize(at, -count, -byteLength);
    this.#onRemoved(segment, page);
    const undo = (): void => {
      cache.remove(segment);
      // A page that was read again lacks the entries, but live.db still has them.
      if (segment.evictionCount !== evictionCount) segment.page = undefined;
      else segment.ownPage().undoRemove(index, count);
      if (isListed) segment.deletedNumbers!.pop();
      Object.assign(segment, { firstNumber, lastNumber, summary, isStored, writeBack });
      this.#resize(at, count, byteLength);
      cache.add(segment);
      if (segment.isSealed) cache.recount();
    };
    this.#undo.push({ undo, settle: () => this.#compact(segment) });
  }

  #onRemoved(segment: Segment, page: StreamPage): void {
    const { commandNumber } = this.#undo;
    if (segment.changingCommand !== commandNumber)
      segment.undoNeedsPage = segment.summary === undefined;
    segment.changingCommand = commandNumber;
    segment.firstNumber = page.numberOf(0);
    segment.lastNumber = page.numberOf(segment.count - 1);
    segment.summary = undefined;
    segment.isStored = false;
    segment.writeBack = this.#cache.nextWriteBack;
  }

  /** When less than half of a page is left. */
  #compact(segment: Segment): void {
    const { page, pageBytes } = segment;
    if (page === undefined || 2 * pageBytes + pageBytesMin > page.filledBytes) return;
    if (!this.#cache.isHot(segment)) return;
    this.#cache.setPage(segment, page.compacted(pageBytes));
    this.#cache.recount();
  }

  // ---------------------------------------------------------------------------- ranks

  #resize(at: number, count: number, byteLength: number): void {
    const segment = this.segments[at]!;
    segment.count += count;
    segment.byteLength += byteLength;
    this.byteLength += byteLength;
    this.#shift(at + 1, count);
  }

  /** There are `count` more entries before this segment. */
  #shift(from: number, count: number): void {
    const ranks = this.#ranks;
    this.entryCount += count;
    if (2 * from < ranks.length) for (let at = 0; at < from; at++) ranks[at]! -= count;
    else for (let at = from; at < ranks.length; at++) ranks[at]! += count;
  }

  #splice(at: number, count: number): Segment[] {
    const entryCount = this.countBefore(at + count) - this.countBefore(at);
    const removed = this.segments.splice(at, count);
    this.#ranks.splice(at, count);
    this.#shift(at, -entryCount);
    for (const segment of removed) {
      this.byteLength -= segment.byteLength;
      this.#cache.remove(segment);
    }
    return removed;
  }

  #insert(at: number, inserted: readonly Segment[]): void {
    let rank = this.countBefore(at);
    const entryCount = inserted.reduce((sum, { count }) => sum + count, 0);
    this.#shift(at, entryCount);
    rank += (this.#ranks[0] ?? 0) - (at === 0 ? entryCount : 0);
    const ranks: number[] = [];
    for (const segment of inserted) {
      ranks.push(rank);
      rank += segment.count;
      this.byteLength += segment.byteLength;
      this.#cache.add(segment);
    }
    this.#ranks = withInserted(this.#ranks, at, ranks);
    this.segments = withInserted(this.segments, at, inserted);
  }
}

/** There may be more items than a call can have arguments. */
function withInserted<Item>(list: Item[], at: number, items: readonly Item[]): Item[] {
  if (items.length > 1000) return list.slice(0, at).concat(items, list.slice(at));
  list.splice(at, 0, ...items);
  return list;
}
