// Finds the keys in which the running cluster differs from the past, and adds them to the plan.

import type { SnapshotKey, SnapshotKeys } from '../../../sqlite-sm/internal.js';
import type { Endpoint } from '../../migration/import/endpoint.js';
import { feedStreams, isAmong } from '../../migration/import/feed-streams.js';
import type { Progress } from '../../tooling/progress.js';
import { batchesOf } from './batches.js';
import type { Deletion, KeyPlan, Put } from './key-plan.js';
import {
  enterDatabase,
  type Fingerprint,
  fingerprintOf,
  isSameValue,
  readPresent,
} from './present-keys.js';
import type { Report } from './report.js';
import type { Scope } from './scope.js';

export interface KeyContext {
  readonly holt: Endpoint;
  readonly snapshots: readonly SnapshotKeys[];
  readonly plan: KeyPlan;
  readonly report: Report;
  readonly progress: Progress;
}

/** `pastMs`: the time of the snapshots. */
export async function compareKeys(
  context: KeyContext,
  scope: Scope,
  pastMs: number,
): Promise<void> {
  const { holt, snapshots, plan, report, progress } = context;
  const counts = scope.databases.flatMap((db) => snapshots.map((each) => each.count(db)));
  progress.begin(
    'comparing',
    counts.reduce((sum, count) => sum + count, 0),
    'keys',
  );
  // The stream of a feed reports the undo, so it is neither replaced nor deleted.
  const streamsByDatabase: Buffer[][] = [];
  const streamsOf = async (db: number) => (streamsByDatabase[db] ??= await feedStreams(holt));
  for (const db of scope.databases) {
    for (const [snapshot, past] of snapshots.entries()) {
      for (const keys of batchesOf(past.keys(db), ({ name }) => name.length)) {
        const nowMs = await enterDatabase(holt, db);
        const unexpired: SnapshotKey[] = [];
        for (const key of keys) {
          if (key.endMs <= pastMs || !scope.hasKey(key.name)) continue;
          if (scope.deletes) plan.visit(db, key.name);
          if (key.endMs > nowMs) unexpired.push(key);
          else report.add('expired', { kind: 'key', db, name: key.name });
        }
        const streams = await streamsOf(db);
        const isStream = ({ name }: SnapshotKey) => isAmong(name, streams);
        const others = unexpired.filter((key) => !isStream(key));
        const puts = [
          ...(await (scope.replaces
            ? findDifferent(context, db, others, past, nowMs)
            : findMissing(context, db, others, 'kept'))),
          ...(await findMissing(context, db, unexpired.filter(isStream), 'feed')),
        ];
        plan.add({ db, snapshot, puts });
        progress.add(keys.length);
      }
    }
  }
  if (!scope.deletes) return;
  // Deletions come last: after a RENAME or SWAPDB, the new keys are the only copy in the cluster.
  progress.begin('looking for new keys', 0, 'keys');
  for (const db of scope.databases) {
    await enterDatabase(holt, db);
    for await (const names of holt.scan()) {
      const streams = names.length > 0 ? await streamsOf(db) : [];
      const added = names.filter(
        (name) => scope.hasKey(name) && !isAmong(name, streams) && plan.visit(db, name),
      );
      plan.add({ db, deletions: await deletionsOf(context, db, added) });
      progress.add(names.length);
    }
  }
}

async function findMissing(
  { holt, report }: KeyContext,
  db: number,
  keys: readonly SnapshotKey[],
  ifPresent: 'kept' | 'feed',
): Promise<Put[]> {
  const counts = await holt.callAll(keys.map(({ name }) => ['EXISTS', name]));
  const puts: Put[] = [];
  for (const [at, key] of keys.entries()) {
    report.add(counts[at] === 0 ? 'restore' : ifPresent, { kind: 'key', db, name: key.name });
    if (counts[at] === 0) puts.push(putOf(key));
  }
  return puts;
}

async function findDifferent(
  { holt, report }: KeyContext,
  db: number,
  keys: readonly SnapshotKey[],
  past: SnapshotKeys,
  nowMs: number,
): Promise<Put[]> {
  const puts: Put[] = [];
  for await (const [key, present] of readPresent(holt, keys)) {
    const subject = { kind: 'key', db, name: key.name } as const;
    if (present instanceof Error) report.add('failed', subject, unreadableText(present));
    else if (present === undefined || !isSameValue(past.value(key.id), present, nowMs)) {
      report.add(present === undefined ? 'restore' : 'replace', subject);
      puts.push(putOf(key, present && fingerprintOf(present)));
    }
  }
  return puts;
}

async function deletionsOf(
  { holt, report }: KeyContext,
  db: number,
  names: readonly Buffer[],
): Promise<Deletion[]> {
  const deletions: Deletion[] = [];
  const keys = names.map((name) => ({ kind: 'key', db, name }) as const);
  for await (const [key, present] of readPresent(holt, keys)) {
    if (present instanceof Error) report.add('failed', key, unreadableText(present));
    else if (present !== undefined) {
      report.add('delete', key);
      deletions.push({ name: key.name.toString('latin1'), seen: fingerprintOf(present) });
    }
  }
  return deletions;
}

function putOf({ id, endMs }: SnapshotKey, seen?: Fingerprint): Put {
  return { id, endMs: Number.isFinite(endMs) ? endMs : undefined, seen };
}

function unreadableText({ message }: Error): string {
  return `${message}, so it cannot be compared. To revert it, delete it and run the undo again`;
}
