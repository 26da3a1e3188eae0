// Waits until a running import has applied what the source has now.

import { setTimeout as sleep } from 'node:timers/promises';
import { DirectoryError } from '../../../disk/index.js';
import type { Source } from '../source.js';
import { type Caller, type Groups, readGroups } from './groups.js';
import { continues, layoutOf } from './position.js';

const pollMs = 5;

/** `untilMs` is a time of `performance.now`. Throws `DirectoryError`. */
export async function catchUp(source: Source, holt: Caller, untilMs: number): Promise<Groups> {
  const infos = await Promise.all(source.shards.map((shard) => shard.info('replication')));
  for (const layout = layoutOf(source); ; await sleep(pollMs)) {
    const { position, isUniform } = await readGroups(holt);
    if (position === undefined) throw new DirectoryError('No import is in progress');
    if (position.phase !== 'following' || !isUniform) {
      throw new DirectoryError('The import has no complete copy: see its output');
    }
    const { shards } = position;
    if (position.layout !== layout || !infos.every((info, at) => continues(info, shards[at]))) {
      throw new DirectoryError(
        `The import from ${position.source} does not follow this source: see its output`,
      );
    }
    const lags = infos.map(
      (info, at) => Number(info.get('master_repl_offset')) - shards[at]!.offset,
    );
    const lag = lags.reduce((sum, each) => sum + Math.max(0, each), 0);
    // The first read may have passed a group before the last batch was prepared there.
    if (lag === 0) return readGroups(holt);
    if (performance.now() > untilMs) {
      throw new DirectoryError(`The import is ${lag} bytes behind. Is it running?`);
    }
  }
}
