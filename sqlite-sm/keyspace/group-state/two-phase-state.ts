// A group's state of open two-phase commits: as a participant its locks on slots, and as the
// coordinator the commits that participants have not acknowledged.
//
//   participant   owned ──hold──▶ locked ──release──▶ owned
//   coordinator   decide ──▶ unacknowledged ──a later decision──▶ forgotten

import { Buffer } from 'node:buffer';
import { errorReply, packedReply, unpackReply } from '../../../resp/internal.js';
import type { Undo } from '../../memory/undo.js';
import {
  type Decision,
  type Hold,
  readHold,
  type UnacknowledgedCommit,
} from './two-phase-records.js';

export interface SlotLock extends Hold {
  /** Drawn by this group and never used again, so a late message finds nothing. */
  readonly number: number;
  /** The parts always run with this time and version, because their replies are already sent. */
  readonly timeMs: number;
  readonly applyVersion: number;
  /** Of `packHold`. */
  readonly bytes: Buffer;
}

/** Thrown when a script accesses a key that it has not declared, in a locked slot. */
export class LockedSlotError extends Error {}

export const lockedSlot = errorReply(
  'TRYAGAIN A key that the command does not declare is in use by a command over several groups. ' +
    'Nothing was done',
);

const noBytes = Buffer.alloc(0);

export class TwoPhaseState {
  /** The locks, oldest first. Neither this list nor `debts` is changed in place. */
  loans: readonly SlotLock[] = [];
  /** The unacknowledged commits. */
  debts: readonly UnacknowledgedCommit[] = [];
  readonly #undo: Undo;
  #lockedSlots: ReadonlySet<number> = new Set();

  constructor(undo: Undo) {
    this.#undo = undo;
  }

  /** Whether the slot is locked. */
  isHeld(slot: number): boolean {
    return this.loans.length > 0 && this.#lockedSlots.has(slot);
  }

  find(number: number): SlotLock | undefined {
    return this.loans.find((lock) => lock.number === number);
  }

  /** Takes a lock. */
  lend(lock: SlotLock): void {
    this.#replace([...this.loans, lock], this.debts);
  }

  /** Releases a lock. */
  end(lock: SlotLock): void {
    this.#replace(
      this.loans.filter((each) => each !== lock),
      this.debts,
    );
  }

  decide({ paid: acknowledged, debts: unacknowledged }: Pick<Decision, 'paid' | 'debts'>): void {
    const left = this.debts.filter(
      (commit) =>
        !acknowledged.some(
          ({ group, loan: lock }) => group === commit.group && lock === commit.loan,
        ),
    );
    this.#replace(this.loans, [...left, ...unacknowledged]);
  }

  /** For live.db and the digest; empty when no two-phase commit is open. */
  get bytes(): Buffer {
    if (this.loans.length + this.debts.length === 0) return noBytes;
    return packedReply([
      this.loans.map((lock) => [lock.number, lock.timeMs, lock.applyVersion, lock.bytes]),
      this.debts.map(({ group, loan: lock, release }) => [group, lock, release]),
    ]);
  }

  load(bytes: Uint8Array | undefined): void {
    const { loans: locks, debts: unacknowledged } = readOpenCommits(bytes);
    this.#use(locks, unacknowledged);
  }

  #replace(locks: readonly SlotLock[], unacknowledged: readonly UnacknowledgedCommit[]): void {
    const before = [this.loans, this.debts] as const;
    this.#undo.push({ undo: () => this.#use(...before), settle: () => {} });
    this.#use(locks, unacknowledged);
  }

  #use(locks: readonly SlotLock[], unacknowledged: readonly UnacknowledgedCommit[]): void {
    if (locks !== this.loans) this.#lockedSlots = new Set(locks.flatMap(({ slots }) => slots));
    this.loans = locks;
    this.debts = unacknowledged;
  }
}

type PackedTwoPhaseState = [[number, number, number, Buffer][], [number, number, Buffer][]];

/** Reads `TwoPhaseState.bytes`. */
export function readOpenCommits(
  bytes: Uint8Array | undefined,
): Pick<TwoPhaseState, 'loans' | 'debts'> {
  if (bytes === undefined || bytes.length === 0) return { loans: [], debts: [] };
  const [locks, unacknowledged] = unpackReply(Buffer.from(bytes)) as PackedTwoPhaseState;
  return {
    loans: locks.map(([number, timeMs, applyVersion, hold]) => {
      return { ...readHold(hold), number, timeMs, applyVersion, bytes: hold };
    }),
    debts: unacknowledged.map(([group, lock, release]) => ({ group, loan: lock, release })),
  };
}
