// Checks the databases that `holt restore` and `holt export` are about to read.

import type { Snapshot } from '../../raft/internal.js';
import { checkDatabase, NewerDatabaseError, type OpenSource } from '../admin/index.js';
import { DirectoryError } from '../disk/index.js';
import type { Progress } from './progress.js';

/**
 * Leaves out damaged snapshots, and the sources that cannot do without them. Throws
 * `DirectoryError` if no source of a group is left.
 */
export async function intactSources(
  opened: readonly OpenSource[],
  verb: 'restore' | 'export',
  progress: Progress,
): Promise<OpenSource[]> {
  const intact: OpenSource[] = [];
  const lost = new Map<number, Error>();
  for (const source of opened) {
    const { group, title, log } = source;
    progress.begin(`group ${group}: checking ${title}`);
    const snapshots: Snapshot[] = [];
    const errors: Error[] = [];
    for (const snapshot of source.snapshots) {
      await checkDatabase(snapshot.path, `"${snapshot.path}"`).then(
        () => snapshots.push(snapshot),
        (error: Error) => {
          // Not damage: an older source in its place would silently lose writes.
          if (error instanceof NewerDatabaseError) throw error;
          errors.push(error);
        },
      );
    }
    const base = log?.baseIndex ?? Number.POSITIVE_INFINITY;
    const isUsable = base === 0 || snapshots.some(({ manifest }) => manifest.index >= base);
    if (errors.length === 0 || isUsable) intact.push({ ...source, snapshots });
    else lost.set(group, errors[0]!);
    if (errors.length > 0) progress.end();
    for (const { message } of errors) process.stderr.write(`left out: ${message}\n`);
  }
  for (const [group, cause] of lost) {
    if (intact.some((source) => source.group === group)) continue;
    throw new DirectoryError(`Cannot ${verb}: no source has an intact group ${group}`, { cause });
  }
  return intact;
}
