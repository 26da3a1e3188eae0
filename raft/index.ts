/**
 * Raft consensus: a log that a majority of replicas agrees on and keeps on disk, and a state
 * machine that every replica applies it to. Begin with `foundCluster` and `openRaft`.
 *
 * README.md explains these names. A name that only the server needs goes to internal.ts.
 */

export type { ReplicaId } from './core/index.js';
export * from './deprecated.js';
export { EncryptedNetwork, type EncryptedNetworkOptions } from './effects/nodejs-encryption.js';
export {
  adoptDirectory,
  BusyError,
  commandBytesMax,
  foundCluster,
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
  type ReplicaStatus,
  type ReplicatedCommand,
  type ReplicatedStateMachine,
  SetupError,
  StoppedError,
  UncertainError,
} from './embedding/index.js';
export { RaftError, type RaftErrorCode } from './errors.js';
export type { Member, Membership } from './membership.js';
export type { MembershipChange } from './node/index.js';
export { defaultRaftOptions, type RaftOptions } from './options.js';
