// Frees a replica whose log has taken the space of the snapshot that would shorten it
// (docs/decisions/flow-control.md#promoting-livedb). Releases before 0.24.0 could end that way, and
// another program can still take the reserved space.
//
//   1. live.db is opened and closed       it must be trusted, and the state of exactly one entry
//   2. its marker is removed, its WAL is emptied, and it is renamed into a temporary directory
//   3. it is checked, synced, summed and published like any other snapshot
//   4. older snapshots and the log before it are deleted
//   5. the start copies the snapshot back to live.db, as after a power loss
//
// After a power cut in steps 2 or 3, the old snapshot and the log rebuild live.db, so they are
// verified first. From then on, the next start finds the new snapshot and continues with step 4.

import { join } from 'node:path';
import { promisify } from 'node:util';
import {
  type Files,
  type Membership,
  membershipAtStart,
  membershipsAtStart,
  type Snapshot,
  type SnapshotEnd,
  type SnapshotStore,
  type Storage,
  snapshotBytes,
} from '../../../raft/internal.js';
import { snapshotPath } from '../../../sqlite-sm/internal.js';

const idlePausesMax = 100;

export interface RoomOptions {
  /** The replica's. */
  readonly directory: string;
  readonly files: Files;
  readonly journal: Storage['journal'];
  readonly snapshots: SnapshotStore;
  readonly freeBytes: () => number;
  readonly minFreeBytes: number;
  /** Resolves after a tenth of a second. */
  readonly pause: () => Promise<void>;
}

export interface PromotionOptions extends RoomOptions {
  readonly initialMembers: Membership;
  readonly database: {
    /** Step 1. Undefined if the file is not trusted. */
    trustedEnd(): Promise<SnapshotEnd | undefined>;
    /** Step 2, before the rename. */
    seal(): void;
    /** Whether the database in the directory of a snapshot is intact. */
    isIntactIn(directory: string): Promise<boolean>;
  };
  /** Whether live.db could be rebuilt from the other files. */
  readonly canRebuild: () => Promise<boolean>;
}

/** Steps 1 to 3, if a snapshot has no room and this would make some. Returns the new snapshot. */
export async function promoteIfStuck(options: PromotionOptions): Promise<Snapshot | undefined> {
  const { directory, files, journal, snapshots, minFreeBytes } = options;
  const livePath = join(directory, 'live.db');
  const liveBytes = files.stat(livePath)?.byteLength;
  if (liveBytes === undefined || minFreeBytes === 0) return undefined;
  const missingBytes = liveBytes + minFreeBytes / 8 - options.freeBytes();
  if (missingBytes <= 0) return undefined;
  const { newest } = snapshots;
  const newestIndex = newest?.manifest.index ?? 0;
  const freedBytes = (index: number): number =>
    closedBytesUpTo(journal, index) + (newest ? snapshotBytes(newest.manifest) : 0);
  // The copy in step 5 needs as much as a snapshot.
  if (journal.closedIndex <= newestIndex || freedBytes(journal.lastIndex) < missingBytes) return;
  const end = await options.database.trustedEnd();
  if (end === undefined || end.index <= newestIndex) return undefined;
  if (journal.termAt(end.index) !== end.term || freedBytes(end.index) < missingBytes) return;
  const base = membershipAtStart(options.initialMembers, snapshots, journal);
  const membership = membershipsAtStart(base, journal).findLast(({ index }) => index <= end.index);
  if (!membership?.voters.length || !(await options.canRebuild())) return undefined;
  const temporary = snapshots.begin();
  options.database.seal();
  files.rename(livePath, snapshotPath(temporary));
  // Otherwise a power cut could bring the old name back beside the new one.
  files.syncDirectorySync(directory);
  if (!(await options.database.isIntactIn(temporary))) {
    files.removeTreeSync(temporary);
    return undefined;
  }
  return promisify(snapshots.publish.bind(snapshots))(temporary, { ...end, membership });
}

/**
 * Step 4, before live.db is rebuilt from `source`, which was verified. Does nothing if the copy has
 * room anyway. Resolves when it has, or when waiting is of no use.
 */
export async function makeRoomToRestore(source: Snapshot, options: RoomOptions): Promise<void> {
  const { directory, files, journal, snapshots, minFreeBytes, freeBytes, pause } = options;
  const { index, term } = source.manifest;
  // A start deletes live.db before it copies the snapshot.
  const liveBytes = files.stat(join(directory, 'live.db'))?.byteLength ?? 0;
  const neededBytes = snapshotBytes(source.manifest) + minFreeBytes / 8 - liveBytes;
  if (minFreeBytes === 0 || freeBytes() >= neededBytes) return;
  if (source !== snapshots.newest || journal.termAt(index) !== term) return;
  if (snapshots.all.length === 1 && closedBytesUpTo(journal, index) === 0) return;
  snapshots.prune(1);
  journal.compactTo(index);
  // The files are deleted in the background, and some segments would be kept for reuse.
  for (let [mostBytes, idlePauses] = [0, 0]; idlePauses < idlePausesMax; idlePauses += 1) {
    await pause();
    journal.removeSpares();
    const bytes = freeBytes();
    if (bytes >= neededBytes) return;
    if (bytes > mostBytes) [mostBytes, idlePauses] = [bytes, 0];
  }
}

function closedBytesUpTo(journal: Storage['journal'], index: number): number {
  const segments = journal.segmentFiles;
  return segments
    .filter((_, at) => (segments[at + 1]?.previousIndex ?? Number.POSITIVE_INFINITY) <= index)
    .reduce((sum, { byteLength }) => sum + byteLength, 0);
}
