// The replicated state machine of Holt: Redis commands on a keyspace in memory, which SQLite
// follows. See README.md.
//
// These are the exports of `holt/sqlite-sm`. A name that only the server needs goes to internal.ts.

export type { ReplySink } from './apply/command-runner.js';
export { commandTable, dataCommands, findCommand } from './apply/commands.js';
export type { MachineEntry } from './apply/entry-runner.js';
export { evictArgs, evictCommand } from './apply/internal-commands/evict.js';
export { expireDueCommand } from './apply/internal-commands/expire-due.js';
export { findSlotMoveCommand } from './apply/internal-commands/index.js';
export {
  closeSessionArgs,
  closeSessionCommand,
  openSessionArgs,
  openSessionCommand,
} from './apply/internal-commands/proxy-sessions.js';
export { raiseVersionArgs, raiseVersionCommand } from './apply/internal-commands/raise-version.js';
export { mayTakeLong } from './apply/long-commands.js';
export {
  decodePermissions,
  encodePermissions,
  permissionsBytesMax,
} from './apply/permissions-codec.js';
export { replyTooLong, transactionReplyBytesMax } from './apply/replies.js';
export { scratchReplica } from './apply/scratch-replica.js';
export type { ScratchRunner } from './apply/scratch-runner.js';
export { beyondBudget } from './base/budget.js';
export type { RecordPlace } from './base/command-codec.js';
export {
  addPermissions,
  type CommandKind,
  type CommandNumbers,
  commandByteLength,
  type DecodedCommand,
  type DecodedNumbered,
  type DecodedTransaction,
  databaseCount,
  decodeCommand,
  decodeCommands,
  decodeRecord,
  encodeCommand,
  encodeNumbered,
  encodeTransaction,
  endOfRecord,
  numberedByteLength,
  numberedKind,
  peekRecord,
  readKind,
  type Shortage,
  setCommandDatabase,
  setShortage,
  sharedPermissionsBytes,
  sharePermissions,
  shortages,
  transactionByteLength,
  transactionKind,
  type WatchedVersion,
  watchedByteLength,
  writeKind,
} from './base/command-codec.js';
export type {
  CopyProgress,
  FileDone,
  FileIdentity,
  MachineClock,
  MachineFile,
  MachineFileStat,
  MachineFiles,
  MachineTimers,
} from './base/effects.js';
export { type FatalMachineCode, FatalMachineError } from './base/errors.js';
export { isMatchAll, matchesGlob, matchGlobInSlices } from './base/glob.js';
export type { NamedKey } from './base/named-key.js';
export { redisVersion, redisVersionAt } from './base/redis-version.js';
export {
  firstSingleShardDatabase,
  keySlot,
  singleShardSlot,
  slotCount,
  slotOf,
} from './base/slot.js';
export { rangesOf, type SlotRange, slotsIn } from './base/slot-ranges.js';
export { applyVersionMax, featuresAt, featureVersions } from './base/versions.js';
export type { Features } from './compat/features.js';
export { SqliteStateMachine } from './compat/released-machine.js';
export type * from './compat/released-members.js';
export * from './compat/released-names.js';
export {
  type Decision,
  type LoggedStep,
  packRelease,
  type Release,
  readRelease,
  twoPhaseArgs,
  twoPhaseSteps,
  type UnacknowledgedCommit,
} from './compat/two-phase-records.js';
export {
  readSnapshotCommits,
  type SlotLock,
  type SnapshotCommits,
  type TwoPhaseWork,
} from './compat/two-phase-state.js';
export { DatabaseSums, type PackedSums } from './generic-commands/redis-digest.js';
export { flushNeedsAllGroups } from './generic-commands/server.js';
export * as arg from './keyspace/command-api/argument-docs.js';
export type { EventClass, KeyEvent } from './keyspace/command-api/event-rules.js';
export type { ExecutedCommand } from './keyspace/command-api/executed-command.js';
export {
  argumentReply,
  type CommandKeys,
  commandQuestions,
  type DescribedCommand,
  describeAll,
  KnownCommands,
} from './keyspace/command-api/introspection.js';
export { keyEventsOf } from './keyspace/command-api/key-events.js';
export {
  type ChannelArguments,
  type CheckedCommand,
  type Grant,
  isCheckCostly,
  type KeyPattern,
  mayKnowKey,
  mayUseChannel,
  mayUsePrefixes,
  type Permissions,
  type Refusal,
  refusalInSteps,
  refusalOf,
} from './keyspace/command-api/permissions.js';
export {
  type AclCategory,
  type Awaited,
  type AwaitedStreams,
  arityFits,
  type Command,
  type CommandFlag,
  type CommandGroup,
  commandKeys,
  commandSlots,
  concernsDatabase,
  containerRefusal,
  type DataCommand,
  findSubcommand,
  type KeyRange,
  type KeySpec,
  type KeySpecFlag,
  keyPlaces,
  keysInRange,
  needsSpace,
  SlicedRead,
  versionOfCommand,
} from './keyspace/command-api/table.js';
export { keyInOtherDatabase, movesData, usedKeys } from './keyspace/command-api/used-keys.js';
export type { KeyContents } from './keyspace/databases.js';
export {
  type EvictionPolicy,
  evictionPolicies,
  type Victim,
  type VictimSearch,
} from './keyspace/eviction.js';
export {
  failbackOwner,
  type ImportState,
  importRefusal,
} from './keyspace/group-state/import-mode.js';
export { type CatalogEntry, isInAllGroups } from './keyspace/group-state/index-catalog.js';
export {
  keptReplyBytesMax,
  type ProxySession,
} from './keyspace/group-state/proxy-sessions.js';
export { noScripts, type ScriptCounts } from './keyspace/group-state/script-store.js';
export { isServed, waitNumberBase } from './keyspace/group-state/served-waits.js';
export type { IncomingMove, OutgoingMove } from './keyspace/group-state/slot-moves.js';
export {
  readSnapshotIndexes,
  readSnapshotSlots,
  type SnapshotSlots,
} from './keyspace/group-state/snapshot-state.js';
export type {
  ChangedContents,
  DecidedCommand,
} from './keyspace/group-state/two-phase-records.js';
export type { ChangeSubscriber, KeyChange, SettledChanges } from './keyspace/key-changes.js';
export { KeyspaceCounts } from './keyspace/keyspace-counts.js';
export type { SampleOptions, StateSample } from './machine/audit/state-samples.js';
export {
  checkDatabaseCopy,
  checkSnapshotDatabase,
  type DatabaseContents,
  distrustDatabase,
  inspectMarker,
} from './machine/inspect.js';
export type { MachineListener } from './machine/listener.js';
export { needsNewerStamp } from './machine/state-reader.js';
export type { UseMeasure } from './memory/access-clock.js';
export { releaseReply } from './memory/copies.js';
export { prefetchedMax } from './memory/prefetch.js';
export { Crc64 } from './rdb/crc64.js';
export { isEmptyCollection } from './rdb/empty-value.js';
export {
  fileEnd,
  fileHead,
  fileNote,
  firstVersions,
  type RdbFormat,
  rdbFormats,
} from './rdb/file-parts.js';
export { sealPayload } from './rdb/footer.js';
export { MalformedRdbError } from './rdb/rdb-errors.js';
export {
  EffectLog,
  type EffectMark,
  type EntryEffects,
  type FollowerAbilities,
  needsModuleText,
} from './redis-interop/effects/effect-log.js';
export {
  type RecordOptions,
  type RecordSelection,
  SnapshotRecords,
  type SnapshotSurvey,
} from './redis-interop/export/snapshot-records.js';
export {
  type RdbKey,
  type RdbRecord,
  type RdbString,
  readRdbBatches,
  readRdbFile,
} from './redis-interop/import/file-records.js';
export { LargeValue } from './redis-interop/import/large-value.js';
export { PayloadComparer, stringOfPayload } from './redis-interop/import/payload-comparer.js';
export {
  changesData,
  isLexRangeWrite,
  isOfImporter,
  undefinedLexRange,
} from './redis-interop/import/replicated-commands.js';
export { valkeyLibraryText } from './script-compiler/library.js';
export { readFormOf } from './scripts/promised-reads.js';
export type { ScriptMessage } from './scripts/script-calls.js';
export type { ScriptUser } from './scripts/script-users.js';
export { PackedRows } from './search/aggregate/packed-rows.js';
export { aggregateReply } from './search/aggregate/reply.js';
export { Arguments } from './search/base/arguments.js';
export { SearchError } from './search/base/errors.js';
export { awaited, type Guard, Scheduler, type Task } from './search/base/scheduler.js';
export type { SegmentFiles } from './search/base/segment-files.js';
export { type Call, PagedRows } from './search/commands/call.js';
export { bytesOfArguments, entryCallName, parseCall } from './search/commands/calls.js';
export { compileKeyFilter } from './search/expressions/key-filter.js';
export type { LinkThreads } from './search/graph/builder.js';
export { Linker, type LinkJob } from './search/graph/linker.js';
export {
  type CatalogChange,
  changeCatalogArgs,
  changesOnlyCatalog,
  indexChanged,
  indexExists,
  noSuchAlias,
  searchRequestName,
} from './search/log-commands.js';
export {
  askAgain,
  type CallResult,
  type IndexLabel,
  packSearchRequest,
  type QueryAnswer,
  type QueryRequest,
  readQueryAnswer,
  type SearchRequest,
} from './search/protocol.js';
export { unknownIndex } from './search/replica/group-query.js';
export type { SearchEngine, SearchEngineOptions } from './search/replica/search-engine.js';
export {
  noSearchStatistics,
  type SearchStatistics,
  searchStatisticNames,
  sumSearchStatistics,
} from './search/replica/statistics.js';
export { parseCreate, withFields } from './search/schema/create-arguments.js';
export type { IndexDefinition } from './search/schema/definition.js';
export { createArgumentsOf, isSameIndex } from './search/schema/from-description.js';
export { keepScriptArgs } from './sharding/keep-script.js';
export { slotMoveArgs } from './sharding/moves/commands.js';
export { canStoreKeys } from './sharding/moves/moved-keys.js';
export { SlotCopy } from './sharding/moves/slot-copy.js';
export { holdersOf } from './sharding/moves/slot-holders.js';
export { takeSlotsArgs, takeSlotsCommand } from './sharding/take-slots.js';
export {
  beyondBatch,
  type DryRun,
  decodePart,
  type PartOutcome,
  tooMuchContent,
} from './sharding/two-phase-commit/dry-run.js';
export type { MachineOptions } from './state-machine.js';
export type { Disk } from './storage/disk/disk.js';
export { serveDisk } from './storage/disk/disk-thread.js';
export type { MarkerVerdict } from './storage/disk/marker.js';
export type { Answer, DiskPort, Question } from './storage/disk/messages.js';
export { insertKind, rowByteLength, updateKind } from './storage/disk/row-codec.js';
export { RowPacker } from './storage/disk/row-packer.js';
export type {
  FileSum,
  SnapshotEnd,
  WrittenSnapshot,
} from './storage/disk/snapshot.js';
export { type OpenedDisk, SqliteDisk } from './storage/disk/sqlite-disk.js';
export { ThreadDisk, type ThreadDiskOptions } from './storage/disk/thread-disk.js';
export { isDamage } from './storage/error-kinds.js';
export { trimAllocator } from './storage/malloc-trim.js';
export { MemoryBudget } from './storage/value-memory.js';
export {
  longShareFree,
  unsavedBytesMax,
  type WriteBackLimits,
  type WriteBackSchedule,
  waitMsMax,
} from './storage/write-back-pace.js';
export { clampFieldTimes, clampPayload, fieldTimeMax } from './types/hash/field-times.js';
export { modulesAt, typeNames } from './types/registry.js';
export type { RecordCounts } from './types/shared/export.js';
export { idOfFields } from './types/stream/commands/idempotence.js';
export { stringTooLong } from './types/string/commands/values.js';
