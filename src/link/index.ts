// Links between frontends and groups: framing, messages and transports. See README.md.

export type { CommandLog, Delay, LocalReplica, OutgoingRecord } from './command-log.js';
export { packStatistics, statisticsRequest, unpackStatistics } from './compat/statistics-array.js';
export {
  clusterDownReply,
  crossSlotReply,
  diskFullReply,
  diskLowReply,
  handingOverReply,
  heldReply,
  limitedUserReply,
  maxmemoryReply,
  memoryFullReply,
  movedReply,
  needsUpgradeReply,
  refusedUnheardReply,
  slotNotServedReply,
  slotsLockedReply,
  slotsMovingReply,
  uncertainReply,
  unknownElsewhereReply,
  voterDiskLowReply,
  voterMemoryFullReply,
} from './error-replies.js';
export { FrameError, type FrameLayout, FrameReader, readJson } from './frame-reader.js';
export {
  encodeFrame,
  type Frame,
  frameBytesMax,
  frameHeadBytes,
  numberedFrames,
  writeFrameHead,
} from './frames.js';
export { GroupCommands, type GroupCommandsOptions, otherIdOf } from './group-commands.js';
export { GroupLink, type GroupLinkOptions, unansweredBytesMax } from './group-link.js';
export {
  type Activity,
  type GroupStatistics,
  type KeyCounts,
  type KeyspaceActivity,
  keyspaceCounters,
  type SnapshotReport,
} from './group-statistics.js';
export { connectInProcess, type LinkConnection } from './in-process.js';
export { type Author, eventsOf, eventsOfMiss, type KeyEvents } from './key-events.js';
export type { Attempts, KeyWait, KeyWaiter } from './key-wait.js';
export { linkTickMs } from './leader-connection.js';
export type { Connect } from './leader-view.js';
export { LinkOutput } from './link-output.js';
export {
  callFrame,
  coordinatorDetail,
  coverageDetail,
  delegatedDetail,
  eventsFrame,
  frameKind,
  isAtMostOnce,
  isCrossGroup,
  noTouchDetail,
  notLeaderFrame,
  notOwnerFrame,
  type OpenBody,
  openedFrame,
  otherVersionFrame,
  pongFrame,
  probeDetail,
  type ReadConfirmation,
  readConfirm,
  readOpen,
  readPing,
  replyFrameLength,
  type SlotOwners,
  savingDetail,
  scriptsFrame,
  soleOwnerDetail,
  trackingDetail,
  wholeDetail,
  writeLimitFrame,
} from './messages.js';
export { ParkedReads } from './parked-reads.js';
export {
  type Caller,
  internalCaller,
  noArguments,
  PendingCommand,
  PendingRead,
  type ReplyTarget,
  type ScriptActions,
  type ScriptListener,
  type TrackedKeys,
  TransactionRead,
  WatchedKey,
  WatchRead,
} from './pending-command.js';
export { type ClientReads, ReadBatch } from './read-batch.js';
export {
  commandOf,
  concernsAllKeys,
  decodeOwn,
  encodedCommand,
  hasScripts,
  isAboutAllKeys,
  isFlush,
  isGrowing,
  isKeyless,
  isOfKeyspace,
  looksAtAllKeys,
  needsAllSlots,
  slotsOf,
  unknownReply,
  versionOf,
  versionOfCalls,
  versionOfTransaction,
} from './records.js';
export { SentCommand } from './sent-command.js';
export { isSimple, type SimpleCommand, simpleCommandOf } from './simple-commands.js';
export { largeReplyBytes, unsentReplies } from './unsent-replies.js';
export {
  type BacklogName,
  backlogNames,
  mergeWriteFlows,
  type WriteDelayReport,
  type WriteFlowReport,
} from './write-flow.js';
export { WriteLimits } from './write-limits.js';
