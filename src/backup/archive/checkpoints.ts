// Finds a time up to which the logs of all groups fit together, without pausing any of them.
//
// Groups are asked at slightly different moments, and their clocks differ. Suppose that group 1
// answers, then decides a transaction, and group 2 commits its part before it answers too. A
// restore to these two answers would have half of the transaction. Therefore all groups are asked
// twice, and the second round begins when the first has ended:
//
//   group 1   ── first ───┊──── second        Whatever caused an entry up to a first answer was
//   group 2   ───── first ┊ second            committed before it, and so is within a second one.
//
// The log is uploaded up to the second answers. But an entry between the two answers of its group
// may again lack its cause, so the checkpoint's time is below the stamps of all such entries. A
// cause never has a later stamp than its effect, so a restore to that time, or to any earlier one,
// has the cause of every entry that it applies.

import type { LogIndex } from '../../../raft/internal.js';
import type { LogPosition } from '../../group/index.js';
import type { Checkpoint } from './manifest.js';
import { fromAnyReplica, type SourceGroup } from './replicas.js';

export interface SurveyedGroup extends SourceGroup {
  /** Its `probed` is the last archived entry, if the replica still has that. */
  readonly first: LogPosition;
  /** Its `probed` is the entry that follows the last one of `first`. */
  readonly second: LogPosition;
}

/** Groups that do not answer are left out, and reported in `errors`. */
export async function surveyGroups(
  groups: readonly SourceGroup[],
  archivedIndexOf: (group: number) => LogIndex,
): Promise<{ surveyed: SurveyedGroup[]; errors: Error[] }> {
  const errors: Error[] = [];
  const answered = async <Result>(requests: Promise<Result>[]): Promise<Result[]> => {
    const noteError = (error: Error): undefined => {
      errors.push(error);
    };
    const results = await Promise.all(requests.map((request) => request.catch(noteError)));
    return results.filter((result) => result !== undefined);
  };
  const firsts = await answered(
    groups.map((group) =>
      fromAnyReplica(group, async (replica) => {
        const first = await replica.source.position(archivedIndexOf(group.group));
        return { ...group, replicas: [...new Set([replica, ...group.replicas])], first };
      }),
    ),
  );
  const surveyed = await answered(
    firsts.map((group) =>
      fromAnyReplica(group, async ({ source }) => {
        const nextIndex = group.first.last.index + 1;
        return { ...group, second: await source.position(nextIndex, archivedIndexOf(group.group)) };
      }),
    ),
  );
  return { surveyed, errors };
}

/** `groups`: all of the cluster. `begunMs`: the time before the first question. */
export function checkpointOf(groups: readonly SurveyedGroup[], begunMs: number): Checkpoint {
  const latestMs = Math.max(begunMs, ...groups.map(({ first }) => first.last.stamp));
  const limits = groups
    .filter(({ first, second }) => second.last.index > first.last.index)
    .map(({ first, second }) => (second.probed ?? first.last).stamp - 1);
  return {
    ms: Math.min(latestMs, ...limits),
    indexes: Object.fromEntries(groups.map(({ group, second }) => [group, second.last.index])),
  };
}
