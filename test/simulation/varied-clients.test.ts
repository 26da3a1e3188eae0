// Short simulations in which clients vary the settings of their connections (`varied-client.ts`).
// They are part of `npm test`, although they take more than a second, because the other tests of
// the fast paths use few of those settings. The deliberate bugs that name this file show what the
// seeds find: run them after changing a seed or the client.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { makeMemoryDirectory } from './memory-directory.js';
import { changeWords, type PlanChanges } from './plan.js';
import { simulate } from './simulation.js';

const runs: readonly (readonly [what: string, seed: number, changes: PlanChanges])[] = [
  ['without faults', 1, { safetyMs: 1_500 }],
  ['with keyspace notifications, and links through rings', 3, { safetyMs: 900, threads: true }],
  ['with faults', 6, { safetyMs: 1_000 }],
];

describe('Simulated clients that vary their connections', function () {
  this.timeout(600_000);
  let directory: string;

  before(() => {
    directory = makeMemoryDirectory();
  });
  after(() => fs.rmSync(directory, { recursive: true, force: true }));

  for (const [what, seed, more] of runs) {
    it(`get the replies of a model ${what}`, () => {
      const changes: PlanChanges = { variedClients: true, clientsMax: 1, ...more };
      try {
        const { completed } = simulate(seed, directory, changes);
        // Faults leave it to chance how many are answered.
        assert(seed % 2 === 0 || completed > 100, `Only ${completed} pipelines were answered`);
      } catch (error) {
        const words = changeWords(changes).join(' ');
        throw new Error(`npm run simulate -- --seed ${seed} ${words} fails`, { cause: error });
      }
    });
  }
});
