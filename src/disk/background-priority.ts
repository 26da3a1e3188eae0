// Lets commands go first when the processors are saturated
// (docs/decisions/snapshots.md#throttling).

import os from 'node:os';

const nicenessOf = {
  /**
   * About half of the processor time of another thread. With much less, snapshots fall behind while
   * clients write fast, and clients then have to be slowed all the more.
   */
  usual: 3,
  /** About a fifteenth. A thread cannot raise its priority again, so it should end soon. */
  unhurried: 12,
};

/** Each thread loads its own copy of this module. */
let takenNiceness = 0;

/**
 * For the calling thread. A write passes through several threads and servers, and would otherwise
 * wait for the time slice of a write-back or a check at each of them.
 */
export function takeBackgroundPriority(kind: keyof typeof nicenessOf = 'usual'): void {
  // Other systems have one priority for the whole process.
  if (process.platform !== 'linux') return;
  const niceness = Math.max(0, nicenessOf[kind] - takenNiceness);
  takenNiceness += niceness;
  try {
    os.setPriority(Math.min(os.getPriority() + niceness, os.constants.priority.PRIORITY_LOW));
  } catch (error) {
    // A sandbox may forbid the call. Commands are then slower beside this thread, and no more.
    if ((error as NodeJS.ErrnoException).code !== 'ERR_SYSTEM_ERROR') throw error;
  }
}
