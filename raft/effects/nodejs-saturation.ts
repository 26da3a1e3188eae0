// Whether processor time limits the current thread.

import fs from 'node:fs';
import { performance } from 'node:perf_hooks';

const saturatedShare = 0.8;
/** Larger batches relieve a saturated thread. It must not return to small ones because of that. */
const relievedShare = 0.5;
const sampleMs = 50;

let hasSchedulerStatistics = process.platform === 'linux';

export const isThreadSaturated = saturationCheck(
  () => performance.now(),
  () => runnableMs() ?? performance.eventLoopUtilization().active,
);

/** `readBusyMs` returns the total time for which the thread has been busy. */
export function saturationCheck(nowMs: () => number, readBusyMs: () => number): () => boolean {
  let sample = { atMs: 0, busyMs: 0, isSaturated: false };
  return () => {
    const atMs = nowMs();
    if (atMs - sample.atMs >= sampleMs) {
      const busyMs = readBusyMs();
      const share = sample.isSaturated ? relievedShare : saturatedShare;
      const isSaturated = busyMs - sample.busyMs >= share * (atMs - sample.atMs);
      sample = { atMs, busyMs, isSaturated };
    }
    return sample.isSaturated;
  };
}

/**
 * The time for which the thread has run or waited for a processor. The event loop counts such a
 * wait after a wake-up as idle time, so it underestimates the load on shared processors.
 */
function runnableMs(): number | undefined {
  if (!hasSchedulerStatistics) return undefined;
  try {
    const [runNs, waitNs] = fs.readFileSync('/proc/thread-self/schedstat', 'utf8').split(' ');
    const ms = (Number(runNs) + Number(waitNs)) / 1e6;
    // Some kernels and sandboxes report zeros, and others lack the file.
    hasSchedulerStatistics = ms > 0;
    return hasSchedulerStatistics ? ms : undefined;
  } catch {
    hasSchedulerStatistics = false;
    return undefined;
  }
}
