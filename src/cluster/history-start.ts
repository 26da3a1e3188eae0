// How far back a whole cluster can go.

/** The earliest state of a group that can be rebuilt. Index 0: its history is complete. */
export interface HistoryStart {
  readonly index: number;
  readonly stamp: number;
}

/**
 * Undefined if a group has no history. A group with a complete one sets no limit, because other
 * groups had its slots before it was added.
 */
export function earliestCommonMs(
  starts: readonly (HistoryStart | undefined)[],
): number | undefined {
  if (starts.length === 0 || !starts.every((start) => start !== undefined)) return undefined;
  const limits = starts.filter(({ index }) => index > 0).map(({ stamp }) => stamp);
  return Math.max(Math.min(...starts.map(({ stamp }) => stamp)), ...limits);
}
