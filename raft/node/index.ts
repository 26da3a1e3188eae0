// One Raft node: the loop that connects the core with log, peers, clients and state machine. Other
// folders import this file only.

export { BatchPace } from './batch-pace.js';
export type { Fate, RaftNodeEvents } from './events.js';
export { uncheckedSlice } from './log-check.js';
export type { LogSpace } from './log-space.js';
export type {
  MembershipChange,
  MembershipChangeResult,
  MembershipRefusal,
  MembershipRefusalCode,
} from './membership-changes.js';
export { membershipsAtStart } from './membership-changes.js';
export { RaftNode, type RaftNodeConfig } from './node.js';
export { Rotation } from './rotation.js';
export type { FollowerProgress, PeerStatus, RaftStatus } from './status.js';
