// What one group knows of its feeds, for HOLT FEED INFO and for monitoring.

import type { FeedDefinition } from '../keyspace/group-state/feed-catalog.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import { ownsStream } from './definitions.js';
import { timeOfItem } from './items.js';
import { isRefusing } from './refusals.js';

/** Its JSON goes to other servers. */
export interface FeedStatus {
  readonly definition: FeedDefinition;
  /** The items in this group's outbox. They leave it a moment after their delivery. */
  readonly backlog: number;
  readonly backlogBytes: number;
  /** When the oldest of them was committed. */
  readonly oldestMs?: number;
  readonly isOverflowing: boolean;
  readonly isRefusing: boolean;
  /** Empty unless deliveries fail. */
  readonly problem: string;
  /** Only from the group that has the stream. */
  readonly stream?: { readonly seq: number; readonly gaps: number; readonly isScanning: boolean };
}

export function feedStatuses(keyspace: Keyspace): FeedStatus[] {
  return keyspace.feeds.all.map((feed) => {
    const { definition, outbox, isOverflowing, progress } = feed;
    const { seq, gaps, unscanned } = progress.received;
    const stream = { seq, gaps, isScanning: unscanned.length > 0 };
    const oldestItem = outbox.at(outbox.first);
    return {
      definition,
      backlog: outbox.count,
      backlogBytes: outbox.byteLength,
      ...(oldestItem !== undefined && { oldestMs: timeOfItem(oldestItem) }),
      isOverflowing,
      isRefusing: isRefusing(keyspace.feeds, feed),
      problem: progress.problem,
      ...(ownsStream(keyspace, definition) && { stream }),
    };
  });
}
