// The parts from which a replica is made, and its reports to the server. A worker thread has its
// own `ProcessFacts` and `ReplicaEvents` (`../threads/host-replicas.ts`).

import type {
  FileIdentity,
  Membership,
  Network,
  RaftOptions,
  ReplicaIdentity,
  Watchdog,
} from '../../../raft/internal.js';
import type { ClusterMap, GroupLeadership, GroupMember } from '../../cluster/index.js';
import type { ClusterAccess, PortThreads, ProcessFacts } from '../../frontend/index.js';
import type { FailureEvents } from '../../group/index.js';
import type { Connect } from '../../link/index.js';
import type { ServerOptions, SettingsChange } from '../../options/index.js';
import type { MessageExchange } from '../../pubsub/index.js';

export interface ReplicaConfig {
  readonly directory: string;
  readonly clusterId: string;
  readonly group: number;
  readonly replicaId: string;
  readonly voteFile: FileIdentity;
  /** The base port of the server, from which the ports of its replicas are counted. */
  readonly basePort: number;
  /** The cluster map at the start; `onMap` brings newer ones. */
  readonly map: ClusterMap;
  /** This replica, with the ports on which it listens. */
  readonly self: GroupMember;
  /** The membership until the log or a snapshot says otherwise. */
  readonly membership: Membership;
  readonly options: ServerOptions;
  readonly raft: RaftOptions;
  /** Changes with every start of the operating system. */
  readonly bootId: string;
  readonly process: ProcessFacts;
  /** The memory that the process may use. */
  readonly memoryBytes: number;
  /** So many threads of the process may build graphs of vectors. */
  readonly linkThreadCount: number;
}

export interface ReplicaEvents extends FailureEvents {
  /** The leader of the group has changed. */
  onLeadership(leadership: GroupLeadership): void;
  /**
   * Publishes options that were set here to all ports of the server, which take them with
   * `changeSettings`.
   */
  onSettings(change: SettingsChange): void;
  readonly cluster: ClusterAccess;
  /** How the other replicas of the group are reached. */
  readonly network: Network;
  /** The same for all replicas of the process. */
  readonly watchdog: Watchdog;
  /** How the leader of another group is reached. */
  readonly connect: Connect;
  readonly messages: MessageExchange;
  readonly threads?: PortThreads;
}

export function identityOf({ clusterId, group, replicaId }: ReplicaConfig): ReplicaIdentity {
  return { clusterId, group, replicaId };
}
