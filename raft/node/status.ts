// How a replica and its peers are, for people and for tools that watch.

import type {
  BacklogReport,
  LogIndex,
  MemoryUse,
  RaftCore,
  ReplicaId,
  RoleKind,
  Term,
} from '../core/index.js';
import { membersOf } from '../core/index.js';
import type { Journal } from '../log/index.js';
import type { SnapshotTransfer } from '../snapshot/index.js';
import type { StateMachine } from '../state-machine.js';
import type { Transport } from '../transport.js';
import type { PeerReports } from './peer-reports.js';
import type { SnapshotExchange } from './snapshot-exchange.js';

export interface PeerStatus {
  readonly replicaId: ReplicaId;
  readonly isLinked: boolean;
  /** As the leader believes; undefined on other replicas. */
  readonly matchIndex: LogIndex | undefined;
  readonly state: string | undefined;
  /** It has much of the log left to apply, as the leader heard. */
  readonly isBehind?: boolean;
  /** As the leader heard lately; undefined: nothing, as from release 0.1.0. */
  readonly memory?: MemoryUse | undefined;
}

export interface RaftStatus {
  readonly role: RoleKind;
  readonly term: Term;
  readonly leaderId: ReplicaId | undefined;
  readonly commitIndex: LogIndex;
  readonly appliedIndex: LogIndex;
  readonly lastIndex: LogIndex;
  /** Where the log on this replica's own disk ends. */
  readonly durableIndex: LogIndex;
  /** Entries up to here were cut from the log; a snapshot replaces them. */
  readonly baseIndex: LogIndex;
  readonly logBytes: number;
  readonly peers: readonly PeerStatus[];
  /** Snapshots that are being sent to or received by this replica. */
  readonly snapshotTransfers: readonly SnapshotTransfer[];
  /** A snapshot is replacing the state. */
  readonly isInstalling: boolean;
  /** The entry that the state machine does not take (see `StateMachine.heldIndex`). */
  readonly heldIndex?: LogIndex | undefined;
}

export function statusOf(parts: {
  readonly self: ReplicaId;
  readonly core: RaftCore;
  readonly transport: Pick<Transport, 'isLinked'>;
  readonly machine: Pick<StateMachine, 'appliedIndex' | 'heldIndex'>;
  readonly journal: Pick<Journal, 'baseIndex' | 'byteLength'>;
  readonly peerReports: PeerReports;
  readonly exchange: Pick<SnapshotExchange, 'isInstalling' | 'transfers'>;
}): RaftStatus {
  const { self, core, transport, machine, journal, peerReports, exchange } = parts;
  const peers = membersOf(core.configuration)
    .filter((replicaId) => replicaId !== self)
    .map((replicaId) => {
      const progress = core.progressOf(replicaId);
      return {
        replicaId,
        isLinked: transport.isLinked(replicaId),
        matchIndex: progress?.match,
        state: progress?.state.kind,
        isBehind: progress?.isBehind === true,
        memory: peerReports.of(replicaId)?.memory,
      };
    });
  return {
    role: core.role,
    term: core.term,
    leaderId: core.leaderId,
    commitIndex: core.commitIndex,
    appliedIndex: machine.appliedIndex,
    lastIndex: core.lastIndex,
    durableIndex: core.durableIndex,
    baseIndex: journal.baseIndex,
    logBytes: journal.byteLength,
    peers,
    snapshotTransfers: exchange.transfers,
    isInstalling: exchange.isInstalling,
    heldIndex: machine.heldIndex,
  };
}

/** Another member, as its leader sees it when it decides how fast to take writes. */
export interface FollowerProgress {
  readonly replicaId: ReplicaId;
  readonly isVoter: boolean;
  /** It has answered a heartbeat lately. */
  readonly isHeard: boolean;
  readonly matchIndex: LogIndex;
  /** The snapshot that it is being sent. */
  readonly transfer: Pick<SnapshotTransfer, 'doneBytes' | 'totalBytes'> | undefined;
  readonly backlog: BacklogReport | undefined;
}

/** Empty unless this replica leads. */
export function followersOf(
  core: Pick<RaftCore, 'configuration' | 'progressOf'>,
  peerReports: PeerReports,
  transfers: readonly SnapshotTransfer[],
): FollowerProgress[] {
  return membersOf(core.configuration).flatMap((replicaId) => {
    const progress = core.progressOf(replicaId);
    if (progress === undefined) return [];
    const report = peerReports.of(replicaId);
    return {
      replicaId,
      isVoter: core.configuration.voters.includes(replicaId),
      isHeard: report !== undefined,
      matchIndex: progress.match,
      transfer: transfers.find(({ peer }) => peer === replicaId),
      backlog: report?.backlog,
    };
  });
}
