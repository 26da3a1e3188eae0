// One run as plain data, since it may be made in another thread; and a smaller one that fails as
// well.

import { faultNames, type Plan, type PlanChanges } from './plan.js';
import { type Outcome, SimulationFailure, simulate, simulateArchive } from './simulation.js';

export type Passed = Omit<Outcome, 'history' | 'storeTimes'> & {
  readonly kind: 'passed';
  readonly seed: number;
};

export interface Failed {
  readonly kind: 'failed';
  readonly seed: number;
  readonly changes: PlanChanges;
  readonly plan: Plan;
  /** What was wrong, and where that was found. */
  readonly text: string;
  /** The last events, in words. */
  readonly lines: readonly string[];
}

/** What is not a failure of the run, like a full file system, is thrown. */
export async function run(
  seed: number,
  directory: string,
  changes: PlanChanges,
): Promise<Passed | Failed> {
  try {
    const start = changes.archive ? simulateArchive : simulate;
    const { history: _, storeTimes: __, ...outcome } = await start(seed, directory, changes);
    return { kind: 'passed', seed, ...outcome };
  } catch (error) {
    if (!(error instanceof SimulationFailure)) throw error;
    const { plan, lines } = error;
    const cause = error.cause as Error;
    return { kind: 'failed', seed, changes, plan, text: cause.stack ?? cause.message, lines };
  }
}

/** Below it a cluster hardly has a leader. */
const safetyMsMin = 250;

/**
 * A run of the same seed with fewer faults, fewer clients and a shorter time that fails, too;
 * perhaps with another failure. Each change is kept that leaves one.
 */
export async function shrink(failed: Failed, directory: string): Promise<Failed> {
  let smallest = failed;
  const attempt = async (changes: PlanChanges): Promise<boolean> => {
    const result = await run(failed.seed, directory, { ...smallest.changes, ...changes });
    if (result.kind === 'failed') smallest = result;
    return result.kind === 'failed';
  };
  const halve = async (): Promise<void> => {
    for (;;) {
      const safetyMs = Math.ceil(smallest.plan.safetyMs / 2);
      if (safetyMs < safetyMsMin || !(await attempt({ safetyMs }))) return;
    }
  };
  // A shorter run makes all further attempts cheaper; with less in it, it may become shorter still.
  await halve();
  for (const name of faultNames) {
    const { without = [] } = smallest.changes;
    if (smallest.plan.rates[name] > 0) await attempt({ without: [...without, name] });
  }
  if (smallest.plan.slotPlansPerSecond > 0) await attempt({ slotMoves: false });
  if (smallest.plan.crossGroupClients > 0) await attempt({ twoPhase: false });
  if (smallest.plan.mix.collections > 0) await attempt({ onlyStrings: true });
  if (smallest.plan.writers + smallest.plan.readers > 1) await attempt({ clientsMax: 1 });
  await halve();
  return smallest;
}
