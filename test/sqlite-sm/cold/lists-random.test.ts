import { mock } from 'node:test';
import { recordLimits } from '../../../sqlite-sm/base/budget.js';
import { applyVersionMax } from '../../../sqlite-sm/index.js';
import { SeededRandom } from '../machine-fixture.js';
import { LongListCommands, useShortListSegments } from './list-fixture.js';
import { compareTwins, keys } from './twins.js';

describe('A machine that evicts parts of its lists', () => {
  const { bytes } = recordLimits;
  useShortListSegments();
  afterEach(() => {
    mock.restoreAll();
    recordLimits.bytes = bytes;
  });

  for (const seed of [1, 2, 3, 4]) {
    it(`has the replies, prices and digests of one that does not (seed ${seed}) [slow]`, () => {
      const random = new SeededRandom(seed);
      if (seed % 3 === 0) recordLimits.bytes = 200_000;
      const applyVersion = seed % 4 === 0 ? 21 : applyVersionMax;
      compareTwins(random, new LongListCommands(random, keys), { applyVersion, count: 1000 });
    });
  }
});
