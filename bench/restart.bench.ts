// How long a follower with large values needs from its start until it has caught up, after
// `kill -9` at five moments of the founding load, and after a power loss.
//
//   node dist/bench/restart.bench.js [MiB of values] [base port] [holt program]
//
// The load ends with the kill, so the start has the machine to itself. A power loss is imitated by
// removing the marker of live.db. The page cache stays warm, so a real one takes longer.

import fs from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { holtProgram, type LocalServer } from '../cluster-scripts/local-cluster.js';
import { logPath } from '../cluster-scripts/server-process.js';
import { makeDirectory } from './directory.js';
import { fill, keysOf, loadDuring } from './group/load.js';
import { RunningGroup } from './group/running-group.js';

const pollMs = 100;
/** Only a write-back changes the WAL in this many checks in a row. */
const changesMin = 5;

const [mebibytes = '2048', basePort = '7500', program = holtProgram] = process.argv.slice(2);
const keys = keysOf(Number(mebibytes) * 1024 ** 2);
const directory = join(makeDirectory(fileURLToPath(new URL('../..', import.meta.url))), 'cluster');
const setup = { directory, basePort: Number(basePort), groups: 1, program, options: [] };
const group = await RunningGroup.start(setup);
await fill(group, keys);
const [follower] = (await group.followers()) as [LocalServer];
const database = join(group.groupDirectory(follower), 'live.db');

for (const seconds of [4, 8, 12, 16]) {
  await killUnderLoad(sleep(seconds * 1000));
  await restart(`kill -9 after ${seconds} s`);
}
await killUnderLoad(untilWriteBack());
await restart('kill -9 inside a write-back');
await killUnderLoad(untilWriteBack());
fs.rmSync(`${database}.marker`);
await restart('power loss inside a write-back');
await group.dispose();

async function killUnderLoad(moment: Promise<void>): Promise<void> {
  const load = { mix: { set: 1, get: 1 }, clients: 1000, keys, seed: Date.now() >>> 0 };
  await loadDuring(
    group,
    load,
    moment.then(() => group.killServer(follower)),
  );
}

async function untilWriteBack(): Promise<void> {
  // An idle server may still be writing back the previous load.
  await sleep(4000);
  for (let changes = 0, before = 0; changes < changesMin; await sleep(pollMs)) {
    const { mtimeMs } = fs.statSync(`${database}-wal`);
    changes = mtimeMs === before ? 0 : changes + 1;
    before = mtimeMs;
  }
}

async function restart(fault: string): Promise<void> {
  const logStart = fs.statSync(logPath(follower)).size;
  const begunMs = performance.now();
  await group.startServer(follower);
  await group.untilCaughtUp(follower);
  const seconds = (performance.now() - begunMs) / 1000;
  const log = fs.readFileSync(logPath(follower)).subarray(logStart);
  const note = log.includes('write-back was interrupted') ? ', from the snapshot' : '';
  console.log(`${fault}: ${seconds.toFixed(1)} s${note}`);
}
