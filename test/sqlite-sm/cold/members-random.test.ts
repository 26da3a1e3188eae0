import { mock } from 'node:test';
import { applyVersionMax } from '../../../sqlite-sm/index.js';
import { SeededRandom } from '../machine-fixture.js';
import { ManyMemberCommands, usePagedCollections } from './member-fixture.js';
import { compareTwins, keys } from './twins.js';

const runs = [
  { type: 'hash', seed: 1 },
  { type: 'set', seed: 2 },
  { type: 'zset', seed: 3 },
  { type: 'zset', seed: 4, areScoresEqual: true },
  { type: 'hash', seed: 5, applyVersion: 21 },
  { type: 'zset', seed: 6, applyVersion: 21 },
] as const;

describe('A machine that evicts single elements, with fingerprints of four bits', () => {
  usePagedCollections();
  afterEach(() => mock.restoreAll());

  for (const run of runs) {
    const { type, seed } = run;
    it(`has the replies, prices and digests of one that does not (${type}, seed ${seed}) [slow]`, () => {
      const random = new SeededRandom(seed);
      const commands = new ManyMemberCommands(random, keys, type, 'areScoresEqual' in run);
      const applyVersion = 'applyVersion' in run ? run.applyVersion : applyVersionMax;
      compareTwins(random, commands, { applyVersion, count: 700 });
    });
  }
});
