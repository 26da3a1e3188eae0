// Loaded into a server before it starts: its database threads end when a file says so.
// It is named like the process, in the directory HOLT_TEST_FAULTS, and says how.

import fs from 'node:fs';
import { join } from 'node:path';
import { isMainThread } from 'node:worker_threads';

const lookMs = 50;

const directory = process.env.HOLT_TEST_FAULTS;
if (directory !== undefined && !isMainThread && process.argv[1]?.includes('disk-worker')) {
  const path = join(directory, String(process.pid));
  setInterval(() => {
    if (!fs.existsSync(path)) return;
    if (fs.readFileSync(path, 'utf8') === 'out of memory') takeAllMemory();
    process.exit(3);
  }, lookMs).unref();
}

function takeAllMemory(): never {
  const taken: number[][] = [];
  for (;;) taken.push(new Array<number>(100_000).fill(taken.length));
}
