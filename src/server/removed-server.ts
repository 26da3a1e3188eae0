// A server that the cluster has removed makes room for a new one. Its files are never deleted: the
// evidence is one peer's stored map, and they may be the last copy of the data.
//
//   identity.json, group-1/, …   →   removing/   →   before-removal-TIME/

import fs from 'node:fs';
import { join } from 'node:path';
import { nodeFiles } from '../../raft/internal.js';
import type { Introduction } from '../cluster/index.js';
import { restoredUsersName } from '../users/index.js';

const unfinishedName = 'removing';
const keptPrefix = 'before-removal-';
const serverFileName =
  /^(group-\d+|directory|(founding|identity|joining|map)\.json|before-recovery-.*)$/;

/**
 * `revision`: that of the server's own map. An older map may be from before it joined.
 *
 * A server that is being replaced keeps its successor from running, so it has to make room too. But
 * unless `areOthersUp`, its groups may need its vote.
 */
export function showsRemoval(
  { map }: Pick<Introduction, 'map'>,
  serverNumber: number,
  revision: number,
  areOthersUp = false,
): boolean {
  if (map === undefined || revision === 0 || map.revision < revision) return false;
  const isReplaced = map.replaced?.includes(serverNumber) === true;
  return !map.servers.includes(serverNumber) || (isReplaced && areOthersUp);
}

/**
 * A crash has interrupted `keepServerFiles`. The server must not start with the remaining files.
 */
export function isRemovalUnfinished(directory: string): boolean {
  return fs.existsSync(join(directory, unfinishedName));
}

/** Moves the server's files, but not its secrets or the user's files. Returns their directory. */
export function keepServerFiles(directory: string): string {
  const unfinished = join(directory, unfinishedName);
  fs.mkdirSync(unfinished, { recursive: true });
  nodeFiles.syncDirectorySync(directory);
  for (const name of fs.readdirSync(directory)) {
    if (serverFileName.test(name) || name === restoredUsersName) {
      fs.renameSync(join(directory, name), join(unfinished, name));
    }
  }
  for (const path of [unfinished, directory]) nodeFiles.syncDirectorySync(path);
  const kept = join(directory, `${keptPrefix}${new Date().toISOString().replaceAll(/[:.]/g, '-')}`);
  fs.renameSync(unfinished, kept);
  nodeFiles.syncDirectorySync(directory);
  return kept;
}

export function hasKeptFiles(directory: string): boolean {
  return fs.readdirSync(directory).some((name) => name.startsWith(keptPrefix));
}
