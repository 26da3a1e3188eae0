// Writes the keys of a plan. Every write is conditional, so it can be repeated after a failover.

import assert from 'node:assert/strict';
import type { SnapshotKeys, SnapshotValue } from '../../../sqlite-sm/internal.js';
import type { AdminReplyError } from '../../cluster/index.js';
import {
  type Endpoint,
  isError,
  type Result,
  type Words,
} from '../../migration/import/endpoint.js';
import { batchesOf } from './batches.js';
import type { KeyContext } from './compare-keys.js';
import {
  fitsScript,
  ifUnchanged,
  isOverBudget,
  transactIfUnchanged,
  withRetries,
} from './conditional-write.js';
import type { Batch } from './key-plan.js';
import { enterDatabase, type Fingerprint, isSameValue, readPresent } from './present-keys.js';
import type { Action, Report, Subject } from './report.js';
import { needsStaging, writeStaged } from './staging.js';

interface Write extends Subject {
  /** Undefined: the key is deleted. */
  readonly value: SnapshotValue | undefined;
  /** Undefined: the key was missing. */
  readonly seen: Fingerprint | undefined;
  /** When the past value expires. Undefined: never, or the key is deleted. */
  readonly endMs: number | undefined;
}

/**
 * `isAllRestored` does not check keys that expire within this time. Such a key could expire just
 * before its EXISTS, and would be mistaken for an evicted one.
 */
const expiryMarginMs = 10_000;
const keptReason =
  'it is not deleted, because it may be the only copy of a key that could not be restored';

/**
 * An error reply that concerns all keys, such as OOM, is thrown. The other results of its batch are
 * added to the report first.
 */
export async function writeKeys(context: KeyContext, planned: Report): Promise<void> {
  const { snapshots, plan, report, progress } = context;
  progress.begin('writing', plan.keyCount, 'keys');
  let mayDelete: boolean | undefined;
  const skipped = new Set<string>();
  for (const batch of plan.batches()) {
    // The plan has all deletions after all other writes, so one check before the first is enough.
    if ('deletions' in batch) mayDelete ??= await isAllRestored(context, planned, skipped);
    for (const writes of batchesOf(writesOf(batch, snapshots), bytesOf)) {
      if (mayDelete === false) {
        for (const write of writes) report.add('failed', write, keptReason);
      } else {
        const changed = await writeAll(context, batch.db, writes);
        for (const write of changed) skipped.add(idOf(write));
      }
      progress.add(writes.length);
    }
  }
}

function idOf({ db, name }: Pick<Write, 'db' | 'name'>): string {
  return `${db} ${name.toString('latin1')}`;
}

/** Returns the writes that it has skipped, because a client wrote their keys. */
async function writeAll(
  context: KeyContext,
  db: number,
  writes: readonly Write[],
): Promise<Write[]> {
  const { holt, report } = context;
  const nowMs = await enterDatabase(holt, db);
  // Writing an expired value would delete the present one.
  const hasExpired = ({ endMs }: Write): boolean => endMs !== undefined && endMs <= nowMs;
  for (const write of writes.filter(hasExpired)) report.add('expired', write);
  const unexpired = writes.filter((write) => !hasExpired(write));
  const results = await send(holt, unexpired);
  return reportResults(context, results, nowMs);
}

/**
 * Whether it is safe to delete the keys that did not exist in the past. After `RENAME a b`, the new
 * key `b` is the cluster's only copy of `a`, and likewise after SWAPDB. So nothing is deleted if
 * any key could not be restored, or was restored and has been evicted or deleted again.
 *
 * `skipped`: the keys that a client has written since the comparison. They need not exist.
 */
async function isAllRestored(
  context: KeyContext,
  planned: Report,
  skipped: ReadonlySet<string>,
): Promise<boolean> {
  const { holt, snapshots, plan, report } = context;
  if (planned.hasFailedKeys || report.hasFailedKeys) return false;
  for (const batch of plan.batches()) {
    if ('deletions' in batch) break;
    const nowMs = await enterDatabase(holt, batch.db);
    const puts = batch.puts.filter(({ endMs = Infinity }) => endMs > nowMs + expiryMarginMs);
    const snapshot = snapshotAt(snapshots, batch.snapshot);
    const names = puts
      .map(({ id }) => snapshot.name(id))
      .filter((name) => !skipped.has(idOf({ db: batch.db, name })));
    const counts = await holt.callAll(names.map((name) => ['EXISTS', name]));
    for (const name of names.filter((_, at) => counts[at] === 0)) {
      report.add('failed', { kind: 'key', db: batch.db, name }, 'it was evicted or deleted again');
    }
  }
  return !report.hasFailedKeys;
}

function snapshotAt(snapshots: readonly SnapshotKeys[], position: number): SnapshotKeys {
  const snapshot = snapshots[position];
  assert(snapshot !== undefined, 'A plan refers only to the snapshots that it was made from');
  return snapshot;
}

function* writesOf(batch: Batch, snapshots: readonly SnapshotKeys[]): Generator<Write, void, void> {
  const { db } = batch;
  if ('puts' in batch) {
    const snapshot = snapshotAt(snapshots, batch.snapshot);
    for (const { id, seen, endMs } of batch.puts) {
      const value = snapshot.value(id);
      yield { kind: 'key', db, name: value.name, value, seen, endMs };
    }
    return;
  }
  for (const { name: text, seen } of batch.deletions) {
    const name = Buffer.from(text, 'latin1');
    yield { kind: 'key', db, name, value: undefined, seen, endMs: undefined };
  }
}

function bytesOf({ name, value, seen }: Write): number {
  return name.length + (value?.size ?? 0) + (seen?.byteLength ?? 0);
}

/** Whether both the value to write and the present one are small enough for a single command. */
function isSmall({ value, seen }: Write): boolean {
  if (value !== undefined && needsStaging(value)) return false;
  return seen === undefined || fitsScript(seen);
}

/** Pipelines the small writes. Then sends the others, and those over the budget, one by one. */
async function send(holt: Endpoint, writes: readonly Write[]): Promise<Map<Write, Result>> {
  const small = writes.filter(isSmall);
  const replies = await holt.attempt(small.map(conditionalCommandOf));
  const results = new Map(small.map((write, at) => [write, replies[at] as Result]));
  for (const write of writes) {
    const result = results.get(write);
    if (result !== undefined && !isOverBudget(result)) continue;
    results.set(write, await withRetries(() => sendAlone(holt, write)));
  }
  return results;
}

function sendAlone(holt: Endpoint, write: Write): Promise<Result> {
  const { name, value, seen } = write;
  if (seen === undefined || (value && needsStaging(value))) {
    assert(value !== undefined, 'Only a key that existed at the comparison is deleted');
    return writeStaged(holt, value, seen);
  }
  return transactIfUnchanged(holt, { name, seen }, [commandOf(write)]);
}

/** A missing key needs no script: SET NX and RESTORE without REPLACE are conditional already. */
function conditionalCommandOf(write: Write): Words {
  const { name, seen } = write;
  return seen === undefined ? commandOf(write) : ifUnchanged({ name, seen }, commandOf(write));
}

function commandOf({ name, value, seen }: Write): Words {
  if (value === undefined) return ['UNLINK', name];
  const { text, expiresMs } = value;
  if (text === undefined) {
    const payload = value.dump();
    assert(payload !== undefined, 'A value that is too large for DUMP is staged');
    const command = ['RESTORE', name, expiresMs ?? '0', payload, 'ABSTTL'];
    return seen === undefined ? command : [...command, 'REPLACE'];
  }
  const command = seen === undefined ? ['SET', name, text, 'NX'] : ['SET', name, text];
  return expiresMs === undefined ? command : [...command, 'PXAT', expiresMs];
}

/** Adds the results to the report. Returns the writes whose keys a client has changed. */
async function reportResults(
  { holt, report }: KeyContext,
  results: ReadonlyMap<Write, Result>,
  nowMs: number,
): Promise<Write[]> {
  const skipped: Write[] = [];
  const changed: Write[] = [];
  let fatal: AdminReplyError | undefined;
  for (const [write, result] of results) {
    if (result === null || (isError(result) && result.code === 'BUSYKEY')) skipped.push(write);
    else if (!isError(result)) report.add(actionOf(write), write);
    else if (result.code === 'ERR') report.add('failed', write, result.message);
    else fatal ??= result;
  }
  if (fatal !== undefined) throw fatal;
  // A failed condition does not prove that a client wrote the key. If the write was repeated after
  // an uncertain reply, its own first attempt may have changed the key.
  for await (const [write, present] of readPresent(holt, skipped)) {
    const isDone = write.value ? isSameValue(write.value, present, nowMs) : present === undefined;
    report.add(isDone ? actionOf(write) : 'changed', write);
    if (!isDone) changed.push(write);
  }
  return changed;
}

function actionOf({ value, seen }: Write): Action {
  if (value === undefined) return 'delete';
  return seen === undefined ? 'restore' : 'replace';
}
