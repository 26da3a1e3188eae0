// The effect of snapshots on clients: the same load without snapshots, while the servers take one
// each, one after another, and while all three take one at the same time. With a machine for each
// server clients would only see the former; here all three share one disk.

import { execFileSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import type { LocalServer } from '../../cluster-scripts/local-cluster.js';
import type { LoadResult } from '../load/result.js';
import { median } from '../median.js';
import { grouped } from '../number-text.js';
import { type Figure, type GroupRow, onlyAskedSnapshots } from './figure.js';
import { fill, keysOf, load, loadDuring } from './load.js';
import { longestPauseMs, resetPauses } from './pauses.js';
import type { RunningGroup } from './running-group.js';

const settleMs = 2000;
const warmUpSeconds = 2;
/**
 * Of the size that the other rows have. With all of it, write-backs fall minutes behind wherever
 * live.db leaves the page cache, and the three logs grow by over 70 GB during a round.
 */
const databaseShare = 1 / 4;

export const snapshotUnderLoad: GroupRow = {
  kind: 'group',
  name: 'snapshot',
  options: onlyAskedSnapshots,
  async run(group, settings) {
    const { rounds, seconds } = settings;
    const databaseBytes = databaseShare * settings.databaseBytes;
    const keys = keysOf(databaseBytes);
    await fill(group, keys);
    const without: LoadResult[] = [];
    const inTurn = new During();
    const atOnce = new During();
    const measureWithout = async (): Promise<void> => {
      await settle(group, keys);
      without.push(await load(group, { keys, seconds }));
    };
    for (let round = 0; round < rounds; round += 1) {
      await measureWithout();
      await inTurn.measure(group, keys, async (take) => {
        for (const server of group.servers) await take(server);
      });
      // Measured before and after, because the speed of the machine varies.
      await measureWithout();
      await atOnce.measure(group, keys, async (take) => {
        await Promise.all(group.servers.map(take));
      });
    }
    const size = `${(databaseBytes / 1024 ** 3).toFixed(1)} GiB`;
    return [
      ...inTurn.figures(`while the servers take a snapshot of ${size} in turn`, without, wanted),
      ...atOnce.figures('while all three take one at once', without, unasked),
    ];
  },
};

interface Wanted {
  readonly pace: string;
  readonly p99: string;
  readonly pause: string;
}

const wanted: Wanted = { pace: '≥ 0.8', p99: '≤ 3', pause: '< 120 ms' };
const unasked: Wanted = { pace: '', p99: '', pause: '' };

/**
 * Waits until earlier writes are applied everywhere and their pages written, so that the next load
 * does not wait for them.
 */
async function settle(group: RunningGroup, keys: number): Promise<void> {
  for (const server of group.servers) await group.untilCaughtUp(server);
  execFileSync('sync');
  await sleep(settleMs);
  await load(group, { keys, seconds: warmUpSeconds });
}

/** The load during snapshots, from the beginning of the first to the end of the last. */
class During {
  readonly #runs: LoadResult[] = [];
  readonly #pausesMs: number[] = [];
  readonly #snapshotSeconds: number[] = [];

  /** `takeAll` takes a snapshot of each server by what it is given. */
  async measure(
    group: RunningGroup,
    keys: number,
    takeAll: (take: (server: LocalServer) => Promise<void>) => Promise<void>,
  ): Promise<void> {
    await settle(group, keys);
    await resetPauses(group);
    const snapshots = takeAll((server) => this.#take(group, server));
    this.#runs.push((await loadDuring(group, { keys }, snapshots)).during);
    this.#pausesMs.push(await longestPauseMs(group));
  }

  async #take(group: RunningGroup, server: LocalServer): Promise<void> {
    const beganMs = performance.now();
    await group.snapshot([server]);
    this.#snapshotSeconds.push((performance.now() - beganMs) / 1000);
  }

  figures(when: string, without: readonly LoadResult[], { pace, p99, pause }: Wanted): Figure[] {
    const runs = this.#runs;
    const seconds = this.#snapshotSeconds;
    return [
      {
        work: `SET 4 KiB, 200 clients, ${when}: requests/s`,
        measured:
          `${grouped(paceOf(runs))} instead of ${grouped(paceOf(without))} ` +
          `(${(paceOf(runs) / paceOf(without)).toFixed(2)})`,
        wanted: pace,
      },
      {
        work: '… p99',
        measured:
          `${p99Of(runs).toFixed(0)} instead of ${p99Of(without).toFixed(0)} ms ` +
          `(${(p99Of(runs) / p99Of(without)).toFixed(2)})`,
        wanted: p99,
      },
      {
        work: '… longest pause of a server',
        measured: `${Math.max(...this.#pausesMs)} ms`,
        wanted: pause,
      },
      {
        work: '… duration of a snapshot',
        measured:
          `median ${median(seconds).toFixed(1)} s, ` +
          `longest ${Math.max(...seconds).toFixed(1)} s`,
      },
    ];
  }
}

function paceOf(runs: readonly LoadResult[]): number {
  return median(runs.map(({ requestsPerSecond }) => requestsPerSecond));
}

function p99Of(runs: readonly LoadResult[]): number {
  return median(runs.map(({ p99Ms }) => p99Ms));
}
