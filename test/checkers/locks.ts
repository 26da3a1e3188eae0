// Two-phase commits, as the logs of all groups show them:
//
//   - a locked slot is owned, is in one lock only, and no command uses it meanwhile
//   - a lock is released with what the coordinator's log has decided, and is aborted if that log
//     has no decision; no decision follows an abort
//   - an unacknowledged commit is forgotten only when its lock is released
//   - the stamps of prepare, decision, commit and forgetting are in this order
//
// Each entry counts when the first replica of its group has applied it.

import assert from 'node:assert/strict';

/** What an entry does, in this order. An `outcome` is empty when nothing is to take effect. */
export type TwoPhaseStep =
  | { readonly kind: 'command'; readonly slot: number }
  | { readonly kind: 'hold'; readonly batchId: string }
  | { readonly kind: 'release'; readonly lock: number; readonly outcome: string }
  | {
      readonly kind: 'decide';
      readonly group: number;
      readonly lock: number;
      readonly outcome: string;
    }
  | { readonly kind: 'forget'; readonly group: number; readonly lock: number };

/** In an `outcome`, before each part that the coordinator has corrected. */
export const correctedMark = '~';

export interface LockCoverage {
  /** Locks that were released by a commit, and by an abort. */
  readonly locksUsed: number;
  readonly locksUnused: number;
  /** Those with the corrected parts of element moves. */
  readonly locksCorrected: number;
}

interface SlotLock {
  readonly number: number;
  readonly batchId: string;
  readonly slots: readonly number[];
}

interface Entry {
  readonly index: number;
  readonly stamp: number;
}

interface Participant {
  readonly twoPhase: { readonly locks: readonly SlotLock[] };
  ownsSlot(slot: number): boolean;
}

export class LockChecker {
  /** By group. */
  readonly #groups = new Map<
    number,
    { readonly index: number; readonly locks: readonly SlotLock[] }
  >();
  /** Outcomes, by the names of locks. */
  readonly #decided = new Map<string, string>();
  readonly #ended = new Map<string, string>();

  /** Of the last entry that had to do with each lock. */
  readonly #stamps = new Map<string, number>();

  get coverage(): LockCoverage {
    const outcomes = [...this.#ended.values()];
    const locksUnused = outcomes.filter((outcome) => outcome === '').length;
    const locksCorrected = outcomes.filter((outcome) => outcome.includes(correctedMark)).length;
    return { locksUsed: outcomes.length - locksUnused, locksUnused, locksCorrected };
  }

  /** `machine` has just applied this entry of the group's log. */
  onEntry(
    group: number,
    { index, stamp }: Entry,
    steps: Iterable<TwoPhaseStep>,
    machine: Participant,
  ): void {
    const known = this.#groups.get(group) ?? { index: 0, locks: [] };
    if (index <= known.index) return;
    const { locks } = machine.twoPhase;
    this.#groups.set(group, { index, locks });
    const open = new Set(known.locks);
    const fresh = locks.filter(({ number }) => !known.locks.some((old) => old.number === number));
    for (const step of steps) {
      if (step.kind === 'command') {
        const isHeld = [...open].some(({ slots }) => slots.includes(step.slot));
        assert(!isHeld, `Group ${group} has taken a command for slot ${step.slot}, which is held`);
      } else if (step.kind === 'hold') {
        for (const lock of fresh.filter(({ batchId }) => batchId === step.batchId)) {
          open.add(lock);
          this.#onStamp(nameOf(group, lock.number), stamp);
        }
      } else if (step.kind === 'release') {
        const lock = [...open].find(({ number }) => number === step.lock);
        if (lock === undefined) continue;
        open.delete(lock);
        this.#onEnded(group, step);
        this.#onStamp(nameOf(group, step.lock), stamp);
      } else {
        this.#onUnacknowledged(step);
        this.#onStamp(nameOf(step.group, step.lock), stamp);
      }
    }
    const numbersOf = (all: Iterable<SlotLock>): number[] => [...all].map(({ number }) => number);
    assert.deepEqual(
      numbersOf(locks),
      numbersOf(open),
      `Group ${group} has other locks than its log`,
    );
    const slots = locks.flatMap((lock) => [...new Set(lock.slots)]);
    assert(new Set(slots).size === slots.length, `Group ${group} has locked a slot twice`);
    const foreign = slots.find((slot) => !machine.ownsSlot(slot));
    assert(foreign === undefined, `Group ${group} holds slot ${foreign}, which it does not own`);
  }

  #onStamp(name: string, stamp: number): void {
    const earlyMs = (this.#stamps.get(name) ?? stamp) - stamp;
    assert(earlyMs <= 0, `${name} has an entry that is ${earlyMs} ms before its cause`);
    this.#stamps.set(name, stamp);
  }

  #onEnded(group: number, { lock, outcome }: Extract<TwoPhaseStep, { kind: 'release' }>): void {
    const name = nameOf(group, lock);
    assert(!this.#ended.has(name), `${name} has ended before`);
    assert(outcome === (this.#decided.get(name) ?? ''), `${name} does not end as it was decided`);
    this.#ended.set(name, outcome);
  }

  #onUnacknowledged(step: Extract<TwoPhaseStep, { kind: 'decide' | 'forget' }>): void {
    const name = nameOf(step.group, step.lock);
    const ended = this.#ended.get(name);
    if (step.kind === 'forget')
      return assert(ended !== undefined, `${name} is forgotten too early`);
    const earlier = ended ?? this.#decided.get(name) ?? step.outcome;
    assert(earlier === step.outcome, `${name} is decided after it has had another end`);
    this.#decided.set(name, step.outcome);
  }
}

function nameOf(group: number, lock: number): string {
  return `Lock ${lock} of group ${group}`;
}
