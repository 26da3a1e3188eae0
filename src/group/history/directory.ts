// Where a replica keeps its history, and how a start frees that space.

import fs from 'node:fs';
import { join } from 'node:path';
import { diskSpace } from '../../disk/index.js';

export function historyDirectory(replicaDirectory: string): string {
  return join(replicaDirectory, 'history');
}

/**
 * Deletes the history if less than `neededBytes` are free. The disk account would delete only as
 * much as it must, but it does not run before the files of the replica are open.
 */
export async function dropHistoryUnlessFree(directory: string, neededBytes: number): Promise<void> {
  const path = historyDirectory(directory);
  if (!fs.existsSync(path) || diskSpace(fs.statfsSync(path)).freeBytes >= neededBytes) return;
  for (const name of await fs.promises.readdir(path)) {
    if (!name.endsWith('.json')) await fs.promises.rm(join(path, name), { recursive: true });
  }
}
