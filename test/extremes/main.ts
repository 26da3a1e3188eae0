// `npm run extremes`: random commands of all families with extreme arguments, on real servers.
//
//   npm run extremes -- --minutes 60           new seeds, for an hour
//   npm run extremes -- --seed 7 --steps 3000  one sequence, again
//   npm run extremes -- --groups 3             three groups instead of two
//   npm run extremes -- --inputs 'long key'    only the inputs whose name matches
//
// A seed gives the same commands in the same order. Expiry and elections may differ.

import { randomInt } from 'node:crypto';
import yargs from 'yargs';
import { hideBin } from 'yargs/helpers';
import { inputs } from './inputs.js';
import { ExtremesRun } from './run.js';

/** With each seed a new cluster begins. */
const stepsDefault = 10_000;

const given = await yargs(hideBin(process.argv))
  .scriptName('npm run extremes --')
  .usage('$0: random commands of all families with extreme arguments')
  .detectLocale(false)
  .option('minutes', { type: 'number', describe: 'Take new seeds for so long' })
  .option('seed', { type: 'number', describe: 'The first; a fresh one when left out' })
  .option('steps', { type: 'number', default: stepsDefault, describe: 'With each seed' })
  .option('groups', { type: 'number', choices: [2, 3], default: 2, describe: 'Of the cluster' })
  .option('inputs', { type: 'string', describe: 'Only these inputs, once, and no random commands' })
  .strict()
  .version(false)
  .parse();

const wanted = inputs.filter(({ name }) => new RegExp(given.inputs ?? '').test(name));
const endMs = performance.now() + (given.minutes ?? 0) * 60_000;
let seed = given.seed ?? randomInt(1, 2 ** 31);
let failures = 0;
do {
  console.log(`extremes: --seed ${seed} --steps ${given.steps} --groups ${given.groups}`);
  try {
    const tally = await ExtremesRun.run({
      seed,
      groupCount: given.groups,
      inputs: wanted,
      ...(given.inputs !== undefined && { inputsPerRound: wanted.length }),
      goesOn: (steps) => {
        if (given.inputs !== undefined) return false;
        return steps < given.steps && (given.minutes === undefined || performance.now() < endMs);
      },
      tell: (line) => console.log(`  ${line}`),
    });
    for (const line of tally.lines) console.log(`  ${line}`);
  } catch (error) {
    failures += 1;
    console.log(error);
  }
  seed += 1;
} while (performance.now() < endMs);
process.exit(failures === 0 ? 0 : 1);
