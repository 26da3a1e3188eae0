// Random steps on two builds, and where they do not agree, the smallest list of steps that shows
// it.

import type { MachineUnderTest } from './machine-under-test.js';
import { RandomSteps, type Step } from './random-steps.js';
import { type Builds, Difference, SideBySide } from './side-by-side.js';
import { describeStep } from './step-text.js';

/** Looking for a smaller list of steps ends then. */
const shrinkMsMax = 60_000;

/** Throws a `Difference` that has the smallest list of steps that was found to lead to one. */
export async function playRandomSteps(builds: Builds, seed: number, count: number): Promise<void> {
  const steps: Step[] = [];
  const random = new RandomSteps(seed);
  const found = await differenceIn(builds, async (machine) => {
    if (steps.length === count) return undefined;
    steps.push(await random.next(machine));
    return steps.at(-1);
  });
  if (found === undefined) return;
  const smallest = await shrink(builds, steps, found);
  throw new Difference(
    `HOLT_SEED=${seed}: ${found.message}\n${smallest.steps.length} steps lead to a difference:\n` +
      `${smallest.steps.map(describeStep).join('\n')}\n${smallest.difference.message}`,
  );
}

type NextStep = (released: MachineUnderTest) => Promise<Step | undefined>;

/** What is no difference, such as an entry that a build cannot apply, is one, too. */
async function differenceIn(builds: Builds, next: NextStep): Promise<Difference | undefined> {
  const sides = await SideBySide.start(builds);
  try {
    for (;;) {
      const step = await next(sides.released);
      if (step === undefined) break;
      await sides.play(step);
    }
    await sides.compare();
    return undefined;
  } catch (error) {
    if (error instanceof Difference) return error;
    return new Difference(`${(error as Error).stack}`);
  } finally {
    await sides.end();
  }
}

interface Shrunk {
  readonly steps: readonly Step[];
  readonly difference: Difference;
}

/**
 * Leaves out halves, quarters and so on of the steps, then records, as long as a difference
 * remains.
 */
async function shrink(
  builds: Builds,
  steps: readonly Step[],
  difference: Difference,
): Promise<Shrunk> {
  const deadline = performance.now() + shrinkMsMax;
  let smallest: Shrunk = { steps, difference };
  const attempt = async (fewer: readonly Step[]): Promise<boolean> => {
    const rest = fewer.values();
    const found = await differenceIn(builds, async () => rest.next().value);
    if (found !== undefined) smallest = { steps: fewer, difference: found };
    return found !== undefined;
  };
  /** Leaves out elements of `list` as long as the difference stays. */
  const thin = async <Item>(
    list: readonly Item[],
    replace: (fewer: readonly Item[]) => readonly Step[],
  ): Promise<void> => {
    let rest = list;
    for (let size = Math.ceil(rest.length / 2); size > 0; size >>= 1) {
      for (let from = 0; from < rest.length;) {
        if (performance.now() > deadline) return;
        const fewer = rest.toSpliced(from, size);
        if (await attempt(replace(fewer))) rest = fewer;
        else from += size;
      }
    }
  };
  await thin(steps, (fewer) => fewer);
  for (let at = 0; at < smallest.steps.length; at++) {
    const step = smallest.steps[at]!;
    if (step.kind !== 'entry') continue;
    await thin(step.records, (records) => smallest.steps.with(at, { ...step, records }));
  }
  return smallest;
}
