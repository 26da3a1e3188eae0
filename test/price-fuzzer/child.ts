// The process that runs inputs. A library call cannot be interrupted, so a second thread kills the
// process when one run has used too much processor time.

import { Worker } from 'node:worker_threads';
import { type Measurement, processorMs, ratiosMax } from './measurement.js';
import { measurePauses } from './pause-meter.js';
import { measurePrice } from './price-meter.js';
import type { Outcome, Request } from './runner.js';

/** The first runs of an input also pay for V8's compilers, and any run for the machine's noise. */
const runsMin = 2;
/** A finding is repeated for so long. */
const confirmationMs = 1500;

const hangMs = Number(process.argv[2]);
const deadline = new Int32Array(new SharedArrayBuffer(4));
new Worker(new URL('./watchdog.js', import.meta.url), { workerData: deadline }).unref();

let reportedMs = 0;
process.on('message', ({ input, ratioToBeat }: Request) => {
  const measure = input.meter === 'price' ? measurePrice : measurePauses;
  const startMs = processorMs();
  let lowest: Measurement | undefined;
  for (let runs = 1; ; runs++) {
    Atomics.store(deadline, 0, processorMs() + hangMs);
    const measured = measure(input);
    if (lowest === undefined || measured.ratio < lowest.ratio) lowest = measured;
    if (lowest.ratio <= ratioToBeat) break;
    const isInDoubt =
      lowest.ratio > ratiosMax[input.meter] && processorMs() - startMs < confirmationMs;
    if (runs >= runsMin && !isInDoubt) break;
  }
  Atomics.store(deadline, 0, 0);
  const usedMs = processorMs() - reportedMs;
  reportedMs += usedMs;
  process.send!({ ...lowest, usedMs } satisfies Outcome);
});
