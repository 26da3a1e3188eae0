// The facts that server commands and INFO may know: about the port that their client uses, and
// about the replica behind it.

import type {
  BusLink,
  RaftStatus,
  Snapshot,
  SnapshotStatus,
  SnapshotTaken,
} from '../../raft/internal.js';
import type { ErrorReply } from '../../resp/internal.js';
import type {
  ColdCounts,
  FeedReport,
  FeedStatistics,
  ScriptCounts,
  SearchStatistics,
  SlotRange,
} from '../../sqlite-sm/internal.js';
import type { ArchiveFacts, BackupFacts } from '../backup/schedule/index.js';
import type {
  ClusterProblems,
  ClusterReport,
  ReportRequest,
  Shard,
  Standing,
  Topology,
} from '../cluster/index.js';
import type { KeyCounts, PendingCommand, WriteFlowReport } from '../link/index.js';
import type {
  Answer,
  ClusterRequest,
  GroupStepDone,
  HandOver,
  SlotProgress,
} from '../metadata/index.js';
import type { Exports, RedisReplicas } from '../migration/export/index.js';
import type { Settings } from '../options/index.js';
import type {
  AccessLog,
  LatencyMonitor,
  RaftStatistics,
  SlowLog,
  Statistics,
} from '../statistics/index.js';
import type { LockAdministration } from '../transactions/index.js';
import type { User, Users } from '../users/index.js';
import type { ClientPause } from './client-pause.js';
import type { CommandFacts } from './command-facts.js';
import type { Session } from './connection/session.js';
import type { MemberAdministration } from './member-administration.js';
import type { SentinelView } from './sentinel-view.js';
import type { SnapshotPins } from './snapshot-pins.js';
import type { KeyTracking } from './subscriptions/key-tracking.js';
import type { Subscriptions } from './subscriptions/subscriptions.js';
import type { PresentCertificates } from './tls/first-bytes.js';

export interface ServerContext {
  readonly process: ProcessFacts;
  /** Shown and changed by CONFIG. `settings.values` are the present options. */
  readonly settings: Settings;
  /** The port on which clients connect. They may be told another one. */
  readonly clientPort: number;
  readonly nowMs: () => number;
  readonly topology: Topology;
  readonly clusterId: string;
  readonly cluster: ClusterAccess;
  /** All groups, as clients see them; empty when nothing is known for certain. */
  readonly shards: () => readonly Shard[];
  /** The last report from the metadata group. */
  readonly problems: () => ClusterProblems;
  readonly clients: () => readonly ClientView[];
  readonly subscriptions: Subscriptions;
  readonly tracking: KeyTracking;
  readonly pause: ClientPause;
  readonly blocked: {
    readonly count: number;
    /** Keys for which clients wait. See `BlockedClients`. */
    readonly countKeys: (areNeeded: boolean) => number;
    /** Answers clients whose condition is met. */
    readonly check: () => void;
    /** See `BlockedClients`. */
    readonly recallPops: () => () => boolean;
    /** By session id. False when the client is not blocked. See `BlockedClients`. */
    readonly unblock: (sessionId: number, error: ErrorReply | undefined) => boolean;
  };
  readonly statistics: Statistics;
  readonly slowLog: SlowLog;
  readonly latency: LatencyMonitor;
  readonly users: Users;
  /** Commands and logins that were refused to users. */
  readonly accessLog: AccessLog;
  /** At a replica, for the dashboard. */
  readonly feedReports?: () => readonly FeedReport[];
  readonly indexesWithFailures?: () => readonly { readonly db: number; readonly name: string }[];
  /** Keys and keys with an expiry of a database. */
  readonly keyspace: (database: number) => KeyCounts;
  readonly scripts: () => ScriptCounts;
  readonly search: () => SearchStatistics;
  readonly feeds: () => FeedStatistics;
  /** At a proxy, which has no keys: the four above have what the groups reported last. */
  readonly keyspaces?: {
    /** Asks all groups. Returns a function that says whether they have answered. */
    readonly ask: (session: Session) => () => boolean;
    /** Groups that did not answer the last time. */
    readonly silentCount: number;
  };
  /** At a proxy: of all groups, as they have reported last. */
  readonly writeFlow?: () => WriteFlowReport;
  /** At a proxy: those of the leaders of all groups. See `GroupSnapshots`. */
  readonly groupSnapshots?: {
    readonly savedMs: number | undefined;
    readonly historyStartMs?: number | undefined;
    readonly isTaking: boolean;
    readonly changes: number;
    readonly take: (
      session: Session,
      isInBackground: boolean,
      done: (refusal: ErrorReply | undefined) => void,
    ) => void;
  };
  /** At a proxy, for WAIT: how many disks besides the leader's have each answered write. */
  readonly guaranteedCopies?: () => number;
  /** At a proxy. */
  readonly clusterCounts?: () => ClusterCounts;
  /** At a proxy. Returns undefined until the metadata group has reported it. */
  readonly redundancy?: () => ClusterProblems['redundancy'];
  /** At a proxy: its links to the leaders of groups. */
  readonly links?: { readonly openCount: number; readonly unansweredCount: number };
  /** At a proxy: commands with keys of several groups. See `CrossGroupCounts`. */
  readonly crossGroup?: {
    readonly committed: number;
    readonly readAtOnce: number;
    readonly deferred: number;
  };
  /** At a proxy: for clients that ask it as a Redis Sentinel. */
  readonly sentinel?: SentinelView;
  /** Blocks the thread. Milliseconds. */
  readonly sleep: (milliseconds: number) => void;
  /** All server commands, for COMMAND. */
  readonly serverCommands: readonly CommandFacts[];
  /** Formats sections of INFO. The fields are defined in `src/monitoring/metrics/`. */
  readonly infoText: (context: ServerContext, sections: readonly string[]) => string;
  /** Omitted at a base port, which clients see as a standalone Redis. */
  readonly replica?: ReplicaContext;
}

/** The replica behind a replica port. */
export interface ReplicaContext {
  readonly raft: () => RaftStatus & { readonly isServing: boolean };
  /** Connections with the other replicas of the group. */
  readonly links: () => readonly BusLink[];
  readonly members: MemberAdministration;
  /** See `RaftNode.replicateNow`. */
  readonly replicateNow: () => void;
  /** Asks the leader to hand over to this replica. */
  readonly takeOver: () => void;
  readonly keysInSlot: (slot: number) => number;
  /** The slots of the group, and the keys of all databases, indexed by slot. */
  readonly keysBySlot: () => { readonly slots: readonly SlotRange[]; readonly keys: Float64Array };
  readonly namesInSlot: (slot: number, limit: number) => readonly Buffer[];
  /** The last entry that live.db includes. */
  readonly savedIndex: () => number;
  readonly disk: DiskFacts;
  readonly snapshots: {
    readonly status: () => SnapshotStatus;
    /** Keys that were written or deleted since the newest one. */
    readonly changes: () => number;
    /** See `RaftNode.takeSnapshot`. */
    readonly take: (done: SnapshotTaken) => void;
    /** See `SnapshotStore.hold`. */
    readonly hold: (snapshot: Snapshot, done: (error: Error | undefined) => void) => void;
    /** As `SnapshotOffer.pinSnapshot`. */
    readonly pinAtCut: (cut: string) => Promise<Snapshot>;
  };
  /** Snapshots that are being read over a connection. */
  readonly pins: SnapshotPins;
  /** Left out where there are no files, as in the simulator. */
  readonly history?: HistoryAccess;
  /** Resolves with whether the replica has applied every write that was acknowledged before. */
  readonly confirmState?: () => Promise<boolean>;
  readonly locks: LockAdministration | undefined;
  readonly progress: {
    readonly statistics: RaftStatistics;
    readonly standing: { readonly standing: Standing; readonly leaderlessMs: number };
    /** See `RaftNode.lagEntries`. */
    readonly lagEntries: () => number;
    readonly keyCount: () => number;
    readonly slotMoves: () => readonly SlotProgress[];
  };
  readonly twoPhase: TwoPhaseCommitFacts;
}

/** See `DiskAccount`. The numbers are unknown until the disk was measured. */
export interface DiskFacts {
  readonly isLow: boolean;
  readonly freeBytes: number | undefined;
  readonly totalBytes?: number | undefined;
  readonly neededBytes?: number;
  readonly balance?:
    | {
        readonly capacityBytes: number;
        readonly allowanceBytes: number;
        readonly roomBytes: number;
      }
    | undefined;
}

/** See `ReplicaHistory`. */
export interface HistoryAccess {
  readonly earliest: { readonly stamp: number } | undefined;
  readonly byteLength: number;
  readonly isCutShort: boolean;
  offer(isCurrent: boolean): object;
  renew(leaseId: string): boolean;
  read(leaseId: string, name: string, offset: number): Promise<Buffer>;
  end(leaseId: string): boolean;
}

/** What a replica has seen of two-phase commits since its start. */
export interface TwoPhaseCommitFacts {
  readonly decidedCount: () => number;
  readonly releasedLocks: () => { readonly count: number; readonly totalMs: number };
  readonly lockedSlotCount: () => number;
  /** 0 when no slot is locked. */
  readonly oldestLockMs: () => number;
}

export interface ClusterCounts {
  readonly servers: number;
  readonly groups: number;
  /** Groups that have slots, and groups without a leader. */
  readonly owners: number;
  readonly leaderless: number;
  readonly replicas: number;
  readonly failedReplicas: number;
  readonly behindReplicas: number;
  /** Slots that belong to a group, and those whose group serves. */
  readonly slots: number;
  readonly servedSlots: number;
  /** The highest term of all groups. */
  readonly epoch: number;
}

export interface ThreadLoad {
  /** The time for which its event loop has not been idle. */
  readonly busyMs: number;
  /** The groups whose replicas it runs. */
  readonly groups: readonly number[];
  /** Sockets served for the main thread: 0, except in the vitals of releases up to 0.20. */
  readonly sockets: number;
}

export interface ProcessFacts {
  /** The main thread comes first. */
  readonly threads?: () => readonly ThreadLoad[];
  /** Returns undefined when the server takes no backups by itself. */
  readonly backups?: () => BackupFacts | undefined;
  /** Undefined without an archive. */
  readonly archive?: () => ArchiveFacts | undefined;
  /** Undefined when there is no certificate for clients. */
  readonly certificates?: PresentCertificates | undefined;
  /** The users of `aclfile`, which hold until the cluster has users. */
  readonly firstUsers?: readonly User[] | undefined;
  /** The limit for all ports of the server together, as far as the system allows it. */
  readonly clientsMax: number;
  readonly version: string;
  /** Undefined if the server has none. */
  readonly zone?: string | undefined;
  /** The version whose commands all groups of this server have. */
  readonly applyVersion: () => number;
  /** Begins a graceful stop. */
  readonly stop: () => void;
  readonly runId: string;
  readonly pid: number;
  readonly startedAtMs: number;
  /** Without mapped files, whose pages the system frees when it needs them. */
  readonly memoryBytes: () => number;
  /** The same before anything was loaded. */
  readonly startupMemoryBytes: number;
  /** All that is resident, mapped files included. */
  readonly residentBytes: () => number;
  /** Operating system and processor, as INFO shows them. */
  readonly system: string;
  readonly systemMemoryBytes: number;
  /** The size of the keys and values of all replicas, and for how long it was above `maxmemory`. */
  readonly data: () => {
    readonly bytes: number;
    readonly excessMs: { readonly present: number; readonly total: number };
  };
  /** What has to be in memory, and the limit for it. */
  readonly valueMemory?: () => { readonly neededBytes: number; readonly limitBytes: number };
  readonly cold?: ColdCounts;
  readonly health?: {
    readonly readiness: () => { readonly word: string; readonly isReady: boolean };
    /** Moments in which the event loop was blocked. */
    readonly stalls: () => { readonly count: number; readonly totalMs: number };
  };
  readonly usage: () => {
    readonly userMicroseconds: number;
    readonly systemMicroseconds: number;
    readonly memoryPeakBytes: number;
  };
}

/** Access to the cluster through the metadata group. */
export interface ClusterAccess {
  /** Returns the reply to HOLT IDENTITY. */
  introduce(nonce: string): string;
  /** Whether the sender of HOLT IDENTITY knows the bus secret. */
  isServer(nonce: string, proof: string): boolean;
  /** `done` is called once, within seconds. */
  ask(request: ClusterRequest, done: (answer: Answer) => void): void;
  /** Asks a server that leads a group to let another replica lead. `done` is called once. */
  handOver(server: number, request: HandOver, done: GroupStepDone): void;
  /** Left out where there are no files, as in the simulator. */
  readonly exports?: Pick<Exports, 'isFull' | 'run'>;
  /** Asks all replicas. Left out in the simulator. */
  report?(request: ReportRequest): Promise<ClusterReport>;
  /** Only base ports use them. */
  readonly redisReplicas?: RedisReplicas;
  /** Writes a line to the server's log. */
  audit(record: AuditRecord): void;
  /** Logs a warning. Left out where there are no files, as in the simulator. */
  warn?(text: string): void;
}

/** A line of the audit trail, besides the time: see `audit.ts`. */
export interface AuditRecord {
  /** The command, as in `CONFIG SET`. No other line has this field. */
  readonly audit: string;
  /** For flushes, swaps and dropped indexes: the selected database, and what sent the command. */
  readonly database?: number;
  readonly within?: 'transaction' | 'script';
  /** Its arguments, without passwords. Long ones are cut. */
  readonly arguments: readonly string[];
  readonly user: string;
  /** `host:port` of the client. */
  readonly address: string;
  /** `OK`, or the error with which it was refused. */
  readonly outcome: string;
}

/** A connection, as CLIENT LIST shows it. */
export interface ClientView {
  readonly session: Session;
  readonly pendingCount: number;
  readonly pendingWrites: readonly PendingCommand[];
  readonly inputBytes: number;
  readonly outputBytes: number;
  /** Its command waits for a condition. */
  readonly isBlocked: boolean;
  /** Closes the connection at once, with replies outstanding. */
  destroy(): void;
}
