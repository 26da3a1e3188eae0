// `npm run bench`: compares Holt with Redis and the floor, or with another build of itself, and
// measures what a group costs its clients while it also does other work.
//
//   rows ─▶ for each round, for each peer: start it on an empty disk ─▶ measure ─▶ remove it
//                                                                          │
//              docs/benchmarks.md and its picture ◀─ report ◀─ measured ◀──┘
//
// On a small shared machine only ratios of figures that were taken side by side can be compared.
// The peers take turns within each round, every measurement begins with new processes and no data,
// and while a peer is measured no server of another one exists.

import fs from 'node:fs';
import { join, resolve } from 'node:path';
import yargs from 'yargs';
import { hideBin } from 'yargs/helpers';
import { Failure, UsageError } from '../cluster-scripts/failure.js';
import { measureApplications } from './applications/main.js';
import { chartText } from './chart.js';
import { commitText } from './commit.js';
import { contest, say, turnsOf } from './contest.js';
import { makeDirectory } from './directory.js';
import { describeMachine } from './machine.js';
import { type Conditions, MeasuredFile } from './measured.js';
import { floor } from './peers/floor.js';
import { holt, holtOf, holtProxy, holtWithGroups } from './peers/holt.js';
import type { Peer } from './peers/peer.js';
import { redis, redisWithReplicas } from './peers/redis.js';
import { reportTables, throughputOf, withoutWanted, withTable } from './report.js';
import { chosenRows, type Row } from './rows.js';
import { measureScaling } from './scaling/main.js';
import { fullRun, quickRun, type Settings } from './settings.js';
import { measureVectors } from './vectors/main.js';

const root = resolve(import.meta.dirname, '../..');
const page = join(root, 'docs/benchmarks.md');
const picture = join(root, 'docs/benchmarks.svg');
/** Below this, mainly the start of the clients is measured; above, the disk fills. */
const secondsMin = 1;
const secondsMax = 30;
/** The bus ports of three servers, 10,000 above, must stay below 65,536. */
const portMax = 54_000;

const args = await yargs(hideBin(process.argv))
  .scriptName('npm run bench --')
  .usage('$0: Holt beside Redis, and what snapshots, transfers and restarts cost, on this machine')
  .detectLocale(false)
  .parserConfiguration({ 'duplicate-arguments-array': false })
  .option('rounds', {
    type: 'number',
    defaultDescription: String(fullRun.rounds),
    describe: 'Measurements of each row and peer; the tables have their medians',
  })
  .option('seconds', {
    type: 'number',
    defaultDescription: String(fullRun.seconds),
    describe: 'Least duration of one load, without the time to start and to load keys',
  })
  .option('rows', {
    type: 'string',
    default: '',
    describe:
      'Only the rows whose name matches this regular expression, in any case. ' +
      '`applications` or `applications:TEXT` measures the loads of applications instead. ' +
      '`vectors` measures vector search, and `vectors:REGEXP` some parts of that. ' +
      '`scaling` or `scaling:PART` measures more servers and more groups',
  })
  .option('holt', {
    type: 'string',
    requiresArg: true,
    describe: 'Compare with what was built in the checkout at this path, instead of with Redis',
  })
  .option('quick', {
    type: 'boolean',
    default: false,
    describe:
      'One round of one second and little data: shows that it works, and no figure to rely on',
  })
  .option('minutes', {
    type: 'number',
    default: Number.POSITIVE_INFINITY,
    defaultDescription: 'until all is measured',
    describe: 'Begin no measurement later than this',
  })
  .option('continue', {
    type: 'boolean',
    default: false,
    describe: 'Go on behind what earlier runs of the same commit have measured',
  })
  .option('port', {
    type: 'number',
    default: 21_000,
    describe: 'Base port of the first Holt server; the other peers listen at 301 to 313 above it',
  })
  .strict()
  .version(false)
  .help()
  .fail((message, error) => {
    if (error !== undefined && error !== null) throw error;
    process.stderr.write(`bench: ${message}; --help lists the commands and options\n`);
    process.exit(2);
  })
  .parseAsync();

try {
  await main();
} catch (error) {
  const isSentence = error instanceof Failure || error instanceof UsageError;
  process.stderr.write(`bench: ${isSentence ? error.message : (error as Error).stack}\n`);
  process.exitCode = error instanceof UsageError ? 2 : 1;
}

async function main(): Promise<void> {
  const deadlineMs = performance.now() + args.minutes * 60_000;
  const settings = checkedSettings();
  const applications = /^applications(?::(.*))?$/i.exec(args.rows);
  if (applications !== null) return measureApplications(applications[1] ?? '', args);
  const vectors = /^vectors(?::(.*))?$/i.exec(args.rows);
  if (vectors !== null) return measureVectors(vectors[1] ?? '', args.port, args.quick);
  const scaling = /^scaling(?::(.*))?$/i.exec(args.rows);
  if (scaling !== null) return measureScaling(scaling[1], args);
  const peersOf = contestants();
  const turns = turnsOf(chosenRows(args.rows), peersOf, settings);
  const directory = makeDirectory(root);
  const file = measuredFile(settings);
  await contest(turns, settings, { directory, basePort: args.port }, file, deadlineMs);

  // The page only has rows with all their rounds.
  const found = turns.map(({ row, peer, round }) => file.find(row.name, peer.title, round));
  const missing = new Set(turns.filter((_, at) => found[at] === undefined).map(({ row }) => row));
  const done = turns.filter(({ row }) => !missing.has(row));
  if (missing.size > 0) say(`${missing.size} rows are left: --continue goes on`);
  if (done.length === 0) return;
  const report = {
    settings,
    peers: [...new Set(done.map(({ peer }) => peer))],
    rows: [...new Set(done.map(({ row }) => row))],
    measured: done.map((turn) => found[turns.indexOf(turn)]!),
    machine: describeMachine(directory),
    commit: commitText(root),
    date: new Date().toISOString().slice(0, 10),
  };
  const tables = reportTables(report);
  process.stdout.write(`${[...tables.values()].join('\n\n')}\n`);
  const { rounds, seconds } = fullRun;
  const isFull = settings.rounds >= rounds && settings.seconds >= seconds && !args.quick;
  if (args.rows !== '' || args.holt !== undefined || !isFull) return;
  const old = fs.readFileSync(page, 'utf8');
  const text = [...tables].reduce(
    (rest, [place, table]) => withTable(rest, withoutWanted(table), place),
    old,
  );
  fs.writeFileSync(page, text);
  const chart = chartText(throughputOf(report));
  if (chart !== undefined) fs.writeFileSync(picture, chart);
  say('wrote docs/benchmarks.md and its picture');
}

/** In the order of their turns. The others are compared with the first. */
function contestants(): (row: Row) => readonly Peer[] {
  if (args.holt !== undefined) {
    const pair = [holt, holtOf(args.holt)];
    return () => pair;
  }
  return (row) => {
    if (row.kind === 'group') return [holt];
    if (row.kind !== 'throughput') return [holt, redis];
    return [
      holt,
      redis,
      ...(row.hasFloor ? [floor] : []),
      ...(row.isForAll ? [redisWithReplicas, holtWithGroups, holtProxy] : []),
    ];
  };
}

function checkedSettings(): Settings {
  const preset = args.quick ? quickRun : fullRun;
  const { rounds = preset.rounds, seconds = preset.seconds, port, minutes } = args;
  if (!Number.isInteger(rounds) || rounds < 1) {
    throw new UsageError('--rounds takes a number from 1');
  }
  if (!(seconds >= secondsMin && seconds <= secondsMax)) {
    throw new UsageError(`--seconds takes a number from ${secondsMin} to ${secondsMax}`);
  }
  if (!(minutes >= 0)) throw new UsageError('--minutes takes a number from 0');
  if (!Number.isInteger(port) || port < 1024 || port > portMax) {
    throw new UsageError(`--port takes a number from 1024 to ${portMax}`);
  }
  return { ...preset, rounds, seconds };
}

/** Next to the data, which is removed at the end of a run. */
function measuredFile({ rounds, seconds }: Settings): MeasuredFile {
  const path = join(root, 'data/bench-measured.jsonl');
  const builds = [root, ...(args.holt === undefined ? [] : [args.holt])];
  const conditions: Conditions = { commit: builds.map(commitText).join(', '), rounds, seconds };
  return args.continue
    ? MeasuredFile.resume(path, conditions)
    : MeasuredFile.begin(path, conditions);
}
