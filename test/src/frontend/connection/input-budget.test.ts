import assert from 'node:assert/strict';
import { InputBudget } from '../../../../src/frontend/connection/input-budget.js';
import { ManualTimers } from '../../../sqlite-sm/machine-fixture.js';

const MiB = 1024 * 1024;

class Reader {
  inputBytes = 100_000;
  isThrottled = false;
  isResumed = false;

  resume(): void {
    this.isResumed = true;
  }
}

describe('The budget for unread requests', () => {
  let timers: ManualTimers;
  let budget: InputBudget;
  let readers: [Reader, Reader, Reader, Reader];
  const resumed = (): boolean[] => readers.map(({ isResumed }) => isResumed);

  beforeEach(() => {
    timers = new ManualTimers();
    budget = new InputBudget(
      { inputBytes: 2 * MiB },
      { after: (ms, callback) => timers.after(ms, callback), atTurnEnd: (callback) => callback() },
    );
    readers = [new Reader(), new Reader(), new Reader(), new Reader()];
    assert.deepEqual(
      readers.map((reader) => budget.mayRead(reader)),
      [true, true, false, false],
    );
  });

  it('lets waiting readers go on in order', () => {
    budget.release(readers[1]);
    assert.deepEqual(resumed(), [false, false, true, false]);
    assert(!budget.mayRead(readers[1]));
    budget.release(readers[3]);
    budget.release(readers[0]);
    assert.deepEqual(resumed(), [false, true, true, false]);
  });

  it('lets a request of any size be completed, and counts it', () => {
    readers[0].inputBytes = 60 * MiB;
    assert(budget.mayRead(readers[0]));
    budget.release(readers[1]);
    assert.deepEqual(resumed(), [false, false, false, false]);
    budget.release(readers[0]);
    assert.deepEqual(resumed(), [false, false, true, true]);
  });

  it('passes over a client that has stalled, but not one that waits for the server', () => {
    readers[1].isThrottled = true;
    timers.fire();
    assert.deepEqual(resumed(), [false, false, false, false]);
    timers.fire();
    assert.deepEqual(resumed(), [false, false, true, false]);
  });
});
