// Decides which transactions of a batch commit. A pure function of the participants' votes.
//
// Each participant dry-runs its parts in batch order, without knowing the others' results. When a
// transaction aborts, later ones that used the slots it wrote have made a dirty read, so they are
// deferred to another batch.

import { type ErrorReply, errors } from '../../../resp/internal.js';
import { type PartOutcome, slotOf } from '../../../sqlite-sm/internal.js';
import { type Division, hasWrites } from '../../transactions/index.js';

export interface Candidate {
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

/** In the order of the batch. */
export function judge(transactions: readonly Candidate[]): Verdict[] {
  const dirty = new Set<number>();
  return transactions.map((transaction) => {
    const verdict = verdictOf(transaction, dirty);
    if (verdict.kind === 'runs') return verdict;
    for (const [group, part] of transaction.parts) {
      if (transaction.outcomeIn(group)?.kind !== 'ran' || !hasWrites(part)) continue;
      for (const slot of part.slots) dirty.add(slot);
    }
    return verdict;
  });
}

function verdictOf(transaction: Candidate, dirty: ReadonlySet<number>): Verdict {
  const { parts, outcomeIn, mayCommit } = transaction;
  let runs = mayCommit;
  for (const [group, { watched, slots }] of parts) {
    const outcome = outcomeIn(group);
    if (outcome?.kind === 'refused' || outcome?.kind === 'changed') {
      // A condition of EXEC finds a wrong type. Like a change, that may come from a write that is
      // not going to be committed.
      const isOfWatched =
        outcome.kind === 'changed' || outcome.reply.text === errors.wrongType.text;
      const mayBeUndone = watched.some(({ db, name }) => dirty.has(slotOf(db, name)));
      if (!isOfWatched || !mayBeUndone) return outcome;
    }
    if (outcome?.kind !== 'ran' || slots.some((slot) => dirty.has(slot))) runs = false;
  }
  if (!runs) return { kind: 'later' };
  const reply = transaction.abortingError();
  return reply === undefined ? { kind: 'runs' } : { kind: 'refused', reply };
}
