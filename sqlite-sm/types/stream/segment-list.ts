// The segments of a long stream in their order, and the changes of its entries with their undo.

import { type SegmentCache, segmentLimits } from '../../keyspace/containers/segment-cache.js';
import type { Undo, UndoStep } from '../../memory/undo.js';
import { PrefixSums, withInserted } from './prefix-sums.js';
import { entryOverheadBytes, StreamPage } from './stream-page.js';
import { Segment } from './stream-segment.js';

/** Every page begins small, because the undo log keeps those that a script has emptied. */
const pageBytesMin = 1024;
/** A page that gets no more entries is made shorter when this share of it is free. */
const spareShare = 1 / 16;

export class SegmentList {
  /** None is empty. */
  segments: Segment[] = [];
  readonly #counts = new PrefixSums();
  readonly #bytes = new PrefixSums();
  readonly #cache: SegmentCache<Segment>;
  readonly #undo: Undo;

  constructor(cache: SegmentCache<Segment>) {
    this.#cache = cache;
    this.#undo = cache.home.owner.undo;
  }

  get entryCount(): number {
    return this.#counts.total;
  }

  /** The size of all names and values. */
  get byteLength(): number {
    return this.#bytes.total;
  }

  bytesBefore(at: number): number {
    return this.#bytes.before(at);
  }

  /** How many entries the segments before this one have. */
  countBefore(at: number): number {
    return this.#counts.before(at);
  }

  /** The position of the segment that has this entry. */
  findRank(rank: number): number {
    return this.#counts.find(rank);
  }

  /** Cannot be undone. */
  push(segment: Segment): void {
    this.segments.push(segment);
    this.#counts.push(segment.count);
    this.#bytes.push(segment.byteLength);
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
    this.#counts.total++;
    this.#bytes.total += byteLength;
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
    this.#undo.pushUndo(undo);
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
    this.#counts.shift(at + 1, count);
    this.#bytes.shift(at + 1, byteLength);
  }

  #splice(at: number, count: number): Segment[] {
    const removed = this.segments.splice(at, count);
    this.#counts.remove(at, count);
    this.#bytes.remove(at, count);
    for (const segment of removed) this.#cache.remove(segment);
    return removed;
  }

  #insert(at: number, inserted: readonly Segment[]): void {
    const counts = inserted.map(({ count }) => count);
    const byteLengths = inserted.map(({ byteLength }) => byteLength);
    this.#counts.insert(at, counts);
    this.#bytes.insert(at, byteLengths);
    for (const segment of inserted) this.#cache.add(segment);
    this.segments = withInserted(this.segments, at, inserted);
  }
}
