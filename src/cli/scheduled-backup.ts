// One job of a server's schedule, in a process that may be killed at any moment.
//
//   lock ─▶ due? ─▶ copy ─▶ verify ─▶ rename ─▶ remove older ones ─▶ hook
//
// A backup comes and goes by one rename, from and to the hidden directory of the schedule. So what
// has the name of a backup is complete, and what a job leaves behind is removed by the next one.

import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { join } from 'node:path';
import { type Clock, nodeFiles } from '../../raft/internal.js';
import { checkBackup, keepUsers, unheard } from '../admin/index.js';
import {
  type BackupJob,
  type BackupRecord,
  backupName,
  filesOf,
  isHookOwed,
  isWanted,
  isWhole,
  listBackups,
  newestWhole,
  outdated,
  type Report,
  readHookOutcome,
  reserveBytes,
  workDirectory,
  writeHookOutcome,
  writeRecord,
} from '../backups/index.js';
import { DirectoryError, lockDirectory } from '../disk/index.js';
import { type BackupSource, copyAll } from './backup-copy.js';
import { runHook } from './backup-hook.js';
import { checkFreeSpace, fullDiskError, onDisk } from './disk-error.js';

export interface JobEffects {
  readonly source: BackupSource;
  /** As HOLT BACKUP USERS returns them. */
  readonly users: () => Promise<string | undefined>;
  readonly clock: Clock;
  readonly report: (report: Report) => void;
  /** Nothing else happens in this process while so many bytes are synced, checked or removed. */
  readonly onBytes: (byteLength: number) => Promise<void>;
}

/** Reports its failures, and throws none. */
export async function runBackupJob(job: BackupJob, effects: JobEffects): Promise<void> {
  const { report } = effects;
  const fail = (error: unknown): void => {
    const { message } = fullDiskError(job.directory, error) ?? (error as Error);
    report({ kind: 'failed', reason: message });
  };
  let unlock: (() => void) | undefined;
  try {
    unlock = lock(job);
    // Also without the lock: the other server may only be at its hook.
    const records = await listBackups(job);
    let newest = await newestWhole(job.directory, records);
    const hook = await readHookOutcome(job);
    report({ kind: 'found', newest, hook });
    if (unlock === undefined) return report({ kind: 'locked' });
    // What cannot be removed keeps no backup from being taken, and is reported after it.
    const errors = removeUnfinished(job);
    try {
      if (isWanted(job, newest, effects.clock.wallMs())) {
        newest = await takeBackup(job, records[0], effects);
        errors.push(...(await removeOutdated(job, [newest, ...records], report)));
      }
    } catch (error) {
      // An earlier backup may still wait for the hook.
      errors.unshift(error);
    }
    if (errors.length > 0) fail(errors[0]);
    if (job.hook !== '' && isHookOwed(newest, hook)) await callHook(job, newest!.name, report);
  } catch (error) {
    fail(error);
  } finally {
    unlock?.();
  }
}

/** Undefined when another process has the lock. */
function lock(job: BackupJob): (() => void) | undefined {
  const work = workDirectory(job);
  onDisk(job.directory, () => nodeFiles.makeDirectory(work));
  try {
    return lockDirectory(work);
  } catch (error) {
    const { code } = ((error as Error).cause ?? {}) as { readonly code?: string };
    if (code?.startsWith('SQLITE_BUSY') === true) return undefined;
    throw error;
  }
}

function unfinishedPath(job: BackupJob): string {
  return join(workDirectory(job), `unfinished-${randomBytes(4).toString('hex')}`);
}

/**
 * The rename comes first, so that no part of it is ever found under its name. Returns the error,
 * if there is one.
 */
function discard(job: BackupJob, path: string): Error | undefined {
  const trash = unfinishedPath(job);
  try {
    fs.renameSync(path, trash);
    nodeFiles.syncDirectorySync(job.directory);
    fs.rmSync(trash, { recursive: true, force: true });
    return undefined;
  } catch (cause) {
    return new DirectoryError(`Cannot remove "${path}": ${(cause as Error).message}`, { cause });
  }
}

/** Returns the errors. */
function removeUnfinished(job: BackupJob): unknown[] {
  const work = workDirectory(job);
  const names = fs.readdirSync(work).filter((name) => /^unfinished-|\.tmp$/.test(name));
  return names.flatMap((name) => discard(job, join(work, name)) ?? []);
}

async function takeBackup(
  job: BackupJob,
  previous: BackupRecord | undefined,
  { source, users: askUsers, clock, report, onBytes }: JobEffects,
): Promise<BackupRecord> {
  const { directory: disk, clusterId, minFreeBytes } = job;
  const [begunMs, sinceMs] = [Math.floor(clock.wallMs()), clock.monotonicMs()];
  report({ kind: 'begun', pid: process.pid });
  const directory = unfinishedPath(job);
  try {
    onDisk(disk, () => fs.mkdirSync(directory, { mode: 0o700 }));
    const hasData = fs.statSync(job.dataDirectory).dev === fs.statSync(disk).dev;
    let largestGroupBytes = 0;
    const check = (leftBytes: number, groupBytes: number): void => {
      largestGroupBytes = Math.max(largestGroupBytes, groupBytes);
      checkFreeSpace(disk, leftBytes, reserveBytes({ minFreeBytes, hasData, largestGroupBytes }));
    };
    // Before any replica has the work of a snapshot.
    check(0, 0);
    const { doubt } = await copyAll(source, { directory, disk, checkFreeSpace: check }, unheard);
    // A better backup would be removed for this one.
    if (doubt !== undefined) throw new DirectoryError(`Cannot back up: ${doubt}`);
    const users = await askUsers();
    if (users !== undefined) onDisk(disk, () => keepUsers(directory, users));
    const files = filesOf(directory);
    await onBytes(Object.values(files).reduce((sum, byteLength) => sum + byteLength, 0));
    verify(directory, users);
    const name = backupName(begunMs, randomBytes(4).toString('hex'));
    const durationMs = Math.round(clock.monotonicMs() - sinceMs);
    const sequence = Math.max((previous?.sequence ?? 0) + 1, begunMs);
    const backup = { format: 1, name, clusterId, sequence, begunMs, durationMs, files } as const;
    onDisk(disk, () => {
      writeRecord(directory, backup);
      fs.renameSync(directory, join(disk, name));
      nodeFiles.syncDirectorySync(disk);
    });
    report({ kind: 'made', backup });
    return backup;
  } finally {
    fs.rmSync(directory, { recursive: true, force: true });
  }
}

function verify(directory: string, users: string | undefined): void {
  try {
    checkBackup(directory, users);
  } catch (cause) {
    const text = `The copy did not pass its verification. ${(cause as Error).message}`;
    throw new DirectoryError(text, { cause });
  }
}

/** `records`: newest first. Returns the errors. */
async function removeOutdated(
  job: BackupJob,
  records: readonly BackupRecord[],
  report: JobEffects['report'],
): Promise<Error[]> {
  const errors: Error[] = [];
  const backups = [];
  for (const record of records) {
    backups.push({ name: record.name, isWhole: await isWhole(job.directory, record) });
  }
  for (const { name } of outdated(backups, job.keep).reverse()) {
    const path = join(job.directory, name);
    // The operator may have taken it away meanwhile.
    if (!fs.existsSync(path)) continue;
    const error = discard(job, path);
    if (error === undefined) report({ kind: 'removed', name });
    else errors.push(error);
  }
  return errors;
}

async function callHook(job: BackupJob, name: string, report: JobEffects['report']): Promise<void> {
  report({ kind: 'hookBegun', name });
  let output = '';
  let problem: string | undefined;
  try {
    ({ trouble: problem, output } = await runHook(
      job.hook,
      join(job.directory, name),
      job.hookTimeoutMs,
    ));
    const outcome = { name, ...(problem !== undefined && { trouble: problem }) };
    onDisk(job.directory, () => writeHookOutcome(job, outcome));
  } catch (error) {
    problem ??= (error as Error).message;
  }
  const outcome = { name, ...(problem !== undefined && { trouble: problem }) };
  report({ kind: 'hookEnded', outcome, output });
}
