import assert from 'node:assert/strict';
import { saturationCheck } from '../../../raft/effects/nodejs-saturation.js';

describe('The saturation of a thread', () => {
  function thread() {
    let [nowMs, busyMs] = [0, 0];
    const isSaturated = saturationCheck(
      () => nowMs,
      () => busyMs,
    );
    return (busyShare: number, ms = 100): boolean => {
      nowMs += ms;
      busyMs += busyShare * ms;
      return isSaturated();
    };
  }

  it('begins at 80 % of the time, and ends below 50 %', () => {
    const run = thread();
    assert.deepEqual(
      [0.79, 0.81, 0.79, 0.51, 0.49, 0.79].map((share) => run(share)),
      [false, true, true, true, false, false],
    );
  });

  it('is not judged by less than 50 ms', () => {
    const run = thread();
    assert(!run(1, 49));
    assert(run(1, 1));
    assert(run(0, 49));
  });
});
