// Writes the keys of a plan. Every write is conditional, so it can be repeated after a failover.

import type { SnapshotKeys, SnapshotValue } from '../../../sqlite-sm/internal.js';
import type { AdminReplyError } from '../../cluster/index.js';
import { type Endpoint, isError, type Result, type Words } from '../import/endpoint.js';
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
import type { Action, Subject } from './report.js';
import { needsStaging, writeStaged } from './staging.js';

interface Write extends Subject {
  /** Undefined: the key is deleted. */
  readonly value: SnapshotValue | undefined;
  /** Undefined: the key was missing. */
  readonly seen: Fingerprint | undefined;
  readonly endMs: number | undefined;
}

/** Throws an error reply that concerns all keys, such as OOM, after it has counted the batch. */
export async function writeKeys(context: KeyContext): Promise<void> {
  const { holt, snapshots, plan, report, progress } = context;
  progress.begin('writing', plan.keyCount, 'keys');
  for (const batch of plan.batches()) {
    for (const writes of batchesOf(writesOf(batch, snapshots), bytesOf)) {
      const nowMs = await enterDatabase(holt, batch.db);
      // Writing an expired value would delete the present one.
      const hasExpired = ({ endMs }: Write): boolean => endMs !== undefined && endMs <= nowMs;
      for (const write of writes.filter(hasExpired)) report.add('expired', write);
      const unexpired = writes.filter((write) => !hasExpired(write));
      await count(context, await send(holt, unexpired), nowMs);
      progress.add(writes.length);
    }
  }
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
): Promise<void> {
  const skipped: Write[] = [];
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
  }
}

function actionOf({ value, seen }: Write): Action {
  if (value === undefined) return 'delete';
  return seen === undefined ? 'restore' : 'replace';
}
