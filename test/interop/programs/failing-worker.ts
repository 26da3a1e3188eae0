// Loaded into a server before it starts: thread 1 fails as a file says, which is named like the
// process, in the directory HOLT_TEST_FAULTS.

import fs from 'node:fs';
import { join } from 'node:path';
import { workerData } from 'node:worker_threads';

if (workerData?.thread === 1) {
  const path = join(process.env.HOLT_TEST_FAULTS!, String(process.pid));
  const cell = new Int32Array(new SharedArrayBuffer(4));
  const taken: number[][] = [];
  setInterval(() => {
    const fault = readFault(path);
    if (fault === 'throws') throw new Error('a deliberate fault');
    while (fault === 'runs out of heap') taken.push(new Array<number>(100_000).fill(1));
    // The next test may write its fault before this thread has seen the file vanish.
    while (readFault(path) === 'hangs') {
      fs.writeFileSync(`${path}.hung`, '');
      Atomics.wait(cell, 0, 0, 20);
    }
  }, 50);
}

function readFault(path: string): string | undefined {
  try {
    return fs.readFileSync(path, 'utf8');
  } catch {
    return undefined;
  }
}
