import assert from 'node:assert/strict';
import { LockChecker, type TwoPhaseStep } from './locks.js';

const lock = { number: 7, batchId: 'r', slots: [5] };
const hold: TwoPhaseStep = { kind: 'hold', batchId: 'r' };
const write: TwoPhaseStep = { kind: 'command', slot: 5 };
const decision: TwoPhaseStep = { kind: 'decide', group: 2, lock: 7, outcome: 'parts' };
const forget: TwoPhaseStep = { kind: 'forget', group: 2, lock: 7 };
const release = (outcome: string): TwoPhaseStep => ({ kind: 'release', lock: 7, outcome });

/** Each is an entry: of the participant if the locks are given that it leaves, else of group 1. */
function play(...entries: readonly (readonly [TwoPhaseStep[], (typeof lock)[]?])[]): void {
  const checker = new LockChecker();
  for (const [at, [steps, locks]] of entries.entries()) {
    const machine = { twoPhase: { locks: locks ?? [] }, ownsSlot: (slot: number) => slot === 5 };
    checker.onEntry(locks === undefined ? 1 : 2, { index: at + 1, stamp: at }, steps, machine);
  }
}

describe('The checker of locks', () => {
  const held: [TwoPhaseStep[], (typeof lock)[]] = [[write, hold], [lock]];

  it('accepts a two-phase commit, and a release that comes again', () => {
    play(held, [[decision]], [[release('parts'), write, release('')], []], [[forget]]);
    play(held, [[release('')], []]);
  });

  it('finds a command for a held slot', () => {
    assert.throws(() => play([[hold, write], [lock]]), /which is held/);
    assert.throws(() => play(held, [[write, release('')], []]), /which is held/);
  });

  it('finds an end that was not decided', () => {
    assert.throws(() => play(held, [[release('parts')], []]), /does not end as it was decided/);
    assert.throws(() => play(held, [[decision]], [[release('')], []]), /does not end as/);
    assert.throws(() => play(held, [[release('')], []], [[decision]]), /has had another end/);
    assert.throws(() => play(held, [[], []]), /other locks than its log/);
  });

  it('finds a commit that is forgotten before it is acknowledged', () => {
    assert.throws(() => play(held, [[decision]], [[forget]]), /too early/);
  });

  it('finds a decision whose stamp is before that of the lock', () => {
    const checker = new LockChecker();
    const machineOf = (locks: (typeof lock)[]) => ({
      twoPhase: { locks },
      ownsSlot: () => true,
    });
    checker.onEntry(2, { index: 1, stamp: 10 }, [hold], machineOf([lock]));
    const decide = (): void =>
      checker.onEntry(1, { index: 1, stamp: 9 }, [decision], machineOf([]));
    assert.throws(decide, /1 ms before its cause/);
  });

  it('finds a slot that is locked twice, or is not owned', () => {
    const second = { ...lock, number: 8 };
    assert.throws(() => play(held, [[hold], [lock, second]]), /locked a slot twice/);
    assert.throws(() => play([[hold], [{ ...lock, slots: [6] }]]), /does not own/);
  });
});
