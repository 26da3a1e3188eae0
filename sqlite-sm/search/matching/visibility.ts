// Which documents of a segment a query may see.

import type { ContentsView } from '../contents/contents.js';
import { columns, outcomes } from '../contents/document-table.js';
import type { Segment } from '../contents/segment.js';
import { type Documents, filtered } from './document-sets.js';

/** An index as of one state of its group. */
export interface IndexView {
  readonly contents: ContentsView;
  /** As in `KeyFinder`: keys have expired up to the stamp, and may have by the leader's clock. */
  readonly stampMs: number;
  readonly nowMs: number;
  /** Undefined: the group serves the slots of all its keys. */
  readonly isHidden: ((slot: number) => boolean) | undefined;
}

/** A match has expired by the clock, but not by the stamp. The query has to run again. */
export class NeedsNewerStamp extends Error {}

/** Whether indexed documents of the segment may have expired, or be in transit. */
export function mayHide({ nowMs, isHidden }: IndexView, { documents }: Segment): boolean {
  return documents.firstExpiryMs <= nowMs || isHidden !== undefined;
}

/** Without the documents that were removed, are not indexed, have expired, or are in transit. */
export function visible(view: IndexView, segment: Segment, documents: Documents): Documents {
  const table = segment.documents;
  const isWhole = table.hasOnlyIndexed && table.currentCount === table.count;
  if (isWhole && !mayHide(view, segment)) return documents;
  return filtered(documents, (document) => isVisible(view, segment, document));
}

export function isVisible(
  view: IndexView,
  { documents: table }: Segment,
  document: number,
): boolean {
  const { stampMs, nowMs, isHidden, contents } = view;
  if (table.removedAt[document]! <= contents.removalCount) return false;
  if (!table.hasOnlyIndexed && table.get(document, columns.outcome) !== outcomes.indexed)
    return false;
  if (isHidden?.(table.get(document, columns.slot)) === true) return false;
  if (table.firstExpiryMs > nowMs || table.expiresMs(document) > nowMs) return true;
  if (table.expiresMs(document) > stampMs) throw new NeedsNewerStamp();
  return false;
}
