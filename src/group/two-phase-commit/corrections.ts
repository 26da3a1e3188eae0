// The coordinator's side of element moves (docs/decisions/transactions.md#element-moves): it
// compares the guesses of a batch with the replies of the dry runs, and says which groups have to
// try corrected parts.
//
// The first wrong guess of a dry run has seen the true state, so each dry run confirms more of the
// batch. Transactions that are not confirmed in the end are deferred.

import type { Reply } from '../../../resp/internal.js';
import { featuresAt, type PartOutcome } from '../../../sqlite-sm/internal.js';
import { type Division, type Placeholders, recordOf } from '../../transactions/index.js';
import type { Prepared, RetryMessage } from './messages.js';

export interface Guessing {
  /** As of the last dry run. */
  division: Division;
  /** By group: the index of this transaction's part in the prepare message. */
  readonly places: ReadonlyMap<number, number>;
}

/** After so many dry runs, more follow only for the first transaction with moves, for a while. */
const sharedRunsMax = 8;
const runsMsMax = 1000;
/** Of the corrected parts of a batch. They are in the coordinator's decision. */
export const correctedBytesMax = 32 * 1024 * 1024;

const later: PartOutcome = { kind: 'later' };

export class Corrections {
  /** Transactions with element moves, in the order of the batch. */
  readonly #items: readonly Guessing[];
  readonly #votes: Map<number, Prepared>;
  readonly #placeholders: Placeholders;
  /** By group, then by index among its prepared parts. */
  readonly #records = new Map<number, Map<number, Buffer>>();
  readonly #wrong = new Set<Guessing>();
  #byteLength = 0;
  #runCount = 0;

  constructor(
    items: readonly Guessing[],
    votes: Map<number, Prepared>,
    placeholders: Placeholders,
  ) {
    this.#items = items.filter(({ division }) => division.correct !== undefined);
    this.#votes = votes;
    this.#placeholders = placeholders;
  }

  /** Whether the last dry run has contradicted one of its guesses. */
  isWrong(item: Guessing): boolean {
    return this.#wrong.has(item);
  }

  /** Whether another batch would not help it, so that its keys have to be copied. */
  mustCopy(item: Guessing): boolean {
    return this.isWrong(item) && (item === this.#items[0] || !this.#mayCorrect(item));
  }

  /** Whether a move was wrong in a group that has a member of release 0.5.0. */
  get hasMetOldGroup(): boolean {
    return [...this.#wrong].some((item) => !this.#mayCorrect(item));
  }

  recordsOf(group: number): RetryMessage['corrected'] {
    return this.#records.get(group) ?? new Map();
  }

  /** To be called after each dry run. Returns the groups for the next one; none when it is over. */
  next(elapsedMs: number): number[] {
    const better = new Map<Guessing, Division>();
    this.#wrong.clear();
    for (const item of this.#items) {
      const replies = this.#repliesOf(item);
      const division = replies && item.division.correct!((group) => replies.get(group)!);
      if (division === undefined) continue;
      this.#wrong.add(item);
      if (this.#mayCorrect(item)) better.set(item, division);
    }
    this.#placeholders.forget();
    this.#runCount += 1;
    const continues =
      this.#runCount < sharedRunsMax || (better.has(this.#items[0]!) && elapsedMs < runsMsMax);
    if (!continues) return [];
    const groups = new Set([...better].flatMap(([item, division]) => this.#use(item, division)));
    // A group that does not answer has not tried its new parts.
    for (const group of groups) this.onDryRun(group, { outcomes: [], contents: Buffer.alloc(0) });
    return [...groups];
  }

  /** `outcomes`: by index among the prepared parts. */
  onDryRun(group: number, { outcomes, contents }: Pick<Prepared, 'outcomes' | 'contents'>): void {
    const vote = this.#votes.get(group)!;
    const all = vote.places.map((place, at) =>
      place < 0 ? vote.outcomes[at]! : (outcomes[place] ?? later),
    );
    this.#votes.set(group, { ...vote, outcomes: all, contents });
  }

  #mayCorrect({ places }: Guessing): boolean {
    return [...places.keys()].every(
      (group) => featuresAt(this.#votes.get(group)!.applyVersion).twoPhaseCorrections,
    );
  }

  /** Undefined unless all its parts have run. */
  #repliesOf({ places }: Guessing): Map<number, readonly Reply[]> | undefined {
    const replies = new Map<number, readonly Reply[]>();
    for (const [group, at] of places) {
      const outcome = this.#votes.get(group)?.outcomes[at];
      if (outcome?.kind !== 'ran') return undefined;
      replies.set(group, outcome.replies);
    }
    return replies;
  }

  /** Returns the groups whose parts have changed; none when the batch has no space for them. */
  #use(item: Guessing, division: Division): number[] {
    const changes = [...division.parts]
      .filter(([group, part]) => part !== item.division.parts.get(group))
      .map(([group, part]) => {
        const place = this.#votes.get(group)!.places[item.places.get(group)!]!;
        return { group, place, record: recordOf(part) };
      });
    let byteLength = this.#byteLength;
    for (const { group, place, record } of changes) {
      byteLength += record.length - (this.recordsOf(group).get(place)?.length ?? 0);
    }
    if (byteLength > correctedBytesMax) return [];
    this.#byteLength = byteLength;
    item.division = division;
    for (const { group, place, record } of changes) {
      this.#records.set(group, (this.#records.get(group) ?? new Map()).set(place, record));
    }
    return changes.map(({ group }) => group);
  }
}
