// Which transactions of a round take effect. A pure function of what the groups have answered.
//
// Each group has tried its parts in the order of the round, without knowing what the others found.
// When a transaction does not take effect, what it has written in a trial never happens. Later ones
// that used these slots have seen something wrong, and come in another round.

import type { ErrorReply } from '../../../resp/index.js';
import { type PartOutcome, slotOf } from '../../../sqlite-sm/index.js';
import { type Division, hasWrites } from '../../transactions/index.js';

export interface Tried {
  readonly parts: Division['parts'];
  /** Undefined: the group has not answered. */
  outcomeIn(group: number): PartOutcome | undefined;
  /** False when its proxy may have sent it again, or its parts were a wrong guess. */
  readonly mayCommit: boolean;
  /** Asked when all its parts have run: an error among their replies that aborts it. */
  abortingError(): ErrorReply | undefined;
}

export type Verdict =
  | { readonly kind: 'runs' }
  /** A watched key has changed. */
  | { readonly kind: 'changed' }
  | { readonly kind: 'refused'; readonly reply: ErrorReply }
  | { readonly kind: 'later' };

/** In the order of the round. */
export function judge(transactions: readonly Tried[]): Verdict[] {
  const spoiled = new Set<number>();
  return transactions.map((transaction) => {
    const verdict = verdictOf(transaction, spoiled);
    if (verdict.kind === 'runs') return verdict;
    for (const [group, part] of transaction.parts) {
      if (transaction.outcomeIn(group)?.kind !== 'ran' || !hasWrites(part)) continue;
      for (const slot of part.slots) spoiled.add(slot);
    }
    return verdict;
  });
}

function verdictOf(transaction: Tried, spoiled: ReadonlySet<number>): Verdict {
  const { parts, outcomeIn, mayCommit } = transaction;
  let runs = mayCommit;
  for (const [group, { watched, slots }] of parts) {
    const outcome = outcomeIn(group);
    if (outcome?.kind === 'refused') return outcome;
    if (outcome?.kind === 'changed') {
      if (!watched.some(({ db, name }) => spoiled.has(slotOf(db, name)))) return outcome;
    }
    if (outcome?.kind !== 'ran' || slots.some((slot) => spoiled.has(slot))) runs = false;
  }
  if (!runs) return { kind: 'later' };
  const reply = transaction.abortingError();
  return reply === undefined ? { kind: 'runs' } : { kind: 'refused', reply };
}
