// The connections of a server's proxy, exports and hub of messages to other servers.

import {
  dialOwner,
  type Network,
  nodeClock,
  nodeEffects,
  nodeTimers,
} from '../../raft/internal.js';
import type { ClusterView, ServerRecord } from '../cluster/index.js';
import type { Logger } from '../group/index.js';
import type { Connect } from '../link/index.js';
import { dialMetadata, messagesTopic, metadataMember } from '../metadata/index.js';
import {
  Exports,
  type ExportsOptions,
  exportTopic,
  RedisReplicas,
} from '../migration/export/index.js';
import { MessageHub } from '../pubsub/index.js';
import type { RunningReplica } from './replica/replica.js';

/** The server that opens the connections. */
export interface Caller<Replica = RunningReplica> {
  readonly clusterId: string;
  readonly self: ServerRecord;
  readonly view: ClusterView;
  readonly findReplica: (replicaId: string) => Replica | undefined;
  readonly secret: string;
  readonly network: Network;
  readonly log: Logger;
}

type Connected = Parameters<Connect>[1];

/** How the proxy connects to the leader of a group: within the process, or over the bus. */
export function connectTo(caller: Caller<Pick<RunningReplica, 'openLink'>>): Connect {
  const { self, view, findReplica } = caller;
  return (to, done) => {
    const own = findReplica(to.replicaId);
    if (own !== undefined) return done(undefined, own.openLink(self.directoryReplicaId));
    const found = view.map.groups.find(({ replicas }) => replicas.some((each) => each === to));
    if (found === undefined) return done(new Error('the group is gone'), undefined);
    dialReplica(caller, found.group, to, done);
  };
}

export function serverExports(caller: Caller): { exports: Exports; redisReplicas: RedisReplicas } {
  const { self, view, findReplica, log } = caller;
  const options: ExportsOptions = {
    serverNumber: self.serverNumber,
    view,
    connect(group, to, done) {
      const own = findReplica(to.replicaId);
      if (own !== undefined) done(undefined, own.openExport());
      else dialReplica(caller, group, to, done, exportTopic);
    },
    timers: nodeTimers,
    nowMs: () => nodeClock.wallMs(),
    monotonicMs: () => nodeClock.monotonicMs(),
    onEvent: (level, text, fields) => log[level](fields, text),
  };
  return { exports: new Exports(options), redisReplicas: new RedisReplicas(options) };
}

/**
 * Messages of clients between all servers, which connect through the port of the metadata group.
 */
export function messagesBetween(caller: Caller): MessageHub {
  const { clusterId, self, view, secret, network, log } = caller;
  const identity = { clusterId, replicaId: self.directoryReplicaId, secret };
  const dial = dialMetadata(identity, { ...nodeEffects, network }, messagesTopic);
  return new MessageHub({
    serverNumber: self.serverNumber,
    view,
    dial: (server, done) => dial(metadataMember(server), done),
    timers: nodeTimers,
    monotonicMs: () => nodeClock.monotonicMs(),
    onEvent: (level, text, fields) => log[level](fields, text),
  });
}

function dialReplica(
  { clusterId, self, secret, network }: Caller<unknown>,
  group: number,
  { replicaId, host, busPort: port }: Parameters<Connect>[0],
  done: Connected,
  topic = 0,
): void {
  const identity = { clusterId, group, replicaId: self.directoryReplicaId };
  const dialling = { ...nodeEffects, network, identity, secret: Buffer.from(secret), topic };
  dialOwner(dialling, { replicaId, host, port }, done);
}
