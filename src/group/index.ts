// One replica of a group, without sockets or clients. See README.md.

export { type ArchiveSource, archiveSource, callSource } from './archive/archive-source.js';
export { ArchiveBacklog } from './archive/backlog.js';
export {
  type EntryId,
  type LogPosition,
  LogSource,
  logPieceBytes,
  readLogPiece,
} from './archive/log-source.js';
export { CapacityWatch } from './capacity/capacity-watch.js';
export { OwnCapacity } from './capacity/own-capacity.js';
export { SharedBudget } from './capacity/shared-budget.js';
export { SnapshotPostponement } from './capacity/snapshot-postponement.js';
export { bufferPool, memoryBudget } from './capacity/thread-memory.js';
export { logBlockingReads } from './cold/blocking-read-log.js';
export { confirmState, settleConfirmations } from './confirmation.js';
export type { DiskAccount } from './disk/account.js';
export { claimTable } from './disk/claim-table.js';
export { borrowedBytesIn } from './disk/measure.js';
export { isOutOfSpace, noRoomForSnapshot } from './disk/no-space.js';
export { leastDiskBytes } from './disk/plan.js';
export { Housekeeping } from './expiry/housekeeping.js';
export { FeedDelivery } from './feeds/feed-delivery.js';
export { GroupVersion } from './group-version.js';
export { guardedTimers } from './guarded-timers.js';
export { historyDirectory } from './history/directory.js';
export { type HistoryEvent, readEvents } from './history/event-log.js';
export { type HistoryOffer, ReplicaHistory } from './history/replica-history.js';
export { KeyChanges } from './key-changes.js';
export { openOwnLink } from './own-links.js';
export { adviceWithoutPeers, withFittingAdvice } from './recovery/advice.js';
export { ApplyingNote } from './recovery/applying-note.js';
export { KeyComparison } from './recovery/key-comparison.js';
export { LeftOut, readLeftOut } from './recovery/left-out.js';
export { previousDatabaseName, removePreviousDatabase } from './recovery/previous-database.js';
export { RecordGuard } from './recovery/record-guard.js';
export { summaryOf } from './recovery/record-summary.js';
export { type Logger, openReplicaState, type ReplicaState } from './recovery/replica-state.js';
export { SlowEntries } from './recovery/slow-entries.js';
export { logSnapshot } from './recovery/snapshot-log.js';
export { reportLoading } from './recovery/start-progress.js';
export { StateChecks, stateCheckMs } from './recovery/state-checks.js';
export { type FailureEvents, StateRepair } from './recovery/state-repair.js';
export { ReplicaGate } from './replica-gate.js';
export { type CommandContext, ReplicatedMachine } from './replicated-machine.js';
export { RiskLog } from './reports/risk-log.js';
export { reportSlots } from './reports/slot-report.js';
export { passesDryRun } from './script-screen.js';
export { linkThreads } from './search/link-threads.js';
export { SegmentDirectory } from './search/segment-directory.js';
export { MovingSlots } from './slots/moving-slots.js';
export { ServedSlots } from './slots/served-slots.js';
export { TwoPhaseCommit } from './two-phase-commit/two-phase-commit.js';
