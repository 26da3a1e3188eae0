// Chooses the number of groups, and which ones to remove: pure functions of the cluster's status.

import type { ClusterStatus, GroupStatus, ServerCapacity } from '../../metadata/index.js';

export interface GroupChoice {
  /** The number of new groups. */
  readonly added: number;
  /** The number of replicas of each new group. */
  readonly replicas: number;
  readonly removed: readonly number[];
  readonly notes: readonly string[];
}

/** `servers`: those that are to have replicas, by their numbers. `wanted`: the operator's count. */
export function chooseGroups(
  { groups, desiredReplicas = 0 }: Pick<ClusterStatus, 'groups' | 'desiredReplicas'>,
  servers: ReadonlyMap<number, Pick<ServerCapacity, 'threads'>>,
  wanted: number | undefined,
): GroupChoice {
  const replicas = groups.reduce((most, group) => Math.max(most, voterCount(group)), 1);
  const threads = [...servers.values()].reduce((sum, each) => sum + each.threads, 0);
  // With no more servers than replicas, every server has a replica of every group and executes all
  // writes, so more groups would not help. With more servers, there is one group for each.
  const least = servers.size > Math.max(replicas, desiredReplicas) ? servers.size : 1;
  // There are more groups than servers only if each replica gets a thread of its own.
  const most = Math.max(servers.size, Math.floor(threads / replicas), 1);
  const count = wanted ?? Math.min(Math.max(groups.length, least), most);
  const notes: string[] = [];
  if (Math.max(count, wanted ?? groups.length) > most) {
    notes.push(
      `These servers have cores for at most ${most} ${most === 1 ? 'group' : 'groups'}. ` +
        'More groups have to share threads, which is slower.',
    );
  } else if (wanted === undefined && count > groups.length) {
    notes.push('There will be one group for each server. --groups sets another number.');
  }
  if (count > groups.length && Math.max(replicas, desiredReplicas) < 3 && servers.size >= 3) {
    notes.push('The groups tolerate no failure. `holt cluster set-replicas 3` adds replicas.');
  }
  // The groups with the most voters stay. Ties are broken so that less is copied: first in favour
  // of groups that have slots, then of those with fewer replicas on servers that must be emptied.
  const misplaced = (group: GroupStatus): number =>
    group.replicas.filter(({ server }) => !servers.has(server)).length;
  const ranked = groups.toSorted(
    (a, b) =>
      voterCount(b) - voterCount(a) ||
      Math.sign(b.slots.length) - Math.sign(a.slots.length) ||
      misplaced(a) - misplaced(b),
  );
  for (const kept of ranked.slice(0, count).filter((each) => voterCount(each) < replicas)) {
    notes.push(
      `Group ${kept.group} has only ${voterCount(kept)} of ${replicas} voters, so its slots are ` +
        `less safe. \`holt cluster set-replicas ${replicas}\` adds replicas.`,
    );
  }
  const removed = ranked.slice(count).map(({ group }) => group);
  return { added: Math.max(0, count - groups.length), replicas, removed, notes };
}

function voterCount({ replicas }: GroupStatus): number {
  return replicas.filter(({ state }) => state !== 'learner').length;
}
