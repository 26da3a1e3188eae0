// Measures Holt with more data than memory, beside Kvrocks and other builds. See bench/README.md.

import fs from 'node:fs';
import { basename, join, resolve } from 'node:path';
import yargs from 'yargs';
import { hideBin } from 'yargs/helpers';
import { Failure } from '../../cluster-scripts/failure.js';
import { makeDirectory } from '../directory.js';
import { describeMachine } from '../machine.js';
import { documents, stream } from './collections.js';
import { equalScores } from './equal-scores.js';
import { expiry } from './expiry.js';
import { inMemory } from './in-memory.js';
import { loading } from './loading.js';
import { members } from './members.js';
import { queue } from './queue.js';
import { replicas } from './replicas.js';
import { Results, type Run } from './run.js';
import type { Store } from './server.js';
import { smallKeys } from './small-keys.js';
import { Strings } from './strings.js';
import { mixed, snapshot } from './three-servers.js';

const root = resolve(import.meta.dirname, '../../..');

const rows: Record<string, (run: Run) => Promise<void>> = {
  fill: forEachStore((run, store) => new Strings(run, store).fill()),
  start: forEachStore((run, store) => new Strings(run, store).start()),
  cold: forEachStore((run, store) => new Strings(run, store).cold()),
  hot: forEachStore((run, store) => new Strings(run, store).hot()),
  day: forEachStore((run, store) => new Strings(run, store).day()),
  documents: forEachStore(documents),
  indexed: forEachStore((run, store) => documents(run, store, true)),
  stream: forEachStore(stream),
  queue: forEachStore(queue),
  'small-keys': forEachStore(smallKeys),
  members: forEachStore(members),
  'equal-scores': forEachStore(equalScores),
  expiry: forEachStore(expiry),
  replicas: forEachStore(replicas),
  loading: forEachStore(loading),
  snapshot: forEachStore(snapshot),
  mixed,
  'in-memory': inMemory,
};

const args = await yargs(hideBin(process.argv))
  .scriptName('node dist/bench/beyond-memory/main.js')
  .usage('$0 [options] [-- options for the servers of Holt]')
  .detectLocale(false)
  .version(false)
  .parserConfiguration({ 'populate--': true })
  .options({
    rows: { type: 'string', array: true, choices: Object.keys(rows), describe: 'By default, all' },
    holt: { type: 'string', array: true, default: [root], describe: 'Checkouts with a build' },
    kvrocks: { type: 'string', requiresArg: true, describe: 'Also measure this Kvrocks program' },
    scale: { type: 'number', default: 1, describe: 'Multiplies the data and the memory for it' },
    memory: { type: 'number', describe: 'MiB for values, whatever the scale' },
    seconds: { type: 'number', describe: 'Duration of a load' },
    rounds: { type: 'number', default: 1, describe: 'The table has the medians of the rounds' },
    'cloud-disk': { type: 'boolean', default: false, describe: 'Slow the disk of single servers' },
    'large-commands': { type: 'boolean', default: false, describe: 'Also HGETALL, KEYS and so on' },
    keep: { type: 'string', requiresArg: true, describe: 'Keep and reuse the strings there' },
    port: { type: 'number', default: 7500, describe: 'The first of about 400 ports' },
  })
  .check(({ scale, memory = 1, seconds = 1, rounds, holt, kvrocks }) => {
    if (![scale, memory, seconds, rounds].every((it) => it > 0)) return 'Numbers must be above 0';
    const programs = [...holt.map(holtProgram), ...(kvrocks === undefined ? [] : [kvrocks])];
    const missing = programs.find((path) => !fs.existsSync(path));
    return missing === undefined || `"${missing}" does not exist`;
  })
  .strict()
  .parse();

const directory = makeDirectory(root);
const run: Run = {
  stores: chosenStores(),
  scale: args.scale,
  memoryMiB: args.memory,
  seconds: args.seconds,
  hasCloudDisk: args.cloudDisk,
  hasLargeCommands: args.largeCommands,
  directory,
  keptDirectory: resolve(args.keep ?? directory),
  results: new Results(),
};
for (const name of args.rows ?? Object.keys(rows)) {
  for (let round = 0; round < args.rounds; round += 1) {
    await rows[name]!(run).catch((error: Error) => reportFailure(name, error));
  }
}
console.log(`\n${describeMachine(directory)}\n\n${run.results.table(run.stores[0]!)}`);

function holtProgram(checkout: string): string {
  return join(resolve(checkout), 'dist/src/holt.cjs');
}

function chosenStores(): Store[] {
  const stores = args.holt.map(
    (checkout, at): Store => ({
      kind: 'holt',
      title: basename(resolve(checkout)),
      program: holtProgram(checkout),
      port: args.port + 100 * at,
      options: ((args['--'] ?? []) as unknown[]).map(String),
    }),
  );
  if (args.kvrocks === undefined) return stores;
  const program = resolve(args.kvrocks);
  return [...stores, { kind: 'kvrocks', title: 'Kvrocks', program, port: args.port, options: [] }];
}

function forEachStore(measure: (run: Run, store: Store) => Promise<void>) {
  return async (run: Run): Promise<void> => {
    for (const store of run.stores) {
      await measure(run, store).catch((error: Error) => reportFailure(store.title, error));
    }
  };
}

/** The other measurements continue, as when one store refuses the data. */
function reportFailure(what: string, error: Error): void {
  console.error(`${what} failed: ${error instanceof Failure ? error.message : error.stack}`);
  process.exitCode = 1;
}
