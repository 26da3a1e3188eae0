// Reads a directory of history. Nothing depends on its files, so damaged ones are only left out.

import { join } from 'node:path';
import type { Files } from '../effects/effects.js';
import { namesIn } from '../effects/file-access.js';
import { attempt } from '../errors.js';
import type { ReplicaIdentity } from '../identity.js';
import { packedNameOf, packedSuffix, readSegmentFile, type SegmentFile } from '../log/index.js';
import { readManifest, type Snapshot } from '../snapshot/index.js';

export interface HistoryPlace {
  readonly directory: string;
  readonly identity: ReplicaIdentity;
  readonly files: Files;
}

export interface HistoryFiles {
  /** Ascending by index. Their data is not verified. */
  readonly snapshots: readonly Snapshot[];
  /** Ascending. */
  readonly segments: readonly SegmentFile[];
}

/**
 * Reads only headers and manifests. It can also list the directory of a log. `replaced`: the paths
 * of segments that a crash has left beside their packed copies.
 */
export function listHistory(
  { directory, identity, files }: HistoryPlace,
  onDamaged: (path: string, error: Error) => void,
): HistoryFiles & { readonly replaced: readonly string[] } {
  const snapshots: Snapshot[] = [];
  const segments: SegmentFile[] = [];
  for (const name of namesIn(files, directory).toSorted()) {
    const path = join(directory, name);
    const error = attempt(() => {
      if (name.startsWith('snapshot-'))
        snapshots.push({ path, manifest: readManifest(files, path) });
      else if (name.endsWith('.log') || name.endsWith(packedSuffix))
        segments.push(readSegmentFile({ identity, files }, path));
    });
    if (error !== undefined) onDamaged(path, error);
  }
  const paths = new Set(segments.map(({ path }) => path));
  const isReplaced = ({ path, packedBytes }: SegmentFile): boolean =>
    packedBytes === undefined && paths.has(join(directory, packedNameOf(path)));
  return {
    snapshots,
    segments: segments.filter((each) => !isReplaced(each)),
    replaced: segments.filter(isReplaced).map(({ path }) => path),
  };
}
