// The segments of one list, by the ids that its cold nodes have.

import assert from 'node:assert/strict';
import type { SegmentHome } from '../../keyspace/containers/row-source.js';
import { SegmentCache } from '../../keyspace/containers/segment-cache.js';
import type { ListNode } from '../../memory/node-sequence.js';
import { type Extent, type ListPage, ListSegment } from './list-segment.js';

/** The memory of a segment without its page. */
const segmentBytes = 220;

export class ListSegments {
  readonly cache: SegmentCache<ListSegment>;
  readonly #byId = new Map<number, ListSegment>();
  #lastId = 0;

  constructor(home: SegmentHome, cache = new SegmentCache<ListSegment>(home)) {
    this.cache = cache;
  }

  /** With the segments of these nodes. `collection` is as in `Large.copyAs`. */
  copy(nodes: Iterable<ListNode>, collection: number | undefined): ListSegments {
    const copy = new ListSegments(this.cache.home, this.cache.copy(collection));
    for (const node of nodes) {
      const { extent, page } = this.of(node);
      const segment = new ListSegment(extent);
      segment.page = page;
      copy.restore(node.block, segment);
    }
    copy.#lastId = this.#lastId;
    return copy;
  }

  get count(): number {
    return this.#byId.size;
  }

  get usedBytes(): number {
    return this.cache.hotBytes + segmentBytes * this.#byId.size;
  }

  of(node: ListNode): ListSegment {
    const segment = this.#byId.get(node.block);
    assert(segment !== undefined, 'A cold node has a segment');
    return segment;
  }

  /** Returns the id of a new segment without a page. */
  add(extent: Extent): number {
    // A node has 32 bits for it.
    do this.#lastId = (this.#lastId + 1) >>> 0;
    while (this.#byId.has(this.#lastId));
    this.restore(this.#lastId, new ListSegment(extent));
    return this.#lastId;
  }

  /**
   * Its page is dropped. Otherwise the undo log of a long script would keep every page that the
   * script has changed.
   */
  remove(node: ListNode): ListSegment {
    const segment = this.of(node);
    this.cache.remove(segment);
    segment.page = undefined;
    this.#byId.delete(node.block);
    return segment;
  }

  restore(id: number, segment: ListSegment): void {
    assert(!this.#byId.has(id), 'The id of a segment is free');
    this.#byId.set(id, segment);
    this.cache.add(segment);
  }

  /** It remains the same object, so that pins and the limit of borrowed pages still apply. */
  resize(segment: ListSegment, extent: Extent, page: ListPage | undefined): void {
    this.cache.remove(segment);
    segment.extent = extent;
    segment.page = page;
    this.cache.add(segment);
  }
}
