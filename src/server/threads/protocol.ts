// What the main thread and a worker tell each other about replicas. All of it is plain data.

import type { ReplicaId, Snapshot } from '../../../raft/internal.js';
import type { ArchiveFacts, BackupFacts } from '../../backup/schedule/index.js';
import type {
  ClusterMap,
  ClusterProblems,
  GroupLeadership,
  ReplicaReport,
  ReportRequest,
} from '../../cluster/index.js';
import type { Identity } from '../../datadir/index.js';
import type {
  CertificateFiles,
  ClusterAccess,
  ProcessFacts,
  ThreadLoad,
} from '../../frontend/index.js';
import type {
  Answer,
  ClusterRequest,
  GroupStep,
  GroupStepDone,
  HandOver,
  SlotStep,
} from '../../metadata/index.js';
import type { ExportRequest, ExportSummary } from '../../migration/export/index.js';
import type { PortReadings } from '../../monitoring/index.js';
import type { ServerOptions, SettingsChange } from '../../options/index.js';
import type { ChannelMemory, PlainError, StateOrigin } from '../../threads/index.js';
import type { Replica } from '../replica/replica.js';
import type { ReplicaConfig } from '../replica/replica-config.js';

export interface WorkerData {
  /** The main thread is 0. */
  readonly thread: number;
  readonly identity: Identity;
  readonly facts: Pick<
    ProcessFacts,
    | 'clientsMax'
    | 'firstUsers'
    | 'runId'
    | 'startedAtMs'
    | 'startupMemoryBytes'
    | 'version'
    | 'zone'
  >;
  readonly channel: ChannelMemory;
  readonly state: StateOrigin;
  /** See `SharedBudget`. */
  readonly budget: Float64Array;
  /** See `ClaimTable`. */
  readonly diskClaims: SharedArrayBuffer;
  /** For each thread, `process.hrtime` when its event loop last ran. */
  readonly aliveAtNs: BigInt64Array;
  readonly alivePeriodMs: number;
  /** See `ThreadExchangeOptions`. */
  readonly nameCount: Int32Array;
}

/** Changes of these hold on all threads once they are acknowledged (`SharedState`). */
export interface ServerState extends ServerOptions {
  readonly map: ClusterMap;
  readonly secrets: readonly string[];
  readonly certificateFiles: CertificateFiles | undefined;
}

export function settingsIn(state: Partial<ServerState>): SettingsChange {
  const { map, secrets, certificateFiles, ...settings } = state;
  return settings;
}

type Health = NonNullable<ProcessFacts['health']>;
export type Stalls = ReturnType<Health['stalls']>;
export type StepOutcome = Parameters<GroupStepDone>[0];

/** The main thread and the workers with replicas exchange their status this often. */
export const statusMs = 250;

/** For INFO at the ports of a worker. */
export interface ServerStatus {
  readonly backups: BackupFacts | undefined;
  readonly archive: ArchiveFacts | undefined;
  readonly readiness: ReturnType<Health['readiness']>;
  readonly stalls: Stalls;
  readonly threads: readonly ThreadLoad[];
  readonly applyVersion: number;
  readonly areExportsFull: boolean;
}

export interface ReplicaStatus
  extends Pick<
    Replica,
    'ailment' | 'applyVersion' | 'held' | 'isDiskLow' | 'isLed' | 'sample' | 'standing'
  > {
  readonly report: ReturnType<Replica['report']>;
}

/** Served by a worker. */
export interface WorkerCalls {
  ping(): void;
  collectGarbage(isGradual: boolean): void;
  /** Called once, before any of `ReplicaCalls` and `ServiceClientCalls`. */
  hostReplicas(): Promise<void>;
}

/** Served by a worker. A call for a replica that has stopped has no effect. */
export interface ReplicaCalls {
  start(config: Omit<ReplicaConfig, 'map' | 'options' | 'process'>): Promise<PortReadings>;
  stop(group: number): Promise<void>;
  read(group: number, wantsDetails: boolean): PortReadings | undefined;
  hear(group: number, leadership: GroupLeadership): void;
  takeProblems(group: number, problems: ClusterProblems): void;
  takeStep(step: GroupStep | SlotStep): Promise<StepOutcome>;
  listenAlso(group: number, port: number): Promise<void>;
  stopListening(port: number): void;
  acceptLink(group: number, stream: number, from: ReplicaId): void;
  acceptExport(group: number, stream: number): void;
  askForArchive(group: number, method: string, args: readonly unknown[]): Promise<Buffer | string>;
  makeReport(group: number, request: ReportRequest): Promise<ReplicaReport>;
  confirmState(group: number): Promise<boolean>;
  pinSnapshot(group: number, cut: string | undefined): Promise<Snapshot>;
  pin(group: number, action: 'use' | 'end', snapshotId: string): void;
}

/** Served by the main thread. */
export interface ReplicaEventCalls {
  onStatus(group: number, status: ReplicaStatus): void;
  onLeadership(group: number, leadership: GroupLeadership): void;
  onFailed(group: number, error: PlainError): void;
}

/** Served by the main thread, for what exists once per server. */
export interface ServiceCalls extends Required<Pick<ClusterAccess, 'audit' | 'report'>> {
  ask(request: ClusterRequest): Promise<Answer>;
  handOver(server: number, request: HandOver): Promise<StepOutcome>;
  /** Connects the stream to a replica on another thread. */
  link(stream: number, from: ReplicaId, to: ReplicaId): void;
  watch(id: number, address: { readonly host: string; readonly port: number }, key: Buffer): void;
  unwatch(id: number): void;
  runExport(id: number, request: ExportRequest): Promise<ExportSummary>;
  abortExport(id: number, reason: string): void;
}

/** Served by a worker. */
export interface ServiceClientCalls {
  exchangeStatus(status: ServerStatus): Stalls;
  writeExport(id: number, chunk: Buffer): Promise<void>;
}
