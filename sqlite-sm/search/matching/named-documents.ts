// Finds the documents of given keys in a view, for INKEYS and FT.MGET.

import type { Work } from '../../base/work.js';
import type { Bytes } from '../base/bytes.js';
import type { ContentsView } from '../contents/contents.js';
import type { Segment } from '../contents/segment.js';
import type { Documents } from './document-sets.js';

const stepsPerYield = 256;

/** Removed documents are among the results. */
export function* documentsOfKeys(
  view: ContentsView,
  keys: ReadonlySet<Bytes>,
): Work<Map<Segment, Documents>> {
  const found = new Map<Segment, Set<number>>();
  const offer = (segment: Segment | undefined, document: number): void => {
    if (segment === undefined) return;
    const count = segment === view.segments.at(-1) ? view.lastCount : segment.documents.count;
    // The document may be newer than the view, or of a later segment in the same place.
    if (document >= count || !keys.has(segment.documents.keys.at(document))) return;
    found.set(segment, (found.get(segment) ?? new Set<number>()).add(document));
  };
  let steps = 0;
  for (const key of keys) {
    const location = view.present.locate(key);
    if (location !== undefined) offer(view.places[location >>> 16], location & 0xffff);
    if (++steps % stepsPerYield === 0) yield;
  }
  // These keys have changed since the view. Later changes cannot matter, so the walk ends.
  const removalCount = view.present.removalCount - view.removalCount;
  for (let each = view.lastRemoval.next, at = 0; at < removalCount; each = each!.next, at++) {
    offer(each!.segment, each!.document);
    if (++steps % stepsPerYield === 0) yield;
  }
  return new Map([...found].map(([segment, each]) => [segment, Uint16Array.from(each).sort()]));
}
