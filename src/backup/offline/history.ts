// The history of a group, wherever it lies: in a backup, in the directory of a stopped server, or
// on running servers. `past/state.ts` replays all of them.

import { join } from 'node:path';
import {
  LogView,
  listHistory,
  nodeFiles,
  RaftError,
  type Snapshot,
  segmentsAfter,
  verifySnapshotSync,
  withoutGap,
} from '../../../raft/internal.js';
import { type HistoryEvent, historyDirectory, readEvents } from '../../group/index.js';
import type { Bound } from './past/bound.js';
import { endOf, furthestOfEach, lastStampOf } from './past/groups.js';
import { isOther, isWithin } from './past/state.js';
import type { OpenSource } from './source.js';

export interface GroupHistory {
  readonly group: number;
  readonly events: readonly HistoryEvent[];
  /**
   * A snapshot within `bound` and the entries after it, in local files. The caller closes it.
   * Undefined if the group did not exist yet. Throws `DirectoryError`.
   */
  open(bound: Bound): Promise<OpenSource | undefined>;
}

/** `sources`: of any groups. They stay open until their owner closes them. */
export function storedHistories(sources: readonly OpenSource[]): GroupHistory[] {
  return furthestOfEach(sources).map((furthest) => {
    const { group } = furthest;
    const all = [...new Set([furthest, ...sources.filter((each) => each.group === group)])];
    return {
      group,
      events: all.flatMap(({ replica }) =>
        replica ? readEvents(historyDirectory(replica.directory)) : [],
      ),
      async open(bound) {
        for (const source of all.filter((each) => canStandIn(each, furthest, bound))) {
          const found = reachesBack(source, bound)
            ? borrowed(source)
            : withEarlierFiles(source, all, bound);
          if (found !== undefined) return found;
        }
        // Replaying it fails with the reason.
        return borrowed(furthest);
      },
    };
  });
}

/** Adds the backups that the log of a server continues, in case its own snapshots are damaged. */
export function withBackups(source: OpenSource, all: readonly OpenSource[]): OpenSource {
  const { log, group, snapshots } = source;
  if (log === undefined || log.baseIndex <= (snapshots.at(-1)?.manifest.index ?? 0)) return source;
  const backups = all
    .filter((each) => each.group === group && each.replica === undefined)
    .flatMap((each) => each.snapshots)
    .filter((each) => each.manifest.index >= log.baseIndex && !isOther(each, log));
  return { ...source, snapshots: [...snapshots, ...backups].sort(byIndex) };
}

function borrowed(source: OpenSource): OpenSource {
  return { ...source, close() {} };
}

function byIndex(one: Snapshot, other: Snapshot): number {
  return one.manifest.index - other.manifest.index;
}

/** Whether both have the same entries up to `bound`. Logs that end in one term do not conflict. */
function canStandIn(source: OpenSource, furthest: OpenSource, bound: Bound): boolean {
  const { term, index } = endOf(source);
  if (term !== endOf(furthest).term) return false;
  if (index === endOf(furthest).index) return true;
  return endsAfter({ index, stamp: lastStampOf(source) }, source.group, bound);
}

/** Whether a log with this last entry has everything that `bound` includes. */
export function endsAfter(
  end: { readonly index: number; readonly stamp: number },
  group: number,
  bound: Bound,
): boolean {
  if (bound.kind !== 'time' || bound.stops === undefined) return !isWithin(end, bound);
  const stop = bound.stops.get(group);
  // Groups without a part of the event may be needed up to its stamp (past/event.ts).
  return stop === undefined ? end.stamp > bound.ms + 1 : end.index >= stop.index;
}

function reachesBack({ snapshots, log }: OpenSource, bound: Bound): boolean {
  const base = snapshots.findLast(({ manifest }) => isWithin(manifest, bound));
  if (bound.kind === 'all' || log === undefined) return bound.kind === 'all' || base !== undefined;
  return (base?.manifest.index ?? 0) >= log.baseIndex;
}

/** Extends the log by the server's `history/`, from a snapshot there or in any other source. */
function withEarlierFiles(
  source: OpenSource,
  all: readonly OpenSource[],
  bound: Bound,
): OpenSource | undefined {
  const { replica, log: ownLog } = source;
  if (replica === undefined || ownLog === undefined) return undefined;
  const leaveOut = ({ message }: Error): void =>
    void process.stderr.write(`left out: ${message}\n`);
  const list = (directory: string) =>
    listHistory({ ...replica, directory, files: nodeFiles }, (_, error) => leaveOut(error));
  const kept = list(historyDirectory(replica.directory));
  const segments = withoutGap([...kept.segments, ...list(join(replica.directory, 'log')).segments]);
  const base = [...kept.snapshots, ...all.flatMap(({ snapshots }) => snapshots)]
    .sort(byIndex)
    .findLast((snapshot) => {
      if (!isWithin(snapshot.manifest, bound)) return false;
      const damage = verifySnapshotSync(nodeFiles, snapshot);
      if (damage !== undefined) leaveOut(damage);
      return damage === undefined;
    });
  const needed = segmentsAfter(segments, base?.manifest.index ?? 0);
  if (needed.length === 0) return undefined;
  try {
    const log = LogView.ofSegments(nodeFiles, needed, ownLog.lastIndex);
    const later = source.snapshots.filter(({ manifest }) => !isWithin(manifest, bound));
    return { ...source, snapshots: base ? [base, ...later] : later, log, close: () => log.close() };
  } catch (error) {
    if (!(error instanceof RaftError)) throw error;
    leaveOut(error);
    return undefined;
  }
}
