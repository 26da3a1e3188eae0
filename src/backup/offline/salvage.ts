// Gets the data out of a replica whose snapshots and log do not yield all of it
// (docs/decisions/snapshots.md#checks-at-startup).
//
// Each intact snapshot and each database that passes SQLite's check is continued with the intact
// entries after it. The one that gets furthest is used. The replica's files are only read.

import fs from 'node:fs';
import { join } from 'node:path';
import { LogView, nodeFiles, type Snapshot } from '../../../raft/internal.js';
import { checkSnapshotDatabase, convertToSnapshot } from '../../../sqlite-sm/internal.js';
import { copyFile } from '../../disk/index.js';
import { previousDatabaseName } from '../../group/index.js';
import { endOf, furthestOfEach, lastStampOf } from './past/groups.js';
import type { OpenSource } from './source.js';

/** Whether its snapshots and its log yield everything that the source has had. */
export function isComplete({ snapshots, log, logDamage, replica }: OpenSource): boolean {
  if (logDamage !== undefined) return false;
  if (log === undefined) return snapshots.length > 0 || replica !== undefined;
  return (snapshots.at(-1)?.manifest.index ?? 0) >= log.baseIndex;
}

export interface Salvaged extends OpenSource {
  /** It reaches the end of an intact log. */
  readonly isLossless: boolean;
  /** For the operator, if this source is used. */
  readonly warnings: readonly string[];
}

/**
 * Returns a source that the caller closes in addition to `source`, or undefined when nothing is
 * left. Copies are made in `scratch`.
 */
export async function salvage(source: OpenSource, scratch: string): Promise<Salvaged | undefined> {
  const { replica, group, title, snapshots } = source;
  if (replica === undefined) return undefined;
  const logOptions = { ...replica, directory: join(replica.directory, 'log'), files: nodeFiles };
  const continued = (start: Snapshot | undefined, name: string): OpenSource => {
    const log = LogView.openIntactPart(logOptions, start?.manifest.index ?? 0);
    return {
      ...source,
      title: name,
      snapshots: start
        ? [...snapshots.filter((each) => each.manifest.index < start.manifest.index), start]
        : [],
      log,
      close: () => log?.close(),
    };
  };
  // Of equal ones the first is used, and only snapshots and the log are verified in full.
  const verified = continued(snapshots.at(-1), title);
  const candidates = [verified];
  const damagedKeys = new Map<string, string[]>();
  for (const name of ['live.db', previousDatabaseName]) {
    const path = join(replica.directory, name);
    if (!fs.existsSync(path)) continue;
    const keys: string[] = [];
    damagedKeys.set(`${name} of ${title}`, keys);
    const copy = await copyAsSnapshot(path, source, scratch, (key) => keys.push(key));
    if (typeof copy === 'string') process.stderr.write(`left out: "${path}": ${copy}\n`);
    else if (copy.manifest.index > 0) candidates.push(continued(copy, `${name} of ${title}`));
  }
  const [best] = furthestOfEach(candidates.filter((each) => endOf(each).index > 0));
  for (const each of candidates) if (each !== best) each.close();
  if (best === undefined) return undefined;
  const warnings: string[] = [];
  if (best !== verified) {
    warnings.push(
      `group ${group} is read from ${best.title}. It has passed SQLite's integrity check, but ` +
        'after a power loss some of its values may be outdated or damaged',
    );
  }
  for (const key of damagedKeys.get(best.title) ?? []) {
    warnings.push(`the value of ${JSON.stringify(key)} is DAMAGED: set it again or delete it`);
  }
  const { index } = endOf(best);
  const isLossless = source.log !== undefined && index >= source.log.lastIndex;
  if (!isLossless) {
    const time = new Date(lastStampOf(best)).toISOString();
    warnings.push(
      `group ${group} of ${title} is intact up to index ${index}, of ${time}. ` +
        'ANY LATER WRITES ARE LOST',
    );
  }
  return { ...best, isLossless, warnings };
}

/** Returns the reason if the database is damaged. */
async function copyAsSnapshot(
  database: string,
  { clusterId, group }: OpenSource,
  scratch: string,
  onDamaged: (key: string) => void,
): Promise<Snapshot | string> {
  const path = fs.mkdtempSync(join(scratch, 'database-'));
  const copy = join(path, 'data.db');
  for (const suffix of ['', '-wal']) {
    if (fs.existsSync(database + suffix))
      await copyFile(database + suffix, copy + suffix, () => {});
  }
  const end = convertToSnapshot(copy, onDamaged);
  if (typeof end === 'string') return end;
  const [problem] = checkSnapshotDatabase(path);
  if (problem !== undefined) return problem;
  // Only the state is read from it: a new cluster has its own members.
  const membership = { index: 0, voters: [], learners: [] };
  const unused = { format: 1, snapshotId: '', createdMs: 0, membership, files: [] } as const;
  return { path, manifest: { ...unused, ...end, clusterId, group } };
}
