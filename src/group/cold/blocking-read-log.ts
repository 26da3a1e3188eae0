// Logs a warning when a group has been blocked by reads of cold data that were not prefetched.
//
// Usually a script has caused them. Its clients only see that Holt is slow, and the counter in INFO
// does not say when that was, nor in which group.

import type { Timers } from '../../../raft/internal.js';

/** No timer fires during a script, so a script that runs longer is reported right after its end. */
const lookMs = 10_000;
const reportedMsMin = 1000;

/** `blocked` has running totals. Returns a function that ends the logging. */
export function logBlockingReads(
  blocked: Readonly<{ reads: number; ms: number }>,
  log: { warn(fields: object, text: string): void },
  timers: Pick<Timers, 'every'>,
): () => void {
  let before = { ...blocked };
  return timers.every(lookMs, () => {
    const reads = blocked.reads - before.reads;
    const milliseconds = Math.round(blocked.ms - before.ms);
    before = { ...blocked };
    if (milliseconds < reportedMsMin) return;
    log.warn(
      { reads, milliseconds },
      'all clients of the group have waited for cold data that could not be fetched in advance, ' +
        'as in a script that does not name its keys. SLOWLOG shows the command',
    );
  });
}
