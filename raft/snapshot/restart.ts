// A replica starts from its log, its state and its snapshots, and these must join.
//
//   log                │ base … … … … … … last │
//   snapshots     s1 ──────────────── s2
//   state                                  applied
//
// No crash loses anything that was acknowledged, because the log always begins at or before the
// oldest snapshot that is kept, and nothing else is relied on:
//
//   - The state's own files are trusted only while they are intact (the machine knows), and then
//     include everything up to their applied index. The log is not cut beyond what they certainly
//     include (`savedIndex`), so they join it without any snapshot.
//   - Files that are not trusted, mainly after a power cut, are deleted. The state then begins as
//     that of the newest intact snapshot that the log joins, and later entries are applied again
//     once they are known to be committed. If the state was ahead of the snapshot before the power
//     cut, the log has what it had applied.
//   - A snapshot of another replica, installed here, may end after the log when a crash came
//     between the two: it replaces all of the log.

import { RaftError, rejoinAdvice } from '../errors.js';
import type { Journal } from '../log/index.js';
import type { Membership } from '../membership.js';
import type { StateMachine } from '../state-machine.js';
import type { Snapshot } from './manifest.js';
import type { SnapshotStore } from './store.js';

/**
 * The newest intact snapshot that the log joins; undefined when there is none. Newer ones that are
 * damaged are reported to `onRefused`. Synchronous, for a start: it reads all of them.
 */
export function findRestorable(
  store: Pick<SnapshotStore, 'all' | 'verifySync'>,
  journal: Pick<Journal, 'baseIndex' | 'lastIndex' | 'termAt'>,
  onRefused: (text: string) => void,
): Snapshot | undefined {
  for (const snapshot of store.all.toReversed()) {
    const { index, term } = snapshot.manifest;
    // There is a gap between this snapshot and the log, and so for all older ones.
    if (index < journal.baseIndex) return undefined;
    // The log has another entry there, which was never committed: an installation has to be
    // completed.
    if (index <= journal.lastIndex && journal.termAt(index) !== term) continue;
    const error = store.verifySync(snapshot);
    if (error === undefined) return snapshot;
    onRefused(error.message);
  }
  return undefined;
}

/** Throws `RaftError` when the log does not join the state. */
export function checkStateJoinsLog(
  { appliedIndex }: Pick<StateMachine, 'appliedIndex'>,
  journal: Pick<Journal, 'baseIndex' | 'lastIndex'>,
): void {
  if (appliedIndex > journal.lastIndex) {
    throw new RaftError(
      'DAMAGED',
      `Cannot trust the log: it ends at index ${journal.lastIndex}, but the state machine has ` +
        `applied ${appliedIndex}. ${rejoinAdvice}`,
    );
  }
  if (appliedIndex < journal.baseIndex) {
    throw new RaftError(
      'MISSING',
      `Cannot rebuild the state: it ends at index ${appliedIndex}, the log begins after ` +
        `${journal.baseIndex}, and no intact snapshot covers the gap. ${rejoinAdvice}`,
    );
  }
}

/**
 * The newest membership that is known without the log. A snapshot may have the one that the group
 * began with, which a replica that joined later does not have.
 */
export function membershipAtStart(
  initial: Membership,
  store: SnapshotStore,
  { lastIndex }: Pick<Journal, 'lastIndex'>,
): Membership {
  // A snapshot that ends after the log was not installed, because it was damaged.
  const installed = store.all.findLast(({ manifest }) => manifest.index <= lastIndex);
  const ofSnapshot = installed?.manifest.membership;
  return ofSnapshot !== undefined && ofSnapshot.index >= initial.index ? ofSnapshot : initial;
}
