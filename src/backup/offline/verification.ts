// Checks what is intact in the directory of a stopped server. Nothing in it is changed, not even
// the time of a file.
//
// Intact means that a server can start from it and has everything that it ever acknowledged. There
// is only a note about damage that a start repairs by itself, because the data was never
// acknowledged or can be made again.

import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import {
  type Files,
  inspectReplica,
  inspectStorage,
  type LogContents,
  nodeFiles,
  RaftError,
  type ReplicaContents,
  SetupError,
  type SnapshotsContents,
  type StorageContents,
  snapshotBytes,
  type VoteFileContents,
} from '../../../raft/internal.js';
import {
  checkDatabaseCopy,
  checkMarker,
  checkSnapshotDatabase,
} from '../../../sqlite-sm/internal.js';
import { groupDirectory, type HostedReplica, type Identity } from '../../datadir/index.js';
import { bootId, diskSpace, machineFiles, makeScratch } from '../../disk/index.js';
import { metadataDirectory } from '../../metadata/index.js';
import { counted } from '../../migration/export/index.js';
import { type StepListener, unheard } from './steps.js';

export interface Finding {
  readonly verdict: 'whole' | 'note' | 'damaged';
  /** A part of the replica, as in `vote file`. */
  readonly about: string;
  /** A sentence without a full stop. */
  readonly text: string;
}

export interface VerificationOptions {
  /** Used to read log and snapshots. */
  readonly files?: Files;
  readonly steps?: StepListener;
}

/**
 * Checks one replica of a group. Throws the errors of the files, for example when they may not be
 * read.
 */
export function verifyReplica(
  directory: string,
  identity: Identity,
  { group, replicaId, born: voteFile }: HostedReplica,
  { files = nodeFiles, steps = unheard }: VerificationOptions = {},
): Finding[] {
  if (voteFile === null) return [neverInitialized];
  const ownDirectory = groupDirectory(directory, group);
  const { clusterId } = identity;
  const storage = inspectStorage(
    { directory: ownDirectory, identity: { clusterId, group, replicaId }, files },
    voteFile,
  );
  const { log } = storage;
  steps.begin('checking the snapshots');
  const snapshots = withDatabasesChecked(join(ownDirectory, 'snapshots'), storage.snapshots);
  const database = verifyDatabase(ownDirectory, replicaId, steps);
  const findings = [...verifyStorage({ ...storage, snapshots }), ...database.findings];
  if (!(log instanceof Error) && database.index !== undefined) {
    findings.push(verifyJoin(log, snapshots, database.index));
  }
  return findings;
}

/** A snapshot that an earlier release took of a damaged database has the right checksum. */
function withDatabasesChecked(directory: string, found: SnapshotsContents): SnapshotsContents {
  const problems = [...found.problems];
  const intact = found.whole.filter(({ snapshotId, index }) => {
    const name = fs
      .readdirSync(directory)
      .find((each) => each.endsWith(`-${snapshotId}`) && each.startsWith('snapshot-'));
    const [problem] = checkSnapshotDatabase(join(directory, name!));
    if (problem !== undefined)
      problems.push(`the database of entry ${index} is damaged: ${problem}`);
    return problem === undefined;
  });
  return { whole: intact, problems };
}

/** Checks the server's replica of the metadata group. Throws the errors of the files. */
export function verifyMetadataReplica(directory: string): Finding[] {
  let contents: ReplicaContents;
  try {
    contents = inspectReplica(metadataDirectory(directory));
  } catch (error) {
    if (!(error instanceof SetupError || error instanceof RaftError)) throw error;
    return [damaged('identity', error.message)];
  }
  const { storage } = contents;
  if (storage === undefined) return [neverInitialized];
  const findings = verifyStorage(storage);
  // Its state is only in memory: a start takes the newest snapshot.
  if (!(storage.log instanceof Error)) findings.push(verifyJoin(storage.log, storage.snapshots, 0));
  return findings;
}

function verifyStorage(storage: StorageContents): Finding[] {
  return [
    ...verifyVoteFile(storage),
    ...verifyLog(storage.log),
    ...verifySnapshots(storage.snapshots),
  ];
}

function verifyVoteFile({ voteFile, isOwnFile, putBack }: StorageContents): Finding[] {
  const about = 'vote file';
  if (voteFile instanceof Error) return [damaged(about, voteFile.message)];
  const findings = [voteFinding(voteFile)];
  if (isOwnFile === false) {
    findings.push(
      damaged(
        about,
        'it is not the file that this replica was initialized with: the directory was copied ' +
          'or restored, and may be older than what the replica acknowledged. ' +
          'If it was moved on purpose, confirm that with `holt adopt`',
      ),
    );
  }
  if (putBack !== undefined) findings.push(damaged(about, putBack.message));
  return findings;
}

function voteFinding({ term, votedFor, soundCopies }: VoteFileContents): Finding {
  const vote = votedFor === undefined ? 'no vote in it' : `voted for ${votedFor}`;
  const state = `term ${term}, ${vote}`;
  return soundCopies === 2
    ? whole('vote file', `${state}; both copies are sound`)
    : damaged('vote file', `${state}; one of the two copies is damaged, and a start repairs it`);
}

function verifyLog(log: LogContents | RaftError): Finding[] {
  const about = 'log';
  if (log instanceof Error) return [damaged(about, log.message)];
  const { segmentCount, byteLength, frameCount, baseIndex, lastIndex, lastTerm } = log;
  const entries =
    lastIndex === baseIndex
      ? `no entries after index ${baseIndex}`
      : `entries ${baseIndex + 1} to ${lastIndex}, the last of term ${lastTerm}`;
  const findings = [
    whole(
      about,
      `${counted(segmentCount, 'segment')} of ${byteLength} bytes, ` +
        `${counted(frameCount, 'frame')}, ${entries}`,
    ),
  ];
  if (log.tornFrame !== undefined) {
    findings.push(
      note(
        about,
        `frame ${log.tornFrame} was being written when the replica stopped, and is dropped ` +
          'at the next start: it was never acknowledged',
      ),
    );
  }
  if (log.spareCount > 0) {
    findings.push(note(about, `${counted(log.spareCount, 'file')} that hold nothing yet`));
  }
  return findings;
}

function verifySnapshots({ whole: all, problems }: SnapshotsContents): Finding[] {
  const about = 'snapshots';
  const findings = all.map((manifest) => {
    const { index, term, files } = manifest;
    const size = `${snapshotBytes(manifest)} bytes in ${counted(files.length, 'file')}`;
    return whole(about, `one of entry ${index} of term ${term}, ${size}`);
  });
  for (const problem of problems) findings.push(damaged(about, problem));
  return findings.length > 0 ? findings : [whole(about, 'there are none')];
}

interface DatabaseFindings {
  readonly findings: readonly Finding[];
  /** The last entry whose effects are in the database; undefined when that is unknown. */
  readonly index: number | undefined;
}

function verifyDatabase(
  directory: string,
  replicaId: string,
  steps: StepListener,
): DatabaseFindings {
  const about = 'live.db';
  const { isTrusted, reason } = checkMarker(
    machineFiles,
    join(directory, about),
    bootId(),
    replicaId,
  );
  const untrusted = (why: string): DatabaseFindings => {
    const text = `not trusted, ${why}: the next start rebuilds it`;
    return { findings: [note(about, text)], index: 0 };
  };
  if (!isTrusted) return untrusted(reason);
  const contents = onCopyOf(join(directory, about), steps, checkDatabaseCopy);
  if (typeof contents === 'string') {
    const text = `trusted, ${reason}; not checked: ${contents}`;
    return { findings: [note(about, text)], index: undefined };
  }
  const { problems, appliedIndex, rebuildReason } = contents;
  if (rebuildReason !== undefined) return untrusted(rebuildReason);
  if (appliedIndex === undefined) {
    const text =
      `${problems.slice(0, problemsShown).join('; ')}. Without the file live.db.marker the ` +
      'next start rebuilds it';
    return { findings: [damaged(about, text)], index: 0 };
  }
  const entries = `it has entries up to ${appliedIndex}`;
  const text = `trusted, ${reason}; quick_check found nothing; ${entries}`;
  return { findings: [whole(about, text)], index: appliedIndex };
}

const problemsShown = 3;

/**
 * Opening a database with a WAL would write to it, so it is first copied into the system's
 * temporary directory. Returns the reason when there is no free space for it.
 */
function onCopyOf<Result>(
  path: string,
  steps: StepListener,
  check: (copy: string) => Result,
): Result | string {
  const sources = [path, `${path}-wal`].filter((each) => fs.existsSync(each));
  const byteLength = sources.reduce((sum, each) => sum + fs.statSync(each).size, 0);
  if (diskSpace(fs.statfsSync(os.tmpdir())).freeBytes < byteLength) {
    return `a copy of ${byteLength} bytes does not fit into ${os.tmpdir()} (TMPDIR)`;
  }
  const scratch = makeScratch({ parent: os.tmpdir(), purpose: 'verify', heedsSignals: false });
  try {
    steps.begin('copying live.db');
    for (const source of sources) {
      const copy = join(scratch.path, `copy.db${source.slice(path.length)}`);
      machineFiles.copySync(source, copy, (...bytes) => steps.report(...bytes));
    }
    steps.begin('checking live.db');
    return check(join(scratch.path, 'copy.db'));
  } finally {
    scratch.remove();
  }
}

/**
 * The state from which a start begins must join the log, or entries are missing. `applied`: that of
 * the database. Without one, the start takes the newest snapshot.
 */
function verifyJoin(
  { baseIndex, lastIndex }: LogContents,
  { whole: all }: SnapshotsContents,
  applied: number,
): Finding {
  const about = 'state';
  const index = applied > 0 ? applied : (all.at(-1)?.index ?? 0);
  // A snapshot from another replica may be ahead of the log, which then begins anew after it.
  const isSnapshot = all.some((snapshot) => snapshot.index === index);
  if (index > lastIndex && !isSnapshot) {
    return damaged(about, `it has entries up to ${index}, and the log ends at ${lastIndex}`);
  }
  if (index < baseIndex) {
    return damaged(about, `it has entries up to ${index}, and the log begins after ${baseIndex}`);
  }
  return whole(about, `it is at entry ${index}, and the log has all later entries`);
}

const neverInitialized = note('replica', 'it has never run');

function whole(about: string, text: string): Finding {
  return { verdict: 'whole', about, text };
}

function note(about: string, text: string): Finding {
  return { verdict: 'note', about, text };
}

function damaged(about: string, text: string): Finding {
  return { verdict: 'damaged', about, text };
}
