// The facts that server commands use, for a proxy. It has no state, no log and no peers, and looks
// like a Redis that stands alone. A client that wants to know about a replica asks at the replica's
// port.

import type { ReplicaContext } from '../client/index.js';
import { SnapshotLeases } from '../client/index.js';
import type { ClusterView, ServerRecord } from '../cluster/index.js';
import { busPortOffset, Topology } from '../cluster/index.js';
import type { GroupSnapshots } from './group-snapshots.js';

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

/**
 * Its peers are only those that WAIT may count: an answered write is on the disks of a majority,
 * one of which stands for this server.
 */
function standingAlone(view: ClusterView): ReturnType<ReplicaContext['raft']> {
  const voters = view.map.groups.map(
    ({ replicas }) => replicas.filter(({ role }) => role === 'voter').length,
  );
  const count = voters.length === 0 ? 0 : Math.floor(Math.min(...voters) / 2);
  return {
    role: 'leader',
    term: 0,
    leaderId: undefined,
    commitIndex: 0,
    appliedIndex: 0,
    lastIndex: 0,
    durableIndex: 0,
    baseIndex: 0,
    logBytes: 0,
    peers: Array.from({ length: count }, () => ({
      replicaId: '',
      isLinked: true,
      matchIndex: 0,
      state: undefined,
    })),
    snapshotTransfers: [],
    isInstalling: false,
    heldIndex: undefined,
    isServing: true,
  };
}

const noSnapshots = new Error('a proxy has no state of its own: ask a replica');

/** Stands for a replica, which a proxy does not have. */
export function withoutReplica(
  view: ClusterView,
  snapshots: Pick<GroupSnapshots, 'isTaking' | 'changes'>,
): ReplicaContext {
  return {
    raft: () => standingAlone(view),
    links: () => [],
    members: undefined,
    takeOver: () => {},
    keysInSlot: () => 0,
    namesInSlot: () => [],
    savedIndex: () => 0,
    disk: { isLow: false, freeBytes: 0 },
    snapshots: {
      status: () => ({
        isTaking: snapshots.isTaking,
        takingMs: undefined,
        newest: undefined,
        lastError: undefined,
        lastMs: undefined,
        logBytes: 0,
      }),
      changes: () => snapshots.changes,
      take: (done) => done(noSnapshots, undefined),
      hold: (_snapshot, done) => done(noSnapshots),
    },
    leases: new SnapshotLeases(() => () => {}, { after: () => () => {} }),
  };
}
