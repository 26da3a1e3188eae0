// Checks that `holt restore` would accept a backup, by reading all of it from the disk.

import fs from 'node:fs';
import { basename, join } from 'node:path';
import {
  openLoneSnapshot,
  RaftError,
  type SnapshotManifest,
  snapshotBytes,
  verifySnapshotSync,
} from '../../../raft/internal.js';
import {
  FatalMachineError,
  readSnapshotSlots,
  type SnapshotSlots,
} from '../../../sqlite-sm/internal.js';
import { checkInThread, DirectoryError, uncachedFiles } from '../../disk/index.js';
import { missingFiles } from '../schedule/index.js';
import { missingSlots } from './past/moves.js';
import { hasUsers, storedUsers } from './past/users.js';
import { isSnapshot } from './source.js';
import type { Finding } from './verification.js';

/**
 * For a new backup whose databases have passed `checkDatabase`, or are of a newer release. `users`:
 * what `keepUsers` was given. Returns what it could not look into, each as the end of a sentence.
 * Changes nothing. Throws `DirectoryError` or `RaftError`, each with what is wrong.
 */
export function checkBackup(backup: string, users: string | undefined): string[] {
  const unread: string[] = [];
  const groups = snapshotsIn(backup).flatMap((directory) => {
    const { group } = checkFiles(directory);
    const at = slotsIfReadable(directory);
    if (at === undefined) unread.push(`the hash slots of group ${group}`);
    return at === undefined ? [] : [{ group, at }];
  });
  if (unread.length === 0) checkAllSlots(groups);
  if (!hasUsers(backup, users)) {
    throw new DirectoryError('The users on the disk are not those of the cluster');
  }
  try {
    storedUsers(backup);
  } catch (error) {
    if (!(error instanceof DirectoryError)) throw error;
    unread.push('the rules of the users');
  }
  return unread;
}

/** Compares every file with its checksum. Every format of manifests lists them in the same way. */
function checkFiles(path: string): SnapshotManifest {
  try {
    return openLoneSnapshot(uncachedFiles(), path).manifest;
  } catch (error) {
    if (!(error instanceof RaftError) || error.code !== 'VERSION') throw error;
    // The manifest has passed its own checksum.
    const manifest = manifestIn(path);
    const wrong = verifySnapshotSync(uncachedFiles(), { path, manifest });
    if (wrong !== undefined) throw wrong;
    return manifest;
  }
}

function manifestIn(directory: string): SnapshotManifest {
  return JSON.parse(fs.readFileSync(join(directory, 'manifest.json'), 'utf8'));
}

/** Whether this program knows which files the snapshot has, and what they are. */
export function isOfKnownFormat({ format }: SnapshotManifest): boolean {
  return format === 1;
}

/** Undefined: a newer release wrote the snapshot, in a form that this program cannot read. */
export function slotsIfReadable(directory: string): SnapshotSlots | undefined {
  if (!isOfKnownFormat(manifestIn(directory))) return undefined;
  try {
    return readSnapshotSlots(directory);
  } catch (error) {
    if (error instanceof FatalMachineError && error.code === 'unsupportedVersion') return undefined;
    throw error;
  }
}

function checkAllSlots(groups: Parameters<typeof missingSlots>[0]): void {
  const [missing] = missingSlots(groups);
  if (missing === undefined) return;
  throw new DirectoryError(`No group has the hash slots ${missing[0]} to ${missing[1]}`);
}

/** Nothing is known about the database, for example because a newer release wrote it. */
export class UncheckedError extends DirectoryError {}

/** A newer release wrote the database. It has passed SQLite's own check. */
export class NewerDatabaseError extends UncheckedError {}

/**
 * Checks the database of a snapshot, whose checksum also matches if it was damaged before it was
 * copied. `title` names it in the `DirectoryError`.
 */
export async function checkDatabase(directory: string, title: string): Promise<void> {
  const { damage, failure, isNewer } = await checkInThread(directory);
  if (isNewer) {
    throw new NewerDatabaseError(
      `Cannot check ${title}: a newer release wrote it, so use the holt program of that release ` +
        `(${failure})`,
    );
  }
  if (failure !== undefined) throw new UncheckedError(`Cannot check ${title}: ${failure}`);
  if (damage !== undefined) {
    throw new DirectoryError(`The database of ${title} is damaged: ${damage}`);
  }
}

/** Whether the directory looks like a backup or a single snapshot, however damaged. */
export function isBackup(directory: string): boolean {
  return snapshotsIn(directory).length > 0;
}

function snapshotsIn(directory: string): string[] {
  if (fs.statSync(directory, { throwIfNoEntry: false })?.isDirectory() !== true) return [];
  const hasFiles = (path: string): boolean =>
    isSnapshot(path) || fs.existsSync(join(path, 'data.db'));
  if (hasFiles(directory)) return [directory];
  const groups = fs
    .readdirSync(directory)
    .filter((name) => /^group-\d+$/.test(name))
    .sort((one, other) => one.length - other.length || (one < other ? -1 : 1))
    .map((name) => join(directory, name));
  return groups.some(hasFiles) ? groups : [];
}

/** Reports on every part of a backup, or on a single snapshot. Throws `UncheckedError`. */
export async function verifyBackup(backup: string): Promise<Finding[]> {
  const findings: Finding[] = [];
  const check = async (about: string, work: () => Promise<string> | string): Promise<void> => {
    try {
      const text = await work();
      findings.push({ verdict: text === noUsers ? 'note' : 'whole', about, text });
    } catch (error) {
      const isVerdict = error instanceof DirectoryError || error instanceof RaftError;
      if (!isVerdict || error instanceof UncheckedError) throw error;
      findings.push({ verdict: 'damaged', about, text: error.message });
    }
  };
  const directories = snapshotsIn(backup);
  const groups: Parameters<typeof missingSlots>[0][number][] = [];
  const clusters = new Set<string>();
  for (const directory of directories) {
    await check(basename(directory), async () => {
      const { manifest } = openLoneSnapshot(uncachedFiles(), directory);
      const { group, index, stamp, clusterId } = manifest;
      await checkDatabase(directory, `group ${group}`);
      groups.push({ group, at: readSnapshotSlots(directory) });
      clusters.add(clusterId);
      const size = `${snapshotBytes(manifest)} bytes`;
      const time = new Date(stamp).toISOString();
      return `index ${index}, ${time}, ${size}; checksum and database pass`;
    });
  }
  if (directories[0] === backup) return findings;
  if (groups.length === directories.length) {
    await check('hash slots', () => {
      if (clusters.size > 1) throw new DirectoryError('The groups belong to different clusters');
      checkAllSlots(groups);
      return 'all are there';
    });
  }
  await check('users', () => {
    const count = storedUsers(backup)?.length;
    return count === undefined ? noUsers : `${count}, all readable`;
  });
  for (const path of await missingFiles(backup)) {
    findings.push({ verdict: 'damaged', about: path, text: lostFile });
  }
  return findings;
}

const noUsers = 'none, and no password: a restored cluster accepts every client';
const lostFile = 'backup.json lists it, and it is missing or has another size';

/** A copy of a scheduled backup may be incomplete. Throws `DirectoryError`. */
export async function checkListedFiles(backup: string): Promise<void> {
  const [path] = await missingFiles(backup);
  if (path === undefined) return;
  throw new DirectoryError(
    `Cannot restore "${join(backup, path)}": ${lostFile}. Remove backup.json to restore the rest`,
  );
}
