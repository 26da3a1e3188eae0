// A long stream or list leaves memory in segments: runs of elements that are read together, as one
// page. This knows which segments have their page in memory, and gets the others from live.db.

import type { Buffer } from 'node:buffer';
import type { ColdData, ColdReader } from '../../base/cold-data.js';
import { type CopySource, RowSource, type SegmentHome } from './row-source.js';

/** Only tests change these, and only lower them. */
export const segmentLimits = {
  /** What the slots of a stream's page can address. A longer page has a single element. */
  pageBytes: 64 * 1024,
  /**
   * Eviction does not run during a command, so only so much of what commands have read without a
   * fetch stays in memory.
   */
  borrowedBytes: 16 * 1024 * 1024,
};

/** A page that one command reads twice counts less, so that a loop does not read it each time. */
const rereadShare = 1 / 8;
/** About a millisecond of checksums. */
const evictedAtOnce = 8;

export interface CachedSegment {
  page: { readonly bytes: Buffer } | undefined;
  /** The size of a page with exactly its elements. */
  readonly pageBytes: number;
  readonly firstNumber: number;
  readonly lastNumber: number;
  /** The write-back that takes the last change. */
  readonly writeBack: number;
  pinCount: number;
  isUsed: boolean;
  /** The last command that has read it from live.db. */
  readingCommand: number;
  /** Undefined if the rows do not have exactly its elements. */
  pageFrom(rows: Buffer): this['page'];
  /** Whether the undo of the running command, which has this number, needs the page. */
  isPageNeededBy?(commandNumber: number): boolean;
  /** The page is about to leave memory. */
  beforeEviction?(): void;
}

export class SegmentCache<Segment extends CachedSegment> {
  readonly home: SegmentHome;
  /** The memory of the pages, and what the others would take. */
  hotBytes = 0;
  coldBytes = 0;
  /** In the order of eviction. */
  readonly #hot = new Set<Segment>();
  /** Of cold segments. `failed`: the rows did not match. */
  #reads: Map<Segment, ColdData | 'failed'> | undefined;
  readonly #rows: RowSource;

  constructor(home: SegmentHome, rows = new RowSource(home)) {
    this.home = home;
    this.#rows = rows;
  }

  /** Without segments. `collection` is as in `Large.copyAs`. */
  copy(collection: number | undefined): SegmentCache<Segment> {
    const rows = this.#rows.copy(collection);
    return new SegmentCache<Segment>(rows.home, rows);
  }

  get nextWriteBack(): number {
    return this.home.owner.elements.nextWriteBack;
  }

  // ---------------------------------------------------------------------------- accounting

  /** The size of a cold segment must not change between `add` and `remove`. */
  add(segment: Segment): void {
    if (segment.page === undefined) this.coldBytes += segment.pageBytes;
    else {
      this.hotBytes += segment.page.bytes.length;
      this.#hot.add(segment);
    }
  }

  remove(segment: Segment): void {
    if (segment.page === undefined) this.coldBytes -= segment.pageBytes;
    else this.hotBytes -= segment.page.bytes.length;
    this.#hot.delete(segment);
    this.#reads?.delete(segment);
  }

  /** Whether the segment still belongs to the collection and has its page in memory. */
  isHot(segment: Segment): boolean {
    return this.#hot.has(segment);
  }

  setPage(segment: Segment, page: Segment['page']): void {
    this.remove(segment);
    segment.page = page;
    this.add(segment);
  }

  /** For changes of memory that `Keyspace.save` does not see. */
  recount(): void {
    this.#rows.recount();
  }

  // ---------------------------------------------------------------------------- reading

  /** Returns the page of a cold segment. May throw `ColdMiss`. */
  read(segment: Segment, following: () => Iterable<ColdData>): NonNullable<Segment['page']> {
    const { cold } = this.home.owner;
    while (segment.page === undefined) {
      const data = this.coldData(segment);
      if (data === undefined) throw this.#rows.failure(segment.firstNumber, segment.lastNumber);
      data.keep(cold.read(data, following));
    }
    if (this.#rows.hasKey) this.#borrow(segment);
    return segment.page;
  }

  /** Undefined if there is nothing to fetch. */
  coldData(segment: Segment): ColdData | undefined {
    if (segment.page !== undefined) return undefined;
    this.#reads ??= new Map();
    const known = this.#reads.get(segment);
    if (known !== undefined) return known === 'failed' ? undefined : known;
    const { typeCode } = this.home;
    const { source } = this.#rows;
    const { collection } = source ?? this.home;
    const data: ColdData = {
      rows: { typeCode, collection, from: segment.firstNumber, to: segment.lastNumber + 1 },
      byteLength: segment.pageBytes,
      pin: () => void segment.pinCount++,
      unpin: () => void segment.pinCount--,
      keep: (rows) => {
        if (this.#reads!.get(segment) === data) this.#keep(segment, source, rows);
      },
    };
    this.#reads.set(segment, data);
    return data;
  }

  #keep(segment: Segment, source: CopySource | undefined, rows: Buffer): void {
    const page = segment.pageFrom(rows);
    if (page !== undefined) {
      this.setPage(segment, page);
      segment.isUsed = true;
      // Eviction does not visit a copy without a key.
      if (!this.#rows.hasKey) this.#borrow(segment);
      this.recount();
    } else if (source === undefined) {
      // The key may have been deleted during the fetch, so only the next read reports damage.
      this.#reads!.set(segment, 'failed');
    } else {
      this.#rows.reject(source);
      this.#reads!.delete(segment);
    }
  }

  // ---------------------------------------------------------------------------- eviction

  /** As `Large.evict`. `onEvict` is called while the segment still has its page. */
  evict(
    savedWriteBack: number,
    isKept: (segment: Segment) => boolean,
    onEvict?: (segment: Segment) => void,
  ): boolean {
    const used: Segment[] = [];
    let count = 0;
    for (const segment of this.#hot) {
      if (segment.writeBack > savedWriteBack || segment.pinCount > 0 || isKept(segment)) continue;
      if (segment.isUsed) {
        used.push(segment);
        continue;
      }
      onEvict?.(segment);
      this.#dropPage(segment);
      if (++count === evictedAtOnce) break;
    }
    for (const segment of used) {
      segment.isUsed = false;
      this.#hot.delete(segment);
      this.#hot.add(segment);
    }
    return count + used.length > 0;
  }

  #dropPage(segment: Segment): void {
    segment.beforeEviction?.();
    this.setPage(segment, undefined);
  }

  #borrow(segment: Segment): void {
    const { cold, undo } = this.home.owner;
    const borrowed = borrowedOf.get(cold) ?? { byteLength: 0, pages: [] };
    borrowedOf.set(cold, borrowed);
    while (borrowed.byteLength > segmentLimits.borrowedBytes) {
      const oldest = borrowed.pages.shift()!;
      borrowed.byteLength -= oldest.byteLength;
      const [cache, other] = [oldest.cache.deref(), oldest.segment.deref()];
      if (cache !== undefined && other !== undefined && other !== segment) cache.giveBack(other);
    }
    const share = segment.readingCommand === undo.commandNumber ? rereadShare : 1;
    segment.readingCommand = undo.commandNumber;
    const byteLength = share * Math.max(segment.pageBytes, segmentLimits.pageBytes);
    borrowed.pages.push({ cache: new WeakRef(this), segment: new WeakRef(segment), byteLength });
    borrowed.byteLength += byteLength;
  }

  /** Evicts a segment that was read from live.db, unless it is needed. Also during a command. */
  giveBack(segment: Segment): void {
    if (!this.isHot(segment) || segment.pinCount > 0) return;
    if (segment.isPageNeededBy?.(this.home.owner.undo.commandNumber)) return;
    this.#dropPage(segment);
    this.recount();
  }
}

/** The references are weak so that a deleted collection frees its memory. */
interface BorrowedPage {
  readonly cache: WeakRef<{ giveBack(segment: CachedSegment): void }>;
  readonly segment: WeakRef<CachedSegment>;
  readonly byteLength: number;
}

/** All collections of a keyspace share the limit. */
const borrowedOf = new WeakMap<
  ColdReader,
  { byteLength: number; readonly pages: BorrowedPage[] }
>();
