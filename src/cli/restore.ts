// `holt restore`: makes a new cluster that starts with the data of a backup or of a stopped server.
//
// With `--until` it goes back in time: a snapshot and the log after it, in a server's directory,
// give the state as of an entry or a moment, for example before a mistaken FLUSHALL. Existing files
// are not changed: the new cluster gets its own directories and ids, and as many groups as the old
// one, with the same slots.

import fs from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { nodeFiles } from '../../raft/internal.js';
import {
  checkListedFiles,
  checkNoServers,
  checkOneCluster,
  checkTime,
  checkWhole,
  furthestOfEach,
  giveSnapshot,
  leftOut,
  localUsersIn,
  makeServers,
  type OpenSource,
  openSources,
  type PastGroup,
  type PlannedServer,
  parseBound,
  planCluster,
  usersIn,
  warningsOf,
  writeGroups,
} from '../admin/index.js';
import { groupDirectory, hasServer } from '../datadir/index.js';
import { DirectoryError, makeScratch, type Scratch, writeFileDurably } from '../disk/index.js';
import { restoredUsersName, type User } from '../users/index.js';
import { passwordPath } from './data-directory.js';
import { fullDiskError } from './disk-error.js';
import { type InitArguments, layoutSize, serverAddresses } from './init.js';
import { intactSources } from './intact-sources.js';
import { bytesToRead, Progress } from './progress.js';

export interface RestoreArguments extends Omit<InitArguments, 'groups'> {
  /** Sources from one cluster. If several have a group, the one with the newest log counts. */
  readonly from: readonly string[];
  /** The index of an entry, or a time. */
  readonly until?: string | undefined;
}

/** Throws `DirectoryError` or `RaftError`, each with what is wrong. */
export async function runRestore(args: RestoreArguments): Promise<void> {
  const bound = parseBound(args.until);
  const addresses = serverAddresses(args);
  // Checked before hours of reading.
  checkNoServers(args.dir, addresses.length);
  layoutSize(args);
  const opened: OpenSource[] = [];
  const progress = new Progress();
  let scratch: Scratch | undefined;
  const scratchPath = (): string => {
    scratch ??= makeScratch({ parent: args.dir, purpose: 'restore', heedsSignals: true });
    return scratch.path;
  };
  try {
    for (const from of args.from) {
      progress.begin(`reading "${from}"`, bytesToRead(from));
      opened.push(...openSources(from, progress.reading(nodeFiles)));
      await checkListedFiles(from);
    }
    checkOneCluster(opened, 'restore');
    const users = usersIn(args.from);
    const localUsers = users === undefined ? localUsersIn(args.from) : undefined;
    const sources = furthestOfEach(await intactSources(opened, 'restore', scratchPath, progress));
    if (bound.kind === 'index' && sources.length > 1) {
      throw new DirectoryError(
        `Cannot go to index ${bound.index}: each of the ${sources.length} groups has its ` +
          'own log indexes. Give a time',
      );
    }
    checkTime(sources, bound);
    const groups = await writeGroups(sources, bound, scratchPath(), progress);
    const slots = groups.map(({ at }) => at.slots);
    checkWhole(groups, bound);
    const size = { ...layoutSize({ ...args, groups: groups.length }), slots };
    const servers = planCluster(args.dir, addresses, size);
    await makeRestoredServers(servers, { groups, users, localUsers }, scratchPath(), progress);
    progress.end();
    for (const { directory } of servers) process.stdout.write(`${directory}\n`);
    for (const [number, { title, at, sourceIndex }] of groups.entries()) {
      process.stdout.write(
        `group ${number + 1}: the state of ${title} at index ${sourceIndex}, ` +
          `${new Date(at.stamp).toISOString()}${leftOut(sources[number]!, sourceIndex)}\n`,
      );
    }
    for (const text of warningsOf(groups)) process.stderr.write(`warning: ${text}\n`);
    if (users === undefined && localUsers === undefined) {
      process.stderr.write(`warning: ${noUsersWarning(args.from)}\n`);
    }
  } catch (error) {
    throw fullDiskError(args.dir, error) ?? error;
  } finally {
    progress.end();
    scratch?.remove();
    for (const source of opened) source.close();
  }
}

/** Unlike a backup, a server's directory does not tell whether its options set a password. */
function noUsersWarning(sources: readonly string[]): string {
  const servers = sources.filter(hasServer);
  const stored = servers.map(passwordPath).find((path) => fs.existsSync(path));
  const cause =
    stored !== undefined
      ? `the password in "${stored}" is not restored`
      : servers.length > 0
        ? "a server's directory does not record requirepass or aclfile"
        : 'the source has no users and no password';
  return (
    `${cause}, so the new cluster accepts every client unless its servers are started with ` +
    'requirepass or aclfile'
  );
}

/** No server becomes visible before all have their snapshots. */
async function makeRestoredServers(
  servers: readonly PlannedServer[],
  {
    groups,
    users,
    localUsers,
  }: {
    readonly groups: readonly PastGroup[];
    readonly users: readonly User[] | undefined;
    /** As `localUsersIn` returns them. */
    readonly localUsers: Buffer | undefined;
  },
  scratch: string,
  progress: Progress,
): Promise<void> {
  const replicas = servers.flatMap(({ directory, identity }) =>
    identity.replicas.map(({ group }) => ({
      group,
      identity,
      path: groupDirectory(directory, group),
      temporary: groupDirectory(join(scratch, basename(directory)), group),
    })),
  );
  for (const { path } of replicas) checkIsFree(path);
  for (const { group, identity, temporary } of replicas) {
    const { files, at } = groups[group - 1]!;
    progress.begin(`server ${identity.serverNumber}, group ${group}: copying`);
    await giveSnapshot(temporary, identity, group, files, at, (doneBytes, totalBytes) =>
      progress.report(doneBytes, totalBytes),
    );
  }
  try {
    for (const { path, temporary } of replicas) {
      nodeFiles.makeDirectory(dirname(path));
      fs.renameSync(temporary, path);
      nodeFiles.syncDirectorySync(dirname(path));
    }
    for (const { directory } of servers) {
      if (localUsers === undefined) break;
      nodeFiles.makeDirectory(directory);
      writeFileDurably(join(directory, restoredUsersName), localUsers);
    }
    // Last, because a server that could be started without its snapshot would begin empty.
    makeServers(servers, users);
  } catch (error) {
    for (const { path } of replicas) fs.rmSync(path, { recursive: true, force: true });
    throw error;
  }
}

/**
 * Such a directory belongs to another program, or was left by a restore that was killed at the very
 * end.
 */
function checkIsFree(directory: string): void {
  if (!fs.existsSync(directory)) return;
  throw new DirectoryError(`Cannot restore: "${directory}" exists, and nothing is overwritten`);
}
