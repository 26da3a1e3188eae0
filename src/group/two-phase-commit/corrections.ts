// The coordinator's side of element moves (decision 47): it compares the guesses of a batch with
// the replies of the dry runs, and says which groups have to try corrected parts.
//
// The first wrong guess of a dry run has seen the true state, so each dry run confirms more of the
// batch. Transactions that are not confirmed in the end are deferred.

import type { Reply } from '../../../resp/index.js';
import { type PartOutcome, recordBudgetApplyVersion } from '../../../sqlite-sm/index.js';
import { type Division, type Placeholders, recordOf } from '../../transactions/index.js';
import type { Prepared, RetryMessage } from './messages.js';

export interface Guessing {
  /** As it was tried last. */
  division: Division;
  /** Of its part among those that each group was asked for. */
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
  readonly #seats: readonly Guessing[];
  readonly #held: Map<number, Prepared>;
  readonly #placeholders: Placeholders;
  /** By group, and by place in its loan. */
  readonly #records = new Map<number, Map<number, Buffer>>();
  readonly #wrong = new Set<Guessing>();
  #byteLength = 0;
  #runCount = 0;

  constructor(seats: readonly Guessing[], held: Map<number, Prepared>, placeholders: Placeholders) {
    this.#seats = seats.filter(({ division }) => division.correct !== undefined);
    this.#held = held;
    this.#placeholders = placeholders;
  }

  /** Whether the last dry run has contradicted one of its guesses. */
  isWrong(seat: Guessing): boolean {
    return this.#wrong.has(seat);
  }

  /** Whether another batch would not help it, so that its keys have to be copied. */
  mustCopy(seat: Guessing): boolean {
    return this.isWrong(seat) && (seat === this.#seats[0] || !this.#mayCorrect(seat));
  }

  /** Whether a move was wrong in a group that has a member of release 0.5.0. */
  get hasMetOldGroup(): boolean {
    return [...this.#wrong].some((seat) => !this.#mayCorrect(seat));
  }

  recordsOf(group: number): RetryMessage['corrected'] {
    return this.#records.get(group) ?? new Map();
  }

  /** To be called after each dry run. Returns the groups for the next one; none when it is over. */
  next(elapsedMs: number): number[] {
    const better = new Map<Guessing, Division>();
    this.#wrong.clear();
    for (const seat of this.#seats) {
      const replies = this.#repliesOf(seat);
      const division = replies && seat.division.correct!((group) => replies.get(group)!);
      if (division === undefined) continue;
      this.#wrong.add(seat);
      if (this.#mayCorrect(seat)) better.set(seat, division);
    }
    this.#placeholders.forget();
    this.#runCount += 1;
    const goesOn =
      this.#runCount < sharedRunsMax || (better.has(this.#seats[0]!) && elapsedMs < runsMsMax);
    if (!goesOn) return [];
    const groups = new Set([...better].flatMap(([seat, division]) => this.#use(seat, division)));
    // A group that does not answer has not tried its new parts.
    for (const group of groups) this.onTried(group, { outcomes: [], contents: Buffer.alloc(0) });
    return [...groups];
  }

  /** `outcomes`: by place in the loan. */
  onTried(group: number, { outcomes, contents }: Pick<Prepared, 'outcomes' | 'contents'>): void {
    const held = this.#held.get(group)!;
    const all = held.places.map((place, at) =>
      place < 0 ? held.outcomes[at]! : (outcomes[place] ?? later),
    );
    this.#held.set(group, { ...held, outcomes: all, contents });
  }

  #mayCorrect({ places }: Guessing): boolean {
    return [...places.keys()].every(
      (group) => this.#held.get(group)!.applyVersion >= recordBudgetApplyVersion,
    );
  }

  /** Undefined unless all its parts have run. */
  #repliesOf({ places }: Guessing): Map<number, readonly Reply[]> | undefined {
    const replies = new Map<number, readonly Reply[]>();
    for (const [group, at] of places) {
      const outcome = this.#held.get(group)?.outcomes[at];
      if (outcome?.kind !== 'ran') return undefined;
      replies.set(group, outcome.replies);
    }
    return replies;
  }

  /** Returns the groups whose parts have changed; none when the batch has no space for them. */
  #use(seat: Guessing, division: Division): number[] {
    const changes = [...division.parts]
      .filter(([group, part]) => part !== seat.division.parts.get(group))
      .map(([group, part]) => {
        const place = this.#held.get(group)!.places[seat.places.get(group)!]!;
        return { group, place, record: recordOf(part) };
      });
    let byteLength = this.#byteLength;
    for (const { group, place, record } of changes) {
      byteLength += record.length - (this.recordsOf(group).get(place)?.length ?? 0);
    }
    if (byteLength > correctedBytesMax) return [];
    this.#byteLength = byteLength;
    seat.division = division;
    for (const { group, place, record } of changes) {
      this.#records.set(group, (this.#records.get(group) ?? new Map()).set(place, record));
    }
    return changes.map(({ group }) => group);
  }
}
