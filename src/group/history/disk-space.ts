// History gives way to everything else on the disk.

import fs from 'node:fs';
import { dirname, join } from 'node:path';
import { diskSpace, type FreeBytes } from '../../disk/index.js';

/** Covers the writes between two checks of the free space, even with a small `min-free-disk`. */
const marginBytesMin = 256 * 1024 * 1024;
/** For the next snapshots, and the log that is written meanwhile. */
const dataFactor = 1.5;
/** By then every running replica has deleted its history. What is left will not become free. */
const creditedChecksMax = 10;

export function historyDirectory(replicaDirectory: string): string {
  return join(replicaDirectory, 'history');
}

/** With less free space than this, no history is kept. `dataBytes`: of all groups of the server. */
export function freeBytesForHistory(minFreeDisk: number, dataBytes: number): number {
  return minFreeDisk + Math.max(minFreeDisk, marginBytesMin) + dataFactor * dataBytes;
}

/**
 * Wraps `freeBytes` for the directory of a replica. When space suddenly runs short, the history of
 * all replicas of the server counts as free while it is being deleted, so that no write is refused.
 */
export function countingHistoryAsFree(
  freeBytes: FreeBytes,
  neededBytes: () => number,
  onChecked: (isShort: boolean) => void,
): FreeBytes {
  let shortChecks = 0;
  return (path, done) =>
    freeBytes(path, (error, bytes, totalBytes) => {
      if (bytes === undefined) return done(error, bytes);
      shortChecks = bytes < neededBytes() ? shortChecks + 1 : 0;
      if (shortChecks === 0 || shortChecks > creditedChecksMax) {
        onChecked(shortChecks > 0);
        return done(undefined, bytes, totalBytes);
      }
      // The free space is read again, because another replica may have deleted its history by now.
      void historyBytesIn(dirname(path)).then((historyBytes) =>
        freeBytes(path, (_error, laterBytes) => {
          onChecked(true);
          done(undefined, (laterBytes ?? bytes) + historyBytes, totalBytes);
        }),
      );
    });
}

/** A start may need space to rebuild live.db, before anything watches the disk. */
export async function dropHistoryIfDiskIsLow(
  directory: string,
  minFreeDisk: number,
): Promise<void> {
  const path = historyDirectory(directory);
  if (!fs.existsSync(path)) return;
  if (diskSpace(fs.statfsSync(path)).freeBytes >= freeBytesForHistory(minFreeDisk, 0)) return;
  for (const name of await namesIn(path)) {
    if (!name.endsWith('.json')) await fs.promises.rm(join(path, name), { recursive: true });
  }
}

async function historyBytesIn(serverDirectory: string): Promise<number> {
  let sum = 0;
  for (const name of await namesIn(serverDirectory)) {
    if (name.startsWith('group-'))
      sum += await bytesIn(historyDirectory(join(serverDirectory, name)));
  }
  return sum;
}

/** Files may disappear meanwhile. */
async function bytesIn(path: string): Promise<number> {
  const stat = await fs.promises.stat(path).catch(() => undefined);
  if (stat?.isDirectory() !== true) return stat?.size ?? 0;
  let sum = 0;
  for (const name of await namesIn(path)) sum += await bytesIn(join(path, name));
  return sum;
}

function namesIn(directory: string): Promise<string[]> {
  return fs.promises.readdir(directory).catch(() => []);
}
