// `npm run failures`: what clients notice when the host of a leader fails, in Holt and in etcd.
// bench/README.md has the method.

import fs from 'node:fs';
import { resolve } from 'node:path';
import yargs from 'yargs';
import { hideBin } from 'yargs/helpers';
import { Failure } from '../../cluster-scripts/failure.js';
import { holtProgram } from '../../cluster-scripts/local-cluster.js';
import { makeDirectory } from '../directory.js';
import { continueEnclosed } from '../hosts/enclosure.js';
import { median } from '../median.js';
import { grouped } from '../number-text.js';
import { programOf } from '../peers/holt.js';
import { Etcd } from './etcd.js';
import { type Fault, faults } from './faults.js';
import { Holt } from './holt.js';
import { Hosts } from './hosts.js';
import { type Outcome, runRound } from './round.js';
import type { Store } from './store.js';
import { measureZones } from './zones.js';

const root = resolve(import.meta.dirname, '../../..');
const rowNames = [...Object.keys(faults), 'zones'];
const zoneRoundTripsMs = [2, 10, 60];

const args = await yargs(hideBin(process.argv))
  .scriptName('npm run failures --')
  .usage('$0 [options]\n\nNeeds Linux, root, nftables and a C compiler.')
  .detectLocale(false)
  .option('rows', { type: 'string', array: true, choices: rowNames, default: rowNames })
  .option('rounds', { type: 'number', describe: 'Of each row, instead of five or twenty' })
  .option('etcd', { type: 'string', describe: 'Its program. Without it, only Holt is measured' })
  .option('holt', { type: 'string', describe: 'The checkout whose build runs' })
  .option('out', { type: 'string', default: 'data/failures', describe: 'For the logs' })
  .check(({ rounds = 1 }) => (Number.isInteger(rounds) && rounds > 0) || '--rounds takes 1 or more')
  .strict()
  .version(false)
  .parseAsync();

try {
  await continueEnclosed();
  await measure(args.holt === undefined ? holtProgram : programOf(args.holt));
  process.exit(0);
} catch (error) {
  console.error(`failures: ${error instanceof Failure ? error.message : (error as Error).stack}`);
  process.exit(1);
}

async function measure(program: string): Promise<void> {
  fs.mkdirSync(args.out, { recursive: true });
  const hosts = new Hosts(makeDirectory(root), args.out);
  const lines = [
    '| fault | longest pause | rate afterwards | in etcd: longest pause | rate afterwards |',
    '|---|--:|--:|--:|--:|',
  ];
  for (const [name, fault] of Object.entries(faults)) {
    if (!args.rows.includes(name)) continue;
    const setup = { program, groups: 1, client: 'plain', prefersZone: false } as const;
    const holt = await cellsOf(hosts, new Holt({ ...setup, ...fault.holt }), fault, name);
    const etcd = args.etcd === undefined || fault.holt ? undefined : new Etcd(args.etcd);
    const other = etcd === undefined ? ' | ' : await cellsOf(hosts, etcd, fault, `${name}, etcd`);
    lines.push(`| ${fault.title} | ${holt} | ${other} |`);
  }
  for (const roundTripMs of args.rows.includes('zones') ? zoneRoundTripsMs : []) {
    lines.push('', ...(await measureZones(hosts, program, roundTripMs)));
  }
  console.log(`\n${lines.join('\n')}`);
}

async function cellsOf(hosts: Hosts, store: Store, fault: Fault, name: string): Promise<string> {
  const outcomes: Outcome[] = [];
  while (outcomes.length < (args.rounds ?? fault.rounds)) {
    const outcome = await runRound(hosts, store, fault);
    const { pauseMs, rateBefore, rateAfter, errors, leaderChanges } = outcome;
    console.log(
      `${name}: pause ${grouped(pauseMs)} ms, ${grouped(rateBefore)} writes/s before and ` +
        `${grouped(rateAfter)} afterwards, ${errors} errors, ${leaderChanges} changes of leader`,
    );
    outcomes.push(outcome);
  }
  const pauses = outcomes.map(({ pauseMs }) => pauseMs);
  const share = median(outcomes.map(({ rateBefore, rateAfter }) => rateAfter / rateBefore));
  return `${grouped(median(pauses))} ms (${grouped(Math.max(...pauses))}) | ${share.toFixed(2)}`;
}
