// A server's view of its cluster: the map, the leaders, and the group to which a command belongs.

export {
  type Access,
  AdminClient,
  type AdminReply,
  AdminReplyError,
  onlyTls,
  type RawReply,
} from '../client/index.js';
export { announcedMembers } from './announced.js';
export { AdminError, ask, askLeader } from './ask-leader.js';
export {
  asMember,
  busPortOffset,
  type ClusterMap,
  coordinatorOf,
  type GroupLeadership,
  type GroupMember,
  type GroupRecord,
  isToTakePart,
  type PlacedReplica,
  type ServerAddress,
  type ServerRecord,
} from './cluster-map.js';
export { ClusterView, slotsByOwner } from './cluster-view.js';
export { cutName, cutsMax, haveCommonSlots, isNoCut, noCut, sizeOfCut } from './cut.js';
export { ephemeralPortsWarning } from './ephemeral-ports.js';
export {
  type FoundingPlan,
  firstGroups,
  type LayoutSize,
  newMember,
  replicasPerServerMax,
  slotsOf,
} from './first-layout.js';
export {
  type ClusterProblems,
  isOutvoted,
  lostMajorityAdvice,
  type Redundancy,
  type StateDifference,
  toleranceText,
} from './health.js';
export {
  type ClusterEvent,
  clusterEvents,
  type GroupEvents,
  type HistoryEvent,
  idOf,
} from './history-events.js';
export { earliestCommonMs, type HistoryStart } from './history-start.js';
export {
  askIntroduction,
  candidateText,
  type Introduction,
  IntroductionError,
  introductionText,
  isNonce,
  isProofOfAsking,
  newBusSecret,
  readCandidate,
  readIntroduction,
} from './introduction.js';
export { allMembers, groupMemberOf, memberOf } from './members.js';
export { parseObject } from './parse-object.js';
export {
  type ClusterReport,
  type HistoryReport,
  idOfRisk,
  type ReplicaEvents,
  type ReplicaReport,
  type ReplicaRisks,
  type ReplicaSlots,
  type ReportRequest,
  reportMsMax,
  type ShardingFinding,
  type ShardingReport,
  type SlotUsage,
  type SparseCounts,
  type UnknownServer,
} from './reports.js';
export { type LockedSlots, ReplicaRouter, type Route, type Router } from './route.js';
export { parseServerAddress } from './server-address.js';
export {
  type Announce,
  lossSeenBy,
  type Shard,
  shardId,
  shardsOf,
  shardsSeenBy,
  slotOwners,
} from './shards.js';
export { type Standing, StandingWatch } from './standing.js';
export { Topology } from './topology.js';
export { within } from './within.js';
export { countInZone, nextServer, spreadOverZones } from './zones.js';
