// `npm run fuzz:prices`: searches for inputs that block a group. See README.md.

import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import yargs from 'yargs';
import { hideBin } from 'yargs/helpers';
import { SeededRandom } from '../sqlite-sm/machine-fixture.js';
import { Grammar, summaryOf } from './grammar.js';
import { isFinding, type Kept, Population } from './population.js';
import { Runner } from './runner.js';
import { type Input, readGrammars, targets } from './targets.js';

/** The budget of an input is worth at most 200 ms. */
const hangMs = 5000;

const names = targets.map(({ name }) => name);
const args = await yargs(hideBin(process.argv))
  .scriptName('npm run fuzz:prices --')
  .usage('$0: searches for the inputs that take the most processor time for their price')
  .detectLocale(false)
  .option('minutes', { type: 'number', default: 1, describe: 'How long to search, by the clock' })
  .option('seed', { type: 'number', describe: 'A fresh one if left out' })
  .option('target', { type: 'array', choices: names, describe: 'Only these' })
  .option('replay', { type: 'string', array: true, describe: 'Measure these saved inputs again' })
  .check(({ minutes }) => minutes > 0 || '--minutes takes a number above 0')
  .check(({ seed = 0 }) => Number.isInteger(seed) || '--seed takes an integer')
  .strict()
  .version(false)
  .parseAsync();

const runner = new Runner(hangMs);
await (args.replay ? replay(args.replay) : search(args.seed ?? Date.now() % 2 ** 31));
runner.stop();

async function replay(files: readonly string[]): Promise<void> {
  for (const file of files) {
    const input = JSON.parse(fs.readFileSync(file, 'utf8')) as Input;
    const { ratio, detail } = await runner.run({ input, ratioToBeat: 0 });
    console.log(`${ratio.toFixed(1)} × ${file}: ${detail}`);
  }
}

async function search(seed: number): Promise<void> {
  const random = new SeededRandom(seed);
  const grammar = new Grammar(readGrammars(), random);
  const populations = targets
    .filter(({ name }) => args.target?.includes(name) ?? true)
    .map((target) => new Population(target, grammar, random));
  const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'holt-prices-'));
  console.log(`Seed ${seed}. The inputs below are saved in ${directory}`);
  const report = (label: string, { target, kept }: Population, each: Kept): void => {
    const file = `${target.name}-${[...kept.keys()].indexOf(each.class)}.json`;
    fs.writeFileSync(path.join(directory, file), JSON.stringify(each.input));
    console.log(`${label} ${each.ratio.toFixed(1)} × ${file}: ${each.detail}\n    ${shown(each)}`);
  };
  const shareOf = ({ usedMs, target }: Population) => usedMs / target.weight;
  while (performance.now() < args.minutes * 60_000) {
    const population = populations.reduce((a, b) => (shareOf(a) <= shareOf(b) ? a : b));
    const kept = await population.advance((request) => runner.run(request));
    if (kept === undefined || !isFinding(kept)) continue;
    report(`FOUND after ${Math.round(performance.now() / 1000)} s:`, population, kept);
    process.exitCode = 1;
  }
  for (const population of populations) {
    console.log(`\n${population.target.name}: ${population.inputCount} inputs. The worst:`);
    const sorted = [...population.kept.values()].sort((a, b) => b.ratio - a.ratio);
    for (const [at, each] of sorted.entries())
      if (at < 3 || isFinding(each)) report(' ', population, each);
  }
  const usedMinutes = populations.reduce((sum, { usedMs }) => sum + usedMs, 0) / 60_000;
  console.log(
    `\n${args.minutes} minutes by the clock, ${usedMinutes.toFixed(1)} of processor time`,
  );
}

function shown({ input, tree }: Kept): string {
  if (input.shape === undefined) return summaryOf(tree);
  const short = (word: string) =>
    word.length > 24 ? `${word.slice(0, 12)}…(${word.length})` : word;
  const lines = input.commands.map((words) => words.slice(0, 14).map(short).join(' '));
  return `${lines.join(' ; ')} on ${input.shape}`;
}
