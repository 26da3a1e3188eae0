import assert from 'node:assert/strict';
import { LoopWatch } from '../../../src/monitoring/loop-watch.js';

describe('LoopWatch', () => {
  it('counts the times when its timer was 100 ms late, and by how much', () => {
    let nowMs = 0;
    let look = (): void => {};
    const every = (_ms: number, callback: () => void) => {
      look = callback;
      return () => {};
    };
    const watch = new LoopWatch({ every }, () => nowMs);
    for (const ms of [100, 199, 200, 101, 2100]) {
      nowMs += ms;
      look();
    }
    assert.deepEqual(watch.stalls, { count: 2, totalMs: 2100 });
  });
});
