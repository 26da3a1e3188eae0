// Readers hold no lease on an archive, so retention may delete objects of the manifest that they
// have opened. That is no damage, and they begin again with the newest manifest.

import { DirectoryError } from '../../disk/index.js';
import { chainOf, type Manifest } from './manifest.js';
import { isDamage } from './objects.js';
import { type Archive, openNewest } from './opening.js';

const attemptsMax = 3;

/** `isWhole`: whether the result shows no sign of a missing object. Throws as `read` does. */
export async function readUnexpired<Result>(
  opened: Archive,
  read: (archive: Archive) => Promise<Result>,
  isWhole: (result: Result) => boolean,
): Promise<Result> {
  let archive = opened;
  for (let attempt = 1; attempt <= attemptsMax; attempt += 1) {
    let newer: Archive | undefined;
    try {
      const result = await read(archive);
      newer = isWhole(result) ? undefined : await afterExpiry(archive);
      if (newer === undefined) return result;
    } catch (error) {
      if (isDamage(error) || error instanceof DirectoryError) newer = await afterExpiry(archive);
      if (newer === undefined) throw error;
    }
    archive = newer;
  }
  throw new DirectoryError(
    `Cannot read "${archive.objects.urlOf('')}": its oldest objects expire faster than they are ` +
      'read. Raise archive-keep, or stop the servers first',
  );
}

/** The newest manifest, if it no longer has all objects of this one. */
async function afterExpiry({ objects, manifest }: Archive): Promise<Archive | undefined> {
  // With two histories the user has chosen the manifest, and no other one may take its place.
  const newest = await openNewest(objects).catch(() => undefined);
  return newest !== undefined && hasDropped(newest.manifest, manifest) ? newest : undefined;
}

function hasDropped(newer: Manifest, older: Manifest): boolean {
  if (newer.createdMs !== older.createdMs || newer.sequence <= older.sequence) return false;
  return (
    newer.users?.name !== older.users?.name ||
    older.groups.some(({ group, bases: [first] }) => {
      return chainOf(newer, group)?.bases[0]?.contents?.name !== first?.contents?.name;
    })
  );
}
