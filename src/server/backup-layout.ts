// Which replicas a scheduled backup asks for their snapshots.

import type { BackupLayout } from '../backup/schedule/index.js';
import { type ClusterView, isOutvoted, type PlacedReplica } from '../cluster/index.js';
import { metadataMember } from '../metadata/index.js';

/**
 * The replica of this server comes first, because its bytes need not cross the network. Followers
 * come before the leader, which has the most work. One whose data is wrong is left out.
 */
export function groupsToCopy(view: ClusterView, ownNumber: number): BackupLayout['groups'] {
  const servers = new Map(view.map.servers.map((server) => [server.serverNumber, server]));
  return view.map.groups.map(({ group, replicas, leftOut = [] }) => {
    const rankOf = (replica: PlacedReplica): number => {
      if (view.healthOf(replica.replicaId) !== 'online') return 3;
      if (replica.serverNumber === ownNumber) return 0;
      return replica === view.leaderOf(group) ? 2 : 1;
    };
    const ranked = replicas
      .filter(({ replicaId }) => !isOutvoted(view.problems, replicaId, replicas.length))
      .toSorted((one, other) => rankOf(one) - rankOf(other));
    return {
      group,
      leftOut,
      slots: view.slotsOf(group),
      replicas: ranked.flatMap(({ replicaId, serverNumber }) => {
        const server = servers.get(serverNumber);
        return server === undefined
          ? []
          : [{ replicaId, serverNumber, server: metadataMember(server) }];
      }),
    };
  });
}
