// The figures of change feeds for monitoring. They are sent to other servers, which may run another
// release, so fields may be added but not removed or reordered.

import type { FeedStatus } from './status.js';

/** Links send the values in this order. */
export const noFeedStatistics = {
  feedCount: 0,
  eventCount: 0,
  gapCount: 0,
  backlogCount: 0,
  backlogBytes: 0,
  lagMs: 0,
  stuckCount: 0,
  refusingCount: 0,
  overflowingCount: 0,
};

export type FeedStatistics = Readonly<typeof noFeedStatistics>;
type Name = keyof FeedStatistics;

export const feedStatisticNames = Object.keys(noFeedStatistics) as readonly Name[];

/** One feed in one group. */
export interface FeedReport extends FeedStatistics {
  readonly id: string;
  readonly db: number;
  readonly name: string;
  /** Empty unless the feed is stuck. */
  readonly problem: string;
  /** Only the group that has the stream counts events and gaps. */
  readonly hasStream: boolean;
}

export function feedReportOf(status: FeedStatus, nowMs: number): FeedReport {
  const { definition, problem, stream, oldestMs = nowMs } = status;
  return {
    id: definition.id,
    db: definition.db,
    name: definition.name,
    problem,
    hasStream: stream !== undefined,
    feedCount: 1,
    eventCount: stream?.seq ?? 0,
    gapCount: stream?.gaps ?? 0,
    backlogCount: status.backlog,
    backlogBytes: status.backlogBytes,
    lagMs: Math.max(0, Math.round(nowMs - oldestMs)),
    stuckCount: Number(problem !== ''),
    refusingCount: Number(status.isRefusing),
    overflowingCount: Number(status.isOverflowing),
  };
}

export function sumOverFeeds(feeds: readonly FeedStatistics[]): FeedStatistics {
  return merge(feeds, ['lagMs']);
}

/**
 * Every group has every feed, so numbers of feeds take the maximum: a sum would count a feed
 * repeatedly.
 */
export function sumFeedsOverGroups(groups: readonly FeedStatistics[]): FeedStatistics {
  return merge(groups, ['lagMs', 'feedCount', 'stuckCount', 'refusingCount', 'overflowingCount']);
}

/** Takes the maximum of the figures that are named in `maxima`, and the sum of the others. */
function merge(parts: readonly FeedStatistics[], maxima: readonly Name[]): FeedStatistics {
  const all = { ...noFeedStatistics };
  for (const part of parts) {
    for (const name of feedStatisticNames) {
      all[name] = maxima.includes(name) ? Math.max(all[name], part[name]) : all[name] + part[name];
    }
  }
  return all;
}
