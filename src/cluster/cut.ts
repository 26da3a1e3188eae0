// A cut: one snapshot of each group, all taken while no command over several groups takes effect.
// Who wants one makes up its name, and gives it to a replica of each group
// (../group/two-phase-commit/cuts.ts).

import { countSlots, type SlotRange, slotsIn } from '../../sqlite-sm/internal.js';

/** `id`: 32 random hexadecimal digits. */
export function cutName(id: string, groupCount: number): string {
  return `${id}-${groupCount}`;
}

/** The number of its groups. Undefined: this is no name of a cut. */
export function sizeOfCut(name: string): number | undefined {
  const size = /^[0-9a-f]{32}-([1-9]\d{0,4})$/.exec(name)?.[1];
  return size === undefined ? undefined : Number(size);
}

/** Begins the reason of a replica that would give a snapshot, but not in this cut. */
export const noCut = 'the groups have found no common moment';

/** Errors come over several protocols, as text. */
export function isNoCut(error: unknown): boolean {
  return error instanceof Error && error.message.includes(noCut);
}

/** So many cuts are tried for one backup or export. */
export const cutsMax = 3;

/**
 * Whether two snapshots own a slot. It has moved between them, and its keys are of a later moment
 * than those with which they may have shared a transaction.
 */
export function haveCommonSlots(owned: readonly (readonly SlotRange[])[]): boolean {
  const ranges = owned.flat();
  const counted = countSlots(ranges);
  return counted > slotsIn(ranges).reduce((sum, isIn) => sum + isIn, 0);
}
