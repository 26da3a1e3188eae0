// `npm run simulate:mutants`: the deliberate bugs must be found, by the simulator or the tests that
// they name.
//
//   npm run simulate:mutants                                 all of them, then the unchanged build
//   npm run simulate:mutants -- --only read-without-a-round  one; more names may follow
//
// What is not found means that a checker or a fault is missing.

import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import yargs from 'yargs';
import { hideBin } from 'yargs/helpers';
import { makeMemoryDirectory } from '../simulation/memory-directory.js';
import type { PlanChanges } from '../simulation/plan.js';
import { regressionSeeds } from '../simulation/regression-seeds.js';
import { readHints, saveHint } from './hints.js';
import { hunt, type Outcome } from './hunt.js';
import { allMutants, copyBuild, type Mutant, plant, uproot } from './mutant.js';
import { firstFailure } from './named-test.js';

const mutants = allMutants();
const defaultRuns = 300;

const {
  only,
  runs,
  unchanged,
  seed: givenSeed,
} = await yargs(hideBin(process.argv))
  .scriptName('npm run simulate:mutants --')
  .usage('$0: does the simulator find what is wrong?')
  .detectLocale(false)
  .option('only', {
    choices: mutants.map(({ name }) => name),
    array: true,
    describe: 'Some of them',
  })
  .option('runs', { type: 'number', default: defaultRuns, describe: 'Of each, at most' })
  .option('unchanged', { type: 'boolean', default: true, describe: 'Finally run without a bug' })
  .option('seed', {
    type: 'number',
    defaultDescription: 'the last that found it, then 1',
    describe: 'Of the first run of each',
  })
  .strict()
  .version(false)
  .parse();

const seed = givenSeed ?? 1;
const scratch = makeMemoryDirectory();
const directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-mutants-'));
process.on('exit', () => {
  fs.rmSync(scratch, { recursive: true, force: true });
  fs.rmSync(directory, { recursive: true, force: true });
});
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  process.on(signal, () => process.exit(1));
}

const copy = join(directory, 'build');
copyBuild(copy);
// What is wrong without a bug, such as a part that is missing in the copy, would pass for every
// bug.
const { caught: unrelated } = await hunt({
  directory: copy,
  scratch,
  firstSeed: seed,
  runsMax: 2,
  changes: {},
});
if (unrelated !== undefined) throw new Error(`This fails without a bug: ${unrelated.finding}`);
const missed: string[] = [];
const hints = readHints();
/** Tests that pass without a bug. */
const soundTests = new Set<string>();
for (const mutant of mutants) {
  if (only?.includes(mutant.name) === false) continue;
  if (mutant.tests !== undefined) {
    const finding = findByTests(mutant, mutant.tests);
    if (finding === undefined) missed.push(mutant.name);
    else saveHint(mutant.name, finding);
    console.log(`${mutant.name}: ${finding ?? 'NOT FOUND'} (${mutant.tests})`);
    continue;
  }
  plant(mutant, copy);
  const { caught, runs: made, seconds } = await timed(mutant.changes, hints[mutant.name]);
  uproot(mutant, copy);
  if (caught === undefined) missed.push(mutant.name);
  else saveHint(mutant.name, caught.seed);
  const how =
    caught === undefined
      ? `NOT FOUND in ${made} runs`
      : `after ${made} runs, seed ${caught.seed}: ${caught.finding}`;
  console.log(`${mutant.name} (${seconds} s): ${how}`);
}
for (const { seed: regressionSeed, changes, mutant: name } of regressionSeeds) {
  if (only?.includes(name) === false) continue;
  const mutant = mutants.find((each) => each.name === name)!;
  plant(mutant, copy);
  const { caught } = await hunt({
    directory: copy,
    scratch,
    firstSeed: regressionSeed,
    runsMax: 1,
    changes,
  });
  uproot(mutant, copy);
  if (caught === undefined) missed.push(`regression seed ${regressionSeed}`);
  const finding = caught?.finding ?? 'DOES NOT FIND IT ANY MORE';
  console.log(`${name}, regression seed ${regressionSeed}: ${finding}`);
}
if (only === undefined && unchanged) {
  const { caught, runs: made, seconds } = await timed();
  if (caught !== undefined) missed.push('the build as it is, in which something was found');
  console.log(
    caught === undefined
      ? `the build as it is (${seconds} s): nothing found in ${made} runs`
      : `THE BUILD AS IT IS (${seconds} s): seed ${caught.seed}: ${caught.finding}`,
  );
}
if (missed.length > 0) console.log(`Not as it should be: ${missed.join(', ')}`);
process.exitCode = missed.length === 0 ? 0 : 1;

/** The test that fails with the bug; undefined: none does. Throws when it also fails without. */
function findByTests(mutant: Mutant, tests: string): string | undefined {
  const hint = hints[mutant.name];
  plant(mutant, copy);
  const hinted = typeof hint === 'string' ? firstFailure(tests, copy, hint, true) : undefined;
  const finding = (hinted ?? firstFailure(tests, copy))?.fullTitle;
  uproot(mutant, copy);
  if (finding === undefined || soundTests.has(finding)) return finding;
  // The title of a failed hook selects no test.
  const unrelated = firstFailure(tests, copy, finding.includes('" hook') ? undefined : finding);
  if (unrelated !== undefined) {
    throw new Error(`This fails without the bug: ${unrelated.fullTitle}\n${unrelated.err.stack}`);
  }
  soundTests.add(finding);
  return finding;
}

async function timed(
  changes: PlanChanges = {},
  hint?: number | string,
): Promise<Outcome & { seconds: string }> {
  const beganMs = performance.now();
  const from = (firstSeed: number, runsMax: number): Promise<Outcome> =>
    hunt({ directory: copy, scratch, firstSeed, runsMax, changes });
  const hinted =
    typeof hint === 'number' && givenSeed === undefined ? await from(hint, 1) : undefined;
  const outcome = hinted?.caught === undefined ? await from(seed, runs) : hinted;
  return { ...outcome, seconds: ((performance.now() - beganMs) / 1000).toFixed(0) };
}
