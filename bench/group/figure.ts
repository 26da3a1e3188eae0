// Measurements of one group, and their table.

import type { Wishes } from '../peers/peer.js';
import type { Settings } from '../settings.js';
import type { RunningGroup } from './running-group.js';

export interface Figure {
  /** Begins with "…" if it continues the measurement of the line above. */
  readonly work: string;
  /** Without a unit it is a ratio. */
  readonly measured: string;
  /** The goal for changes of Holt. */
  readonly wanted?: string;
}

export interface GroupRow extends Wishes {
  readonly kind: 'group';
  readonly name: string;
  /** Runs on a new cluster without data. */
  run(group: RunningGroup, settings: Settings): Promise<Figure[]>;
}

/** For measurements that take their snapshots themselves. */
export const onlyAskedSnapshots = [
  '--snapshot-period-seconds',
  '86400',
  '--snapshot-min-log-size',
  '16gb',
];

/** Has a column for each build. All builds have the same figures. */
export function figureTable(builds: ReadonlyMap<string, readonly Figure[]>): string {
  const [first = []] = builds.values();
  const lines = first.map(({ work, wanted = '' }, at) => {
    const measured = [...builds.values()].map((figures) => figures[at]!.measured);
    return `| ${[work, ...measured, wanted].join(' | ')} |`;
  });
  return [
    `| work | ${[...builds.keys()].join(' | ')} | wanted |`,
    `|---|${'--:|'.repeat(builds.size + 1)}`,
    ...lines,
  ].join('\n');
}
