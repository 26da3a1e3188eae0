// Decides which snapshots and log segments are worth keeping as history.
//
//   bases   B0 ─────────── B1 ──── B2 ──── newest      the empty state is a base too
//   log     └─ segments without a gap ─────────▶ now
//
// B0 is dropped when B1 can replace it: B1 is older than the window, or a whole generation of log
// lies between B1 and the newest snapshot. A generation is the log after which a snapshot is due by
// size. A base that closely follows another adds nothing and is dropped, so frequent snapshots
// neither shorten the history nor multiply its size.

import type { LogIndex } from '../core/index.js';

/** A state from which the log can be replayed. */
export interface Base {
  readonly index: LogIndex;
  readonly stamp: number;
  readonly byteLength: number;
}

interface Segment {
  readonly segmentNumber: number;
  readonly previousIndex: LogIndex;
  readonly voidsEarlier: boolean;
  readonly byteLength: number;
}

export interface RetentionLimits {
  readonly nowMs: number;
  readonly windowMs: number;
  readonly snapshotMinLogSize: number;
}

/** Only whole segments between two bases are counted, so a generation looks a little smaller. */
const generationShare = 3 / 4;

/** The newest segments that form one log. Both lists are ascending. */
export function withoutGap<Each extends Segment>(segments: readonly Each[]): Each[] {
  const first = segments.findLastIndex(
    ({ segmentNumber, voidsEarlier }, at) =>
      voidsEarlier || segments[at - 1]?.segmentNumber !== segmentNumber - 1,
  );
  return segments.slice(first);
}

/** The segments that have the entries after `index`; none if the log begins later. */
export function segmentsAfter<Each extends Pick<Segment, 'previousIndex'>>(
  segments: readonly Each[],
  index: LogIndex,
): Each[] {
  const first = segments.findLastIndex(({ previousIndex }) => previousIndex <= index);
  return first < 0 ? [] : segments.slice(first);
}

/** `bases`: ascending, and continued by `segments`. The newest one is always kept. */
export function basesToKeep<Each extends Base>(
  bases: readonly Each[],
  segments: readonly Segment[],
  { nowMs, windowMs, snapshotMinLogSize }: RetentionLimits,
): Each[] {
  const newest = bases.at(-1);
  if (newest === undefined) return [];
  // The largest base counts, so that deleting the data does not shrink the history that has it.
  const generationBytes = Math.max(snapshotMinLogSize, ...bases.map((it) => it.byteLength / 2));
  const isGenerationApart = (earlier: Base, later: Base): boolean =>
    bytesBetween(segments, earlier.index, later.index) > generationShare * generationBytes;
  const first = bases.findLastIndex(
    (base) =>
      base.index === bases[0]!.index ||
      base.stamp <= nowMs - windowMs ||
      isGenerationApart(base, newest),
  );
  const kept = [bases[first]!];
  for (const base of bases.slice(first + 1)) {
    const previous = kept.at(-1)!;
    const isApart = base.stamp - previous.stamp >= windowMs || isGenerationApart(previous, base);
    if (base === newest || (isApart && base.index < newest.index)) kept.push(base);
  }
  return kept;
}

function bytesBetween(segments: readonly Segment[], from: LogIndex, to: LogIndex): number {
  return segments
    .slice(0, -1)
    .filter(
      ({ previousIndex }, at) => previousIndex >= from && segments[at + 1]!.previousIndex <= to,
    )
    .reduce((sum, { byteLength }) => sum + byteLength, 0);
}
