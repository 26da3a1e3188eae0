// INFO feeds. It has only totals, because the name of a feed is a key.

import type { MetricSection } from './metric.js';

export const feedsSection: MetricSection = {
  title: 'Feeds',
  isExtra: true,
  metrics: [
    {
      name: 'feeds',
      meaning: 'Change feeds of all databases',
      read: ({ feeds }) => feeds().feedCount,
    },
    {
      name: 'feed_events',
      meaning: 'Events that the existing feeds have delivered, counted by the group of each stream',
      read: ({ feeds }) => feeds().eventCount,
    },
    {
      name: 'feed_gaps',
      meaning: '`gap` events of the existing feeds, counted by the group of each stream',
      read: ({ feeds }) => feeds().gapCount,
    },
    {
      name: 'feed_backlog_events',
      meaning: 'Events that wait in outboxes',
      read: ({ feeds }) => feeds().backlogCount,
    },
    {
      name: 'feed_backlog_bytes',
      meaning: 'The size of the outboxes',
      read: ({ feeds }) => feeds().backlogBytes,
    },
    {
      name: 'feed_lag_ms',
      meaning: 'The age of the oldest event in an outbox',
      read: ({ feeds }) => feeds().lagMs,
    },
    {
      name: 'feeds_stuck',
      meaning: 'Feeds that cannot deliver their events (the most of any group)',
      read: ({ feeds }) => feeds().stuckCount,
    },
    {
      name: 'feeds_refusing_writes',
      meaning: 'Feeds with `OVERFLOW REFUSE` whose outbox is half full (the most of any group)',
      read: ({ feeds }) => feeds().refusingCount,
    },
    {
      name: 'feeds_overflowing',
      meaning: 'Feeds that drop events because their outbox is full (the most of any group)',
      read: ({ feeds }) => feeds().overflowingCount,
    },
  ],
};
