// The times to which an archive can be restored. A gap in one group is a gap for all.
//
//   group 1   base ─────────────────────────────────────┤
//   group 2   base ──────────┤   gap   base ────────────┤ checkpoint
//   ranges    ├──────────────┤         ├────────────────┤

import { type Checkpoint, existingChain, type Gap, type Manifest, oldestBase } from './manifest.js';

/** Both ends are included. */
export interface Range {
  readonly fromMs: number;
  readonly untilMs: number;
}

/** A group that is removed before its log is archived takes its last entries along. */
const removalMsMax = 60_000;

/** The first restorable time after the gap; infinite while there is none. */
export function endOfGap(manifest: Manifest, { group, index }: Gap): number {
  const { bases, removedMs = Infinity } = existingChain(manifest, group);
  const base = bases.find((each) => each.index >= index && each.isDamaged !== true);
  return Math.min(base?.stamp ?? Infinity, removedMs);
}

/** Ascending, and without those of groups that had nothing left to archive at their removal. */
function realGaps(manifest: Manifest): Gap[] {
  return manifest.gaps
    .filter((gap) => gap.reason !== 'removed' || endOfGap(manifest, gap) > gap.fromMs + 1)
    .sort((one, other) => one.fromMs - other.fromMs);
}

/** Ascending. */
export function rangesOf(manifest: Manifest): Range[] {
  const endMs = manifest.checkpoint?.ms ?? -Infinity;
  const ranges: Range[] = [];
  let { fromMs } = manifest;
  for (const gap of realGaps(manifest)) {
    ranges.push({ fromMs, untilMs: Math.min(gap.fromMs, endMs) });
    fromMs = Math.max(fromMs, gap.fromMs + 1, endOfGap(manifest, gap));
  }
  return [...ranges, { fromMs, untilMs: endMs }].filter((it) => it.fromMs <= it.untilMs);
}

/** Whether it has all logs from their first entry, and so also times before its first range. */
export function isFromStart({ groups, gaps }: Manifest): boolean {
  return (
    groups.every((it) => oldestBase(it).index === 0) && gaps.every((it) => it.reason !== 'start')
  );
}

/**
 * Whether a restore to a time within the gap is refused. Otherwise the gap is short or before all
 * data, and the restore goes to the time just before it.
 */
export function isLoss(manifest: Manifest, gap: Gap): boolean {
  if (gap.reason === 'removed') return endOfGap(manifest, gap) - gap.fromMs > removalMsMax;
  return gap.reason !== 'start';
}

/** Gaps of several groups that overlap count as one. */
export function countLosses(manifest: Manifest): number {
  let count = 0;
  let endMs = -Infinity;
  for (const gap of realGaps(manifest)) {
    if (gap.reason === 'start') continue;
    if (gap.fromMs >= endMs) count += 1;
    endMs = Math.max(endMs, endOfGap(manifest, gap));
  }
  return count;
}

/**
 * Gaps for damage are left out, because a restore finds out whether the object is readable again.
 */
export function gapsAt(manifest: Manifest, ms: number): Gap[] {
  return manifest.gaps.filter(
    (gap) => gap.reason !== 'damaged' && gap.fromMs < ms && ms < endOfGap(manifest, gap),
  );
}

/** The checkpoint that limits a restore to a time outside all gaps. */
export function checkpointFor({ gaps, checkpoint }: Manifest, ms: number): Checkpoint | undefined {
  return gaps.find((gap) => gap.checkpoint && gap.fromMs >= ms)?.checkpoint ?? checkpoint;
}

export function timeText(ms: number): string {
  return new Date(ms).toISOString();
}

/** The end of a sentence. */
export function reasonOfGap({ group, reason }: Gap): string {
  return {
    start: `group ${group} had no base backup yet`,
    compacted: `group ${group} compacted its log before it was archived`,
    removed: `group ${group} was removed before its last entries were archived`,
    damaged: `objects of group ${group} are missing or damaged`,
  }[reason];
}

/** A sentence without a full stop. */
export function rangesText(manifest: Manifest): string {
  const texts = rangesOf(manifest).map((it) => `${timeText(it.fromMs)} to ${timeText(it.untilMs)}`);
  return texts.length === 0 ? 'No time is restorable' : `Restorable: ${texts.join(', ')}`;
}
