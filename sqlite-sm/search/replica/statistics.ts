// What INFO, the metrics and the dashboard show of search.

/** The order is that of the statistics message, so new members go to the end. */
export const noSearchStatistics = {
  indexCount: 0,
  /** Of these, the ones of single-shard databases, which no other group has. */
  singleShardCount: 0,
  /** The ones that are being built. */
  backfillCount: 0,
  documentCount: 0,
  failureCount: 0,
  backlogCount: 0,
  /** Of indexes and cursors. */
  byteLength: 0,
  cursorCount: 0,
  queryCount: 0,
  runningCount: 0,
  timeoutCount: 0,
  /** The nodes of all graphs, and of these the ones that are still scanned. */
  graphVectorCount: 0,
  unlinkedCount: 0,
};

export type SearchStatistics = Readonly<typeof noSearchStatistics>;

export const searchStatisticNames = Object.keys(noSearchStatistics) as (keyof SearchStatistics)[];

/** Of one replica of each group. */
export function sumSearchStatistics(groups: readonly SearchStatistics[]): SearchStatistics {
  const sums = { ...noSearchStatistics };
  let [sharedCount, backfillCount] = [0, 0];
  for (const group of groups) {
    for (const name of searchStatisticNames) sums[name] += group[name];
    sharedCount = Math.max(sharedCount, group.indexCount - group.singleShardCount);
    backfillCount = Math.max(backfillCount, group.backfillCount);
  }
  return { ...sums, indexCount: sharedCount + sums.singleShardCount, backfillCount };
}
