// Waits until a running import has applied what the source has now.

import { setTimeout as sleep } from 'node:timers/promises';
import { DirectoryError } from '../../../disk/index.js';
import type { Source } from '../source.js';
import { type Caller, type Groups, readGroups } from './groups.js';
import { completeOffset, continues, layoutOf } from './position.js';

const pollMs = 5;

/** `untilMs` is a time of `performance.now`. Throws `DirectoryError`. */
export async function catchUp(source: Source, holt: Caller, untilMs: number): Promise<Groups> {
  const { groups } = await measureLag(source, holt, untilMs);
  // The last read may have passed a group before the last batch was prepared there.
  return readGroups(holt, groups.anchors);
}

export interface Lag {
  readonly groups: Groups;
  /** How long Holt was seen to be behind. It is 0 if the first read finds all writes applied. */
  readonly lagMs: number;
  /** How long one read of Holt's position takes. */
  readonly readMs: number;
}

/** Waits as `catchUp` does, and says how long. */
export async function measureLag(source: Source, holt: Caller, untilMs: number): Promise<Lag> {
  const infos = await Promise.all(source.shards.map((shard) => shard.info('replication')));
  const layout = layoutOf(source);
  const begunMs = performance.now();
  let groups: Groups | undefined;
  for (let lagMs = 0; ; await sleep(pollMs)) {
    const askedMs = performance.now();
    groups = await readGroups(holt, groups?.anchors);
    const { position, isUniform } = groups;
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
      (info, at) => Number(info.get('master_repl_offset')) - completeOffset(shards[at]!),
    );
    const lag = lags.reduce((sum, each) => sum + Math.max(0, each), 0);
    if (lag === 0 && !position.areIndexesStale) {
      return { groups, lagMs, readMs: performance.now() - askedMs };
    }
    lagMs = askedMs - begunMs;
    if (performance.now() > untilMs) {
      const state = lag > 0 ? `is ${lag} bytes behind` : "has yet to read the source's indexes";
      throw new DirectoryError(`The import ${state}. Is it running?`);
    }
  }
}
