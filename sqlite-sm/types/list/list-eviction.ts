// Which parts of a long list are in memory when not all of them fit.
//
//   producer ─▶ │ unsaved nodes │ cold │ cold │ cold │ … │ pages, fetched ahead │ ─▶ consumer
//
// Nodes that live.db has unchanged are joined into segments. What lies near an end from which
// elements are being taken stays in memory, or is fetched before the consumer gets there.

import type { ColdData } from '../../base/cold-data.js';
import { segmentLimits } from '../../keyspace/containers/segment-cache.js';
import type { Eviction } from '../../memory/large-values.js';
import { isCold, type ListNodes, settled } from './list-nodes.js';
import {
  type Extent,
  extentOfNode,
  joinExtents,
  type ListSegment,
  rangeOfExtent,
} from './list-segment.js';

/** Reading a segment takes time for each row, however short. */
const segmentCountMax = 2048;
/** About a millisecond of checksums. */
const segmentsAtOnce = 4;
/** In pages: how far ahead of a consumer segments are fetched, and how often that is checked. */
const fetchedAhead = 16;
const checkedEvery = 2;
/** More than `fetchedAhead`, or a page would be evicted as soon as it has arrived. */
const keptAhead = 20;

/** One end of the list. */
class End {
  /** The write-back that takes the last removal there. */
  droppedAt = 0;
  bytesUntilCheck = 0;
}

export class ListEviction {
  readonly #nodes: ListNodes;
  readonly #left = new End();
  readonly #right = new End();
  /** The position of the cyclic search for nodes that can leave. */
  #next = 0;

  constructor(nodes: ListNodes) {
    this.#nodes = nodes;
  }

  /** So many bytes were taken from one end. */
  onDropped(byteLength: number, isLeft: boolean): void {
    const nodes = this.#nodes;
    const { cold, elements } = nodes.home.owner;
    const end = isLeft ? this.#left : this.#right;
    end.droppedAt = elements.nextWriteBack;
    if (nodes.segmentCount === 0) return;
    end.bytesUntilCheck -= byteLength;
    if (end.bytesUntilCheck > 0) return;
    end.bytesUntilCheck = checkedEvery * segmentLimits.pageBytes;
    const wanted: ColdData[] = [];
    const count = this.#countNear(isLeft, fetchedAhead);
    for (let at = 0; at < count; at++) {
      const data = nodes.coldData(nodes.at(isLeft ? at : nodes.length - 1 - at));
      if (data !== undefined) wanted.push(data);
    }
    if (wanted.length > 0) cold.prefetchForEntries(wanted);
  }

  /** How many nodes at one end have the bytes of so many pages, or as many segments. */
  #countNear(isLeft: boolean, pageCount: number): number {
    const nodes = this.#nodes;
    const { pageBytes } = segmentLimits;
    let count = 0;
    for (let bytes = 0; bytes < pageCount * pageBytes && count < nodes.length; count++) {
      const node = nodes.at(isLeft ? count : nodes.length - 1 - count);
      bytes += Math.max(node.end - node.start, isCold(node) ? pageBytes / 2 : 0);
    }
    return count;
  }

  /** As `Large.evict`. */
  evict(eviction: Eviction): boolean {
    const nodes = this.#nodes;
    const { savedWriteBack } = eviction;
    const keptLeft = this.#left.droppedAt > savedWriteBack ? this.#countNear(true, keptAhead) : 0;
    const keptRight =
      this.#right.droppedAt > savedWriteBack ? this.#countNear(false, keptAhead) : 0;
    if (keptLeft + keptRight >= nodes.length) return false;
    let hasProgressed = this.#dropPages(keptLeft, nodes.length - keptRight);
    if (nodes.copiedAt > savedWriteBack) return hasProgressed;
    for (let count = 0; count < segmentsAtOnce; count++) {
      if (!this.#makeSegment(eviction, keptLeft, nodes.length - keptRight)) break;
      hasProgressed = true;
    }
    return hasProgressed;
  }

  /** Of the nodes from one number up to another. */
  #dropPages(from: number, to: number): boolean {
    const nodes = this.#nodes;
    const first = nodes.at(from).position;
    const last = nodes.at(to - 1).position;
    const isKept = ({ firstNumber }: ListSegment) => firstNumber < first || firstNumber > last;
    return nodes.segments?.cache.evict(0, isKept) ?? false;
  }

  /** Of some of the nodes from one number up to another. Returns false if none can leave. */
  #makeSegment(eviction: Eviction, from: number, to: number): boolean {
    const nodes = this.#nodes;
    const isSaved = (_: number, writeBack: number) => writeBack <= eviction.savedWriteBack;
    const next = this.#next > from && this.#next < to ? this.#next : from;
    let number = nodes.findNode(next, to, isSaved);
    if (number === to) {
      number = nodes.findNode(from, next, isSaved);
      if (number === next) return false;
    }
    const [first, end] = this.#neighboursOf(number, from, to, eviction.savedWriteBack);
    let extent = this.#extentOf(first);
    for (let at = first + 1; at < end; at++) extent = joinExtents(extent, this.#extentOf(at));
    if (end - first === 1 && isCold(nodes.at(first))) nodes.settle(first);
    else nodes.putSegment(first, end, extent);
    this.#next = first + 1;
    if (!nodes.home.owner.budget.features.coldLists) return true;
    // Ranges touch where they can, because a start searches each gap for rows.
    const begin = first === 0 ? extent.from : nodes.endOf(nodes.at(first - 1));
    eviction.summarize(rangeOfExtent(extent, begin));
    return true;
  }

  /**
   * The nodes around one that fit into a segment with it. Short segments are among them, or a slow
   * producer would leave one for each write-back.
   */
  #neighboursOf(
    number: number,
    from: number,
    to: number,
    savedWriteBack: number,
  ): readonly [first: number, end: number] {
    const nodes = this.#nodes;
    let bytes = 0;
    let count = 0;
    const join = (at: number): boolean => {
      const node = nodes.at(at);
      const writeBack = nodes.writeBackOf(at);
      if (writeBack > savedWriteBack && writeBack !== settled) return false;
      // A reader has the page or waits for it.
      const segment = isCold(node) ? nodes.segments?.of(node) : undefined;
      if (segment?.page !== undefined || (segment?.pinCount ?? 0) > 0) return false;
      const fits =
        bytes + node.end - node.start <= segmentLimits.pageBytes &&
        count + node.count <= segmentCountMax;
      if (!fits) return false;
      bytes += node.end - node.start;
      count += node.count;
      return true;
    };
    let first = number;
    let end = number + 1;
    if (!join(number)) return [first, end];
    while (first > from && join(first - 1)) first--;
    while (end < to && join(end)) end++;
    return [first, end];
  }

  #extentOf(number: number): Extent {
    const nodes = this.#nodes;
    const node = nodes.at(number);
    const segment = isCold(node) ? nodes.segments?.of(node) : undefined;
    return segment?.extent ?? extentOfNode(nodes.locate(node));
  }
}
