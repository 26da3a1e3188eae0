// Copies of a cluster's volumes have its id, but continue its log with other entries. Two such
// histories must never be mixed. Two uploaders of one cluster, however, are harmless.

import type { EntryId } from '../../group/index.js';
import type { SurveyedGroup } from './checkpoints.js';
import { type Chain, chainOf, type Manifest, type StoredManifest } from './manifest.js';
import type { Objects } from './objects.js';

/** The uploader must not continue its manifest. A new one may find a better one. */
export class ForkError extends Error {}

/** As in `ManifestWriter`. */
interface Stored {
  readonly draft: Manifest;
  readonly others: readonly StoredManifest[];
  readonly hasSaved: boolean;
}

/** A cluster that is refused leaves an object here, for all later uploaders to see. */
const refusalsFolder = 'refusals';

/**
 * Throws if the draft is not the history of this cluster. If only the manifest of another uploader
 * is not, the upload can go on, and the error is returned for the caller to report.
 */
export async function checkForks(
  objects: Objects,
  { draft, others, hasSaved }: Stored,
  surveyed: readonly SurveyedGroup[],
): Promise<Error | undefined> {
  const text = (name: string): string =>
    `"${objects.urlOf(name)}" has another history of this cluster, as from a copy of its ` +
    'volumes. Give each cluster its own path';
  const hasRefused = async () => (await objects.list(refusalsFolder)).size > 0;
  if (isForeign(draft, surveyed)) {
    if (!(await hasRefused())) await objects.putJson(`${refusalsFolder}/fork`, {});
    throw new ForkError(text(''));
  }
  // Suppose that a copy was refused, and goes on running until it has compacted the entries that
  // differ. It then looks like the original after a gap, and would continue the archive with its
  // own data. So once any cluster was refused, a new uploader must show the last archived entries.
  if (!hasSaved && !isProven(draft, surveyed) && (await hasRefused())) {
    throw new ForkError(text(''));
  }
  const fork = others.find(
    (it) => isForeign(it.manifest, surveyed) || areForked(it.manifest, draft),
  );
  if (fork !== undefined) return new Error(text(fork.name));
  // After a long pause of this process, the draft may refer to objects that are deleted.
  if (others.some(({ manifest }) => hasExpiredMore(manifest, draft))) {
    throw new ForkError('Another uploader has taken over');
  }
  if (others.every(({ manifest }) => manifest.createdMs >= draft.createdMs)) return undefined;
  throw new ForkError(`An earlier archive has appeared in "${objects.urlOf('')}"`);
}

function hasExpiredMore({ createdMs, sequence, fromMs }: Manifest, draft: Manifest): boolean {
  return createdMs === draft.createdMs && sequence > draft.sequence && fromMs > draft.fromMs;
}

/** Whether the manifest has entries that the cluster has not reached, or others than it has. */
function isForeign(manifest: Manifest, surveyed: readonly SurveyedGroup[]): boolean {
  return surveyed.some(({ group, first: { last, probed = last } }) => {
    const chain = chainOf(manifest, group);
    return chain && (chain.last.index > last.index || contradicts(chain, [probed, last]));
  });
}

/** Whether all groups still have their last archived entry. */
function isProven(manifest: Manifest, surveyed: readonly SurveyedGroup[]): boolean {
  return surveyed.every(({ group, first: { last, probed = last } }) =>
    [0, probed.index].includes(chainOf(manifest, group)?.last.index ?? 0),
  );
}

/** Whether one log cannot have both these entries and those of the chain. */
function contradicts({ termChanges, last }: Chain, entries: readonly EntryId[]): boolean {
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
