// The order by detail and name of a collection that is partly cold.
//
// Each part in memory has its own order, and so have the cold elements, apart from the order within
// a tie group (tie-groups.ts). A rank of the whole is found by binary searches in all of them. That
// reads nothing unless the rank lies inside a tie group.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import type { ColdData } from '../../../base/cold-data.js';
import type { Element } from '../../../base/element.js';
import { lowerBound } from '../../../base/lower-bound.js';
import type { IndexedElements, IsBefore } from '../indexed-elements.js';
import { type ColdElements, ofRanked } from './cold-elements.js';
import type { ElementPages } from './element-pages.js';
import { groupOfPlace, tieGroupSize } from './tie-groups.js';

/** The only detail at which a bound looks at names, and the name that it compares them with. */
export interface Tie {
  readonly detail: number;
  readonly name: Uint8Array;
}

type Ordered = Pick<IndexedElements, 'rankedCount' | 'elementAtRank' | 'rankedBefore'>;

/** A rank of the whole, as ranks of the parts. */
interface Cut {
  /** For each part in memory. */
  readonly ranks: readonly number[];
  /** The cold elements below this rank come before the cut, and those from `coldEnd` on behind. */
  readonly coldRank: number;
  readonly coldEnd: number;
  /** The numbers of the cold elements between these that come before it. */
  readonly before: ReadonlySet<number>;
}

/** The elements between two cuts. */
export interface RankRange {
  readonly hot: readonly { part: IndexedElements; first: number; end: number }[];
  /** Rows of `ColdElements.byRank`, one behind the other. */
  readonly coldRows: Float64Array;
}

/** So many elements are read and sorted together. */
const windowRanks = 1024;
/** As many as one fetch takes. */
const followingMax = 8192;

export class PagedRanks {
  readonly #hot: readonly IndexedElements[];
  readonly #cold: ColdElements;
  readonly #pages: ElementPages;
  readonly #hotCount: number;

  /** It is valid until an element changes, leaves memory or comes back. */
  constructor(hot: readonly IndexedElements[], cold: ColdElements, pages: ElementPages) {
    this.#hot = hot.filter(({ rankedCount }) => rankedCount > 0);
    this.#hotCount = hot.reduce((sum, { rankedCount }) => sum + rankedCount, 0);
    this.#cold = cold;
    this.#pages = pages;
  }

  /** Of the elements that have a detail. */
  get count(): number {
    return this.#hotCount + this.#cold.byRank.length;
  }

  get firstDetail(): number | undefined {
    const details = this.#detailsAt(() => 0);
    return details.length === 0 ? undefined : Math.min(...details);
  }

  get lastDetail(): number | undefined {
    const details = this.#detailsAt((count) => count - 1);
    return details.length === 0 ? undefined : Math.max(...details);
  }

  #detailsAt(rankOf: (count: number) => number): number[] {
    const { byRank } = this.#cold;
    const details = this.#hot.map((part) => detailOf(part.elementAtRank(rankOf(part.rankedCount))));
    if (byRank.length > 0) details.push(byRank.at(rankOf(byRank.length))[ofRanked.detail]!);
    return details;
  }

  /** As in `IndexedElements`. */
  hasDetail(detail: number, count: 1 | 2): boolean {
    let found = 0;
    this.#cold.byRank.walk(detail, -Infinity, (row) => row[0] === detail && ++found < count);
    for (const part of this.#hot) {
      if (found < count && part.hasDetail(detail, 1)) found += part.hasDetail(detail, 2) ? 2 : 1;
    }
    return found >= count;
  }

  /** With `tie` it needs one fetch at most. Otherwise each name that is asked for needs one. */
  countBefore(isBefore: IsBefore, tie?: Tie): number {
    const hot = this.#hot.reduce((sum, part) => sum + part.countBefore(isBefore), 0);
    const { byRank, ties } = this.#cold;
    if (tie === undefined) {
      const nameAt = (rank: number) => this.#readCold(rank, rank + 1)[0]!.name as Buffer;
      const isRowBefore = (rank: number) => isBefore(byRank.at(rank)[0]!, () => nameAt(rank));
      return hot + lowerBound(byRank.length, isRowBefore);
    }
    const group = ties.groupOf(tie.name);
    const first = byRank.countBefore(tie.detail, group);
    const tied = this.#readCold(first, byRank.countBefore(tie.detail, group + tieGroupSize));
    const before = tied.filter(({ name }) => isBefore(tie.detail, () => name as Buffer));
    return hot + first + before.length;
  }

  /**
   * About the rank of a name among elements whose details are equal, without a read. It is too low
   * by at most a tie group. If details differ, the one in the middle is taken for all.
   */
  estimateBefore(name: Uint8Array): number {
    const { byRank, ties } = this.#cold;
    if (byRank.length === 0) return 0;
    const middle = byRank.at(byRank.length >>> 1)[ofRanked.detail]!;
    const hot = this.#hot.reduce((sum, part) => sum + part.rankedBefore(middle, name), 0);
    return hot + byRank.countBefore(middle, ties.groupOf(name));
  }

  // ---------------------------------------------------------------------------- ranges

  /** From one rank up to another, until the callback returns false. May throw `ColdMiss`. */
  walk(first: number, end: number, isBackwards: boolean, onElement: (each: Element) => boolean) {
    let last: Cut | undefined;
    for (let passed = 0; passed < end - first; passed += windowRanks) {
      const near = isBackwards ? end - passed : first + passed;
      const far = isBackwards
        ? Math.max(first, near - windowRanks)
        : Math.min(end, near + windowRanks);
      const others = isBackwards
        ? () => this.#coldNumbersOf(Math.max(first, near - followingMax), near)
        : () => this.#coldNumbersOf(near, end);
      const cuts = [last ?? this.#cutAt(near, others), this.#cutAt(far, others)] as const;
      last = cuts[1];
      const range = isBackwards ? this.#rangeOf(cuts[1], cuts[0]) : this.#rangeOf(...cuts);
      const elements = this.#elementsOf(range, others);
      if (!(isBackwards ? elements.reverse() : elements).every(onElement)) return;
    }
  }

  /** May throw `ColdMiss`. */
  between(first: number, end: number): RankRange {
    return this.#rangeOf(this.#cutAt(first), this.#cutAt(end));
  }

  /** The size of the names and values from one rank up to another. */
  byteLengthOf(first: number, end: number): number {
    const { hot, coldRows } = this.between(first, end);
    let byteLength = 0;
    for (const { part, first, end } of hot) {
      part.visitRanks(first, end - first, false, (_, start, __, to) => (byteLength += to - start));
    }
    for (let at = ofRanked.number; at < coldRows.length; at += ofRanked.end) {
      byteLength += this.#cold.get(coldRows[at]!).byteLength;
    }
    return byteLength;
  }

  /** What `walk` would read first for these ranks. It reads nothing itself. */
  coldData(first: number, end: number): Iterable<ColdData> {
    return this.#pages.scattered(this.#coldNumbersOf(first, end));
  }

  #rangeOf(from: Cut, to: Cut): RankRange {
    const rows = new Float64Array(ofRanked.end * (to.coldEnd - from.coldRank));
    let [rank, length] = [from.coldRank, 0];
    this.#cold.byRank.walkFrom(rank, (row) => {
      if (rank === to.coldEnd) return false;
      const number = row[ofRanked.number]!;
      const isBeforeEnd = rank++ < to.coldRank || to.before.has(number);
      if (!isBeforeEnd || from.before.has(number)) return true;
      rows.set(row, length);
      length += ofRanked.end;
      return true;
    });
    return {
      hot: this.#hot.map((part, at) => ({ part, first: from.ranks[at]!, end: to.ranks[at]! })),
      coldRows: rows.subarray(0, length),
    };
  }

  #elementsOf({ hot, coldRows }: RankRange, others: () => number[]): Element[] {
    const elements: Element[] = [];
    for (let at = ofRanked.number; at < coldRows.length; at += ofRanked.end) {
      elements.push(this.#pages.read(coldRows[at]!, others));
    }
    for (const { part, first, end } of hot) {
      const length = elements.length + end - first;
      if (first < end) part.walkRanks(first, (element) => elements.push(element) < length);
    }
    return elements.sort(compareRanks);
  }

  // ---------------------------------------------------------------------------- cuts

  #cutAt(rank: number, others?: () => number[]): Cut {
    const { byRank } = this.#cold;
    const coldRank = this.#coldRankOfGroupEndingBehind(rank);
    let coldEnd = coldRank;
    if (coldRank < byRank.length && this.#rankOfGroup(coldRank, 'start') < rank) {
      const row = byRank.at(coldRank);
      coldEnd = byRank.countBefore(row[0]!, groupOfPlace(row[1]!) + tieGroupSize);
    }
    const tied = this.#readCold(coldRank, coldEnd, others).sort(compareRanks);
    const ranks = divide([...this.#hot, orderOf(tied)], rank - coldRank);
    const before = new Set(tied.slice(0, ranks.pop()).map(({ number }) => number));
    return { ranks, coldRank, coldEnd, before };
  }

  /** The first cold element whose tie group does not lie completely before this rank. */
  #coldRankOfGroupEndingBehind(rank: number): number {
    return this.#searchCold(rank, (coldRank) => this.#rankOfGroup(coldRank, 'end') <= rank);
  }

  /** A binary search among the cold elements whose tie groups can be at this rank of the whole. */
  #searchCold(rank: number, isBefore: (coldRank: number) => boolean): number {
    const high = Math.min(this.#cold.byRank.length, rank + tieGroupSize);
    const low = Math.max(0, Math.min(high, rank - this.#hotCount - tieGroupSize));
    return low + lowerBound(high - low, (at) => isBefore(low + at));
  }

  /** Where the tie group of a cold element starts or ends, with the group's elements in memory. */
  #rankOfGroup(coldRank: number, side: 'start' | 'end'): number {
    const { byRank, ties } = this.#cold;
    const row = byRank.at(coldRank);
    const detail = row[ofRanked.detail]!;
    const place = groupOfPlace(row[ofRanked.place]!) + (side === 'end' ? tieGroupSize : 0);
    const isBefore: IsBefore = (other, nameOf) =>
      other === detail ? ties.groupOf(nameOf()) < place : other < detail;
    const hot = this.#hot.reduce((sum, part) => sum + part.countBefore(isBefore), 0);
    return hot + byRank.countBefore(detail, place);
  }

  /** Of the first cold elements whose tie groups reach into these ranks of the whole. */
  #coldNumbersOf(first: number, end: number): number[] {
    if (first >= end) return [];
    const coldEnd = this.#searchCold(end, (rank) => this.#rankOfGroup(rank, 'start') < end);
    const coldFirst = this.#coldRankOfGroupEndingBehind(first);
    return this.#numbersOfCold(coldFirst, Math.min(coldEnd, coldFirst + followingMax));
  }

  #numbersOfCold(first: number, end: number): number[] {
    const numbers: number[] = [];
    if (first >= end) return numbers;
    this.#cold.byRank.walkFrom(first, (row) => numbers.push(row[ofRanked.number]!) < end - first);
    return numbers;
  }

  #readCold(first: number, end: number, others?: () => number[]): Element[] {
    const numbers = this.#numbersOfCold(first, end);
    const all = () => [...new Set([...numbers, ...(others?.() ?? [])])];
    return numbers.map((number) => this.#pages.read(number, all));
  }
}

/** How many of the first `count` elements of all each part has. */
function divide(parts: readonly Ordered[], count: number): number[] {
  const total = parts.reduce((sum, { rankedCount }) => sum + rankedCount, 0);
  const ranks = parts.map((part) => {
    const low = Math.max(0, count - (total - part.rankedCount));
    const isAmongThem = (rank: number): boolean => {
      const element = part.elementAtRank(rank);
      let before = rank;
      for (const other of parts) {
        if (other !== part) before += other.rankedBefore(detailOf(element), element.name);
      }
      return before < count;
    };
    return low + lowerBound(Math.min(count, part.rankedCount) - low, (at) => isAmongThem(low + at));
  });
  assert(ranks.reduce((a, b) => a + b) === count, 'No two elements have the same rank');
  return ranks;
}

function orderOf(sorted: readonly Element[]): Ordered {
  return {
    rankedCount: sorted.length,
    elementAtRank: (rank) => sorted[rank]!,
    rankedBefore: (detail, name) =>
      lowerBound(sorted.length, (at) => compareRanks(sorted[at]!, { detail, name }) < 0),
  };
}

type Ranked = Pick<Element, 'detail' | 'name'>;

function compareRanks(a: Ranked, b: Ranked): number {
  if (a.detail === b.detail) return Buffer.compare(a.name, b.name);
  return detailOf(a) < detailOf(b) ? -1 : 1;
}

function detailOf({ detail }: Ranked): number {
  assert(detail !== undefined, 'A ranked element has a detail');
  return detail;
}
