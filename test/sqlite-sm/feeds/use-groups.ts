import { feedLimits } from '../../../sqlite-sm/feeds/limits.js';
import type { SlotRange } from '../../../sqlite-sm/internal.js';
import { removeDirectories } from '../machine-fixture.js';
import { FeedGroup } from './feed-group.js';

/** After each test, the groups are closed and `feedLimits` is restored. */
export function useGroups(): (slots?: readonly SlotRange[]) => FeedGroup {
  const groups: FeedGroup[] = [];
  const limits = { ...feedLimits };
  afterEach(() => {
    Object.assign(feedLimits, limits);
    for (const group of groups.splice(0)) group.machine.close();
    removeDirectories();
  });
  return (slots) => groups[groups.push(new FeedGroup(slots)) - 1]!;
}
