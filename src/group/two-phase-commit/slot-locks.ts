// The slots that are lent to rounds, as the leader has to see them. The state knows a loan when its
// entry is applied, but no command for its slots may be appended behind that entry: a write that is
// answered when it is committed would change what the round has seen.

import type { Loan, RoundWork } from '../../../sqlite-sm/index.js';
import type { LockedSlots } from '../../cluster/index.js';

/** A round takes some commits. One that takes this long waits for an election. */
export const longMs = 300;

export class SlotLocks implements LockedSlots {
  readonly #rounds: Pick<RoundWork, 'loans' | 'isHeld'>;
  readonly #monotonicMs: () => number;
  /** Those of entries that are not applied yet. */
  readonly #closed = new Set<number>();
  /** When each loan was first seen here, by its number. */
  #sinceMs = new Map<number, number>();
  #seen: readonly Loan[] = [];
  /** Loans that have ended, and for how long they were held in all. */
  endedCount = 0;
  heldMs = 0;

  constructor(rounds: Pick<RoundWork, 'loans' | 'isHeld'>, monotonicMs: () => number) {
    this.#rounds = rounds;
    this.#monotonicMs = monotonicMs;
  }

  get isAny(): boolean {
    return this.#closed.size > 0 || this.#rounds.loans.length > 0;
  }

  has(slot: number): boolean {
    return this.#closed.has(slot) || this.#rounds.isHeld(slot);
  }

  get isLong(): boolean {
    const [oldest] = this.#rounds.loans;
    return oldest !== undefined && this.ageMs(oldest) >= longMs;
  }

  ageMs({ number }: Loan): number {
    const nowMs = this.#monotonicMs();
    if (!this.#sinceMs.has(number)) this.#sinceMs.set(number, nowMs);
    return nowMs - this.#sinceMs.get(number)!;
  }

  /** In the same turn as the entry is appended. */
  close(slots: readonly number[]): void {
    for (const slot of slots) this.#closed.add(slot);
  }

  /** The entry is applied, or never will be here. */
  open(slots: readonly number[]): void {
    for (const slot of slots) this.#closed.delete(slot);
  }

  /** To be called when entries were applied. Returns whether a loan has ended. */
  noticeReleases(): boolean {
    const { loans } = this.#rounds;
    if (loans === this.#seen) return false;
    this.#seen = loans;
    const nowMs = this.#monotonicMs();
    const before = this.#sinceMs;
    this.#sinceMs = new Map(loans.map(({ number }) => [number, before.get(number) ?? nowMs]));
    const ended = [...before].filter(([number]) => !this.#sinceMs.has(number));
    for (const [, sinceMs] of ended) this.heldMs += nowMs - sinceMs;
    this.endedCount += ended.length;
    return ended.length > 0;
  }
}
