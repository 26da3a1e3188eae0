// The groups of a cluster as they were at some moment, each from a source of its own.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join, resolve, sep } from 'node:path';
import {
  countSlots,
  rangesOf,
  readSnapshotCatalog,
  readSnapshotCommits,
  readSnapshotFeeds,
  slotCount,
  slotsIn,
} from '../../../../sqlite-sm/internal.js';
import { haveCommonSlots } from '../../../cluster/index.js';
import { DirectoryError } from '../../../disk/index.js';
import type { OpenSource } from '../source.js';
import { type StepListener, stepsOf } from '../steps.js';
import { type Bound, type Stop, stopOf } from './bound.js';
import { endsOfCommits, type GroupWithSteps, lastWholeEntries } from './commits.js';
import { restartedFeeds } from './feeds.js';
import { equalIndexes } from './indexes.js';
import { endsOfMoves, missingSlots } from './moves.js';
import {
  changePastState,
  isOther,
  type PastCommand,
  type PastState,
  writePastState,
} from './state.js';

/** The initial state of a group. */
export interface PastGroup {
  /** Its number in the source. A restored cluster numbers its groups anew. */
  readonly group: number;
  readonly title: string;
  readonly at: PastState;
  /** The last entry of the source that is included. */
  readonly sourceIndex: number;
  /** The record of an event before which it ends. */
  readonly stop?: Stop | undefined;
  /** The directory that contains its files. */
  readonly files: string;
  /** A sentence for the operator, without its full stop. */
  readonly warning?: string;
}

/** The last entry that a replica has, committed or not. */
export function endOf({ log, snapshots }: OpenSource): {
  readonly term: number;
  readonly index: number;
} {
  const newest = snapshots.at(-1);
  const { index, term } = newest?.manifest ?? { index: 0, term: 0 };
  // If the log conflicts with the snapshot's last entry, its later entries were never committed.
  const isOverruled = newest !== undefined && isOther(newest, log);
  if (log === undefined || log.lastIndex <= index || isOverruled) return { index, term };
  return { index: log.lastIndex, term: log.termAt(log.lastIndex) ?? term };
}

/** One source for each group: the one whose log would win an election (Raft paper §5.4.1). */
export function furthestOfEach(opened: readonly OpenSource[]): OpenSource[] {
  const found = new Map<number, OpenSource>();
  for (const source of opened) {
    const known = found.get(source.group);
    if (known === undefined || isFurther(source, known)) found.set(source.group, source);
  }
  return [...found.values()].sort((one, other) => one.group - other.group);
}

function isFurther(one: OpenSource, other: OpenSource): boolean {
  const [a, b] = [endOf(one), endOf(other)];
  return a.term > b.term || (a.term === b.term && a.index > b.index);
}

/** The stamp of that entry. Throws `RaftError` when it is damaged. */
export function lastStampOf(source: OpenSource): number {
  const { log, snapshots } = source;
  const { index } = endOf(source);
  const isInLog = log !== undefined && log.lastIndex === index && index > log.baseIndex;
  const [entry] = isInLog ? log.entries(index) : [];
  return entry?.stamp ?? snapshots.at(-1)?.manifest.stamp ?? 0;
}

/**
 * A time after the last entry of all groups is refused, because it is probably a mistake, for
 * example in the zone, and everything would be included. Throws `DirectoryError`.
 */
export function checkTime(sources: readonly OpenSource[], bound: Bound): void {
  if (bound.kind !== 'time') return;
  const last = Math.max(...sources.map(lastStampOf));
  if (bound.ms <= last) return;
  const [asked, end] = [bound.ms, last].map((ms) => new Date(ms).toISOString());
  throw new DirectoryError(
    `Cannot go to ${asked}: the data ends at ${end}. To restore all of it, leave out --until`,
  );
}

/** Describes what the source has after the restored state; empty when there is nothing. */
export function leftOut({ log }: OpenSource, index: number): string {
  if (log === undefined || log.lastIndex <= index || log.baseIndex > index) return '';
  const [next] = log.entries(index + 1);
  assert(next !== undefined, 'A log has all entries between its base and its last index');
  const count = log.lastIndex - index;
  const entries = count === 1 ? '1 later entry' : `${count} later entries`;
  return `; left out: ${entries}, from ${new Date(next.stamp).toISOString()} on`;
}

export function warningsOf(groups: readonly PastGroup[]): string[] {
  return groups.flatMap(({ warning }) => warning ?? []);
}

/** Writes into directories of `scratch`, which the caller removes. Throws as `writePastState`. */
export async function writeGroups(
  sources: readonly OpenSource[],
  bound: Bound,
  scratch: string,
  listener: StepListener,
): Promise<PastGroup[]> {
  const written: PastGroup[] = [];
  for (const source of sources) written.push(await writeGroup(source, bound, scratch, listener));
  return settleGroups(sources, written, scratch, listener);
}

/** Ends the transactions and slot moves that are under way in the results of `writeGroup`. */
export async function settleGroups(
  sources: readonly OpenSource[],
  written: readonly PastGroup[],
  scratch: string,
  listener: StepListener,
): Promise<PastGroup[]> {
  const groups = await endTwoPhaseCommits(sources, written, scratch, listener);
  const settled = await changeGroups(groups, endsOfMoves(groups), scratch);
  const withFeeds = settled.map((each) => ({ ...each, feeds: readSnapshotFeeds(each.files) }));
  const restarted = await changeGroups(settled, restartedFeeds(withFeeds), scratch);
  return withEqualIndexes(restarted, scratch);
}

async function withEqualIndexes(
  groups: readonly PastGroup[],
  scratch: string,
): Promise<PastGroup[]> {
  const commands = equalIndexes(
    groups.map((each) => ({ ...each, catalog: readSnapshotCatalog(each.files) })),
  );
  const changed = await changeGroups(groups, commands, scratch);
  return changed.map((each) => {
    const { group } = each;
    if (!commands.has(group)) return each;
    const text = `group ${group} had other search indexes than the newest group, and got those`;
    return { ...each, warning: each.warning === undefined ? text : `${each.warning}; ${text}` };
  });
}

/**
 * Makes each command over several groups take effect in all of them or in none. `groups`: one for
 * each source. Their files are only read, unless they are in `scratch`.
 */
export async function endTwoPhaseCommits(
  sources: readonly OpenSource[],
  groups: readonly PastGroup[],
  scratch: string,
  listener: StepListener,
): Promise<PastGroup[]> {
  const whole = [...groups];
  const lasts = groups.length > 1 ? lastWholeEntries(withSteps(sources, groups)) : new Map();
  for (const [position, source] of sources.entries()) {
    const index = lasts.get(source.group);
    if (index === undefined) continue;
    const group = groups[position];
    assert(group !== undefined, 'There is one group for each source');
    whole[position] = await goBack(source, group, index, scratch, listener);
  }
  const commands = endsOfCommits(withSteps(sources, whole));
  return changeGroups(whole, commands, scratch);
}

function withSteps(sources: readonly OpenSource[], groups: readonly PastGroup[]): GroupWithSteps[] {
  return groups.map(({ at, files, stop }, position) => {
    const source = sources[position];
    assert(source !== undefined, 'There is one source for each group');
    const { group, log: whole, snapshots, completeUntilMs = 0 } = source;
    const newest = snapshots.at(-1);
    const isOverruled = newest?.manifest.index === at.index && isOther(newest, whole);
    const log = isOverruled ? undefined : whole;
    const [next] = log !== undefined && at.index >= log.baseIndex ? log.entries(at.index + 1) : [];
    // Without a next entry, one that the source lacks may have the same stamp as the last one,
    // unless the source is complete beyond that time. `completeUntilMs` is by another clock than
    // the stamps, so it is used only to rule out such a tie.
    const isCompleteBeyond = completeUntilMs > at.stamp;
    const stampAfter = next?.stamp ?? (isCompleteBeyond ? at.stamp + 1 : at.stamp);
    // If the state ends inside an entry, the remaining records have the stamp of that entry.
    const nextStamp = at.index === stop?.index ? at.stamp : stampAfter;
    return { group, log, at, nextStamp, stop, twoPhase: readSnapshotCommits(files) };
  });
}

export function isEachSlotInOneGroup(groups: readonly PastGroup[]): boolean {
  return missingSlots(groups).length === 0 && !haveCommonSlots(groups.map(({ at }) => at.slots));
}

/** Whether the groups have the prepares of each decision, and the decision of each commit. */
export function areStepsWhole(
  sources: readonly OpenSource[],
  groups: readonly PastGroup[],
): boolean {
  return groups.length === 1 || lastWholeEntries(withSteps(sources, groups)).size === 0;
}

/**
 * Writes the group again, ending at `index`. If the source does not reach back that far, the group
 * stays as it is. The result has a warning in both cases.
 */
async function goBack(
  source: OpenSource,
  group: PastGroup,
  index: number,
  scratch: string,
  listener: StepListener,
): Promise<PastGroup> {
  const lack = 'a transaction over several groups that the source of another group lacks';
  const own = join(scratch, 'earlier');
  try {
    const earlier = await writeGroup(source, { kind: 'index', index }, own, listener);
    removeWithin(scratch, group.files);
    const warning =
      `group ${source.group} ends at index ${index} instead of ${group.at.index}, because its ` +
      `next entry is part of ${lack}`;
    return { ...earlier, stop: group.stop, warning };
  } catch (error) {
    if (!(error instanceof DirectoryError)) throw error;
    const warning =
      `group ${source.group} has part of ${lack}, and no state from before it. SOME OF THESE ` +
      'TRANSACTIONS MAY BE INCOMPLETE: newer sources for the other groups would help';
    return { ...group, warning };
  }
}

async function changeGroups(
  groups: readonly PastGroup[],
  commandsByGroup: ReadonlyMap<number, readonly PastCommand[]>,
  scratch: string,
): Promise<PastGroup[]> {
  const changed = [...groups];
  for (const [position, group] of groups.entries()) {
    const commands = commandsByGroup.get(group.group);
    if (commands === undefined) continue;
    const own = fs.mkdtempSync(join(scratch, 'changed-'));
    const [files, work] = [join(own, 'files'), join(own, 'work')];
    for (const path of [files, work]) fs.mkdirSync(path);
    const at = await changePastState(group.files, group.at, commands, work, files);
    for (const path of [group.files, work]) removeWithin(scratch, path);
    changed[position] = { ...group, at, files };
  }
  return changed;
}

/** A path outside `scratch` is left alone, because it belongs to a source. */
function removeWithin(scratch: string, path: string): void {
  if (resolve(path).startsWith(resolve(scratch) + sep)) fs.rmSync(path, { recursive: true });
}

/** As `writeGroups` for one group, but its open two-phase commits and slot moves stay open. */
export async function writeGroup(
  source: OpenSource,
  bound: Bound,
  scratch: string,
  listener: StepListener,
): Promise<PastGroup> {
  const own = join(scratch, `group-${source.group}`);
  const [files, work] = [join(own, 'files'), join(own, 'work')];
  for (const path of [files, work]) fs.mkdirSync(path, { recursive: true });
  const steps = stepsOf(`group ${source.group}`, listener);
  const at = await writePastState(source, bound, work, files, steps);
  fs.rmSync(work, { recursive: true });
  const { group, title } = source;
  return { group, title, at, sourceIndex: at.index, stop: stopOf(bound, group), files };
}

/** A slot that no group owns could never be written. Throws `DirectoryError`. */
export function checkWhole(groups: readonly Pick<PastGroup, 'at'>[], bound: Bound): void {
  const slots = groups.flatMap(({ at }) => at.slots);
  const counted = countSlots(slots);
  const isOwned = slotsIn(slots);
  const owned = isOwned.reduce((sum, isIn) => sum + isIn, 0);
  if (counted === slotCount && owned === slotCount) return;
  if (counted > owned) {
    throw new DirectoryError(
      'Cannot restore: some slots were moving from one group to another, and the sources have ' +
        'them twice. Give --from for the servers of all groups, or another --until',
    );
  }
  // A group keeps `moves` after its moves have ended, so this does not prove that one is under way.
  const haveMoved = groups.some(({ at }) => at.moves !== undefined);
  const withoutSlots = groups.findIndex(({ at }) => at.slots.length === 0);
  const emptyGroup = groups[withoutSlots];
  if (bound.kind !== 'all' && emptyGroup !== undefined && !haveMoved) {
    const { index, stamp } = emptyGroup.at;
    throw new DirectoryError(
      `Cannot go back that far: at index ${index}, of ${new Date(stamp).toISOString()}, group ` +
        `${withoutSlots + 1} had not been given its hash slots yet. Give a later --until`,
    );
  }
  const missing = rangesOf(isOwned.map((isIn) => 1 - isIn));
  const shown = missing.slice(0, 3).map(([first, last]) => `${first}-${last}`);
  const otherwise =
    bound.kind === 'all'
      ? 'a source is from before its group received these slots: give a newer one'
      : 'some slots were moving from one group to another at that time: give another --until';
  throw new DirectoryError(
    `Cannot restore: the sources have ${owned} of ${slotCount} slots, and lack ` +
      `${shown.join(', ')}${missing.length > shown.length ? ' and more' : ''}. ` +
      'The rest is on other servers or in other backups of that cluster: ' +
      'give --from once for each' +
      (haveMoved ? `. If the sources have all groups, ${otherwise}` : ''),
  );
}
