// Decides which snapshots and log segments are worth keeping as history.
//
//   bases   B0 ─────────── B1 ──── B2 ──── newest      the empty state is a base too
//   log     └─ segments without a gap ─────────▶ now
//
// B0 is dropped when B1 is older than the window, or when the files exceed the space that the owner
// allows. Bases in between let the history shrink in steps, but each takes the space of the whole
// state. So one is kept only after a window, or after a log of twice its size: frequent snapshots
// neither shorten the history nor multiply its size.

import type { LogIndex } from '../core/index.js';

/** A state from which the log can be replayed. */
export interface Base {
  readonly index: LogIndex;
  readonly stamp: number;
  readonly byteLength: number;
  /** Raft still needs it, so it costs the history nothing. */
  readonly isCurrent?: boolean;
}

interface Segment {
  readonly segmentNumber: number;
  readonly previousIndex: LogIndex;
  readonly voidsEarlier: boolean;
  readonly byteLength: number;
  readonly packedBytes?: number;
}

export interface RetentionLimits {
  readonly nowMs: number;
  readonly windowMs: number;
  /** For all segments, those of the log included, and the bases that are not current. */
  readonly bytesMax: number;
}

const logBytesPerBaseByte = 2;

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

/**
 * `bases`: ascending, and continued by `segments`. The newest one is always kept. `isCutShort`: a
 * base that the window needs was dropped for its space.
 */
export function basesToKeep<Each extends Base>(
  bases: readonly Each[],
  segments: readonly Segment[],
  { nowMs, windowMs, bytesMax }: RetentionLimits,
): { readonly kept: Each[]; readonly isCutShort: boolean } {
  const newest = bases.at(-1);
  if (newest === undefined) return { kept: [], isCutShort: false };
  const first = bases.findLastIndex(
    (base) => base.index === bases[0]!.index || base.stamp <= nowMs - windowMs,
  );
  const bytesAfter = new Map(
    bases.map((base) => [base, storedBytesOf(segmentsAfter(segments, base.index))]),
  );
  const keptFrom = (oldest: number): Each[] => {
    const kept = [bases[oldest]!];
    for (const base of bases.slice(oldest + 1)) {
      const previous = kept.at(-1)!;
      const logBytes = bytesAfter.get(previous)! - bytesAfter.get(base)!;
      const isApart =
        base.stamp - previous.stamp >= windowMs || logBytes > logBytesPerBaseByte * base.byteLength;
      if (base === newest || (isApart && base.index < newest.index)) kept.push(base);
    }
    return kept;
  };
  for (let oldest = first; ; oldest += 1) {
    const kept = keptFrom(oldest);
    const baseBytes = kept.reduce((sum, base) => sum + (base.isCurrent ? 0 : base.byteLength), 0);
    const fits = baseBytes + bytesAfter.get(kept[0]!)! <= bytesMax;
    if (fits || kept.length === 1) return { kept, isCutShort: oldest > first };
  }
}

export function storedBytesOf(segments: readonly Segment[]): number {
  return segments.reduce(
    (sum, { packedBytes, byteLength }) => sum + (packedBytes ?? byteLength),
    0,
  );
}
