// Gives the summaries of a stream's cold segments to live.db, so that a start can skip their rows.
//
// Rows of groups and pending entries lie between those of entries, and a start has to read them. So
// a segment is stored in pieces around such rows or, if it has many, after they have been deleted.

import { lowerBound } from '../../base/lower-bound.js';
import type { Eviction } from '../../memory/large-values.js';
import { type Segment, summarize } from './stream-segment.js';

const piecesMax = 8;
const checkedAtOnce = 64;

export interface SummaryContext {
  readonly eviction: Eviction;
  /** The lowest number from `from` on of an element that is no entry, or Infinity. */
  nextOther(from: number): number;
}

export class StoredSummaries {
  /** The position of the cyclic search for cold segments without a stored summary. */
  #next = 0;

  /** For a segment that live.db has unchanged, and that is about to lose its page. */
  onEvict(context: SummaryContext, segment: Segment, previous: Segment | undefined): void {
    if (segment.isStored) return;
    const page = segment.page!;
    const bounds = [0];
    for (let first = 0; first < segment.count; bounds.push(first)) {
      if (bounds.length > piecesMax) return;
      const other = context.nextOther(page.numberOf(first));
      first = lowerBound(segment.count, (index) => page.numberOf(index) < other);
    }
    segment.summary ??= summarize(page);
    for (let at = 1; at < bounds.length; at++) {
      const piece = bounds.length === 2 ? segment : segment.slice(bounds[at - 1]!, bounds[at]!);
      store(context, piece, previous);
    }
    segment.isStored = true;
  }

  /** Checks some more segments. */
  catchUp(context: SummaryContext, segments: readonly Segment[]): void {
    for (let left = Math.min(checkedAtOnce, segments.length); left > 0; left--) {
      this.#next = (this.#next + 1) % segments.length;
      const segment = segments[this.#next]!;
      if (segment.isStored || segment.page !== undefined || segment.pinCount > 0) continue;
      if (segment.writeBack > context.eviction.savedWriteBack) continue;
      segment.deletedNumbers = undefined;
      if (context.nextOther(segment.firstNumber) < segment.lastNumber) continue;
      store(context, segment, segments[this.#next - 1]);
    }
  }
}

/** Ranges touch where they can, because a start searches each gap for rows. */
function store(context: SummaryContext, segment: Segment, previous: Segment | undefined): void {
  const gap = previous === undefined ? segment.firstNumber : previous.lastNumber + 1;
  const from = context.nextOther(gap) > segment.firstNumber ? gap : segment.firstNumber;
  context.eviction.summarize(segment.toRange(from));
  segment.isStored = true;
}
