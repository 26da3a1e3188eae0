// The archive in the program `holt`: the job that uploads, and the commands that read.

import fs from 'node:fs';
import { hasServer } from '../../datadir/index.js';
import { isBucket } from '../../tooling/buckets.js';
import { UsageError } from '../../tooling/exit.js';
import { isBackup } from '../offline/index.js';
import type { ArchiveArguments, ArchiveReader } from './archive-reader.js';

export type { ArchiveReader };

/** Undefined if the sources are backups, or directories of servers. */
export async function findArchive(
  sources: readonly string[],
  args: ArchiveArguments,
): Promise<ArchiveReader | undefined> {
  for (const path of sources.filter(mayBeArchive)) {
    const archive = await (await import('./archive-reader.js')).ArchiveReader.open(path, args);
    if (archive === undefined) continue;
    if (sources.length === 1) return archive;
    throw new UsageError(`"${path}" is an archive, which cannot be combined with other sources`);
  }
  return undefined;
}

function mayBeArchive(path: string): boolean {
  if (isBucket(path) || /\/manifests\/[^/]+\.json$/.test(path)) return true;
  const isDirectory = fs.existsSync(path) && fs.statSync(path).isDirectory();
  return isDirectory && !hasServer(path) && !isBackup(path);
}
