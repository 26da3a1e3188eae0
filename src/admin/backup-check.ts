// Checks that `holt restore` would take a backup, by reading all of it from the disk.

import { join } from 'node:path';
import { checkSnapshotDatabase, readSnapshotSlots } from '../../sqlite-sm/index.js';
import { DirectoryError, uncachedFiles } from '../disk/index.js';
import { missingSlots } from './past-moves.js';
import { usersIn } from './past-users.js';
import { openSources } from './source.js';

/**
 * `users`: what `keepUsers` was given. Changes nothing. Throws `DirectoryError` or `RaftError`,
 * each with what is wrong.
 */
export function checkBackup(backup: string, users: string | undefined): void {
  // This compares every file with the checksum in its manifest.
  const groups = openSources(backup, uncachedFiles()).map(({ group }) => {
    const directory = join(backup, `group-${group}`);
    // The checksum is right for a database that was damaged before the snapshot was taken.
    const [problem] = checkSnapshotDatabase(directory);
    if (problem !== undefined) {
      throw new DirectoryError(`The database of group ${group} is damaged: ${problem}`);
    }
    return { group, at: readSnapshotSlots(directory) };
  });
  const [missing] = missingSlots(groups);
  if (missing !== undefined) {
    throw new DirectoryError(`No group has the hash slots ${missing[0]} to ${missing[1]}`);
  }
  const wanted: unknown = users === undefined ? undefined : JSON.parse(users).users;
  if (JSON.stringify(usersIn([backup])) !== JSON.stringify(wanted)) {
    throw new DirectoryError('The users on the disk are not those of the cluster');
  }
}
