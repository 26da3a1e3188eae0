import assert from 'node:assert/strict';
import { Statistics } from '../../../src/statistics/statistics.js';

describe('Statistics', () => {
  it('tell of the last second what came and went in it', () => {
    const statistics = new Statistics(1000);
    const perSecond = () => [
      statistics.opsPerSecond,
      statistics.inputBytesPerSecond,
      statistics.outputBytesPerSecond,
    ];
    statistics.commandsProcessed = 10;
    statistics.netInputBytes = 4000;
    statistics.netOutputBytes = 600;
    statistics.sample(3000);
    assert.deepEqual(perSecond(), [5, 2000, 300]);
    statistics.netOutputBytes += 50;
    statistics.sample(3500);
    assert.deepEqual(perSecond(), [0, 0, 100]);
    statistics.reset();
    assert.deepEqual(perSecond(), [0, 0, 0]);
  });
});
