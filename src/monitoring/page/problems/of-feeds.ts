// What is wrong with change feeds.

import type { Problem } from '../browser/overview.js';
import type { Facts } from '../facts.js';
import { feedsOf, nameText } from '../feeds.js';
import { counted, lagText, subject } from '../wording.js';

export function feedProblems(facts: Facts, mayReadKeys: boolean): Problem[] {
  return [unhealthyFeeds(facts, mayReadKeys) ?? [], waitingRemovals(facts) ?? []].flat();
}

/** Describes the worst one. */
function unhealthyFeeds(facts: Facts, mayReadKeys: boolean): Problem | undefined {
  const [feed, ...others] = feedsOf(facts).filter(({ level }) => level !== undefined);
  if (feed === undefined) return undefined;
  const { state, problem, backlogCount, lagMs } = feed;
  const more = others.length > 0 ? ` (${others.length + 1} feeds have problems)` : '';
  const backlog = `has a backlog of ${counted(backlogCount, 'event')}, up to ${lagText(lagMs)} old`;
  const cause = problem === '' ? '' : ` Cause: ${problem.replace(/\.$/, '')}.`;
  return {
    id: 'feed',
    level: feed.level!,
    title: `A change feed is ${state}${more}`,
    ...(mayReadKeys && { quote: nameText(feed) }),
    detail: `${mayReadKeys ? '' : 'It '}${backlog}.${cause}`,
    advice:
      "Check that the feed's key holds a stream, and that its group has a leader, memory and " +
      'disk space. Delivery then continues by itself. HOLT FEED INFO has the details.',
  };
}

function waitingRemovals(facts: Facts): Problem | undefined {
  const groups = facts.groups.filter((each) => each.waitsForFeeds).map(({ group }) => group);
  if (groups.length === 0) return undefined;
  return {
    id: 'feed-removal',
    level: 'warning',
    title: `${subject('group', groups, 'cannot', 'cannot')} be removed yet`,
    detail: 'Events of change feeds still have to be delivered.',
    advice: 'If a feed is stuck, fix the cause, or give up its events with HOLT FEED DROP.',
  };
}
