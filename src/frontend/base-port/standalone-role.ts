// What ROLE, HELLO and WAIT say at a base port, which clients see as a standalone Redis.

import {
  busPortOffset,
  type ClusterView,
  type ServerRecord,
  Topology,
} from '../../cluster/index.js';

/** To clients the proxy is the leader and only member of a group. */
export function topologyOf(server: ServerRecord): Topology {
  const { directoryReplicaId: replicaId, serverNumber, basePort } = server;
  const { host, basePort: clientPort } = server.announced ?? server;
  const self = { replicaId, serverNumber, host, clientPort, busPort: basePort + busPortOffset };
  const topology = new Topology(0, [self], replicaId, {
    owns: () => false,
    firstOwned: undefined,
    ownerElsewhere: () => undefined,
  });
  topology.onLeadership(replicaId, 0);
  return topology;
}

/** An answered write is on a majority of its group, of which the base port stands for one. */
export function guaranteedCopies(view: ClusterView): number {
  const voters = view.map.groups.map(
    ({ replicas }) => replicas.filter(({ role }) => role === 'voter').length,
  );
  return voters.length === 0 ? 0 : Math.floor(Math.min(...voters) / 2);
}
