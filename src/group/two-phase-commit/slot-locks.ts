// The leader's view of locked slots. The state has a lock only once its prepare entry is applied,
// but no command for its slots may be appended after that entry: a write that is answered on commit
// would change what the dry run has seen.

import assert from 'node:assert/strict';
import { type SlotLock, slotCount, type TwoPhaseWork } from '../../../sqlite-sm/internal.js';
import type { LockedSlots } from '../../cluster/index.js';

/** A batch takes a few Raft commits. One that takes this long is waiting for an election. */
export const longMs = 300;

export class SlotLocks implements LockedSlots {
  readonly #twoPhase: Pick<TwoPhaseWork, 'locks' | 'isHeld'>;
  readonly #monotonicMs: () => number;
  /** 1 for the slots of prepare entries that are not applied yet. One entry may have all slots. */
  readonly #isReserved = new Uint8Array(slotCount);
  #reservedCount = 0;
  /** When each lock was first seen here, by its number. */
  #sinceMs = new Map<number, number>();
  #seen: readonly SlotLock[] = [];
  /** The number of released locks, and the total time they were held. */
  endedCount = 0;
  heldMs = 0;

  constructor(twoPhase: Pick<TwoPhaseWork, 'locks' | 'isHeld'>, monotonicMs: () => number) {
    this.#twoPhase = twoPhase;
    this.#monotonicMs = monotonicMs;
  }

  get isAny(): boolean {
    return this.#reservedCount > 0 || this.#twoPhase.locks.length > 0;
  }

  has(slot: number): boolean {
    return this.#isReserved[slot] === 1 || this.#twoPhase.isHeld(slot);
  }

  get isLong(): boolean {
    const [oldest] = this.#twoPhase.locks;
    return oldest !== undefined && this.ageMs(oldest) >= longMs;
  }

  ageMs({ number }: SlotLock): number {
    const nowMs = this.#monotonicMs();
    if (!this.#sinceMs.has(number)) this.#sinceMs.set(number, nowMs);
    return nowMs - this.#sinceMs.get(number)!;
  }

  /** Must run in the turn that appends the prepare entry. */
  reserve(slots: readonly number[]): void {
    for (const slot of slots) {
      assert(!this.has(slot), 'a slot is locked by at most one batch');
      this.#isReserved[slot] = 1;
    }
    this.#reservedCount += slots.length;
  }

  /** The entry is applied, or never will be here. */
  unreserve(slots: readonly number[]): void {
    for (const slot of slots) this.#isReserved[slot] = 0;
    this.#reservedCount -= slots.length;
    assert(this.#reservedCount >= 0, 'slots are unreserved only once');
  }

  /** Called after entries were applied. Returns whether a lock was released. */
  noticeReleases(): boolean {
    const { locks } = this.#twoPhase;
    if (locks === this.#seen) return false;
    this.#seen = locks;
    const nowMs = this.#monotonicMs();
    const before = this.#sinceMs;
    this.#sinceMs = new Map(locks.map(({ number }) => [number, before.get(number) ?? nowMs]));
    const ended = [...before].filter(([number]) => !this.#sinceMs.has(number));
    for (const [, sinceMs] of ended) this.heldMs += nowMs - sinceMs;
    this.endedCount += ended.length;
    return ended.length > 0;
  }
}
