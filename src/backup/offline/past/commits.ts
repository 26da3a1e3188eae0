// Commands over several groups that were under way at the moment that is restored
// (src/group/two-phase-commit/README.md).
//
//   participant   prepare ─▶        ─▶ commit
//   coordinator              decide
//
// In the logs, a prepare is called `hold`, and a commit or an abort `release`.
//
// If all logs are cut at the same time, no step is without its cause, the step before it. The ends
// of the logs give no such guarantee: a server may have received a participant's commit, but not
// the coordinator's decision. The participant is then restored only up to just before that commit.
//
// Afterwards each lock is released as the coordinator has decided. No unacknowledged commit is
// left, because it names its participant by number, and the restored groups may have other numbers.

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
  /** A lower bound for the stamps of all that the group has logged after this state. */
  readonly nextStamp: number;
  /** The record of an event before which the state ends, if that is known. */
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
  // A participant numbers its locks from its counter. So if the number of a lock is above the
  // counter, the participant's state ends before that prepare.
  const lacksHold = ({ group, lock }: UnacknowledgedCommit): boolean => {
    const participant = byNumber.get(group);
    return participant !== undefined && lock > participant.twoPhase.counter;
  };
  /**
   * By participant: its highest lock with a known decision. Batches are decided in order, so its
   * earlier locks are decided as well.
   */
  const lastDecided = new Map<number, number>();
  const noteDecided = (commits: readonly UnacknowledgedCommit[]): void => {
    for (const { group, lock } of commits) {
      lastDecided.set(group, Math.max(lock, lastDecided.get(group) ?? 0));
    }
  };
  /** By group: a lower bound for the stamps of the steps that are not restored. */
  const endStamps = new Map(groups.map(({ group, nextStamp }) => [group, nextStamp]));

  // A coordinator ends before its first decision whose prepare a participant lacks.
  for (const each of groups) {
    for (const { index, stamp, step } of stepsIn(each)) {
      if (step.kind !== 'decide') continue;
      if (step.unacknowledged.some(lacksHold)) {
        lasts.set(each.group, index - 1);
        endStamps.set(each.group, stamp);
        break;
      }
      noteDecided(step.unacknowledged);
    }
    if (lasts.has(each.group)) continue;
    if (each.twoPhase.unacknowledged.some(lacksHold)) lasts.set(each.group, 0);
    noteDecided(each.twoPhase.unacknowledged);
  }

  // A participant ends before its first commit whose decision the coordinator lacks.
  for (const each of groups) {
    // The log may begin after a prepare. Until one names the coordinator, it is taken to be the
    // first group that owns slots.
    let coordinator = groups.find(({ at }) => at.slots.length > 0)?.group ?? 0;
    for (const { index, stamp, step } of stepsIn(each)) {
      if (index > (lasts.get(each.group) ?? index)) break;
      if (step.kind === 'hold') coordinator = step.coordinator;
      if (step.kind !== 'release' || !step.hasEffect || coordinator === each.group) continue;
      if (step.lock <= (lastDecided.get(each.group) ?? 0)) continue;
      // No decision was found, but it may be in the compacted part of the coordinator's log. The
      // stamp of a decision is at most that of its commit, so the coordinator has the decision of
      // every commit from before its end.
      const coordinatorEndStamp = endStamps.get(coordinator) ?? Number.POSITIVE_INFINITY;
      if (stamp >= coordinatorEndStamp) lasts.set(each.group, index - 1);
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
      // An empty release aborts. It also follows a decided release, so that the slots are unlocked
      // even if that one fails. Otherwise the lock is gone by then, and it does nothing.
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

/**
 * The release with only the parts before `place`. Its `contents`, the keys that it replaces, are
 * left out too, because they are written after all parts.
 */
function releaseBefore(release: Buffer, place: number): Buffer {
  const { lock, parts, corrected } = readRelease(release);
  return packRelease({ lock, parts: parts.filter((each) => each < place), corrected });
}

/** The release that the coordinator has decided for a lock; undefined if it has none. */
function releaseOf(
  coordinating: GroupWithSteps,
  participant: number,
  number: number,
): Buffer | undefined {
  const isIt = ({ group, lock }: UnacknowledgedCommit): boolean =>
    group === participant && lock === number;
  const unacknowledged = coordinating.twoPhase.unacknowledged.find(isIt);
  if (unacknowledged !== undefined) return unacknowledged.release;
  // The coordinator's state forgets a commit when the participant acknowledges it, which takes only
  // a majority of the participant's replicas. The restored replica may not be among them and still
  // hold the lock, so the decision is also looked for in the coordinator's log.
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
