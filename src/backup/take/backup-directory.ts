// Scheduled backups in a directory.
//
// A backup comes and goes by one rename, from and to the hidden directory of the schedule. So what
// has the name of a backup is complete, and what a job leaves behind is removed by the next one.

import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { join } from 'node:path';
import { nodeFiles } from '../../../raft/internal.js';
import { DirectoryError, lockDirectory } from '../../disk/index.js';
import { onDisk } from '../../tooling/disk-error.js';
import {
  type BackupPlace,
  isWhole,
  listBackups,
  readHookOutcome,
  workDirectory,
  writeHookOutcome,
  writeRecord,
} from '../schedule/index.js';
import type { BackupDestination } from './backup-destination.js';

export function directoryDestination(place: BackupPlace): BackupDestination {
  const disk = place.directory;
  const work = workDirectory(place);
  const temporaryPath = (): string => join(work, `unfinished-${randomBytes(4).toString('hex')}`);
  let unlock: (() => void) | undefined;

  /** The rename comes first, so that no part of it is ever found under its name. */
  function discard(path: string): Error | undefined {
    const trash = temporaryPath();
    try {
      fs.renameSync(path, trash);
      nodeFiles.syncDirectorySync(disk);
      fs.rmSync(trash, { recursive: true, force: true });
      return undefined;
    } catch (cause) {
      return new DirectoryError(`Cannot remove "${path}": ${(cause as Error).message}`, { cause });
    }
  }

  return {
    disk,
    temporaryPath,
    async lock() {
      onDisk(disk, () => nodeFiles.makeDirectory(work));
      try {
        unlock = lockDirectory(work);
        return true;
      } catch (error) {
        const { code } = ((error as Error).cause ?? {}) as { readonly code?: string };
        if (code?.startsWith('SQLITE_BUSY') === true) return false;
        throw error;
      }
    },
    close: async () => unlock?.(),
    list: () => listBackups(place),
    isWhole: (backup) => isWhole(disk, backup),
    async removeUnfinished() {
      const names = fs.readdirSync(work).filter((name) => /^unfinished-|\.tmp$/.test(name));
      return names.flatMap((name) => discard(join(work, name)) ?? []);
    },
    async publish(directory, record) {
      const backup = record();
      onDisk(disk, () => {
        writeRecord(directory, backup);
        fs.renameSync(directory, join(disk, backup.name));
        nodeFiles.syncDirectorySync(disk);
      });
      return backup;
    },
    async remove(name) {
      // The operator may have taken it away meanwhile.
      if (!fs.existsSync(join(disk, name))) return false;
      const error = discard(join(disk, name));
      if (error !== undefined) throw error;
      return true;
    },
    locationOf: (name) => join(disk, name),
    readHookOutcome: () => readHookOutcome(place),
    writeHookOutcome: async (outcome) => onDisk(disk, () => writeHookOutcome(place, outcome)),
  };
}
