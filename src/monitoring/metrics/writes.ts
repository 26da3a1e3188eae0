// INFO writes: whether the write gate slows writes, by what, and for how long.

import { backlogNames } from '../../link/index.js';
import type { Metric, MetricSection } from './metric.js';

const names = backlogNames.map((name) => `\`${name}\``).join(', ');

const delayedMetrics = backlogNames.map(
  (name): Metric => ({
    name: `writes_delayed_${name}_ms`,
    meaning: `Time for which the backlog \`${name}\` has made writes wait since startup`,
    read: ({ writeFlow }) => writeFlow?.().delayedMs[name] ?? 0,
  }),
);

export const writesSection: MetricSection = {
  title: 'Writes',
  metrics: [
    {
      name: 'writes_slowed_by',
      meaning:
        `The backlog that [slows writes](slow-writes.md): ${names}, or \`none\`. A proxy ` +
        'reports the longest slowdown of any group',
      read: ({ writeFlow }) => writeFlow?.().slowed?.by ?? 'none',
    },
    {
      name: 'writes_slowed_seconds',
      meaning: 'How long that slowdown has lasted',
      read: ({ writeFlow }) => Math.round((writeFlow?.().slowed?.forMs ?? 0) / 1000),
    },
    {
      name: 'writes_slowed_by_server',
      meaning: "With `followers`, the number of that follower's server; otherwise 0",
      read: ({ writeFlow }) => writeFlow?.().slowServer ?? 0,
    },
    ...delayedMetrics,
    {
      name: 'voters_left_behind',
      meaning: 'Running voters that their leader does not wait for, because they are too slow',
      read: ({ writeFlow }) => writeFlow?.().leftBehind.length ?? 0,
    },
  ],
};
