import type { Bytes } from '../base/bytes.js';
import { SearchError } from '../base/errors.js';
import type { Segment } from '../contents/segment.js';
import type { Documents } from './document-sets.js';

/** Some matches of one segment. `at` is a position in `documents`. */
export interface Matches {
  readonly segment: Segment;
  readonly documents: Documents;
  /** Further matches, which were left out because their scores are too low. */
  readonly skippedCount?: number;
  /** Undefined unless scores were asked for. */
  readonly scores: ArrayLike<number> | undefined;
  /** For each of `Selection.aliases`. */
  distancesAt(at: number): readonly (number | undefined)[];
  /** The keys of the matches that are reported after these, if they are known. */
  readonly following?: () => Iterable<Bytes>;
}

export function* matchedKeysAfter(matches: Matches, at: number): Iterable<Bytes> {
  const { segment, documents, following } = matches;
  for (const document of documents.subarray(at + 1)) yield segment.documents.keys.at(document);
  if (following !== undefined) yield* following();
}

/** A query holds an object for each of so many hits at most. */
export const heldHitsMax = 100_000;

export function tooManyHits(): SearchError {
  return new SearchError(
    `A query can order at most ${heldHitsMax} hits. Narrow it, or use FT.AGGREGATE WITHCURSOR`,
  );
}
