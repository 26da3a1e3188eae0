// Leaves out the matches in blocks whose BM25 scores cannot reach those of the best hits so far.
// They have been counted, so the total stays exact.

import {
  blockShift,
  boundedDocumentsMin,
  computeBounds,
  frequencyBounds,
  lengthBounds,
} from '../contents/block-bounds.js';
import { frequencyUnit } from '../contents/postings.js';
import { segmentDocumentsMax } from '../contents/segment.js';
import type { TextTerm } from '../query/syntax.js';
import { b, k1 } from './bm25.js';
import { copyOfScratch, type Documents, scratch } from './document-sets.js';
import type { Matcher } from './matcher.js';

/** The sum of more bounds rules little out, and would take too long without a pause. */
const termsMax = 32;
/** The bounds of a longer list are not computed for one query. */
const computedPostingsMax = 1024;
/** Bounds and scores are rounded differently. */
const margin = 1 + 1e-9;

const sums = new Float64Array(segmentDocumentsMax >>> blockShift);
const computed = new Uint8Array(2 * sums.length);

/** The documents whose sum may reach `least`. `factors`: the IDF of each word times its weight. */
export function competitive(
  matcher: Matcher,
  documents: Documents,
  factors: ReadonlyMap<TextTerm, number>,
  averageLength: number,
  least: number,
): Documents {
  if (documents.length < boundedDocumentsMin || factors.size > termsMax) return documents;
  const blockCount = (documents.at(-1)! >>> blockShift) + 1;
  // The bounds of a block cost as much as the score of a document.
  if (documents.length < blockCount) return documents;
  const perFrequency = k1 * (1 - b) * frequencyUnit;
  const perLength = (k1 * b * frequencyUnit) / averageLength;
  let unbounded = 0;
  sums.fill(0);
  for (const [query, factor] of factors) {
    const term = typeof query.text === 'string' ? matcher.termOf(query) : undefined;
    if (term === -1) continue;
    const most = factor * (k1 + 1);
    const bounds = term === undefined ? undefined : boundsOf(matcher, term, documents.length);
    if (bounds === undefined) unbounded += most;
    for (let block = 0; bounds !== undefined && block < blockCount; block++) {
      // A frequency of 0 adds nothing.
      const frequencyPart = perFrequency / frequencyBounds[bounds[2 * block]!]!;
      sums[block]! +=
        most / (1 + frequencyPart + perLength * lengthBounds[bounds[2 * block + 1]!]!);
    }
  }
  let count = 0;
  for (let at = 0; at < documents.length; at++) {
    const isRuledOut = (unbounded + sums[documents[at]! >>> blockShift]!) * margin < least;
    if (!isRuledOut) scratch[count++] = documents[at]!;
  }
  return count === documents.length ? documents : copyOfScratch(count);
}

/** Undefined if they would cost more than the scores. They are valid until the next call. */
function boundsOf({ segment }: Matcher, term: number, matchCount: number): Uint8Array | undefined {
  const { bounds, postings, documents } = segment;
  const stored = bounds.of(term);
  const isLong = (postings.lengths[term] ?? 0) > Math.min(matchCount, computedPostingsMax);
  if (stored !== undefined || isLong) return stored;
  computeBounds(postings, documents, term, computed.fill(0));
  return computed;
}
