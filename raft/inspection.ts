// Reads what a stopped replica has on its disk, and changes nothing.
//
// Each part is judged separately, so that damage in one does not hide the state of the others.

import { join } from 'node:path';
import type { FileIdentity } from './effects/effects.js';
import { RaftError } from './errors.js';
import {
  findSeal,
  inspectLog,
  inspectVoteFile,
  isSameFile,
  type LogContents,
  lastWrite,
  type VoteFileContents,
} from './log/index.js';
import { openSnapshotsToRead, type SnapshotManifest } from './snapshot/index.js';
import { type StorageOptions, voteFileIdentity } from './storage.js';

export interface StorageContents {
  readonly voteFile: VoteFileContents | RaftError;
  /**
   * The vote file is the one that the replica was initialized with; undefined when there is none.
   */
  readonly isOwnFile: boolean | undefined;
  /** Set when an old copy was put back over the files. */
  readonly putBack?: RaftError | undefined;
  readonly log: LogContents | RaftError;
  readonly snapshots: SnapshotsContents;
}

export interface SnapshotsContents {
  /** Snapshots with every byte as it was published; ascending by index. */
  readonly whole: readonly SnapshotManifest[];
  /** The faults of the other snapshots: one sentence each. */
  readonly problems: readonly string[];
}

type InspectOptions = Pick<StorageOptions, 'directory' | 'identity' | 'files'>;

/**
 * `recorded`: the identity of the vote file as `createStorage` returned it. Throws the errors of
 * the files.
 */
export function inspectStorage(options: InspectOptions, recorded: FileIdentity): StorageContents {
  return { ...inspectVoteAndLog(options, recorded), snapshots: inspectSnapshots(options) };
}

export function inspectVoteAndLog(
  options: InspectOptions,
  recorded: FileIdentity,
): Omit<StorageContents, 'snapshots'> {
  const { directory, identity, files } = options;
  const found = voteFileIdentity(files, directory);
  const vote = { path: join(directory, 'vote'), identity, files };
  const voteFile = contentsOrError(() => inspectVoteFile(vote));
  const seal = contentsOrError(() => {
    // Without a vote file nothing can tell whether the files are a copy.
    if (found === undefined || voteFile instanceof RaftError) return undefined;
    const { sequence: votes, record } = lastWrite(vote);
    return findSeal({ directory, files, voteFile: found, votes, record });
  });
  const isPutBack = seal instanceof RaftError;
  const durableFrames = isPutBack ? undefined : seal?.frames;
  return {
    voteFile,
    isOwnFile: found && isSameFile(found, recorded),
    putBack: isPutBack ? seal : undefined,
    log: contentsOrError(() =>
      inspectLog({ directory: join(directory, 'log'), identity, files, durableFrames }),
    ),
  };
}

function inspectSnapshots({ directory, identity, files }: InspectOptions): SnapshotsContents {
  const whole: SnapshotManifest[] = [];
  const problems: string[] = [];
  const store = openSnapshotsToRead({
    directory: join(directory, 'snapshots'),
    identity,
    files,
    onWarning: (text) => problems.push(text),
  });
  if (store === undefined) return { whole, problems };
  for (const snapshot of store.all) {
    const error = store.verifySync(snapshot);
    if (error === undefined) whole.push(snapshot.manifest);
    else problems.push(error.message);
  }
  return { whole, problems };
}

function contentsOrError<Contents>(inspect: () => Contents): Contents | RaftError {
  try {
    return inspect();
  } catch (error) {
    if (error instanceof RaftError) return error;
    throw error;
  }
}
