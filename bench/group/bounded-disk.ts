// How much disk space a server needs while the same keys are written over and over.

import { execFileSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import type { GroupRow } from './figure.js';
import { fill, keysOf, load, valueBytes } from './load.js';

const mebibyte = 1024 ** 2;
const dataBytes = 256 * mebibyte;
/** How much longer than another one the load is. */
const loadsLong = 20;
const lookMs = 250;

export const boundedDisk: GroupRow = {
  kind: 'group',
  name: 'disk',
  async run(group, { seconds }) {
    const keys = keysOf(dataBytes);
    await fill(group, keys);
    let isOver = false;
    let mostBytes = 0;
    const looking = (async () => {
      while (!isOver) {
        for (const server of group.servers) {
          mostBytes = Math.max(mostBytes, diskBytes(group.groupDirectory(server)));
        }
        await sleep(lookMs);
      }
    })();
    const { requests } = await load(group, { keys, seconds: seconds * loadsLong });
    isOver = true;
    await looking;
    const written = requests * valueBytes;
    // With a postponed snapshot: docs/snapshots.md.
    const bound = 3 * dataBytes + 3072 * mebibyte;
    return [
      {
        work:
          `peak disk use per server while ${Math.round(written / mebibyte)} MiB ` +
          `of writes replace a data set of ${dataBytes / mebibyte} MiB`,
        measured: `${Math.round(mostBytes / mebibyte)} MiB`,
        wanted: `≤ ${bound / mebibyte} MiB`,
      },
    ];
  },
};

/** Counts allocated space. A file may be removed in the meantime. */
export function diskBytes(directory: string): number {
  const output = execFileSync(
    'sh',
    ['-c', 'du -s --block-size=1 "$0" 2>/dev/null || true', directory],
    {
      encoding: 'utf8',
    },
  );
  return Number(output.split('\t')[0]);
}
