// Reads a directory of history. Nothing depends on its files, so damaged ones are only left out.

import { join } from 'node:path';
import type { Files } from '../effects/effects.js';
import { namesIn } from '../effects/file-access.js';
import { attempt } from '../errors.js';
import type { ReplicaIdentity } from '../identity.js';
import { readSegmentFile, type SegmentFile } from '../log/index.js';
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

/** Reads only headers and manifests. It can also list the directory of a log. */
export function listHistory(
  { directory, identity, files }: HistoryPlace,
  onDamaged: (path: string, error: Error) => void,
): HistoryFiles {
  const snapshots: Snapshot[] = [];
  const segments: SegmentFile[] = [];
  for (const name of namesIn(files, directory).toSorted()) {
    const path = join(directory, name);
    const error = attempt(() => {
      if (name.startsWith('snapshot-'))
        snapshots.push({ path, manifest: readManifest(files, path) });
      else if (name.endsWith('.log')) segments.push(readSegmentFile({ identity, files }, path));
    });
    if (error !== undefined) onDamaged(path, error);
  }
  return { snapshots, segments };
}
