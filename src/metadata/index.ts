// Group 0, which agrees on the cluster's map, and what brings the cluster there. See README.md.

export { fitsMessage } from './channel.js';
export { backupTopic, dialMetadata, messagesTopic } from './dial.js';
export { Founder, type FoundingSource, founderStatePath } from './founder.js';
export { baseAddressText, type Candidate, membersIn, type Reply, type Survey } from './founding.js';
export {
  type GroupReport,
  type GroupStep,
  type GroupStepDone,
  reportOf,
  type SlotProgress,
  type SlotReport,
  type SlotStep,
  type SlotTask,
  takeGroupStep,
} from './group-report.js';
export type { HandOver } from './hand-over.js';
export type { HeldReplica, RecordSummary } from './held-replicas.js';
export { askToJoin, type JoinRequest, type JoinValue } from './join-request.js';
export { slotMovesVersion, usersVersion } from './least-version.js';
export { readMap, writeMap } from './map-file.js';
export { Metadata, metadataDirectory, setUpMetadata } from './metadata.js';
export type { Preview } from './preview.js';
export { isInReplacement, replacedServers } from './replace-server.js';
export { type Answer, type ClusterRequest, isChange } from './requests.js';
export { outdatedPlan, type ServerCapacity } from './scale.js';
export { groupsBySlot, type SlotGroups, slotsByGroup } from './slot-plan.js';
export type { ReplicaSample } from './state-comparison.js';
export type { ClusterStatus, GroupStatus, ServerStatus, SlotMoveStatus } from './status.js';
export {
  hasSpaceForUsers,
  replacingUsers,
  tooManyUsers,
  type UsersChanged,
  type UsersStep,
} from './users-step.js';
export { metadataMember } from './voters.js';
