// `npm run soak`: a long load on three real servers, each on a disk of fixed size. bench/README.md
// has the method.

import fs from 'node:fs';
import { join, resolve } from 'node:path';
import yargs from 'yargs';
import { hideBin } from 'yargs/helpers';
import { Failure, UsageError } from '../../cluster-scripts/failure.js';
import { holtProgram } from '../../cluster-scripts/local-cluster.js';
import { makeDirectory } from '../directory.js';
import { continueEnclosed } from '../hosts/enclosure.js';
import { run } from '../hosts/run.js';
import { grouped } from '../number-text.js';
import { programOf } from '../peers/holt.js';
import { eventKinds, parseEvent } from './events.js';
import { leastDiskOf, loads, type SoakLoad } from './loads.js';
import { floorRate, type SoakSetup, soak } from './run.js';
import { gibibytes, parseSize } from './sizes.js';

const root = resolve(import.meta.dirname, '../../..');

const listOf = (kinds: Readonly<Record<string, { meaning: string; takesSize?: true }>>): string =>
  Object.entries(kinds)
    .map(([name, { meaning, takesSize }]) => `  ${name}${takesSize ? '=SIZE' : ''}: ${meaning}`)
    .join('\n');

const args = await yargs(hideBin(process.argv))
  .scriptName('npm run soak --')
  .usage('$0 [options] [-- options of the servers]\n\nNeeds Linux and root, for loop devices.')
  .detectLocale(false)
  .parserConfiguration({ 'populate--': true })
  .option('load', {
    choices: Object.keys(loads) as (keyof typeof loads)[],
    default: 'overwrite' as const,
    describe: 'See below',
  })
  .option('minutes', { type: 'number', default: 10, describe: 'Duration of the load' })
  .option('disk', {
    type: 'string',
    defaultDescription: 'the least that docs/sizing.md allows',
    describe: 'Size of each disk, as in 7gb, or of one after another: 7gb,7gb,3.5gb',
  })
  .option('keys', { type: 'number', describe: "Instead of the load's" })
  .option('clients', { type: 'number', describe: "Instead of the load's" })
  .option('reads', { type: 'number', describe: "Share of GETs, 0 to 1, instead of the load's" })
  .option('rate', { type: 'number', describe: 'Requests per second, instead of full speed' })
  .option('delay', { type: 'number', default: 0, describe: 'Round trip between servers, in ms' })
  .option('at', { type: 'string', array: true, describe: 'SECOND:EVENT, see below' })
  .option('holt', {
    type: 'string',
    describe: 'The checkout whose build runs, or one for each server: ../before,.,.',
  })
  .option('floor', { type: 'boolean', describe: 'Also measure bench/floor/, before and after' })
  .option('port', { type: 'number', default: 7500, describe: 'Base port of the first server' })
  .option('out', { type: 'string', default: 'data/soak', describe: 'For the picture and the logs' })
  .epilogue(`Loads:\n${listOf(loads)}\n\nEvents:\n${listOf(eventKinds)}`)
  .strict()
  .version(false)
  .help()
  .fail((message, error) => {
    if (error !== undefined && error !== null) throw error;
    process.stderr.write(`soak: ${message}; --help lists the options\n`);
    process.exit(2);
  })
  .parseAsync();

const say = (line: string): void => void process.stdout.write(`${line}\n`);

try {
  if (!(args.delay >= 0)) throw new UsageError('--delay takes a number of milliseconds');
  // The delay is a rule of the loopback device, which other programs must not share.
  if (args.delay > 0) await continueEnclosed().then(() => run('ip', 'link', 'set', 'lo', 'up'));
  const setup = givenSetup();
  say(setup.title);
  const sayFloor = async (): Promise<void> => {
    if (args.floor) say(`the floor: ${grouped(await floorRate(setup))} requests/s`);
  };
  await sayFloor();
  const failures = await soak(setup);
  await sayFloor();
  say(`the picture, the samples and the logs are in ${setup.logDirectory}`);
  for (const failure of failures) say(`FAILED: ${failure}`);
  process.exit(failures.length === 0 ? 0 : 1);
} catch (error) {
  const isSentence = error instanceof Failure || error instanceof UsageError;
  process.stderr.write(`soak: ${isSentence ? error.message : (error as Error).stack}\n`);
  process.exit(error instanceof UsageError ? 2 : 1);
}

function givenSetup(): SoakSetup {
  const load = givenLoad();
  const seconds = Math.round(60 * args.minutes);
  if (!(seconds >= 1)) throw new UsageError('--minutes takes a duration of at least a second');
  const rate = args.rate ?? Number.POSITIVE_INFINITY;
  if (!(rate > 0)) throw new UsageError('--rate takes a number above 0');
  const events = (args.at ?? []).map(parseEvent).sort((one, other) => one.second - other.second);
  const late = events.find(({ second }) => second >= seconds);
  if (late !== undefined) throw new UsageError(`--at: the run ends before ${late.text}`);
  const sizes = args.disk?.split(',').map((size) => parseSize(size, '--disk'));
  const diskBytes = sizes ?? [leastDiskOf(load)];
  const programs = args.holt?.split(',').map(programOf) ?? [holtProgram];
  const directory = makeDirectory(root);
  const logDirectory = resolve(args.out);
  fs.mkdirSync(logDirectory, { recursive: true });
  for (const name of fs.readdirSync(logDirectory)) {
    if (/^server-\d+\.log$/.test(name)) fs.rmSync(join(logDirectory, name));
  }
  const archive = load.hasArchive ? ['--archive', join(directory, 'archive')] : [];
  const given = ((args['--'] ?? []) as unknown[]).map(String);
  return {
    title:
      `Load "${args.load}": ${grouped(load.keys)} keys of ${grouped(load.valueBytes)} bytes, ` +
      `${grouped(load.clients)} clients, disks of ${diskBytes.map(gibibytes).join(', ')}`,
    load,
    seconds,
    rate,
    roundTripMs: args.delay,
    events,
    directory,
    logDirectory,
    basePort: args.port,
    diskBytes,
    programs,
    options: [...load.options, ...archive, ...given],
    say,
  };
}

function givenLoad(): SoakLoad {
  const named: SoakLoad = loads[args.load];
  const { keys = named.keys, clients = named.clients, reads = named.readShare } = args;
  if (!Number.isInteger(clients) || !Number.isInteger(keys) || clients < 1 || keys < clients) {
    throw new UsageError('--clients and --keys take whole numbers, and each client needs a key');
  }
  if (!(reads >= 0 && reads < 1)) throw new UsageError('--reads takes a share from 0 to below 1');
  return { ...named, keys, clients, readShare: reads };
}
