// What the rest of Holt imports. The package does not export this file, so names may come and go.
// Those of index.ts are public as `holt/raft`, and must keep working.

export { BufferPool } from './buffer-pool.js';
export type {
  Ailment,
  BacklogReport,
  LogIndex,
  MemoryUse,
  ReplicaId,
  Term,
  TermReport,
} from './core/index.js';
export { crc32 } from './crc32.js';
export type {
  Chance,
  Clock,
  Connection,
  FileHandle,
  FileIdentity,
  Files,
  Listener,
  Network,
  Timers,
  Watchdog,
} from './effects/effects.js';
export { backgroundTimers, nodeChance, nodeClock, nodeTimers } from './effects/nodejs.js';
export { nodeDescriptors } from './effects/nodejs-descriptors.js';
export { EncryptedNetwork, type Introduced } from './effects/nodejs-encryption.js';
export { nodeFiles } from './effects/nodejs-files.js';
export {
  DirectWrite,
  onTlsError,
  readIntoBuffer,
  verificationError,
} from './effects/nodejs-internals.js';
export { isThreadSaturated } from './effects/nodejs-saturation.js';
export { NodeWatchdog } from './effects/nodejs-watchdog.js';
export { sleep } from './effects/sleep.js';
export {
  adoptDirectory,
  BusyError,
  createText,
  inspectReplica,
  MembershipError,
  NotLeaderError,
  nodeEffects,
  openRaft,
  type Raft,
  type RaftEffects,
  type ReplicaContents,
  type ReplicatedCommand,
  type ReplicatedStateMachine,
  readText,
  replaceText,
  SetupError,
  StoppedError,
  setUpReplica,
} from './embedding/index.js';
export {
  type Entry,
  entryPayloadBytesMax,
  entryRowBytes,
  readEntryRow,
  releasedPayloadBytesMax,
  writeEntryRow,
} from './entry.js';
export { RaftError, rejoinAdvice } from './errors.js';
export {
  type AcquiredHistory,
  History,
  listHistory,
  segmentsAfter,
  withoutGap,
} from './history/index.js';
export type { ReplicaIdentity } from './identity.js';
export {
  inspectStorage,
  inspectVoteAndLog,
  type SnapshotsContents,
  type StorageContents,
} from './inspection.js';
export {
  type LogContents,
  type LogDiskUse,
  LogView,
  openSegmentFile,
  plainNameOf,
  segmentPath,
  type VoteFileContents,
} from './log/index.js';
export type { Member, Membership } from './membership.js';
export { Bus, type BusLink, type BusOptions, dialOwner, Silence } from './net/index.js';
export {
  BatchPace,
  type Fate,
  type FollowerProgress,
  type LogSpace,
  membershipsAtStart,
  RaftNode,
  type RaftNodeEvents,
  type RaftStatus,
  Rotation,
  uncheckedSlice,
} from './node/index.js';
export { defaultRaftOptions, type RaftOptions, resolveRaftOptions } from './options.js';
export {
  checkStateJoinsLog,
  membershipAtStart,
  openLoneSnapshot,
  openSnapshotsToRead,
  type Snapshot,
  type SnapshotEvent,
  type SnapshotManifest,
  type SnapshotStatus,
  SnapshotStore,
  type SnapshotTaken,
  snapshotBytes,
  verifySnapshot,
  verifySnapshotSync,
} from './snapshot/index.js';
export type {
  CommittedEntry,
  SnapshotEnd,
  StateMachine,
  WrittenSnapshot,
} from './state-machine.js';
export {
  adoptStorage,
  createStorage,
  hasTakenPart,
  openStorageInBackground,
  type Storage,
  voteFileIdentity,
} from './storage.js';
export type { PeerAddress } from './transport.js';
export { WarningLimit } from './warning-limit.js';
