// The decisions about scheduled backups. They need no clock and no files of their own.

import type { BackupJob } from './job.js';
import type { BackupRecord, HookOutcome } from './kept-backups.js';

type Dated = Pick<BackupRecord, 'name' | 'begunMs'>;

/**
 * By the wall clock. A backup that is a little in the future is from a server whose clock is ahead,
 * and is new. For one that is a whole period ahead, a clock was wrong: it could be of any age, and
 * to wait for its time might take years.
 */
export function isDueByClock({ begunMs }: Dated, wallMs: number, everyMs: number): boolean {
  return Math.abs(wallMs - begunMs) >= everyMs;
}

/**
 * Whether a job takes a backup when it finds `newest`. The schedule has decided about the backup
 * that it knows, with a clock that does not jump. Any other one is new, such as one from another
 * server.
 */
export function isWanted(
  { knownName, isDue, everyMs }: Pick<BackupJob, 'knownName' | 'isDue' | 'everyMs'>,
  newest: Dated | undefined,
  wallMs: number,
): boolean {
  if (newest === undefined) return true;
  return newest.name === knownName ? isDue : isDueByClock(newest, wallMs, everyMs);
}

/** The hook runs until it has succeeded for the newest backup. */
export function isHookOwed(newest: Dated | undefined, last: HookOutcome | undefined): boolean {
  return newest !== undefined && (last?.name !== newest.name || last.trouble !== undefined);
}

/**
 * Those that may be removed, of backups that are sorted newest first: what is older than `keep`
 * whole ones. One that has lost files takes no place from a good one.
 */
export function outdated<Backup extends { readonly isWhole: boolean }>(
  backups: readonly Backup[],
  keep: number,
): Backup[] {
  const oldestKept = backups.filter(({ isWhole }) => isWhole)[keep - 1];
  return oldestKept === undefined ? [] : backups.slice(backups.indexOf(oldestKept) + 1);
}

const firstRetryMs = 5000;
const retryMsMax = 15 * 60_000;

/** The pause after `count` failures in a row. It grows, because each attempt costs snapshots. */
export function retryMs(count: number, everyMs: number): number {
  return Math.min(firstRetryMs * 2 ** (count - 1), everyMs / 4, retryMsMax);
}

/** The pause after `count` jobs have found another server at work in the directory. */
export function lookAgainMs(count: number, everyMs: number): number {
  return Math.min(1000 * 2 ** (count - 1), everyMs / 4, 60_000);
}

/**
 * A backup leaves the free space that writes need. Data may share the free space
 * of another file system, as on ZFS, so this holds on every disk. On that of the data, a group has
 * to take its next snapshot as well.
 */
export function reserveBytes(disk: {
  readonly minFreeBytes: number;
  readonly hasData: boolean;
  readonly largestGroupBytes: number;
}): number {
  return Math.ceil((disk.minFreeBytes * 9) / 8) + (disk.hasData ? disk.largestGroupBytes : 0);
}
