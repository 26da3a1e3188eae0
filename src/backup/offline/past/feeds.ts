// Change feeds in a restored or recovered cluster.
//
// The groups may be of different moments, and readers may have seen events that the restored state
// does not have. So each feed of the newest group restarts in all groups under a new id, with empty
// outboxes and with a gap before its next event.

import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import {
  type Feed,
  featureVersions,
  feedArgs,
  raiseVersionArgs,
} from '../../../../sqlite-sm/internal.js';
import type { PastCommand, PastState } from './state.js';

interface Group {
  readonly group: number;
  readonly at: Pick<PastState, 'slots' | 'stamp'>;
  readonly feeds: readonly Pick<Feed, 'definition' | 'progress'>[];
}

/** The commands that each group has to execute. Groups without any are left out. */
export function restartedFeeds(groups: readonly Group[]): ReadonlyMap<number, PastCommand[]> {
  const owners = groups.filter(({ at }) => at.slots.length > 0);
  const [newest] = owners.toSorted((one, other) => other.at.stamp - one.at.stamp);
  const restored = newest?.feeds.map(({ definition }) => {
    // Only the group that owns the slot of the stream has the current progress.
    const [received] = groups
      .flatMap(({ feeds }) => feeds.filter((each) => each.definition.id === definition.id))
      .map(({ progress }) => progress.received)
      .sort((one, other) => other.seq - one.seq);
    assert(received !== undefined, 'At least the newest group has the feed');
    const { seq, gaps, unscanned } = received;
    // The id is not random: each founding server restores by itself, and all need the same state.
    const id = hash('sha256', `${definition.id} ${newest.at.stamp}`).slice(0, 18);
    return { definition: { ...definition, id }, seq, gaps, needsScan: unscanned.length > 0 };
  });
  const commands = new Map<number, PastCommand[]>();
  for (const group of groups) {
    const feeds = owners.includes(group) ? (restored ?? []) : [];
    if (feeds.length + group.feeds.length === 0) continue;
    commands.set(group.group, [
      raiseVersionArgs(featureVersions.changeFeeds),
      feedArgs.change({ kind: 'restore', feeds }),
    ]);
  }
  return commands;
}
