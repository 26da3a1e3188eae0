// How many server failures the cluster tolerates now, and which groups lack voters.

import type { ClusterMap, GroupRecord, Redundancy } from '../cluster/index.js';
import type { GroupReport } from './group-report.js';
import type { Observed } from './plan.js';

/**
 * `metadataVoters` are replica ids. They count because a cluster that has lost their majority
 * cannot be repaired.
 */
export function redundancyOf(
  map: ClusterMap,
  { reports, isUp }: Observed,
  metadataVoters: readonly string[],
  isHealthy = (replicaId: string, { current }: GroupReport) => current.includes(replicaId),
): Redundancy {
  const connected = map.servers.filter(
    (server) => metadataVoters.includes(server.directoryReplicaId) && isUp(server.serverNumber),
  );
  let tolerated = connected.length - majorityOf(metadataVoters.length);
  const degradedGroups: number[] = [];
  for (const record of map.groups) {
    const report = reports.get(record.group);
    const voters = report?.voters ?? [];
    const healthy = voters.filter((replicaId) => isHealthy(replicaId, report!)).length;
    tolerated = Math.min(tolerated, healthy - majorityOf(voters.length));
    if (healthy < expectedVoters(map, record)) degradedGroups.push(record.group);
  }
  return { failuresTolerated: Math.max(0, tolerated), degradedGroups };
}

function majorityOf(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

function expectedVoters({ servers, desiredReplicas }: ClusterMap, group: GroupRecord): number {
  // A single server is a choice, and no reason for a permanent warning.
  if (servers.length === 1) return 1;
  if (desiredReplicas) return desiredReplicas;
  const placed = group.replicas.filter(({ role }) => role === 'voter').length;
  // Two voters are less available than one, so the third is missing.
  return placed === 2 ? 3 : placed;
}
