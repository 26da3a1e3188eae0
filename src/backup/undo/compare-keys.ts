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
  const streamsOf = cachedFeedStreams(context.holt);
  await planPuts(context, scope, pastMs, streamsOf);
  // Deletions come last. After a RENAME or SWAPDB, the new keys are the cluster's only copy of the
  // data until the old keys are restored.
  if (scope.deletes) await planDeletions(context, scope, streamsOf);
}

/**
 * Returns the streams of the change feeds in `db`, which must be the selected database. They
 * receive the events of the undo's own writes, so they are neither replaced nor deleted.
 */
type StreamsOf = (db: number) => Promise<Buffer[]>;

function cachedFeedStreams(holt: Endpoint): StreamsOf {
  const streamsByDatabase: Buffer[][] = [];
  return async (db) => {
    streamsByDatabase[db] ??= await feedStreams(holt);
    return streamsByDatabase[db];
  };
}

/** Plans the keys of the past that are missing now, and with --replace those that differ. */
async function planPuts(
  context: KeyContext,
  scope: Scope,
  pastMs: number,
  streamsOf: StreamsOf,
): Promise<void> {
  const { holt, snapshots, plan, report, progress } = context;
  const counts = scope.databases.flatMap((db) => snapshots.map((each) => each.count(db)));
  const total = counts.reduce((sum, count) => sum + count, 0);
  progress.begin('comparing', total, 'keys');
  for (const db of scope.databases) {
    for (const [snapshot, past] of snapshots.entries()) {
      for (const keys of batchesOf(past.keys(db), ({ name }) => name.length)) {
        const nowMs = await enterDatabase(holt, db);
        const unexpired: SnapshotKey[] = [];
        for (const key of keys) {
          // A snapshot may have keys that had expired by its time. They did not exist then.
          if (key.endMs <= pastMs || !scope.hasKey(key.name)) continue;
          if (scope.deletes) plan.visit(db, key.name);
          if (key.endMs > nowMs) unexpired.push(key);
          else report.add('expired', { kind: 'key', db, name: key.name });
        }
        const streams = await streamsOf(db);
        const isStream = ({ name }: SnapshotKey) => isAmong(name, streams);
        const others = unexpired.filter((key) => !isStream(key));
        const otherPuts = scope.replaces
          ? await findDifferent(context, db, others, past, nowMs)
          : await findMissing(context, db, others, 'kept');
        const streamPuts = await findMissing(context, db, unexpired.filter(isStream), 'feed');
        plan.add({ db, snapshot, puts: [...otherPuts, ...streamPuts] });
        progress.add(keys.length);
      }
    }
  }
}

/** Plans the deletion of the present keys that `planPuts` has not visited. */
async function planDeletions(
  context: KeyContext,
  scope: Scope,
  streamsOf: StreamsOf,
): Promise<void> {
  const { holt, plan, progress } = context;
  progress.begin('looking for new keys', 0, 'keys');
  for (const db of scope.databases) {
    await enterDatabase(holt, db);
    for await (const names of holt.scan()) {
      const streams = names.length > 0 ? await streamsOf(db) : [];
      const candidates = names.filter((name) => scope.hasKey(name) && !isAmong(name, streams));
      // `visit` records the name, so a key that SCAN returns twice is planned only once.
      const added = candidates.filter((name) => plan.visit(db, name));
      const deletions = await deletionsOf(context, db, added);
      plan.add({ db, deletions });
      progress.add(names.length);
    }
  }
}

/** `ifPresent`: the outcome to report for a key that exists. */
async function findMissing(
  { holt, report }: KeyContext,
  db: number,
  keys: readonly SnapshotKey[],
  ifPresent: 'kept' | 'feed',
): Promise<Put[]> {
  const counts = await holt.callAll(keys.map(({ name }) => ['EXISTS', name]));
  const puts: Put[] = [];
  for (const [at, key] of keys.entries()) {
    const isMissing = counts[at] === 0;
    report.add(isMissing ? 'restore' : ifPresent, { kind: 'key', db, name: key.name });
    if (isMissing) puts.push(putOf(key));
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
