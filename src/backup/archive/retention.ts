// When bases are taken and dropped. All periods follow from `archive-keep`; the comments give them
// for its default of seven days.

import { type Chain, type Manifest, newestBase, oldestBase } from './manifest.js';
import { checkpointFor, endOfGap, rangesOf } from './ranges.js';

/** A day. */
export function basePeriodMs(keepMs: number): number {
  return keepMs / 7;
}

/** An hour. */
function shortPeriodMs(keepMs: number): number {
  return basePeriodMs(keepMs) / 24;
}

/** A restore should not have to replay much more log than that, or than four times the data. */
const replayBytesMin = 1024 ** 3;
/** A restore may have to step back by this much (`../offline/past/moment.ts`). */
const marginMsMax = 60_000;

export function hasOpenGap(manifest: Manifest, { group }: Chain): boolean {
  return manifest.gaps.some((gap) => gap.group === group && endOfGap(manifest, gap) === Infinity);
}

export function isBaseDue(manifest: Manifest, chain: Chain, nowMs: number, keepMs: number) {
  const newest = newestBase(chain);
  if (hasOpenGap(manifest, chain) || newest.isDamaged) return true;
  // The key was changed, maybe because the old private key is lost, so old bases may be useless.
  if (newest.encryptTo !== manifest.encryptTo) return true;
  // The replica that gave the base may have executed a record that is now left out.
  if (newest.index > 0 && newest.leftOutCount !== chain.leftOut.length) return true;
  if (chain.last.index <= newest.index) return false;
  const isLong = chain.logBytes - newest.logBytes > Math.max(replayBytesMin, 4 * newest.byteLength);
  const periodMs = isLong ? shortPeriodMs(keepMs) : basePeriodMs(keepMs);
  // A time far in the future comes from a wrong clock, and must not put off all further bases.
  return Math.abs(nowMs - newest.takenMs) >= periodMs;
}

/** A large archive is checked less often, so that checks cost about a request a minute. */
export function isCheckDue({ check }: Manifest, nowMs: number, keepMs: number): boolean {
  if (check === undefined) return true;
  const periodMs = shortPeriodMs(keepMs) * Math.max(1, check.requests / 60);
  return Math.abs(nowMs - check.ms) >= Math.min(periodMs, basePeriodMs(keepMs));
}

/**
 * Drops from the manifest what only older restores need. The latest restorable time always stays.
 */
export function dropExpired(manifest: Manifest, nowMs: number, keepMs: number): void {
  const ranges = rangesOf(manifest);
  const range = ranges.find(({ untilMs }) => untilMs >= nowMs - keepMs) ?? ranges.at(-1);
  if (range === undefined) return;
  // Not moved up to the start of the range: what is in a gap may be salvaged or repaired.
  const oldestMs = Math.min(nowMs - keepMs, range.untilMs) - Math.min(marginMsMax, keepMs / 7);
  const ended = manifest.gaps.filter((gap) => endOfGap(manifest, gap) <= oldestMs);
  manifest.fromMs = Math.max(manifest.fromMs, ...ended.map((gap) => endOfGap(manifest, gap)));
  manifest.gaps = manifest.gaps.filter((gap) => !ended.includes(gap));
  manifest.groups = manifest.groups.filter(({ removedMs = Infinity }) => removedMs > oldestMs);
  for (const chain of manifest.groups) {
    // By a slow clock, a base may have an early stamp and still be beyond the checkpoint of a gap.
    const indexMax = checkpointFor(manifest, oldestMs)?.indexes[chain.group] ?? Infinity;
    const first = chain.bases.findLastIndex(
      (base) => base.stamp <= oldestMs && base.index <= indexMax && !base.isDamaged,
    );
    chain.bases = chain.bases.slice(Math.max(first, 0));
    const { index, stamp } = oldestBase(chain);
    chain.logs = chain.logs.filter(({ lastIndex }) => lastIndex > index);
    chain.events = chain.events.filter((event) => event.index > index);
    manifest.fromMs = Math.max(manifest.fromMs, stamp);
  }
}
