// Checks the databases that `holt restore`, `holt export` and `holt recover` are about to read.

import { rejoinAdvice, type Snapshot } from '../../../raft/internal.js';
import { DirectoryError } from '../../disk/index.js';
import type { Progress } from '../../tooling/progress.js';
import {
  checkDatabase,
  isComplete,
  type OpenSource,
  salvage,
  UncheckedError,
} from '../offline/index.js';

/**
 * Leaves out damaged snapshots. Of a replica that cannot do without them, or whose log is damaged,
 * the rest is salvaged into `scratch` and added to `opened`, which the caller closes. Throws
 * `DirectoryError` if no source of a group is left.
 *
 * Only `recover` asks for confirmation, so only it may give up entries of a log.
 */
export async function intactSources(
  opened: OpenSource[],
  verb: 'restore' | 'export' | 'recover',
  scratch: () => string,
  progress: Progress,
): Promise<OpenSource[]> {
  const checked: OpenSource[] = [];
  for (const source of opened) checked.push(await withIntactSnapshots(source, progress));
  const warn = (text: string): void => {
    progress.end();
    process.stderr.write(`warning: ${text}\n`);
  };
  // These come first, so that they are preferred to salvaged ones that get no further.
  const intact = checked.filter(isComplete);
  for (const source of checked.filter((each) => each.replica && !isComplete(each))) {
    const { group, title, logDamage } = source;
    const damage = logDamage?.message.replace(`. ${rejoinAdvice}`, '');
    if (logDamage?.code === 'DAMAGED' && verb !== 'recover') {
      throw new DirectoryError(
        `${damage}. Leave this source out, or run \`holt recover\` on it. To ${verb} only its ` +
          'snapshot or live.db, without later writes, move its directory log/ elsewhere',
      );
    }
    if (damage !== undefined) warn(damage);
    progress.begin(`group ${group}: looking for intact data of ${title}`);
    const rest = await salvage(source, scratch());
    if (rest === undefined) continue;
    opened.push(rest);
    if (rest.isLossless || source.log === undefined || verb === 'recover') {
      for (const text of rest.warnings) warn(text);
      intact.push(rest);
    } else if (source.snapshots.length > 0) {
      // --until can still name a snapshot from before the gap.
      intact.push(source);
    }
  }
  const lost = checked.find(({ group }) => !intact.some((source) => source.group === group));
  if (lost === undefined) return intact;
  throw new DirectoryError(`Cannot ${verb}: no source has an intact group ${lost.group}`);
}

export async function withIntactSnapshots(
  source: OpenSource,
  progress: Progress,
): Promise<OpenSource> {
  progress.begin(`group ${source.group}: checking ${source.title}`);
  const snapshots: Snapshot[] = [];
  for (const snapshot of source.snapshots) {
    try {
      await checkDatabase(snapshot.path, `"${snapshot.path}"`);
      snapshots.push(snapshot);
    } catch (error) {
      // Not damage: an older source in its place would silently lose writes.
      if (error instanceof UncheckedError) throw error;
      progress.end();
      process.stderr.write(`left out: ${(error as Error).message}\n`);
    }
  }
  progress.end();
  return { ...source, snapshots };
}
