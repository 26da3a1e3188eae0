// The part of the statistics message that describes the state of the group.

import type { SnapshotStatus, SnapshotTaken } from '../../../raft/internal.js';
import {
  databaseCount,
  type FeedReport,
  type SearchStatistics,
  type SqliteStateMachine,
  sumOverFeeds,
} from '../../../sqlite-sm/internal.js';
import type { GroupStatistics, KeyCounts, SnapshotReport } from '../../link/index.js';

export interface StatisticsSource {
  readonly keyspace: (database: number) => KeyCounts;
  readonly machine: Pick<SqliteStateMachine, 'ownedSlots' | 'scriptCounts'>;
  readonly searchStatistics: () => SearchStatistics;
  readonly feedReports: () => readonly FeedReport[];
  readonly writeFlow?: () => GroupStatistics['writes'];
  readonly log: { readonly appliedIndex: number };
  readonly snapshots: {
    readonly status: () => Pick<SnapshotStatus, 'isTaking' | 'newest' | 'lastError'>;
    /** Keys that have changed since the newest one. */
    readonly changes: () => number;
    readonly historyStart?: (() => SnapshotReport['historyStart']) | undefined;
    readonly take: (done: SnapshotTaken) => void;
  };
}

/** `startsSnapshot`: for SAVE and BGSAVE at a base port. */
export function stateStatistics(
  { keyspace, machine, searchStatistics, feedReports, writeFlow, log, snapshots }: StatisticsSource,
  startsSnapshot: boolean,
): Required<Omit<GroupStatistics, 'activity'>> {
  const { appliedIndex } = log;
  let refusal: string | undefined;
  if (startsSnapshot) {
    snapshots.take((error) => {
      refusal = error?.message;
    });
  }
  const { isTaking, newest, lastError } = snapshots.status();
  const historyStart = snapshots.historyStart?.();
  return {
    databases: Array.from({ length: databaseCount }, (_, database) => keyspace(database)),
    slots: machine.ownedSlots,
    scripts: machine.scriptCounts,
    search: searchStatistics(),
    feeds: sumOverFeeds(feedReports()),
    writes: writeFlow?.(),
    snapshots: {
      isTaking,
      index: newest?.manifest.index ?? 0,
      savedMs: Math.floor(newest?.manifest.createdMs ?? 0),
      appliedIndex,
      error: refusal ?? lastError ?? '',
      changes: snapshots.changes(),
      ...(historyStart && { historyStart }),
    },
  };
}
