// Writes the keys of a plan. Every write is conditional, so it can be repeated after a failover.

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
  readonly endMs: number | undefined;
}

/** A key that expires while it is looked up does not count as missing. */
const expiryMarginMs = 10_000;
const keptReason =
  'it is not deleted, because it may be the only copy of a key that could not be restored';

/** Throws an error reply that concerns all keys, such as OOM, after it has counted the batch. */
export async function writeKeys(context: KeyContext, planned: Report): Promise<void> {
  const { snapshots, plan, report, progress } = context;
  progress.begin('writing', plan.keyCount, 'keys');
  let mayDelete: boolean | undefined;
  const skipped = new Set<string>();
  for (const batch of plan.batches()) {
    // All deletions come after all other writes.
    if ('deletions' in batch) mayDelete ??= await isAllRestored(context, planned, skipped);
    for (const writes of batchesOf(writesOf(batch, snapshots), bytesOf)) {
      if (mayDelete === false) for (const write of writes) report.add('failed', write, keptReason);
      else for (const each of await writeAll(context, batch.db, writes)) skipped.add(idOf(each));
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
  return count(context, await send(holt, unexpired), nowMs);
}

/**
 * After a RENAME or SWAPDB, a key that did not exist then is the only copy of one that did. So it
 * is deleted only if nothing was left out, and eviction has not taken a restored key away again.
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
    const names = puts
      .map(({ id }) => snapshots[batch.snapshot]!.name(id))
      .filter((name) => !skipped.has(idOf({ db: batch.db, name })));
    const counts = await holt.callAll(names.map((name) => ['EXISTS', name]));
    for (const name of names.filter((_, at) => counts[at] === 0)) {
      report.add('failed', { kind: 'key', db: batch.db, name }, 'it was evicted or deleted again');
    }
  }
  return !report.hasFailedKeys;
}

function* writesOf(batch: Batch, snapshots: readonly SnapshotKeys[]): Generator<Write, void, void> {
  const { db } = batch;
  if ('puts' in batch) {
    for (const { id, seen, endMs } of batch.puts) {
      const value = snapshots[batch.snapshot]!.value(id);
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

async function send(holt: Endpoint, writes: readonly Write[]): Promise<Map<Write, Result>> {
  const small = writes.filter(
    ({ value, seen }) => !(value && needsStaging(value)) && (!seen || fitsScript(seen)),
  );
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
  if (seen === undefined || (value && needsStaging(value))) return writeStaged(holt, value!, seen);
  return transactIfUnchanged(holt, { name, seen }, [commandOf(write)]);
}

function conditionalCommandOf(write: Write): Words {
  const { name, seen } = write;
  return seen === undefined ? commandOf(write) : ifUnchanged({ name, seen }, commandOf(write));
}

function commandOf({ name, value, seen }: Write): Words {
  if (value === undefined) return ['UNLINK', name];
  const { text, expiresMs } = value;
  if (text === undefined) {
    const command = ['RESTORE', name, expiresMs ?? '0', value.dump()!, 'ABSTTL'];
    return seen === undefined ? command : [...command, 'REPLACE'];
  }
  const command = seen === undefined ? ['SET', name, text, 'NX'] : ['SET', name, text];
  return expiresMs === undefined ? command : [...command, 'PXAT', expiresMs];
}

async function count(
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
  // A write that was repeated after an uncertain reply may have met its own result.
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
