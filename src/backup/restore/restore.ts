// `holt restore`: makes a new cluster that starts with the data of a backup, of an archive, of a
// stopped server, or of a running cluster at an earlier time.
//
// Existing files are not changed: the new cluster gets its own directories and ids, and the groups
// and slots that the old one had.

import fs from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { nodeFiles } from '../../../raft/internal.js';
import { groupDirectory, hasServer } from '../../datadir/index.js';
import { DirectoryError, makeScratch, type Scratch, writeFileDurably } from '../../disk/index.js';
import { checkNoServers, makeServers, type PlannedServer, planCluster } from '../../init/index.js';
import type { AccessArguments } from '../../tooling/access.js';
import type { DecryptionArguments } from '../../tooling/buckets.js';
import { passwordPath } from '../../tooling/data-directory.js';
import { fullDiskError } from '../../tooling/disk-error.js';
import { UsageError } from '../../tooling/exit.js';
import { type Connected, findServer } from '../../tooling/find-server.js';
import { type InitArguments, layoutSize, serverAddresses } from '../../tooling/layout-arguments.js';
import { Progress } from '../../tooling/progress.js';
import { withReplica } from '../../tooling/with-replica.js';
import { restoredUsersName, type User } from '../../users/index.js';
import {
  giveSnapshot,
  keepUsers,
  localUsersIn,
  type PastGroup,
  usersIn,
} from '../offline/index.js';
import { readUsers } from '../take/backup-users.js';
import { buildPastCluster } from './history/index.js';

export interface RestoreArguments
  extends Omit<InitArguments, 'groups'>,
    AccessArguments,
    DecryptionArguments {
  /** Sources from one cluster. If several have a group, the one with the newest log counts. */
  readonly from?: readonly string[] | undefined;
  /** `host:port` of a running server. */
  readonly connect?: string | undefined;
  readonly salvage?: boolean | undefined;
  /** See `untilOption`. */
  readonly until?: string | undefined;
}

/** Throws `DirectoryError` or `RaftError`, each with what is wrong. */
export async function runRestore(args: RestoreArguments): Promise<void> {
  const { from = [] } = args;
  const cluster = runningCluster(args);
  const addresses = serverAddresses(args);
  // Checked before hours of reading.
  checkNoServers(args.dir, addresses.length);
  layoutSize(args);
  const progress = new Progress();
  let scratch: Scratch | undefined;
  const scratchPath = (): string => {
    scratch ??= makeScratch({ parent: args.dir, purpose: 'restore', heedsSignals: true });
    return scratch.path;
  };
  try {
    const { until } = args;
    const { groups, reachedMs, warnings, paths, manifest } = await buildPastCluster({
      cluster,
      from,
      decryptionKeyFile: args.decryptionKeyFile,
      until,
      salvage: args.salvage,
      scratch: scratchPath,
      progress,
    });
    const withUsers = cluster === undefined ? paths : [await fetchUsers(cluster, scratchPath())];
    const users = usersIn(withUsers);
    const localUsers = users === undefined ? localUsersIn(withUsers) : undefined;
    const slots = groups.map(({ at }) => at.slots);
    const size = { ...layoutSize({ ...args, groups: groups.length }), slots };
    const servers = planCluster(args.dir, addresses, size);
    await makeRestoredServers(servers, { groups, users, localUsers }, scratchPath(), progress);
    progress.end();
    for (const { directory } of servers) process.stdout.write(`${directory}\n`);
    for (const [number, { title, at, sourceIndex, omitted }] of groups.entries()) {
      process.stdout.write(
        `group ${number + 1}: the state of ${title} at index ${sourceIndex}, ` +
          `${new Date(at.stamp).toISOString()}${omitted}\n`,
      );
    }
    // Salvaged groups are of different times.
    if ((cluster ?? manifest) !== undefined && !args.salvage)
      process.stdout.write(`restored to ${new Date(reachedMs).toISOString()}\n`);
    for (const text of warnings) process.stderr.write(`warning: ${text}\n`);
    if (users === undefined && localUsers === undefined) {
      process.stderr.write(`warning: ${noUsersWarning(withUsers)}\n`);
    }
  } catch (error) {
    throw fullDiskError(args.dir, error) ?? error;
  } finally {
    progress.end();
    scratch?.remove();
  }
}

function runningCluster(args: RestoreArguments): Connected<AccessArguments> | undefined {
  if (args.connect === undefined && args.from?.length) return undefined;
  if (args.until === undefined) {
    throw new UsageError('Give --from for a backup, or --until for a running cluster');
  }
  // Here --dir is the new cluster.
  try {
    return findServer({ ...args, dir: undefined }, { effect: 'reads' });
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    throw new UsageError(
      'Found no single running cluster here. Give --connect HOST:PORT or --from',
    );
  }
}

/** The present users, so that no revoked password comes back. Returns their directory. */
async function fetchUsers(cluster: Connected<AccessArguments>, scratch: string): Promise<string> {
  const directory = fs.mkdtempSync(join(scratch, 'users-'));
  const users = await withReplica(cluster, (client) => readUsers(client, cluster));
  if (users !== undefined) keepUsers(directory, users);
  return directory;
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
