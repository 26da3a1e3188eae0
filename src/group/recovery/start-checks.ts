// What a start makes sure of before it replaces live.db or takes part in its group
// (docs/decisions/snapshots.md#checks-at-startup).
// A check that fails throws `RaftError`. Files are read in the background, so health checks and
// other replicas are served meanwhile.

import fs from 'node:fs';
import { join } from 'node:path';
import {
  BufferPool,
  checkStateJoinsLog,
  type Membership,
  membershipAtStart,
  RaftError,
  type ReplicaId,
  rejoinAdvice,
  type Snapshot,
  type SnapshotStore,
  type Storage,
  uncheckedSlice,
} from '../../../raft/internal.js';
import { allMembers } from '../../cluster/index.js';
import type { StartProgress } from './start-progress.js';
import type { UsableSnapshots } from './usable-snapshots.js';

export interface StoredParts {
  readonly storage: Storage;
  readonly snapshots: SnapshotStore;
  readonly usable: UsableSnapshots;
}

/** What the server knows about the group, apart from the files of the replica. */
export interface KnownMembers {
  readonly initial: Membership;
  /** According to the cluster map. */
  readonly present: readonly ReplicaId[];
}

/** The source of a new live.db: an intact snapshot, the log alone, or the leader. */
export async function findReplacement(
  { storage: { journal }, usable }: StoredParts,
  progress: StartProgress,
): Promise<Snapshot | 'log' | 'leader'> {
  const snapshot = await usable.findIntact(progress);
  if (snapshot === undefined && usable.indexFromLeader === undefined) {
    checkStateJoinsLog({ appliedIndex: 0 }, journal);
  }
  if (snapshot === undefined || usable.isInLog(snapshot)) await checkLog(journal, progress);
  return snapshot ?? (journal.baseIndex === 0 ? 'log' : 'leader');
}

/** Reads the entries that were skipped when the log was opened. */
async function checkLog(journal: Storage['journal'], progress: StartProgress): Promise<void> {
  const { baseIndex, lastIndex } = journal;
  const pool = new BufferPool(4 * 1024 * 1024);
  for (let slice = uncheckedSlice(journal); slice !== undefined; slice = uncheckedSlice(journal)) {
    const [first, last] = slice;
    progress.report('verifying the log', (first - baseIndex) / (lastIndex - baseIndex));
    await new Promise<void>((resolve, reject) =>
      journal.read(first, last, pool, (error, _entries, blocks) => {
        for (const block of blocks) block.release();
        if (error === undefined) resolve();
        else reject(error);
      }),
    );
    journal.onChecked(last);
  }
}

/** A restored replica begins with a snapshot and no log. It must not pass for a new one. */
export async function checkFirstSnapshot(
  directory: string,
  { storage: { journal }, usable }: StoredParts,
  progress: StartProgress,
): Promise<void> {
  if (journal.lastIndex > 0) return;
  const name = fs.readdirSync(directory).find((each) => each.startsWith('snapshot-'));
  if (name === undefined || (await usable.findIntact(progress)) !== undefined) return;
  throw new RaftError(
    'MISSING',
    `Cannot use "${join(directory, name)}": it is damaged, and this replica has no other data. ` +
      'Repeat the restore that made it, or replace this server if the others are running',
  );
}

/**
 * Changes of the members that were compacted out of the log are recorded only in the manifest of a
 * snapshot. A founder that has lost it would take itself for the only voter again.
 */
export function checkMembers(
  { storage: { journal }, snapshots }: StoredParts,
  { initial, present }: KnownMembers,
): void {
  if ((snapshots.newest?.manifest.index ?? 0) >= journal.baseIndex) return;
  const assumed = allMembers(membershipAtStart(initial, snapshots, journal));
  const areAllPresent = assumed.every(({ replicaId }) => present.includes(replicaId));
  if (areAllPresent && assumed.length === present.length) return;
  throw new RaftError(
    'MISSING',
    `Cannot tell the members of the group: the log begins after index ${journal.baseIndex}, ` +
      `and no snapshot with an intact manifest reaches that far. ${rejoinAdvice}`,
  );
}
