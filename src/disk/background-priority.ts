// Lets commands go first when the processors are saturated
// (docs/decisions/snapshots.md#throttling).

import os from 'node:os';

/**
 * Such a thread gets about half of the processor time of another. With much less, snapshots fall
 * behind while clients write fast, and clients then have to be slowed all the more.
 */
const niceness = 3;

/**
 * For the calling thread. A write passes through several threads and servers, and would otherwise
 * wait for the time slice of a write-back or a check at each of them.
 */
export function takeBackgroundPriority(): void {
  // Other systems have one priority for the whole process.
  if (process.platform !== 'linux') return;
  try {
    os.setPriority(Math.min(os.getPriority() + niceness, os.constants.priority.PRIORITY_LOW));
  } catch (error) {
    // A sandbox may forbid the call. Commands are then slower beside this thread, and no more.
    if ((error as NodeJS.ErrnoException).code !== 'ERR_SYSTEM_ERROR') throw error;
  }
}
