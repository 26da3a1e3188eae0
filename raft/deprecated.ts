// Internals of the server that earlier releases exported from `holt/raft`. They keep working, but
// they are not documented, and new programs should not use them. Nothing is added to this list.

export {
  /** @deprecated */
  Block,
  /** @deprecated */
  BufferPool,
} from './buffer-pool.js';
export type {
  /** @deprecated */
  Configuration,
  /** @deprecated */
  EntryKind,
  /** @deprecated */
  LogIndex,
  /** @deprecated */
  MemoryUse,
  /** @deprecated */
  RoleKind,
  /** @deprecated */
  Term,
} from './core/index.js';
export type {
  /** @deprecated */
  Chance,
  /** @deprecated */
  Clock,
  /** @deprecated */
  Connection,
  /** @deprecated */
  Done,
  /** @deprecated */
  FileHandle,
  /** @deprecated */
  FileIdentity,
  /** @deprecated */
  FileStat,
  /** @deprecated */
  Files,
  /** @deprecated */
  Listener,
  /** @deprecated */
  Network,
  /** @deprecated */
  OpenMode,
  /** @deprecated */
  Timers,
  /** @deprecated */
  Watchdog,
} from './effects/effects.js';
export {
  /** @deprecated */
  nodeChance,
  /** @deprecated */
  nodeClock,
  /** @deprecated */
  nodeTimers,
} from './effects/nodejs.js';
export {
  /** @deprecated */
  nodeDescriptors,
} from './effects/nodejs-descriptors.js';
export type {
  /** @deprecated */
  Introduced,
} from './effects/nodejs-encryption.js';
export {
  /** @deprecated */
  nodeFiles,
} from './effects/nodejs-files.js';
export {
  /** @deprecated */
  nodeNetwork,
} from './effects/nodejs-network.js';
export {
  /** @deprecated */
  NodeWatchdog,
} from './effects/nodejs-watchdog.js';
export {
  /** @deprecated */
  createText,
  /** @deprecated */
  inspectReplica,
  /** @deprecated */
  type ReplicaContents,
  /** @deprecated */
  readText,
  /** @deprecated */
  replaceText,
  /** @deprecated */
  setUpReplica,
} from './embedding/index.js';
export {
  /** @deprecated */
  entryPayloadBytesMax,
  /** @deprecated */
  releasedPayloadBytesMax,
} from './entry.js';
export type {
  /** @deprecated */
  ReplicaIdentity,
} from './identity.js';
export {
  /** @deprecated */
  inspectStorage,
  /** @deprecated */
  type SnapshotsContents,
  /** @deprecated */
  type StorageContents,
} from './inspection.js';
export {
  /** @deprecated */
  isSameFile,
  /** @deprecated */
  type LogContents,
  /** @deprecated */
  LogView,
  /** @deprecated */
  type VoteFileContents,
} from './log/index.js';
export {
  /** @deprecated */
  Bus,
  /** @deprecated */
  type BusEvent,
  /** @deprecated */
  type BusLink,
  /** @deprecated */
  type BusOptions,
  /** @deprecated */
  dialOwner,
  /** @deprecated */
  type OwnerDialOptions,
  /** @deprecated */
  Silence,
} from './net/index.js';
export {
  /** @deprecated */
  BatchPace,
  /** @deprecated */
  type Fate,
  /** @deprecated */
  type MembershipChangeResult,
  /** @deprecated */
  type MembershipRefusal,
  /** @deprecated */
  type MembershipRefusalCode,
  /** @deprecated */
  type PeerStatus,
  /** @deprecated */
  RaftNode,
  /** @deprecated */
  type RaftNodeConfig,
  /** @deprecated */
  type RaftNodeEvents,
  /** @deprecated */
  type RaftStatus,
} from './node/index.js';
export {
  /** @deprecated */
  resolveRaftOptions,
} from './options.js';
export {
  /** @deprecated */
  findRestorable,
  /** @deprecated */
  openLoneSnapshot,
  /** @deprecated */
  openSnapshotsToRead,
  /** @deprecated */
  type Snapshot,
  /** @deprecated */
  type SnapshotEvent,
  /** @deprecated */
  type SnapshotManifest,
  /** @deprecated */
  type SnapshotStatus,
  /** @deprecated */
  SnapshotStore,
  /** @deprecated */
  type SnapshotTaken,
  /** @deprecated */
  type SnapshotTransfer,
  /** @deprecated */
  snapshotBytes,
  /** @deprecated */
  verifySnapshotSync,
} from './snapshot/index.js';
export type {
  /** @deprecated */
  CommittedEntry,
  /** @deprecated */
  FileSum,
  /** @deprecated */
  SnapshotEnd,
  /** @deprecated */
  StateMachine,
  /** @deprecated */
  WrittenSnapshot,
} from './state-machine.js';
export {
  /** @deprecated */
  adoptStorage,
  /** @deprecated */
  createStorage,
  /** @deprecated */
  hasTakenPart,
  /** @deprecated */
  openStorage,
  /** @deprecated */
  openStorageInBackground,
  /** @deprecated */
  type Storage,
  /** @deprecated */
  type StorageOptions,
  /** @deprecated */
  voteFileIdentity,
} from './storage.js';
export type {
  /** @deprecated */
  IncomingMessage,
  /** @deprecated */
  OutgoingMessage,
  /** @deprecated */
  PeerAddress,
  /** @deprecated */
  Transport,
  /** @deprecated */
  TransportEvents,
} from './transport.js';
export {
  /** @deprecated */
  WarningLimit,
} from './warning-limit.js';
