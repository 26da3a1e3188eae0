// The live.db of a replica that waits for the leader's snapshot. It is not trusted, but the other
// replicas may have lost their snapshots too, and then `holt recover` needs it.

import fs from 'node:fs';
import { join } from 'node:path';
import { nodeFiles } from '../../../raft/internal.js';

export const previousDatabaseName = 'previous.db';

export function keepPreviousDatabase(directory: string): void {
  const [live, previous] = [join(directory, 'live.db'), join(directory, previousDatabaseName)];
  // An earlier start has kept it, and live.db has been empty since.
  if (fs.existsSync(previous) || !fs.existsSync(live)) return;
  fs.rmSync(`${live}.marker`, { force: true });
  // The database is last, so that the next start completes an interrupted move.
  for (const suffix of ['-wal', '']) {
    if (fs.existsSync(live + suffix)) fs.renameSync(live + suffix, previous + suffix);
    nodeFiles.syncDirectorySync(directory);
  }
}

export async function removePreviousDatabase(directory: string): Promise<void> {
  for (const suffix of ['-wal', '']) {
    await fs.promises.rm(join(directory, previousDatabaseName + suffix), { force: true });
  }
}
