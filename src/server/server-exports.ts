// Connects the exports of a server with the replicas of the cluster.

import { dialOwner, type Network, nodeChance, nodeClock, nodeTimers } from '../../raft/index.js';
import type { ClusterView, ServerRecord } from '../cluster/index.js';
import { Exports, exportTopic } from '../export/index.js';
import { connectInProcess } from '../link/index.js';
import type { Replica } from './replica/replica.js';

export function serverExports(server: {
  readonly self: ServerRecord;
  readonly view: ClusterView;
  readonly findReplica: (replicaId: string) => Replica | undefined;
  readonly busSecret: string;
  readonly network: Network;
  readonly log: Record<'info' | 'warn', (fields: object, text: string) => void>;
}): Exports {
  const { self, view, network, log } = server;
  return new Exports({
    serverNumber: self.serverNumber,
    view,
    connect(group, { replicaId, host, busPort: port }, done) {
      const own = server.findReplica(replicaId);
      if (own !== undefined) {
        const [asking, serving] = connectInProcess((callback) => nodeTimers.atTurnEnd(callback));
        own.acceptExport(serving);
        return done(undefined, asking);
      }
      const identity = { clusterId: view.map.clusterId, group, replicaId: self.directoryReplicaId };
      const effects = { network, timers: nodeTimers, chance: nodeChance };
      const secret = Buffer.from(server.busSecret);
      dialOwner(
        { ...effects, identity, secret, topic: exportTopic },
        { replicaId, host, port },
        done,
      );
    },
    timers: nodeTimers,
    nowMs: () => nodeClock.wallMs(),
    monotonicMs: () => nodeClock.monotonicMs(),
    onEvent: (level, text, fields) => log[level](fields, text),
  });
}
