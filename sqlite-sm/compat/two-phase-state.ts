// The open two-phase commits of a machine, a keyspace and a snapshot, with the released names:
// `loans` are the locks, and `debts` the unacknowledged commits.

import type { Buffer } from 'node:buffer';
import * as snapshots from '../keyspace/group-state/snapshot-state.js';
import type * as core from '../keyspace/group-state/two-phase-state.js';
import { TwoPhaseWork as CoreWork, type ReportedDryRun } from '../machine/two-phase-work.js';
import {
  coreCommits,
  coreHold,
  type Decision,
  type Hold,
  releasedCommits,
  type UnacknowledgedCommit,
} from './two-phase-records.js';

export interface SlotLock extends Hold, Omit<core.SlotLock, 'batchId' | 'coordinator'> {}

export interface SnapshotCommits
  extends Omit<snapshots.SnapshotCommits, 'locks' | 'unacknowledged'> {
  loans: readonly SlotLock[];
  debts: readonly UnacknowledgedCommit[];
}

/** As `readSnapshotSlots`. */
export function readSnapshotCommits(directory: string): SnapshotCommits {
  const { locks, unacknowledged, ...rest } = snapshots.readSnapshotCommits(directory);
  return { loans: loansOf(locks), debts: debtsOf(unacknowledged), ...rest };
}

export class TwoPhaseWork extends CoreWork {
  /** The locks, oldest first. Each change replaces the list. */
  get loans(): readonly SlotLock[] {
    return loansOf(this.locks);
  }

  /** The commits that this group has coordinated and that are still unacknowledged. */
  get debts(): readonly UnacknowledgedCommit[] {
    return debtsOf(this.unacknowledged);
  }

  /** A dry run, between two entries. Throws `FatalMachineError`. */
  try(lock: SlotLock, fetchedFrom: number, coordinatorVersion?: number): ReportedDryRun {
    return this.dryRun(coreHold(lock), fetchedFrom, coordinatorVersion);
  }
}

/** `Keyspace.rounds`, for a program's own commands. */
export class TwoPhaseState {
  readonly #state: core.TwoPhaseState;

  /** @internal */
  constructor(state: core.TwoPhaseState) {
    this.#state = state;
  }

  get loans(): readonly SlotLock[] {
    return loansOf(this.#state.locks);
  }

  set loans(loans) {
    this.#state.locks = loans.map(coreHold);
  }

  get debts(): readonly UnacknowledgedCommit[] {
    return debtsOf(this.#state.unacknowledged);
  }

  set debts(debts) {
    this.#state.unacknowledged = coreCommits({ paid: [], debts }).unacknowledged;
  }

  get bytes(): Buffer {
    return this.#state.bytes;
  }

  isHeld(slot: number): boolean {
    return this.#state.isHeld(slot);
  }

  find(number: number): SlotLock | undefined {
    return this.loans.find((lock) => lock.number === number);
  }

  lend(lock: SlotLock): void {
    this.#state.add(coreHold(lock));
  }

  end(lock: SlotLock): void {
    const found = this.#state.find(lock.number);
    if (found !== undefined) this.#state.end(found);
  }

  decide({ paid, debts }: Pick<Decision, 'paid' | 'debts'>): void {
    this.#state.decide(coreCommits({ paid, debts }));
  }

  load(bytes: Uint8Array | undefined): void {
    this.#state.load(bytes);
  }
}

const loanOf = memoized(({ batchId, coordinator, ...rest }: core.SlotLock): SlotLock => {
  return { round: batchId, crossingGroup: coordinator, ...rest };
});
const loansOf = memoized((locks: readonly core.SlotLock[]) => locks.map(loanOf));
const debtsOf = memoized(releasedCommits);

/** A program may notice changes by comparing locks and lists by identity. */
function memoized<From extends object, To>(convert: (from: From) => To): (from: From) => To {
  const results = new WeakMap<From, To>();
  return (from) => {
    if (!results.has(from)) results.set(from, convert(from));
    return results.get(from)!;
  };
}
