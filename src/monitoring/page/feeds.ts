// The change feeds of the cluster, from the reports of the groups' leaders.

import { type FeedReport, sumFeedsOverGroups } from '../../../sqlite-sm/internal.js';
import type { FeedRow } from './browser/overview.js';
import type { Facts } from './facts.js';
import { countText, lagText, visibleText } from './wording.js';

const behindMs = 60_000;

/** The worst first. */
const conditions = [
  { state: 'losing events', level: 'failure', holds: (feed) => feed.overflowingCount > 0 },
  { state: 'refusing writes', level: 'failure', holds: (feed) => feed.refusingCount > 0 },
  { state: 'stuck', level: 'warning', holds: (feed) => feed.stuckCount > 0 },
  { state: 'behind', level: 'warning', holds: (feed) => feed.lagMs > behindMs },
  { state: 'delivering', holds: () => true },
] satisfies (Pick<FeedRow, 'state' | 'level'> & { holds: (feed: FeedReport) => boolean })[];

export type ClusterFeed = FeedReport & Pick<FeedRow, 'state' | 'level'>;

/** The worst first. */
export function feedsOf({ groups }: Facts): ClusterFeed[] {
  const byId = new Map<string, FeedReport>();
  for (const report of groups.flatMap(({ led }) => led?.feeds ?? [])) {
    const known = byId.get(report.id);
    byId.set(report.id, known === undefined ? report : merge(known, report));
  }
  const rankOf = (feed: FeedReport): number => conditions.findIndex(({ holds }) => holds(feed));
  return [...byId.values()]
    .sort((a, b) => rankOf(a) - rankOf(b))
    .map((feed) => {
      const { state, level } = conditions[rankOf(feed)]!;
      return { ...feed, state, ...(level && { level }) };
    });
}

function merge(one: FeedReport, other: FeedReport): FeedReport {
  return {
    ...one,
    ...sumFeedsOverGroups([one, other]),
    problem: one.problem || other.problem,
    hasStream: one.hasStream || other.hasStream,
  };
}

export function feedRow(feed: ClusterFeed, mayReadKeys: boolean): FeedRow {
  const { hasStream, state, level } = feed;
  return {
    name: mayReadKeys ? nameText(feed) : '(hidden)',
    events: hasStream ? countText(feed.eventCount) : '–',
    gaps: hasStream ? countText(feed.gapCount) : '–',
    backlog: countText(feed.backlogCount),
    lag: lagText(feed.lagMs),
    state,
    ...(level && { level }),
  };
}

/** For a feed or an index, whose name has one character for each byte. */
export function nameText({ db, name }: Pick<FeedReport, 'db' | 'name'>): string {
  const text = visibleText(Buffer.from(name, 'latin1').toString(), 100);
  return db === 0 ? text : `${text} (db ${db})`;
}
