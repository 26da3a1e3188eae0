// A few simulations with fixed seeds. `npm run simulate` runs as many as one likes.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { seedsToRun } from '../faults/seeded-random.js';
import { makeMemoryDirectory } from './memory-directory.js';
import { regressionSeeds } from './regression-seeds.js';
import type { SearchCoverage } from './searches/searches.js';
import { simulate } from './simulation.js';

describe('Simulation [slow]', function () {
  // Ends a simulation that hangs.
  this.timeout(600_000);
  let directory: string;

  before(() => {
    directory = makeMemoryDirectory();
  });
  after(() => fs.rmSync(directory, { recursive: true, force: true }));

  it('keeps what was promised, whatever goes wrong', () => {
    const sums: Record<string, number> = {};
    const run = (seed: number, cold = false) => {
      try {
        const { coverage, isLinearizable } = simulate(seed, directory, cold ? { cold } : {});
        assert(isLinearizable, 'the search for an order ran out of steps');
        for (const [name, count] of Object.entries(coverage)) {
          sums[name] = (sums[name] ?? 0) + count;
        }
      } catch (error) {
        throw new Error(`npm run simulate -- --seed ${seed}${cold ? ' --cold' : ''} fails`, {
          cause: error,
        });
      }
    };
    const seeds = seedsToRun(8);
    for (const seed of seeds) run(seed);
    if (seeds.length < 8) return;
    // Only these runs fetch values from the disk.
    run(1, true);
    // What is rare may need some more.
    const missing = () => Object.keys(sums).filter((name) => sums[name] === 0);
    for (let seed = 9; seed <= 100 && missing().length > 0; seed++) run(seed);
    assert.deepEqual(missing(), [], 'No run had these');
  });

  for (const { seed, changes, found } of regressionSeeds) {
    it(`does not find again with seed ${seed}: ${found}`, () => {
      simulate(seed, directory, changes);
    });
  }

  it('has commands over several groups take effect, while slots move', () => {
    const run = (seed: number) => simulate(seed, directory, { groups: 3, safetyMs: 5_000 });
    const { amongGroups } = run(15);
    assert(amongGroups.locksUsed > 0 && amongGroups.slotMoves > 0, JSON.stringify(amongGroups));
    // Element moves are rarer, and may need some more.
    const hasMoves = (seed: number): boolean => run(seed).amongGroups.locksCorrected > 0;
    assert(amongGroups.locksCorrected > 0 || [1, 2, 3, 4, 5].some(hasMoves));
  });

  it('keeps its promises when local links go through rings', () => {
    const hashes = [1, 2, 3].map((seed) => simulate(seed, directory, { threads: true }).hash);
    assert(hashes.some((hash, at) => hash !== simulate(at + 1, directory).hash));
  });

  it('keeps replicas equal that have different amounts of memory and slow reads', () => {
    const runs = [1, 2].map((seed) => simulate(seed, directory, { cold: true }));
    assert(runs.every(({ isLinearizable, coverage }) => isLinearizable && coverage.fetchSteps > 0));
  });

  it('keeps replicas equal under the random commands of all data types', () => {
    // These seeds begin with the newest apply version.
    simulate(4, directory, { allTypes: true });
    simulate(8, directory, { allTypes: true, groups: 3, slotMoves: true, safetyMs: 5_000 });
  });

  it('checks the answers of all kinds of searches, also from saved segments', () => {
    const runs = [1, 2].map((seed) => simulate(seed, directory, { searches: true }));
    for (const name of Object.keys(runs[0]!.searches!) as (keyof SearchCoverage)[]) {
      assert(
        runs.some(({ searches }) => searches![name] > 0),
        `No run had ${name}`,
      );
    }
  });

  it('does the same again for the same seed', () => {
    const [first, second, other] = [1, 1, 2].map((seed) => simulate(seed, directory).hash);
    assert.equal(first, second);
    assert.notEqual(first, other);
  });

  it('leaves a fault out without another draw for the others', () => {
    const all = simulate(1, directory).plan;
    const { rates } = simulate(1, directory, { without: ['crash', 'power'] }).plan;
    assert.deepEqual({ ...all.rates, crash: 0, power: 0 }, rates);
  });
});
