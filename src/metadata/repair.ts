// Restores the redundancy of groups: pure functions of the metadata and the reports
// (docs/decisions/cluster.md#repair).

import type { GroupRecord, PlacedReplica } from '../cluster/index.js';
import type { MetadataStep } from './changes.js';
import type { GroupReport } from './group-report.js';
import { type MetadataState, openServers } from './metadata-state.js';
import { Placement } from './placement.js';
import type { Observed } from './plan.js';

/** Rebuilds the replicas of servers that are gone. `newReplicaId` returns an unused id. */
export function planRepairs(
  state: MetadataState,
  { reports, isUp }: Observed,
  isGone: (serverNumber: number) => boolean,
  newReplicaId: () => string,
): MetadataStep[] {
  const { map, leavingGroups = [] } = state;
  if (!map.servers.some(({ serverNumber }) => isGone(serverNumber))) return [];
  const placement = placementOf(state, isUp);
  return map.groups.flatMap(({ group, replicas }) => {
    // A group without a leader could not take a new replica.
    if (!reports.has(group) || leavingGroups.includes(group)) return [];
    return replicas
      .filter(({ role, serverNumber }) => role !== 'leaving' && isGone(serverNumber))
      .flatMap((replica) => placement.replace(group, replica, newReplicaId()) ?? []);
  });
}

/** Adds learners to groups with fewer than `desiredReplicas` voters, and promotes them. */
export function planMissingReplicas(
  state: MetadataState,
  { reports, isUp, isDiskLow }: Observed,
  newReplicaId: () => string,
): MetadataStep[] {
  const { map, leavingGroups = [] } = state;
  const { desiredReplicas = 0 } = map;
  const steps: MetadataStep[] = [];
  let placement: Placement | undefined;
  for (const record of desiredReplicas === 0 ? [] : map.groups) {
    const { group } = record;
    const report = reports.get(group);
    const voterCount = withRole(record, 'voter').length;
    const missing = desiredReplicas - voterCount;
    if (missing <= 0 || report === undefined || leavingGroups.includes(group)) continue;
    const learners = withRole(record, 'learner').filter(({ serverNumber }) => isUp(serverNumber));
    const ready = learners.filter((learner) => canVote(learner, report)).slice(0, missing);
    // Two voters are less available than one, so the second waits for the third.
    if (voterCount + ready.length >= Math.min(3, desiredReplicas)) {
      for (const { replicaId } of ready) steps.push({ kind: 'promote', group, replicaId });
    }
    placement ??= placementOf(state, (server) => isUp(server) && !isDiskLow?.(server));
    for (const server of placement.fewest(group, missing - learners.length)) {
      const learner = { replicaId: newReplicaId(), role: 'learner', isFounder: false } as const;
      const replica = placement.add(group, server, learner);
      if (replica !== undefined) steps.push({ kind: 'place', group, replica });
    }
  }
  return steps;
}

function withRole({ replicas }: GroupRecord, wanted: PlacedReplica['role']): PlacedReplica[] {
  return replicas.filter(({ role }) => role === wanted);
}

function canVote({ replicaId }: PlacedReplica, { current, unfit = [] }: GroupReport): boolean {
  return current.includes(replicaId) && unfit.every((member) => member.replicaId !== replicaId);
}

function placementOf(state: MetadataState, isUp: Observed['isUp']): Placement {
  const servers = openServers(state).filter(({ serverNumber }) => isUp(serverNumber));
  return new Placement(servers, state.map.groups);
}
