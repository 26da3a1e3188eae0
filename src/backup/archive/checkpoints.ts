// Finds a time up to which the logs of all groups fit together, without pausing any of them.
//
// Groups are asked at slightly different moments, and their clocks differ. So a single answer of
// each could have the commit of a transaction, but lack its decision. Therefore all are asked
// twice:
//
//   group 1   ── first ───┊──── second        Whatever caused an entry up to a first answer was
//   group 2   ───── first ┊ second            committed before it, and so is within a second one.
//
// The checkpoint's time is below the stamps of all entries between the two answers. A cause has no
// later stamp than its effect, so the entries up to that time, or any earlier one, are complete.

import type { LogIndex } from '../../../raft/internal.js';
import type { LogPosition } from '../../group/index.js';
import type { Checkpoint } from './manifest.js';
import { fromAnyReplica, type SourceGroup } from './replicas.js';

export interface SurveyedGroup extends SourceGroup {
  /** It has probed the last archived entry. */
  readonly first: LogPosition;
  readonly second: LogPosition;
}

/** Groups that do not answer are left out, and reported in `errors`. */
export async function surveyGroups(
  groups: readonly SourceGroup[],
  archivedIndexOf: (group: number) => LogIndex,
): Promise<{ surveyed: SurveyedGroup[]; errors: Error[] }> {
  const errors: Error[] = [];
  const answered = async <Result>(requests: Promise<Result>[]): Promise<Result[]> => {
    const results = await Promise.all(requests.map((it) => it.catch((e) => void errors.push(e))));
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
