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
  /** Oldest first. Neither this list nor `unacknowledged` is changed in place. */
  locks: readonly SlotLock[] = [];
  unacknowledged: readonly UnacknowledgedCommit[] = [];
  readonly #undo: Undo;
  #lockedSlots: ReadonlySet<number> = new Set();

  constructor(undo: Undo) {
    this.#undo = undo;
  }

  /** Whether the slot is locked. */
  isHeld(slot: number): boolean {
    return this.locks.length > 0 && this.#lockedSlots.has(slot);
  }

  find(number: number): SlotLock | undefined {
    return this.locks.find((lock) => lock.number === number);
  }

  add(lock: SlotLock): void {
    this.#replace([...this.locks, lock], this.unacknowledged);
  }

  /** Releases a lock. */
  end(lock: SlotLock): void {
    this.#replace(
      this.locks.filter((each) => each !== lock),
      this.unacknowledged,
    );
  }

  decide({
    acknowledged,
    unacknowledged,
  }: Pick<Decision, 'acknowledged' | 'unacknowledged'>): void {
    const left = this.unacknowledged.filter(
      (commit) =>
        !acknowledged.some(({ group, lock }) => group === commit.group && lock === commit.lock),
    );
    this.#replace(this.locks, [...left, ...unacknowledged]);
  }

  /** For live.db and the digest; empty when no two-phase commit is open. */
  get bytes(): Buffer {
    if (this.locks.length + this.unacknowledged.length === 0) return noBytes;
    return packedReply([
      this.locks.map((lock) => [lock.number, lock.timeMs, lock.applyVersion, lock.bytes]),
      this.unacknowledged.map(({ group, lock, release }) => [group, lock, release]),
    ]);
  }

  load(bytes: Uint8Array | undefined): void {
    const { locks, unacknowledged } = readOpenCommits(bytes);
    this.#use(locks, unacknowledged);
  }

  #replace(locks: readonly SlotLock[], unacknowledged: readonly UnacknowledgedCommit[]): void {
    const before = [this.locks, this.unacknowledged] as const;
    this.#undo.pushUndo(() => this.#use(...before));
    this.#use(locks, unacknowledged);
  }

  #use(locks: readonly SlotLock[], unacknowledged: readonly UnacknowledgedCommit[]): void {
    if (locks !== this.locks) this.#lockedSlots = new Set(locks.flatMap(({ slots }) => slots));
    this.locks = locks;
    this.unacknowledged = unacknowledged;
  }
}

type PackedTwoPhaseState = [[number, number, number, Buffer][], [number, number, Buffer][]];

/** Reads `TwoPhaseState.bytes`. */
export function readOpenCommits(
  bytes: Uint8Array | undefined,
): Pick<TwoPhaseState, 'locks' | 'unacknowledged'> {
  if (bytes === undefined || bytes.length === 0) return { locks: [], unacknowledged: [] };
  const [locks, unacknowledged] = unpackReply(Buffer.from(bytes)) as PackedTwoPhaseState;
  return {
    locks: locks.map(([number, timeMs, applyVersion, hold]) => {
      return { ...readHold(hold), number, timeMs, applyVersion, bytes: hold };
    }),
    unacknowledged: unacknowledged.map(([group, lock, release]) => ({ group, lock, release })),
  };
}
