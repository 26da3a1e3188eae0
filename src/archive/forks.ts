// Copies of a cluster's volumes have its id, but continue its log with other entries. Two such
// histories must never be mixed. Two uploaders of one cluster, however, are harmless.

import type { EntryId } from '../group/index.js';
import { type Chain, chainOf, type Manifest } from './manifest.js';

export class ForkError extends Error {}

/** Whether one log cannot have both these entries and those of the chain. */
export function contradicts({ termChanges, last }: Chain, entries: readonly EntryId[]): boolean {
  return [...termChanges, last].some((one) =>
    entries.some((other) => isOutOfOrder(one, other) || isOutOfOrder(other, one)),
  );
}

/** Terms and stamps never decrease along a log. */
function isOutOfOrder(earlier: EntryId, later: EntryId): boolean {
  return earlier.index <= later.index && (earlier.term > later.term || earlier.stamp > later.stamp);
}

export function areForked(one: Manifest, other: Manifest): boolean {
  return one.groups.some(({ group, termChanges, last }) => {
    const chain = chainOf(other, group);
    return chain !== undefined && contradicts(chain, [...termChanges, last]);
  });
}
