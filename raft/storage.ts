// The durable part of a replica, in one directory: `vote`, `log/` and the seal.
//
// A replica is *initialized* before its first vote or acknowledgement: the files are created, their
// owner records that they exist (and which file the vote file is), and only then the replica takes
// part. From then on a missing vote file or log is a loss that must not be repaired by creating a
// new one: the replica could vote twice in one term, or forget what it acknowledged. The same holds
// for a file that was put back from a copy, which the seal detects (`log/seal.ts`).

import { join } from 'node:path';
import type { Chance, FileIdentity, Files, Timers } from './effects/effects.js';
import { attempt, orClose, putBackAdvice, RaftError } from './errors.js';
import type { ReplicaIdentity } from './identity.js';
import {
  breakSeal,
  isSameFile,
  Journal,
  type JournalOptions,
  lastWrite,
  Seal,
  VoteFile,
} from './log/index.js';

export interface StorageOptions {
  readonly directory: string;
  readonly identity: ReplicaIdentity;
  readonly files: Files;
  readonly chance: Pick<Chance, 'bytes'>;
  /**
   * Without them, a copy can be told from the original only if it was made before the last start or
   * stop.
   */
  readonly timers?: Pick<Timers, 'every'>;
  readonly maxSegmentFileSize: number;
  /** As in `JournalOptions`. */
  readonly defersCheck?: boolean;
  readonly onWarning: (message: string) => void;
}

export interface Storage {
  readonly voteFile: VoteFile;
  readonly journal: Journal;
}

/**
 * Creates the files of a replica that has never taken part, durably, and returns the identity of
 * the vote file. The caller records it, and with it that the replica is initialized. Throws
 * `RaftError` when a replica has taken part with the files that are there, because the caller's
 * record is an old one then.
 */
export function createStorage(options: StorageOptions): FileIdentity {
  const { directory, identity, files } = options;
  files.makeDirectory(directory);
  const path = votePath(directory);
  const journal = Journal.open(journalOptions(options, { mustExist: false }));
  journal.closeSync();
  // A start that ended before the replica was initialized has left files without contents.
  if (journal.lastFrameNumber > 0 || hasTakenPart(options)) {
    throw new RaftError(
      'FOREIGN',
      `Cannot make the files of a new replica in "${directory}": it holds the files of a ` +
        'replica that has run. The identity file does not record that, so it was ' +
        'restored from an old copy. ' +
        putBackAdvice,
    );
  }
  VoteFile.create({ path, identity, files });
  return voteFileIdentity(files, directory)!;
}

/**
 * Opens the files of an initialized replica, for which the caller kept `recorded`. Throws
 * `RaftError`.
 */
export function openStorage(options: StorageOptions, recorded: FileIdentity): Storage {
  const seal = openSeal(options, recorded);
  const journal = Journal.open(journalOptions(options, mustHave(seal)));
  return addVoteFile(options, seal, journal);
}

/**
 * As `openStorage`, but the log is read in the background, which is faster and lets the loop go on.
 * Errors are thrown or passed to `done`.
 */
export function openStorageInBackground(
  options: StorageOptions,
  recorded: FileIdentity,
  done: (error: Error | undefined, storage: Storage | undefined) => void,
): void {
  const seal = openSeal(options, recorded);
  Journal.openInBackground(journalOptions(options, mustHave(seal)), (logError, journal) => {
    if (journal === undefined) return done(logError, undefined);
    let storage: Storage | undefined;
    const error = attempt(() => {
      storage = addVoteFile(options, seal, journal);
    });
    done(error, storage);
  });
}

function openSeal(options: StorageOptions, recorded: FileIdentity): Seal | undefined {
  const { directory, identity, files } = options;
  const path = votePath(directory);
  const found = files.stat(path);
  if (found !== undefined && !isSameFile(found, recorded)) {
    throw new RaftError(
      'FOREIGN',
      `Cannot use "${path}": it is not the file that this replica was initialized with, so the ` +
        'directory was copied or restored, and may be older than what this replica acknowledged. ' +
        'If it was moved on purpose, and no other copy of it ran since, ' +
        'confirm that with `holt adopt` (a program that embeds the library: with `adoptDirectory`)',
    );
  }
  // Before anything is written, so that a directory which is refused stays as it was.
  const { sequence: votes, record } = lastWrite({ path, identity, files });
  return Seal.open({ directory, files, voteFile: found!, votes, record });
}

/** Closes the journal when it throws. */
function addVoteFile(options: StorageOptions, seal: Seal | undefined, journal: Journal): Storage {
  const { directory, identity, files, timers } = options;
  const path = votePath(directory);
  return orClose(journal, () => {
    const voteFile = VoteFile.open({ path, identity, files }, seal);
    return orClose(voteFile, () => {
      seal?.follow(
        () => ({ votes: voteFile.durableSequence, frames: journal.lastFrameNumber }),
        timers,
      );
      return { voteFile, journal };
    });
  });
}

/**
 * Accepts the files in `directory` as the newest ones, wherever they came from. Returns the
 * identity of the vote file, which the caller records, or undefined when there is none.
 */
export function adoptStorage(files: Files, directory: string): FileIdentity | undefined {
  const found = voteFileIdentity(files, directory);
  if (found !== undefined) breakSeal(files, votePath(directory));
  return found;
}

/** The identity of the vote file in `directory`; undefined when there is none. */
export function voteFileIdentity(files: Files, directory: string): FileIdentity | undefined {
  const stat = files.stat(votePath(directory));
  if (stat === undefined) return undefined;
  return { device: stat.device, inode: stat.inode, birthMs: stat.birthMs };
}

/** Whether a replica was ever started with the vote file in `directory`. */
export function hasTakenPart({
  directory,
  identity,
  files,
}: Pick<StorageOptions, 'directory' | 'identity' | 'files'>): boolean {
  const path = votePath(directory);
  if (files.stat(path) === undefined) return false;
  try {
    // Its creation is the first write, and every start writes again.
    return lastWrite({ path, identity, files }).sequence > 1;
  } catch (error) {
    // The file is incomplete.
    if (error instanceof RaftError && error.code === 'DAMAGED') return false;
    throw error;
  }
}

function votePath(directory: string): string {
  return join(directory, 'vote');
}

type LogDemands = Pick<JournalOptions, 'mustExist' | 'durableFrames' | 'onFirstFrame'>;

function mustHave(seal: Seal | undefined): LogDemands {
  return { mustExist: true, durableFrames: seal?.frames, onFirstFrame: () => seal?.update() };
}

function journalOptions(options: StorageOptions, demands: LogDemands): JournalOptions {
  return { ...options, ...demands, directory: join(options.directory, 'log') };
}
