// Recognizes clients that read a cold stream in order, one range after another.
//
//   … cold │ evicted again │ kept │ last range │ prefetched │ cold …

import type { SegmentCache } from '../../keyspace/containers/segment-cache.js';
import type { SegmentList } from './segment-list.js';
import type { Segment } from './stream-segment.js';

/** How many segments are fetched in advance, at least and at most. */
const aheadMin = 16;
const aheadMax = 64;
const prefetchedAtOnce = 16;
const keptBehind = 2;

/** A command has read the entries from one rank up to another, which is excluded. */
export function onRangeRead(
  list: SegmentList,
  cache: SegmentCache<Segment>,
  first: number,
  end: number,
): void {
  const { segments } = list;
  const previous = list.findRank(Math.max(0, first - 1));
  const last = list.findRank(end - 1);
  // Some clients repeat the last entry of a range.
  const overlap = list.countBefore(previous) + segments[previous]!.readEnd - first;
  segments[last]!.readEnd = end - list.countBefore(last);
  if (last === previous || (overlap !== 0 && overlap !== 1)) return;

  const { cold } = cache.home.owner;
  const due = last + Math.min(aheadMax, Math.max(aheadMin, last - previous));
  if (!segments[Math.min(due, segments.length - 1)]!.isPrefetched) {
    const missing = segments
      .slice(last + 1, due + prefetchedAtOnce)
      .filter(({ page, isPrefetched }) => page === undefined && !isPrefetched);
    if (cold.prefetch(missing.flatMap((segment) => cache.coldData(segment) ?? [])))
      for (const segment of missing) segment.isPrefetched = true;
  }

  // Otherwise a scan would displace all other values, and its pages would live long enough to need
  // a full garbage collection.
  for (let at = Math.max(0, previous - keptBehind); at < last - keptBehind; at++) {
    const segment = segments[at]!;
    if (segment.isPrefetched && cold.isMemoryShort) cache.giveBack(segment);
    segment.isPrefetched = false;
  }
}
