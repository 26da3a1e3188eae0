// `npm run simulate`: runs simulations until there have been enough, or one fails.
//
//   npm run simulate                          one fresh seed
//   npm run simulate -- --seed 417            that one again
//   npm run simulate -- --seed 1 --runs 500   500 seeds, on all processors
//   npm run simulate -- --minutes 60          fresh seeds for an hour
//
// A failure is told with what makes it again: seed, options and commit. The options that are not in
// the list above come from there; they make a run smaller.

import { execFileSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import fs from 'node:fs';
import os from 'node:os';
import { Worker } from 'node:worker_threads';
import yargs from 'yargs';
import { hideBin } from 'yargs/helpers';
import { makeMemoryDirectory } from './memory-directory.js';
import {
  changeWords,
  describePlan,
  describeRates,
  type FaultName,
  faultNames,
  type PlanChanges,
} from './plan.js';
import type { Failed, Passed } from './run.js';
import { themeNames } from './themes.js';
import { Totals } from './totals.js';
import type { WorkerAnswer, WorkerData } from './worker.js';

const linesShown = 200;

const given = await yargs(hideBin(process.argv))
  .scriptName('simulate')
  .usage('$0: whole clusters in one process, with everything that can go wrong')
  .detectLocale(false)
  .option('seed', { type: 'number', describe: 'Of the first run; a fresh one when left out' })
  .option('runs', { type: 'number', describe: 'How many, with one seed after another' })
  .option('minutes', { type: 'number', describe: 'Goes on for so long' })
  .option('workers', { default: os.availableParallelism(), describe: 'Runs at the same time' })
  .option('groups', { type: 'number', describe: 'Raft groups that share the slots; else one' })
  .option('theme', {
    choices: themeNames,
    describe: 'What the runs are about; drawn when left out',
  })
  .option('without', { type: 'string', describe: 'Faults that are left out, with commas' })
  .option('safety-ms', { type: 'number', describe: 'Simulated time with faults, at most' })
  .option('clients', { type: 'number', describe: 'At most' })
  .option('only-strings', { type: 'boolean', describe: 'Clients use no other type' })
  .option('slot-moves', {
    type: 'boolean',
    describe: 'Slots move between the groups; else in half of the runs',
  })
  .option('two-phase', {
    type: 'boolean',
    describe: 'Commands have keys of several groups; else in half of the runs',
  })
  .option('fatal-commands', {
    type: 'boolean',
    describe: 'Some commands crash every replica, until an operator has them left out',
  })
  .option('threads', {
    type: 'boolean',
    describe: 'Links to a local leader go through small rings, with delays',
  })
  .option('varied-clients', {
    type: 'boolean',
    describe: 'More clients vary their database, user, protocol, tracking and size of values',
  })
  .option('all-types', {
    type: 'boolean',
    describe: 'Clients also send the random commands that each data type supplies',
  })
  .option('cold', {
    type: 'boolean',
    describe: 'Short runs in which replicas have different amounts of memory, and slow reads',
  })
  .option('disks', {
    type: 'boolean',
    describe: 'Disks have a finite size, a writer floods the log, and a follower is slow',
  })
  .option('refusals', {
    type: 'boolean',
    describe: 'Most broken links are refused afterwards, so followers elect without a timeout',
  })
  .option('searches', {
    type: 'boolean',
    describe: 'Short runs in which clients write documents, change indexes and search',
  })
  .option('scans', {
    type: 'boolean',
    conflicts: ['searches', 'archive'],
    describe: 'Short runs in which clients scan, list, count and flush keys while slots move',
  })
  .option('feeds', {
    type: 'boolean',
    conflicts: ['searches', 'scans', 'archive', 'varied-clients', 'fatal-commands'],
    describe: 'Short runs in which a change feed must report every write while slots move',
  })
  .option('archive', {
    type: 'boolean',
    conflicts: ['fatal-commands', 'searches'],
    describe: 'Short runs with a continuous archive, which is restored in the end',
  })
  .strict()
  .parse();

const changes: PlanChanges = {
  ...(given.groups !== undefined && { groups: given.groups }),
  ...(given.theme !== undefined && { theme: given.theme }),
  ...(given.without !== undefined && { without: faultsIn(given.without) }),
  ...(given.safetyMs !== undefined && { safetyMs: given.safetyMs }),
  ...(given.clients !== undefined && { clientsMax: given.clients }),
  ...(given.onlyStrings !== undefined && { onlyStrings: given.onlyStrings }),
  ...(given.slotMoves !== undefined && { slotMoves: given.slotMoves }),
  ...(given.twoPhase !== undefined && { twoPhase: given.twoPhase }),
  ...(given.fatalCommands === true && { fatalCommands: true }),
  ...(given.allTypes === true && { allTypes: true }),
  ...(given.cold === true && { cold: true }),
  ...(given.disks === true && { disks: true }),
  ...(given.refusals === true && { refusals: true }),
  ...(given.threads === true && { threads: true }),
  ...(given.variedClients === true && { variedClients: true }),
  ...(given.searches === true && { searches: true }),
  ...(given.scans === true && { scans: true }),
  ...(given.feeds === true && { feeds: true }),
  ...(given.archive === true && { archive: true }),
};
const firstSeed = given.seed ?? randomInt(1, 2 ** 31);
const runsMax = given.runs ?? (given.minutes === undefined ? 1 : Number.POSITIVE_INFINITY);
const startedAtMs = performance.now();
const endsAtMs =
  given.minutes === undefined ? Number.POSITIVE_INFINITY : startedAtMs + given.minutes * 60_000;

const directory = makeMemoryDirectory();
process.on('exit', () => fs.rmSync(directory, { recursive: true, force: true }));
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  process.on(signal, () => process.exit(1));
}

const totals = new Totals();
let nextSeed = firstSeed;
let isFailed = false;
await Promise.all(Array.from({ length: Math.min(runsMax, Math.max(1, given.workers)) }, work));
console.log(totals.describe((performance.now() - startedAtMs) / 1000));
process.exitCode = isFailed ? 1 : 0;

/** One thread takes the next seed, and the next, until there are none. */
function work(): Promise<void> {
  const workerData: WorkerData = { directory, changes, isShrunk: true };
  const worker = new Worker(new URL('./worker.js', import.meta.url), { workerData });
  return new Promise((resolve, reject) => {
    const takeNext = (): void => {
      const isOver = isFailed || nextSeed >= firstSeed + runsMax || performance.now() >= endsAtMs;
      if (isOver) {
        void worker.terminate();
        return resolve();
      }
      worker.postMessage(nextSeed);
      nextSeed += 1;
    };
    worker.on('message', ({ result, smaller }: WorkerAnswer) => {
      if (result.kind === 'passed') onPassed(result);
      else onFailed(result, smaller ?? result);
      takeNext();
    });
    worker.on('error', reject);
    takeNext();
  });
}

function onPassed(passed: Passed): void {
  const { seed, plan, completed, simulatedMs, hash, isLinearizable } = passed;
  totals.add(passed);
  if (runsMax === 1) for (const line of describePlan(plan)) console.log(`  ${line}`);
  const seconds = (simulatedMs / 1000).toFixed(0);
  console.log(
    `seed ${seed}: ${completed} commands answered in ${seconds} s, ${plan.servers} servers, ` +
      `faults in a second: ${describeRates(plan.rates)}; trace ${hash.slice(0, 16)}` +
      (isLinearizable ? '' : '; NOT KNOWN to be linearizable: the search ran out of steps'),
  );
}

function onFailed(failed: Failed, smaller: Failed): void {
  // The first one is told; there may be another from another thread.
  if (isFailed) return;
  isFailed = true;
  console.log(`\nFAILED at commit ${commit()}: ${commandFor(failed)}`);
  for (const line of describePlan(failed.plan)) console.log(`  ${line}`);
  console.log(failed.text);
  if (smaller !== failed) {
    console.log(`\nA smaller run that fails: ${commandFor(smaller)}`);
    for (const line of describePlan(smaller.plan)) console.log(`  ${line}`);
    console.log(smaller.text);
  }
  console.log('\nIts last events, with the time in milliseconds:');
  for (const line of smaller.lines.slice(-linesShown)) console.log(line);
}

function commandFor({ seed, changes: made }: Failed): string {
  return ['npm run simulate --', `--seed ${seed}`, ...changeWords(made)].join(' ');
}

function commit(): string {
  try {
    const git = (...args: string[]): string =>
      execFileSync('git', args, { encoding: 'utf8' }).trim();
    const isChanged = git('status', '--porcelain') !== '';
    return git('rev-parse', '--short', 'HEAD') + (isChanged ? ', with changes' : '');
  } catch {
    return 'unknown';
  }
}

function faultsIn(text: string): FaultName[] {
  const words = text.split(',');
  const unknown = words.filter((word) => !faultNames.some((name) => name === word));
  if (unknown.length > 0) {
    console.error(`There is no fault "${unknown[0]}", only ${faultNames.join(', ')}`);
    process.exit(2);
  }
  return words as FaultName[];
}
