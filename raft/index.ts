/**
 * Raft consensus: a log that a majority of replicas agrees on and keeps on disk, and a state
 * machine that every replica applies it to.
 *
 * There are two interfaces. `foundCluster` and `openRaft` are for programs that want a replicated
 * state machine and no more: they take a directory and return promises (see `raft/README.md`).
 * `RaftNode` is the loop underneath, for programs that count microseconds, such as Holt's server.
 * It gets its storage (`createStorage`, `openStorage`), its connections (`Bus`), the state machine
 * and the effects (`nodeFiles`, `nodeClock`, …) from its owner.
 */

export { Block, BufferPool } from './buffer-pool.js';
export type {
  Configuration,
  EntryKind,
  LogIndex,
  MemoryUse,
  ReplicaId,
  RoleKind,
  Term,
} from './core/index.js';
export type {
  Chance,
  Clock,
  Connection,
  Done,
  FileHandle,
  FileIdentity,
  FileStat,
  Files,
  Listener,
  Network,
  OpenMode,
  Timers,
  Watchdog,
} from './effects/effects.js';
export { nodeChance, nodeClock, nodeTimers } from './effects/nodejs.js';
export { nodeDescriptors } from './effects/nodejs-descriptors.js';
export {
  EncryptedNetwork,
  type EncryptedNetworkOptions,
  type Introduced,
} from './effects/nodejs-encryption.js';
export { nodeFiles } from './effects/nodejs-files.js';
export { nodeNetwork } from './effects/nodejs-network.js';
export { NodeWatchdog } from './effects/nodejs-watchdog.js';
export {
  adoptDirectory,
  BusyError,
  commandBytesMax,
  createText,
  foundCluster,
  inspectReplica,
  joinCluster,
  type Leadership,
  MembershipError,
  type NewReplica,
  NotLeaderError,
  nodeEffects,
  openRaft,
  type Raft,
  type RaftConfig,
  type RaftEffects,
  type RaftEvents,
  type ReplicaContents,
  type ReplicaStatus,
  type ReplicatedCommand,
  type ReplicatedStateMachine,
  readText,
  replaceText,
  SetupError,
  StoppedError,
  setUpReplica,
  UncertainError,
} from './embedding/index.js';
export { entryPayloadBytesMax, releasedPayloadBytesMax } from './entry.js';
export { RaftError, type RaftErrorCode } from './errors.js';
export type { ReplicaIdentity } from './identity.js';
export { inspectStorage, type SnapshotsContents, type StorageContents } from './inspection.js';
export { isSameFile, type LogContents, LogView, type VoteFileContents } from './log/index.js';
export type { Member, Membership } from './membership.js';
export {
  Bus,
  type BusEvent,
  type BusLink,
  type BusOptions,
  dialOwner,
  type OwnerDialOptions,
  Silence,
} from './net/index.js';
export {
  BatchPace,
  type Fate,
  type MembershipChange,
  type MembershipChangeResult,
  type MembershipRefusal,
  type MembershipRefusalCode,
  type PeerStatus,
  RaftNode,
  type RaftNodeConfig,
  type RaftNodeEvents,
  type RaftStatus,
} from './node/index.js';
export { defaultRaftOptions, type RaftOptions, resolveRaftOptions } from './options.js';
export {
  findRestorable,
  openLoneSnapshot,
  openSnapshotsToRead,
  type Snapshot,
  type SnapshotEvent,
  type SnapshotManifest,
  type SnapshotStatus,
  SnapshotStore,
  type SnapshotTaken,
  type SnapshotTransfer,
  snapshotBytes,
  verifySnapshotSync,
} from './snapshot/index.js';
export type {
  CommittedEntry,
  FileSum,
  SnapshotEnd,
  StateMachine,
  WrittenSnapshot,
} from './state-machine.js';
export {
  adoptStorage,
  createStorage,
  hasTakenPart,
  openStorage,
  openStorageInBackground,
  type Storage,
  type StorageOptions,
  voteFileIdentity,
} from './storage.js';
export type {
  IncomingMessage,
  OutgoingMessage,
  PeerAddress,
  Transport,
  TransportEvents,
} from './transport.js';
export { WarningLimit } from './warning-limit.js';
