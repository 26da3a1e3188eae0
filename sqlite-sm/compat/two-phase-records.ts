// The records of two-phase commits as `holt/sqlite-sm` exports them. Their fields have the released
// names: `round` for the batch, `crossingGroup` for its coordinator, `loan` for the number of a
// lock, and `debts` and `paid` for unacknowledged and acknowledged commits.

import type { Buffer } from 'node:buffer';
import * as records from '../keyspace/group-state/two-phase-records.js';
import { twoPhaseArgs as coreArgs } from '../sharding/two-phase-commit/commands.js';
import { twoPhaseSteps as coreSteps } from '../sharding/two-phase-commit/logged-steps.js';

/** The prepare record, with which a participant locks slots. */
export interface Hold extends Omit<records.Hold, 'batchId' | 'coordinator'> {
  readonly round: string;
  readonly crossingGroup: number;
}

/** The commit or abort record of a participant, which unlocks the slots. */
export interface Release extends Omit<records.Release, 'lock'> {
  readonly loan: number;
}

type ReadRelease = Required<Omit<Release, 'contents'>> & { readonly contents: Buffer[] };

/** A commit record that the coordinator keeps until the participant has it in its log. */
export interface UnacknowledgedCommit extends Omit<records.UnacknowledgedCommit, 'lock'> {
  readonly loan: number;
}

/** The coordinator's decision record. */
export interface Decision extends Omit<records.Decision, 'acknowledged' | 'unacknowledged'> {
  readonly paid: readonly Pick<UnacknowledgedCommit, 'group' | 'loan'>[];
  readonly debts: readonly UnacknowledgedCommit[];
}

export type LoggedStep =
  | { readonly kind: 'hold'; readonly crossingGroup: number }
  | { readonly kind: 'decide'; readonly debts: readonly UnacknowledgedCommit[] }
  | { readonly kind: 'release'; readonly loan: number; readonly hasEffect: boolean };

export function packRelease({ loan, ...rest }: Release): Buffer {
  return records.packRelease({ ...rest, lock: loan });
}

export function readRelease(bytes: Buffer): ReadRelease {
  const { lock, ...rest } = records.readRelease(bytes);
  return { loan: lock, ...rest };
}

export const twoPhaseArgs = {
  hold: (prepared: Hold) => coreArgs.hold(coreHold(prepared)),
  /** `packed`: of `packRelease`. */
  release: coreArgs.release,
  decide: (decision: Decision) => coreArgs.decide({ ...decision, ...coreCommits(decision) }),
} as const;

/** `payload`: of an entry with commands. The steps have views of it. */
export function twoPhaseSteps(payload: Buffer): LoggedStep[] {
  return coreSteps(payload).map((step) => {
    const { kind } = step;
    if (kind === 'hold') return { kind, crossingGroup: step.coordinator };
    if (kind === 'decide') return { kind, debts: releasedCommits(step.unacknowledged) };
    return { kind, loan: step.lock, hasEffect: step.hasEffect };
  });
}

export function coreHold<Given extends Hold>({ round, crossingGroup, ...rest }: Given) {
  return { ...rest, batchId: round, coordinator: crossingGroup };
}

export function coreCommits({ paid, debts }: Pick<Decision, 'paid' | 'debts'>) {
  return {
    acknowledged: paid.map(({ group, loan }) => ({ group, lock: loan })),
    unacknowledged: debts.map(({ group, loan, release }) => ({ group, lock: loan, release })),
  };
}

export function releasedCommits(
  commits: readonly records.UnacknowledgedCommit[],
): UnacknowledgedCommit[] {
  return commits.map(({ group, lock, release }) => ({ group, loan: lock, release }));
}
