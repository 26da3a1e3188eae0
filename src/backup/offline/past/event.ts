// Where the logs of the groups end for the state just before an event, such as a FLUSHALL.
//
// A time cannot say that, because the event and the writes before it may share a stamp. So each
// group that has a part of the event ends at the record of that part.
//
// A flush over several groups is a two-phase commit, and shares its batch with other commands:
//
//   hold [MSET, MSET, FLUSHALL, MSET] ─▶ decide ─▶ release: runs all four
//
// The log then ends before the release, with the lock still open, and commits.ts commits only
// the parts before the event.

import type { LogView } from '../../../../raft/internal.js';
import {
  databaseCount,
  endOfRecord,
  type MachineEntry,
  type RecordPlace,
  type SlotRange,
  SnapshotKeys,
  twoPhaseSteps,
} from '../../../../sqlite-sm/internal.js';
import { type Bound, type Stop, stopOf } from './bound.js';

/** The log of a group, if it has one beside its snapshots. */
interface Source {
  readonly group?: number;
  readonly log: Pick<LogView, 'baseIndex' | 'lastIndex' | 'entries'> | undefined;
}

/** The records of an entry that come before `stop`. */
export function payloadBefore(
  { index, payload }: Pick<MachineEntry, 'index' | 'payload'>,
  stop: RecordPlace | undefined,
): Buffer {
  if (index !== stop?.index) return payload;
  let offset = 0;
  for (let at = 0; at < stop.position; at += 1) offset = endOfRecord(payload, offset);
  return payload.subarray(0, offset);
}

/** The number of the lock that the record at `stop` releases, if it is a release. */
export function lockReleasedAt(log: Source['log'], stop: Stop | undefined): number | undefined {
  if (log === undefined || stop === undefined) return undefined;
  if (stop.index <= log.baseIndex || stop.index > log.lastIndex) return undefined;
  const [entry] = log.entries(stop.index);
  if (entry?.kind !== 'command') return undefined;
  const start = payloadBefore(entry, stop).length;
  if (start === entry.payload.length) return undefined;
  const [step] = twoPhaseSteps(entry.payload.subarray(start, endOfRecord(entry.payload, start)));
  return step?.kind === 'release' ? step.lock : undefined;
}

/**
 * Lets the groups without a part of the event go up to the event's stamp, which is `bound.ms + 1`.
 * A transaction may have committed in the event's group just before the event, with the same stamp.
 * Its decision, in another group, may have that stamp too, and has to be included.
 *
 * That is not done if the event is a two-phase commit itself: a group whose part of the event is
 * not known would then include that part.
 */
export function withCauses(bound: Bound, sources: readonly Source[]): Bound {
  if (bound.kind !== 'time' || bound.stops === undefined) return bound;
  const isCommit = ({ log, group = 0 }: Source): boolean =>
    lockReleasedAt(log, stopOf(bound, group)) !== undefined;
  return sources.some(isCommit) ? bound : { ...bound, othersUntilMs: bound.ms + 1 };
}

interface CountedGroup {
  readonly group: number;
  readonly files: string;
  readonly at: { readonly slots: readonly SlotRange[] };
}

/** A sentence without its full stop, if the state has fewer keys than the event counted. */
export function missingKeysWarning(
  bound: Bound,
  groups: readonly CountedGroup[],
): string | undefined {
  let found = 0;
  let missing = 0;
  let command = '';
  for (const each of groups) {
    const { keyCount = 0, databases = [], command: name = '' } = stopOf(bound, each.group) ?? {};
    if (keyCount === 0) continue;
    found += keyCount;
    missing += Math.max(0, keyCount - countKeys(each, databases));
    command = name.toUpperCase();
  }
  if (missing === 0) return undefined;
  return (
    `THE STATE LACKS ${missing} OF THE ${found} KEYS that the ${command} has found. They may ` +
    'have been written by the same transaction or script, or the history may be incomplete'
  );
}

/** If `databases` is empty, the keys of all databases are counted. */
function countKeys({ files, at }: CountedGroup, databases: readonly number[]): number {
  const keys = new SnapshotKeys(files, at.slots, Math.random);
  try {
    const counted = databases.length > 0 ? new Set(databases) : Array(databaseCount).keys();
    return [...counted].reduce((sum, db) => sum + keys.count(db), 0);
  } finally {
    keys.close();
  }
}
