// The sources from which a state can be restored: a backup, or the directory of a stopped server.

import fs from 'node:fs';
import { basename, join, resolve } from 'node:path';
import {
  type Files,
  inspectVoteAndLog,
  type Membership,
  nodeFiles,
  openLoneSnapshot,
  openSnapshotsToRead,
  RaftError,
  type ReplicaIdentity,
} from '../../../raft/internal.js';
import {
  groupDirectory,
  type HostedReplica,
  type Identity,
  identityPath,
  initialMembership,
  readIdentity,
} from '../../datadir/index.js';
import { DirectoryError, lockDirectory, lockForReading } from '../../disk/index.js';
import { readLeftOut } from '../../group/index.js';
import { logOf, type Source } from './past/state.js';

export interface OpenSource extends Source {
  readonly clusterId: string;
  readonly group: number;
  /** A name for messages: `backup of index 12` or `server 2`. */
  readonly title: string;
  /** Set for a replica in the directory of a server. */
  readonly replica?: { readonly directory: string; readonly identity: ReplicaIdentity };
  /** Why `log` is undefined, although the replica has had one. */
  readonly logDamage?: RaftError | undefined;
  /** The group has no other entry up to this time, even if `log` ends earlier. */
  readonly completeUntilMs?: number;
  close(): void;
}

/**
 * The groups in a backup or in the directory of a stopped server, by number. Every snapshot is
 * verified, and nothing is changed. Throws `DirectoryError` or `RaftError`.
 */
export function openSources(from: string, files: Files = nodeFiles): OpenSource[] {
  if (fs.existsSync(identityPath(from))) {
    return openEach(from, readIdentity(from), lockForReading, files);
  }
  const groups = entriesOf(from).flatMap((name) => {
    const path = join(from, name);
    return /^group-\d+$/.test(name) && isSnapshot(path) ? [openSnapshot(path, files)] : [];
  });
  if (groups.length > 0) return groups.sort((one, other) => one.group - other.group);
  if (isSnapshot(from)) return [openSnapshot(from, files)];
  throw new DirectoryError(
    `Cannot restore from "${from}": it is neither a backup (with directories group-1, …) ` +
      'nor a snapshot (with a manifest.json) nor the directory of a server (with an identity.json)',
  );
}

/** Throws `DirectoryError`. */
export function checkOneCluster(
  sources: readonly Pick<OpenSource, 'clusterId'>[],
  verb: 'restore' | 'export',
): void {
  if (new Set(sources.map(({ clusterId }) => clusterId)).size > 1) {
    throw new DirectoryError(`Cannot ${verb}: the sources belong to different clusters`);
  }
}

function entriesOf(directory: string): string[] {
  return fs.existsSync(directory) ? fs.readdirSync(directory) : [];
}

export function isSnapshot(directory: string): boolean {
  return fs.existsSync(join(directory, 'manifest.json'));
}

/** Closing the first source releases the directory, so all are closed. */
function openEach(
  directory: string,
  identity: Identity,
  lock: (directory: string) => () => void,
  files: Files,
): OpenSource[] {
  const unlock = lock(directory);
  const opened: OpenSource[] = [];
  try {
    for (const replica of identity.replicas) {
      opened.push(openReplica(directory, identity, replica, files));
    }
  } catch (error) {
    for (const source of opened) source.close();
    unlock();
    throw error;
  }
  return opened.map((source, at) => ({
    ...source,
    close() {
      source.close();
      if (at === 0) unlock();
    },
  }));
}

/**
 * All groups in the directory of a stopped server, for a caller that will change it: no server can
 * start on it until they are closed. Throws as `openSources`.
 */
export function openOwnSources(
  directory: string,
  identity: Identity,
  files: Files = nodeFiles,
): OpenSource[] {
  return openEach(directory, identity, lockDirectory, files);
}

/** The members when the replica stopped, as far as it knew. */
export function newestMembership(source: Source, identity: Identity, group: number): Membership {
  const ofSnapshot = source.snapshots.at(-1)?.manifest.membership;
  return [ofSnapshot, source.log?.membership].reduce<Membership>(
    (newest, other) => (other !== undefined && other.index >= newest.index ? other : newest),
    initialMembership(identity, group),
  );
}

function openReplica(
  directory: string,
  { clusterId, serverNumber }: Identity,
  { group, replicaId, born }: HostedReplica,
  files: Files,
): OpenSource {
  const path = groupDirectory(directory, group);
  const replica = { clusterId, group, replicaId };
  const store = openSnapshotsToRead({
    directory: join(path, 'snapshots'),
    identity: replica,
    files,
    onWarning: (text) => process.stderr.write(`left out: ${text}\n`),
  });
  const snapshots = (store?.all ?? []).filter((snapshot) => {
    const error = store!.verifySync(snapshot);
    if (error !== undefined) process.stderr.write(`left out: ${error.message}\n`);
    return error === undefined;
  });
  // Unlike `logOf`, this notices that the log or its end is missing.
  const found =
    born && inspectVoteAndLog({ directory: path, identity: replica, files: nodeFiles }, born).log;
  const isDamaged = found instanceof RaftError && ['DAMAGED', 'MISSING'].includes(found.code);
  const log = isDamaged ? undefined : logOf(path, replica, files);
  return {
    clusterId,
    group,
    title: `server ${serverNumber}`,
    snapshots,
    log,
    replica: { directory: path, identity: replica },
    logDamage: isDamaged ? found : undefined,
    leftOut: readLeftOut(files, path),
    close: () => log?.close(),
  };
}

function openSnapshot(directory: string, files: Files): OpenSource {
  const path = resolve(directory);
  const snapshot = openLoneSnapshot(files, path);
  const { manifest } = snapshot;
  return {
    clusterId: manifest.clusterId,
    group: manifest.group,
    title: `"${basename(path)}"`,
    snapshots: [snapshot],
    log: undefined,
    close() {},
  };
}
