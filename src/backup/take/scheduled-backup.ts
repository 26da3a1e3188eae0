// One job of a server's schedule, in a process that may be killed at any moment.
//
//   lock ─▶ due? ─▶ copy ─▶ verify ─▶ publish ─▶ remove older ones ─▶ hook

import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import type { Clock } from '../../../raft/internal.js';
import { DirectoryError } from '../../disk/index.js';
import type { ObjectStore } from '../../object-store/index.js';
import { bucketAddressOf } from '../../options/index.js';
import { checkFreeSpace, fullDiskError, onDisk } from '../../tooling/disk-error.js';
import { checkBackup, keepUsers, unheard } from '../offline/index.js';
import {
  type BackupJob,
  type BackupRecord,
  backupName,
  filesOf,
  isHookOwed,
  isWanted,
  newestWhole,
  outdated,
  type Report,
  reserveBytes,
} from '../schedule/index.js';
import { type BackupSource, copyAll } from './backup-copy.js';
import type { BackupDestination } from './backup-destination.js';
import { directoryDestination } from './backup-directory.js';
import { runHook } from './backup-hook.js';

export interface JobEffects {
  readonly source: BackupSource;
  /** As HOLT BACKUP USERS returns them. */
  readonly users: () => Promise<string | undefined>;
  readonly openStore: (bucket: string) => Promise<ObjectStore>;
  readonly clock: Clock;
  readonly report: (report: Report) => void;
  /** Nothing else happens in this process while so many bytes are synced, checked or removed. */
  readonly onBytes: (byteLength: number) => Promise<void>;
}

/** Reports its failures, and throws none. */
export async function runBackupJob(job: BackupJob, effects: JobEffects): Promise<void> {
  const { report } = effects;
  let destination: BackupDestination | undefined;
  const fail = (error: unknown): void => {
    const { message } = (destination && fullDiskError(destination.disk, error)) ?? (error as Error);
    report({ kind: 'failed', reason: message });
  };
  try {
    destination = await openDestination(job, effects);
    const hasLock = await destination.lock();
    // Also without the lock: the other server may only be at its hook.
    const records = await destination.list();
    let newest = await newestWhole(records, destination.isWhole.bind(destination));
    const hook = await destination.readHookOutcome();
    report({ kind: 'found', newest, hook });
    if (!hasLock) return report({ kind: 'locked' });
    // What cannot be removed keeps no backup from being taken, and is reported after it.
    const errors = await destination.removeUnfinished();
    try {
      if (isWanted(job, newest, effects.clock.wallMs())) {
        newest = await takeBackup(job, destination, records[0], effects);
        errors.push(...(await removeOutdated(job, destination, [newest, ...records], report)));
      }
    } catch (error) {
      // An earlier backup may still wait for the hook.
      errors.unshift(error);
    }
    if (errors.length > 0) fail(errors[0]);
    if (job.hook !== '' && isHookOwed(newest, hook)) {
      await callHook(job, destination, newest!.name, report);
    }
  } catch (error) {
    fail(error);
  } finally {
    await destination?.close().catch(fail);
  }
}

async function openDestination(job: BackupJob, effects: JobEffects): Promise<BackupDestination> {
  const address = bucketAddressOf(job.directory);
  if (address === undefined) return directoryDestination(job);
  const { BucketDestination } = await import('./backup-bucket.js');
  return new BucketDestination(await effects.openStore(address.bucket), address.prefix, job);
}

async function takeBackup(
  job: BackupJob,
  destination: BackupDestination,
  previous: BackupRecord | undefined,
  { source, users: askUsers, clock, report, onBytes }: JobEffects,
): Promise<BackupRecord> {
  const { clusterId, minFreeBytes } = job;
  const { disk } = destination;
  const [begunMs, sinceMs] = [Math.floor(clock.wallMs()), clock.monotonicMs()];
  report({ kind: 'begun', pid: process.pid });
  const directory = destination.temporaryPath();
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
    const totalBytes = Object.values(files).reduce((sum, byteLength) => sum + byteLength, 0);
    await destination.beforeVerifying?.(totalBytes);
    await onBytes(totalBytes);
    verify(directory, users);
    const name = backupName(begunMs, randomBytes(4).toString('hex'));
    const sequence = Math.max((previous?.sequence ?? 0) + 1, begunMs);
    const backup = await destination.publish(directory, () => {
      const durationMs = Math.round(clock.monotonicMs() - sinceMs);
      return { format: 1, name, clusterId, sequence, begunMs, durationMs, files };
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
  destination: BackupDestination,
  records: readonly BackupRecord[],
  report: JobEffects['report'],
): Promise<Error[]> {
  const errors: Error[] = [];
  const backups = [];
  for (const record of records) {
    backups.push({ name: record.name, isWhole: await destination.isWhole(record) });
  }
  for (const { name } of outdated(backups, job.keep).reverse()) {
    try {
      if (await destination.remove(name)) report({ kind: 'removed', name });
    } catch (error) {
      errors.push(error as Error);
    }
  }
  return errors;
}

async function callHook(
  job: BackupJob,
  destination: BackupDestination,
  name: string,
  report: JobEffects['report'],
): Promise<void> {
  report({ kind: 'hookBegun', name });
  let output = '';
  let problem: string | undefined;
  try {
    ({ problem, output } = await runHook(
      job.hook,
      destination.locationOf(name),
      job.hookTimeoutMs,
    ));
    const outcome = { name, ...(problem !== undefined && { trouble: problem }) };
    await destination.writeHookOutcome(outcome);
  } catch (error) {
    problem ??= (error as Error).message;
  }
  const outcome = { name, ...(problem !== undefined && { trouble: problem }) };
  report({ kind: 'hookEnded', outcome, output });
}
