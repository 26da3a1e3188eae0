// The connections of a server's proxy and of its hub of messages to other servers.

import { dialOwner, type Network, nodeChance, nodeClock, nodeTimers } from '../../raft/index.js';
import type { ClusterView, ServerRecord } from '../cluster/index.js';
import type { Logger } from '../group/index.js';
import { type Connect, connectInProcess } from '../link/index.js';
import { dialMetadata, messagesTopic, metadataMember } from '../metadata/index.js';
import type { ServerOptions } from '../options/index.js';
import { MessageHub } from '../pubsub/index.js';
import type { HostedReplicas } from './hosted-replicas.js';

/** How the proxy connects to the leader of a group: within the process, or over the bus. */
export function connectTo(
  clusterId: string,
  { directoryReplicaId }: ServerRecord,
  view: ClusterView,
  replicas: HostedReplicas,
  options: ServerOptions,
  network: Network,
): Connect {
  return (to, done) => {
    const own = replicas.find(to.replicaId);
    if (own !== undefined) {
      const [proxyEnd, groupEnd] = connectInProcess((callback) => nodeTimers.atTurnEnd(callback));
      own.acceptProxy(directoryReplicaId, groupEnd);
      return done(undefined, proxyEnd);
    }
    const found = view.map.groups.find(({ replicas: placed }) =>
      placed.some((each) => each === to),
    );
    if (found === undefined) return done(new Error('the group is gone'), undefined);
    dialOwner(
      {
        identity: { clusterId, group: found.group, replicaId: directoryReplicaId },
        secret: Buffer.from(options.busSecret),
        network,
        timers: nodeTimers,
        chance: nodeChance,
      },
      { replicaId: to.replicaId, host: to.host, port: to.busPort },
      done,
    );
  };
}

/**
 * Messages of clients between all servers, which connect through the port of the metadata group.
 */
export function messagesBetween(
  clusterId: string,
  { serverNumber, directoryReplicaId: replicaId }: ServerRecord,
  view: ClusterView,
  { busSecret: secret }: ServerOptions,
  network: Network,
  log: Logger,
): MessageHub {
  const effects = { network, timers: nodeTimers, chance: nodeChance };
  const dial = dialMetadata({ clusterId, replicaId, secret }, effects, messagesTopic);
  return new MessageHub({
    serverNumber,
    view,
    dial: (server, done) => dial(metadataMember(server), done),
    timers: nodeTimers,
    monotonicMs: () => nodeClock.monotonicMs(),
    onEvent: (level, text, fields) => log[level](fields, text),
  });
}
