// Runs that failed once, each with what it found.
//
// A seed stands for a run only as long as the same things are drawn in the same order. Therefore
// each names the deliberate bug that undoes its fix, and `npm run simulate:mutants` says when the
// seed does not find that any more. Then another one is looked for.

import type { PlanChanges } from './plan.js';

export interface RegressionSeed {
  readonly seed: number;
  readonly changes: PlanChanges;
  readonly found: string;
  /** The name of a patch in `test/mutants/`. */
  readonly mutant: string;
}

export const regressionSeeds: readonly RegressionSeed[] = [
  {
    seed: 9,
    changes: { safetyMs: 5_000, onlyStrings: true },
    found: 'a log write fails, the server starts again, and the power goes: it refuses to start',
    mutant: 'last-frame-not-repeated',
  },
  {
    seed: 31,
    changes: { groups: 3 },
    found: 'after READONLY, a replica that does not know yet whose a slot is finds no key of it',
    mutant: 'reads-stay-where-slots-are-not-known',
  },
  {
    seed: 1512,
    changes: {
      without: ['torn', 'ambush', 'stop', 'stall', 'fullDisk'],
      safetyMs: 10_000,
      refusals: true,
    },
    found: 'a client caches a reply that a new leader has kept, and is not told of a later change',
    mutant: 'kept-reply-counts-as-tracked',
  },
];
