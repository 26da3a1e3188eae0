// A thread that makes one run after another, as it is told.

import { parentPort, workerData } from 'node:worker_threads';
import type { PlanChanges } from './plan.js';
import { type Failed, type Passed, run, shrink } from './run.js';

export interface WorkerData {
  readonly directory: string;
  readonly changes: PlanChanges;
  /** A smaller run is looked for when one fails. */
  readonly isShrunk: boolean;
}

export interface WorkerAnswer {
  readonly result: Passed | Failed;
  /** For a run that failed: a smaller one that fails as well. */
  readonly smaller?: Failed;
}

const { directory, changes, isShrunk } = workerData as WorkerData;

parentPort!.on('message', async (seed: number) => {
  const result = await run(seed, directory, changes);
  const isShrinkable = isShrunk && result.kind === 'failed';
  const answer: WorkerAnswer = isShrinkable
    ? { result, smaller: await shrink(result, directory) }
    : { result };
  parentPort!.postMessage(answer);
});
