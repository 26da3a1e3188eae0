// Counts the keys that the source has and an import leaves out, for the check of the cut-over.

import type { Source } from '../source.js';
import { type Caller, readGroups } from './groups.js';

const scanCount = '10000';

/** Never too few. It scans the source once for each pattern of `--exclude`. */
export async function countSkippedKeys(source: Source, holt: Caller): Promise<number> {
  const { position } = await readGroups(holt);
  let count = position?.foreignKeyCount ?? 0;
  for (const pattern of position?.exclude ?? []) {
    const options = ['MATCH', pattern, 'COUNT', scanCount];
    for (const db of (await source.keyCounts()).keys()) {
      await source.select(db);
      for (const shard of source.shards) {
        for await (const names of shard.scan(options)) count += names.length;
      }
    }
  }
  return count;
}
