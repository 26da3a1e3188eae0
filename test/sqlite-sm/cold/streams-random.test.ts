import { mock } from 'node:test';
import { recordLimits } from '../../../sqlite-sm/base/budget.js';
import { applyVersionMax } from '../../../sqlite-sm/index.js';
import { SeededRandom } from '../machine-fixture.js';
import { LongStreamCommands, useShortSegments } from './stream-fixture.js';
import { compareTwins, keys } from './twins.js';

describe('A machine that evicts the entries of its streams', () => {
  const { bytes } = recordLimits;
  useShortSegments();
  afterEach(() => {
    mock.restoreAll();
    recordLimits.bytes = bytes;
  });

  for (const seed of [1, 2, 3, 4]) {
    it(`has the replies, prices and digests of one that does not (seed ${seed}) [slow]`, () => {
      const random = new SeededRandom(seed);
      if (seed % 3 === 0) recordLimits.bytes = 80_000;
      const applyVersion = seed % 4 === 0 ? 16 : applyVersionMax;
      compareTwins(random, new LongStreamCommands(random, keys), { applyVersion, count: 600 });
    });
  }
});
