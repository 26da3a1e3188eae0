// Reads what the disk account has to know of a replica's directory, without blocking the loop.

import fs from 'node:fs';
import { join } from 'node:path';
import { freeBytes } from '../../disk/index.js';
import { claimTable } from './claim-table.js';
import type { DiskKeeperOptions } from './disk-keeper.js';

/** What the replicas of this server would give up on the file system of `directory`. */
export function borrowedBytesIn(directory: string): number {
  return claimTable.borrowedBytes(fs.statSync(directory).dev);
}

/** `onFailed` is called once, until the free space can be read again. */
export function measurerOf(
  directory: string,
  onFailed: (error: Error) => void,
): DiskKeeperOptions['measure'] {
  let hasFailed = false;
  return (hasUnfinished, done) => {
    const finish = (unfinishedBytes: number | undefined): void =>
      freeBytes(directory, (error, bytes, totalBytes = 0) => {
        if (bytes === undefined && !hasFailed) onFailed(error!);
        hasFailed = bytes === undefined;
        if (bytes === undefined) return done(undefined);
        const liveBytes = sizeOf(join(directory, 'live.db'));
        const walBytes = sizeOf(join(directory, 'live.db-wal'));
        done({ freeBytes: bytes, totalBytes, liveBytes, walBytes, unfinishedBytes });
      });
    if (hasUnfinished) void unfinishedBytesIn(join(directory, 'snapshots')).then(finish);
    else finish(undefined);
  };
}

/** The file is open, so this needs no disk request. */
function sizeOf(path: string): number {
  try {
    return fs.statSync(path, { throwIfNoEntry: false })?.size ?? 0;
  } catch {
    return 0;
  }
}

/** Counts blocks, because a copy has holes until it is complete. Files may disappear meanwhile. */
async function unfinishedBytesIn(snapshots: string): Promise<number> {
  let bytes = 0;
  for (const name of await fs.promises.readdir(snapshots).catch(() => [])) {
    if (name.startsWith('snapshot-')) continue;
    const stat = await fs.promises.stat(join(snapshots, name, 'data.db')).catch(() => undefined);
    bytes += 512 * (stat?.blocks ?? 0);
  }
  return bytes;
}
