// The cost of many small values, and of large ones: how long a server stands still while they are
// written and while they are copied into a snapshot, how much memory they need, and how long a
// start takes after `kill -9` and after a power loss.

import fs from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { LocalServer } from '../../cluster-scripts/local-cluster.js';
import { bytes, loadKeys } from '../drive.js';
import { median } from '../median.js';
import { memoryBytes } from '../memory.js';
import { grouped } from '../number-text.js';
import type { Settings } from '../settings.js';
import { type Figure, type GroupRow, onlyAskedSnapshots } from './figure.js';
import { keysOf, loadDuring, targetOf } from './load.js';
import { longestPauseMs, resetPauses } from './pauses.js';
import type { RunningGroup } from './running-group.js';

const settleMs = 5000;
/**
 * SETs per second during a copy. At full speed the pauses would be those of servers that wait for
 * processor time, because all of them share a machine.
 */
const ratePerSecond = 5000;

interface Contents {
  readonly text: string;
  readonly keys: number;
  readonly valueBytes: number;
  /** For each figure, in their order. */
  readonly wanted: readonly string[];
}

export const manyKeys = rowOf('many keys', ({ smallKeys }) => ({
  text: `${grouped(smallKeys)} keys of 64 B`,
  keys: smallKeys,
  valueBytes: 64,
  wanted: ['≤ 50 ms', '≤ 50 ms', '≤ 150 B', '≤ 15 s', '≤ 15 s'],
}));

export const largeValues = rowOf('large values', ({ databaseBytes }) => ({
  text: `${(databaseBytes / 1024 ** 3).toFixed(1)} GiB in values of 4 KiB`,
  keys: keysOf(databaseBytes),
  valueBytes: 4096,
  wanted: ['', '', '', '≤ 5 s', '≤ 10 s'],
}));

function rowOf(name: string, contentsOf: (settings: Settings) => Contents): GroupRow {
  return {
    kind: 'group',
    name,
    options: onlyAskedSnapshots,
    async run(group, settings) {
      const { text, keys, valueBytes, wanted } = contentsOf(settings);
      const idle = await settledMemory(group);
      await resetPauses(group);
      await loadKeys(await targetOf(group), valueBytes, keys);
      for (const server of group.servers) await group.untilCaughtUp(server);
      const writingMs = await longestPauseMs(group);
      const full = await settledMemory(group);
      const perKey = Math.max(...full.map((each, at) => each - idle[at]!)) / keys;

      await resetPauses(group);
      const writes = { keys, valueSize: bytes(valueBytes), ratePerSecond };
      await loadDuring(group, writes, group.snapshot(group.servers));
      const copyingMs = await longestPauseMs(group);

      const [follower] = (await group.followers()) as [LocalServer];
      const killed: number[] = [];
      const lost: number[] = [];
      for (let round = 0; round < settings.rounds; round += 1) {
        killed.push(await restartSeconds(group, follower));
        // After a power loss the live database cannot be trusted.
        lost.push(await restartSeconds(group, follower, 'live.db.marker'));
      }
      const figures: [string, string][] = [
        ['longest pause while loading them at full speed', `${writingMs} ms`],
        [
          `longest pause while all servers take a snapshot, at ${grouped(ratePerSecond)} SETs/s`,
          `${copyingMs} ms`,
        ],
        ['additional memory per key', `${Math.round(perKey)} B`],
        ['restart after kill -9', `${median(killed).toFixed(1)} s`],
        ['restart after a power loss', `${median(lost).toFixed(1)} s`],
      ];
      return figures.map(([work, measured], at): Figure => {
        return { work: at === 0 ? `${text}: ${work}` : `… ${work}`, measured, wanted: wanted[at]! };
      });
    },
  };
}

/** Returns the memory of each server in bytes, without mapped files. */
async function settledMemory(group: RunningGroup): Promise<number[]> {
  await sleep(settleMs);
  return group.servers.map((server) => memoryBytes(group.pid(server)));
}

/** Removes `lostFile` while the server does not run. */
async function restartSeconds(
  group: RunningGroup,
  server: LocalServer,
  lostFile?: string,
): Promise<number> {
  await group.killServer(server);
  if (lostFile !== undefined) fs.rmSync(join(group.groupDirectory(server), lostFile));
  const beganMs = performance.now();
  await group.startServer(server);
  await group.untilCaughtUp(server);
  return (performance.now() - beganMs) / 1000;
}
