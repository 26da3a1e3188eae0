// Commands over several groups that were under way at the moment that is restored
// (src/group/two-phase-commit/README.md).
//
//   participant   prepare ─▶        ─▶ commit
//   coordinator              decide
//
// The logs up to one time have no step without the one before. The ends of logs may: a replica has
// received more of one group than of another. Then a group is taken only up to such a step.
// Afterwards each lock is released as the coordinator has decided, and no unacknowledged commit is
// left, because the restored groups may have other numbers.

import {
  type LoggedStep,
  packRelease,
  readRelease,
  type SnapshotCommits,
  twoPhaseArgs,
  twoPhaseSteps,
  type UnacknowledgedCommit,
} from '../../../../sqlite-sm/internal.js';
import type { Stop } from './bound.js';
import { lockReleasedAt, payloadBefore } from './event.js';
import type { PastState, Source } from './state.js';

export interface GroupWithSteps {
  readonly group: number;
  readonly log: Source['log'];
  readonly at: Pick<PastState, 'index' | 'slots'>;
  readonly twoPhase: SnapshotCommits;
  /** Its later entries have no stamp below this one. */
  readonly nextStamp: number;
  /** The record before which it ends, if that is known. */
  readonly stop?: Stop | undefined;
}

type Commands = readonly (readonly Buffer[])[];

/**
 * For each group with a step whose cause another group lacks: the last entry before that step.
 * 0: the step is in a snapshot, and no log has it.
 */
export function lastWholeEntries(groups: readonly GroupWithSteps[]): ReadonlyMap<number, number> {
  const lasts = new Map<number, number>();
  const byNumber = new Map(groups.map((each) => [each.group, each]));
  // Locks are numbered by the counter of their participant.
  const lacksHold = ({ group, lock }: UnacknowledgedCommit): boolean =>
    lock > (byNumber.get(group)?.twoPhase.counter ?? lock);
  /** By participant. Batches are decided in order, so its earlier locks are decided as well. */
  const lastDecided = new Map<number, number>();
  const note = ({ group, lock }: UnacknowledgedCommit): void =>
    void lastDecided.set(group, Math.max(lock, lastDecided.get(group) ?? 0));
  /** By group: its later steps have no stamp below this one. */
  const endStamps = new Map(groups.map(({ group, nextStamp }) => [group, nextStamp]));
  for (const each of groups) {
    for (const { index, stamp, step } of stepsIn(each)) {
      if (step.kind !== 'decide') continue;
      if (step.unacknowledged.some(lacksHold)) {
        lasts.set(each.group, index - 1);
        endStamps.set(each.group, stamp);
        break;
      }
      step.unacknowledged.forEach(note);
    }
    if (lasts.has(each.group)) continue;
    if (each.twoPhase.unacknowledged.some(lacksHold)) lasts.set(each.group, 0);
    each.twoPhase.unacknowledged.forEach(note);
  }
  for (const each of groups) {
    let coordinator = groups.find(({ at }) => at.slots.length > 0)?.group ?? 0;
    for (const { index, stamp, step } of stepsIn(each)) {
      if (index > (lasts.get(each.group) ?? index)) break;
      if (step.kind === 'hold') coordinator = step.coordinator;
      if (step.kind !== 'release' || !step.hasEffect || coordinator === each.group) continue;
      if (step.lock <= (lastDecided.get(each.group) ?? 0)) continue;
      // The decision of an earlier release may be in the part of a log that is gone.
      if (stamp >= (endStamps.get(coordinator) ?? Number.POSITIVE_INFINITY)) {
        lasts.set(each.group, index - 1);
      }
    }
  }
  return lasts;
}

/**
 * The commands that each group has to execute, so that no two-phase commit is open. Groups without
 * any are left out.
 */
export function endsOfCommits(groups: readonly GroupWithSteps[]): ReadonlyMap<number, Commands> {
  const ends = new Map<number, Commands>();
  const event = batchOfEvent(groups);
  for (const { group, twoPhase } of groups) {
    const commands = twoPhase.locks.flatMap(({ number, coordinator, batchId }) => {
      const coordinating = groups.find((each) => each.group === coordinator);
      let decided = coordinating && releaseOf(coordinating, group, number);
      if (decided !== undefined && batchId === event?.batchId) {
        decided = releaseBefore(decided, event.places.get(group) ?? 0);
      }
      // It finds nothing after the decided one, unless that one has failed.
      const empty = packRelease({ lock: number, parts: [] });
      return (decided === undefined ? [empty] : [decided, empty]).map(twoPhaseArgs.release);
    });
    if (twoPhase.unacknowledged.length > 0) {
      commands.push(
        twoPhaseArgs.decide({
          acknowledged: twoPhase.unacknowledged,
          unacknowledged: [],
          commands: [],
          scripts: [],
        }),
      );
    }
    if (commands.length > 0) ends.set(group, commands);
  }
  return ends;
}

/**
 * The batch of the event before which the groups end, if that is a two-phase commit. `places` has
 * the place of the event in each participant. It is empty unless all are known, because otherwise
 * an earlier transaction of the batch could take effect in only some of its groups.
 */
function batchOfEvent(
  groups: readonly GroupWithSteps[],
): { readonly batchId: string; readonly places: ReadonlyMap<number, number> } | undefined {
  const [batchId] = groups.flatMap(({ log, stop, twoPhase }) => {
    const number = lockReleasedAt(log, stop);
    return twoPhase.locks.find((lock) => lock.number === number)?.batchId ?? [];
  });
  if (batchId === undefined) return undefined;
  const places = new Map<number, number>();
  for (const { group, stop, twoPhase } of groups) {
    if (!twoPhase.locks.some((lock) => lock.batchId === batchId)) continue;
    if (stop?.placeInBatch === undefined) return { batchId, places: new Map() };
    places.set(group, stop.placeInBatch);
  }
  return { batchId, places };
}

/** The keys that a release replaces are left out too, because they come after all parts. */
function releaseBefore(release: Buffer, place: number): Buffer {
  const { lock, parts, corrected } = readRelease(release);
  return packRelease({ lock, parts: parts.filter((each) => each < place), corrected });
}

function releaseOf(
  coordinating: GroupWithSteps,
  participant: number,
  number: number,
): Buffer | undefined {
  const isIt = ({ group, lock }: UnacknowledgedCommit): boolean =>
    group === participant && lock === number;
  const unacknowledged = coordinating.twoPhase.unacknowledged.find(isIt);
  if (unacknowledged !== undefined) return unacknowledged.release;
  // A commit is forgotten once a majority has applied it, and this replica may not be among them.
  for (const { step } of stepsIn(coordinating)) {
    const acknowledged = step.kind === 'decide' ? step.unacknowledged.find(isIt) : undefined;
    if (acknowledged !== undefined) return Buffer.from(acknowledged.release);
  }
  return undefined;
}

function* stepsIn({ log, at, twoPhase, stop }: GroupWithSteps): Generator<{
  readonly index: number;
  readonly stamp: number;
  readonly step: LoggedStep;
}> {
  if (log === undefined || log.lastIndex <= log.baseIndex || !twoPhase.areKnown) return;
  for (const entry of log.entries(log.baseIndex + 1)) {
    const { index, stamp, kind } = entry;
    if (index > at.index) return;
    if (kind !== 'command') continue;
    for (const step of twoPhaseSteps(payloadBefore(entry, stop))) yield { index, stamp, step };
  }
}
