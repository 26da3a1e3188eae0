// Reports the progress of restoring a snapshot at the start of a server. With gigabytes of data
// this takes most of the start, and nothing else is reported meanwhile.

import type { CopyProgress } from '../../../sqlite-sm/internal.js';

const stepPercent = 10;

/** Calls `say` at the first report and then after every tenth. */
export function restoreProgress(
  say: (fields: { readonly percent: number; readonly totalBytes: number }) => void,
): CopyProgress {
  let nextPercent = 0;
  return (copiedBytes, totalBytes) => {
    const percent = Math.floor((copiedBytes / totalBytes) * 100);
    if (percent < nextPercent) return;
    nextPercent = percent - (percent % stepPercent) + stepPercent;
    say({ percent, totalBytes });
  };
}
