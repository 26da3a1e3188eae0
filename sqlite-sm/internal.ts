// What the rest of Holt imports. The package does not export this file, so names may come and go.
// Those of index.ts are public as `holt/sqlite-sm`, and must keep working.

export type { ReplySink } from './apply/command-runner.js';
export { dataCommands, findCommand } from './apply/commands.js';
export type { MachineEntry } from './apply/entry-runner.js';
export { compareKeysArgs } from './apply/internal-commands/compare-keys.js';
export { evictArgs, evictCommand } from './apply/internal-commands/evict.js';
export { expireDueCommand } from './apply/internal-commands/expire-due.js';
export { findSlotMoveCommand } from './apply/internal-commands/index.js';
export { closeSessionArgs, openSessionArgs } from './apply/internal-commands/proxy-sessions.js';
export { raiseVersionArgs } from './apply/internal-commands/raise-version.js';
export { mayTakeLong } from './apply/long-commands.js';
export {
  decodePermissions,
  encodePermissions,
  permissionsBytesMax,
} from './apply/permissions-codec.js';
export { replyTooLong, transactionReplyBytesMax } from './apply/replies.js';
export { scratchReplica } from './apply/scratch-replica.js';
export type { ScratchRunner } from './apply/scratch-runner.js';
export { isRefusedOnCopies } from './apply/sharding-risks/commands.js';
export type { ShardingReason, ShardingRisk } from './apply/sharding-risks/risk.js';
export { beyondBudget } from './base/budget.js';
export { ChurnMap } from './base/churn-map.js';
export { type ColdData, ColdMiss, coldByteLength, coldReadCount } from './base/cold-data.js';
export {
  addPermissions,
  type CommandNumbers,
  commandByteLength,
  conditionKinds,
  type DecodedCommand,
  type DecodedTransaction,
  databaseCount,
  decodeCommand,
  decodeCommands,
  decodeRecord,
  encodeCommand,
  encodeNumbered,
  encodeTransaction,
  endOfRecord,
  hasValueAsCondition,
  type KeyCondition,
  numberedByteLength,
  numberedKind,
  peekRecord,
  type RecordPlace,
  readKind,
  type Shortage,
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
export type { CopyProgress } from './base/effects.js';
export { FatalMachineError } from './base/errors.js';
export { matchesGlob, matchGlobInSlices } from './base/glob.js';
export { keyBytesMax, keyTooLong } from './base/key-limit.js';
export { plainArguments } from './base/lazy-arguments.js';
export { NameMap, NameSet } from './base/name-collections.js';
export { idOfKey, type NamedKey } from './base/named-key.js';
export { PrefixTree } from './base/prefix-tree.js';
export { redisVersionAt } from './base/redis-version.js';
export {
  firstSingleShardDatabase,
  keySlot,
  singleShardSlot,
  slotCount,
  slotOf,
} from './base/slot.js';
export { countSlots, rangesOf, type SlotRange, slotsIn } from './base/slot-ranges.js';
export { stagedKeyPrefix } from './base/staged-keys.js';
export { applyVersionMax, type Features, featuresAt, featureVersions } from './base/versions.js';
export { finish, type Work } from './base/work.js';
export { feedArgs } from './feeds/commands.js';
export { noSuchFeed, streamSlotOf } from './feeds/definitions.js';
export { feedDropped } from './feeds/delivery.js';
export type { MachineFeeds } from './feeds/machine-feeds.js';
export { isRefusableWrite } from './feeds/refusals.js';
export {
  type FeedReport,
  type FeedStatistics,
  feedStatisticNames,
  sumFeedsOverGroups,
  sumOverFeeds,
} from './feeds/statistics.js';
export type { FeedStatus } from './feeds/status.js';
export {
  CoverageRead,
  type CoveredReply,
  unpackCoverage,
} from './generic-commands/moving-slots/coverage-read.js';
export { formatSlotCursor, parseSlotCursor } from './generic-commands/moving-slots/slot-cursor.js';
export { DatabaseSums, type PackedSums } from './generic-commands/redis-digest.js';
export type { AppliedBulkChange, BulkChange } from './keyspace/bulk-change.js';
export * as arg from './keyspace/command-api/argument-docs.js';
export type { EventClass, KeyEvent } from './keyspace/command-api/event-rules.js';
export type { ExecutedCommand } from './keyspace/command-api/executed-command.js';
export {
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
  mayKnowKey,
  mayUseChannel,
  mayUsePrefixes,
  type Permissions,
  type Refusal,
  refusalInSteps,
  refusalOf,
  usablePrefixes,
} from './keyspace/command-api/permissions.js';
export { ReplyCaps } from './keyspace/command-api/reply-caps.js';
export { parseSignedCursor } from './keyspace/command-api/scan-options.js';
export {
  type AclCategory,
  type Awaited,
  type AwaitedStreams,
  arityFits,
  type Command,
  commandKeys,
  commandSlots,
  concernsDatabase,
  containerRefusal,
  findSubcommand,
  needsSpace,
  SlicedRead,
  unknownKeys,
  versionOfCommand,
} from './keyspace/command-api/table.js';
export { keyInOtherDatabase, movesData, usedKeys } from './keyspace/command-api/used-keys.js';
export type { KeyContents } from './keyspace/databases.js';
export { type EvictionPolicy, evictionPolicies } from './keyspace/eviction.js';
export type { Feed, FeedDefinition } from './keyspace/group-state/feed-catalog.js';
export {
  failbackOwner,
  type ImportState,
  importRefusal,
} from './keyspace/group-state/import-mode.js';
export {
  applyVersionOfItems,
  type CatalogEntry,
  type CatalogItem,
  isShared,
} from './keyspace/group-state/index-catalog.js';
export { leftOutReply } from './keyspace/group-state/left-out.js';
export { keptReplyBytesMax, type ProxySession } from './keyspace/group-state/proxy-sessions.js';
export { noScripts, type ScriptCounts } from './keyspace/group-state/script-store.js';
export { isServed, waitNumberBase } from './keyspace/group-state/served-waits.js';
export type { IncomingMove, OutgoingMove } from './keyspace/group-state/slot-moves.js';
export {
  readSnapshotCatalog,
  readSnapshotCommits,
  readSnapshotFeeds,
  readSnapshotIndexes,
  readSnapshotSlots,
  type SnapshotCommits,
  type SnapshotSlots,
} from './keyspace/group-state/snapshot-state.js';
export {
  type ChangedContents,
  type DecidedCommand,
  type Decision,
  packRelease,
  type Release,
  readHold,
  readRelease,
  type UnacknowledgedCommit,
} from './keyspace/group-state/two-phase-records.js';
export type { SlotLock } from './keyspace/group-state/two-phase-state.js';
export { isValidTerm, termBytesMax } from './keyspace/group-state/word-lists.js';
export { KeyspaceCounts } from './keyspace/keyspace-counts.js';
export type { QuickSample, StateSample } from './machine/audit/state-samples.js';
export { searchCommandNames } from './machine/cold-limit.js';
export {
  checkDatabaseCopy,
  checkSnapshotDatabase,
  convertToSnapshot,
  distrustDatabase,
} from './machine/inspect.js';
export type { MachineListener } from './machine/listener.js';
export { needsNewerStamp } from './machine/state-reader.js';
export type { TwoPhaseWork } from './machine/two-phase-work.js';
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
export { openPayload, sealPayload } from './rdb/footer.js';
export { MalformedRdbError } from './rdb/rdb-errors.js';
export {
  EffectLog,
  type EffectMark,
  type EntryEffects,
  type FollowerAbilities,
  needsModuleText,
} from './redis-interop/effects/effect-log.js';
export {
  type SnapshotKey,
  SnapshotKeys,
  type SnapshotValue,
} from './redis-interop/export/snapshot-keys.js';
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
  dependsOnModuleVersion,
  isLexRangeWrite,
  isOfImporter,
  undefinedLexRange,
} from './redis-interop/import/replicated-commands.js';
export { payloadOfTextValue, type TextValue, textValueOf } from './redis-interop/text-values.js';
export { valkeyLibraryText } from './script-compiler/library.js';
export { readFormOf } from './scripts/promised-reads.js';
export type { ScriptMessage } from './scripts/script-calls.js';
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
  argsOfChange,
  changesOnlyCatalog,
  type IndexChange,
  indexChanged,
  indexExists,
  noSuchAlias,
  searchRequestName,
} from './search/log-commands.js';
export {
  askAgain,
  type CallResult,
  type CursorScope,
  type IndexLabel,
  noPermission,
  packSearchRequest,
  type QueryAnswer,
  type QueryRequest,
  readQueryAnswer,
  type SearchRequest,
} from './search/protocol.js';
export { unknownIndex } from './search/replica/group-query.js';
export type { SearchEngine, SearchEngineOptions } from './search/replica/search-engine.js';
export {
  type SearchStatistics,
  searchStatisticNames,
  sumSearchStatistics,
} from './search/replica/statistics.js';
export type { WriteLimit } from './search/replica/write-pace.js';
export { parseCreate, withFields } from './search/schema/create-arguments.js';
export { featureMarksOf, type IndexDefinition } from './search/schema/definition.js';
export { argumentsOfDefinition, withWordRules } from './search/schema/from-definition.js';
export { createArgumentsOf, isSameIndex } from './search/schema/from-description.js';
export { lowerCase as lowerCaseOfBytes } from './search/text/case.js';
export { membership, readMembership } from './search/text/synonyms.js';
export type { WordChange } from './search/word-changes.js';
export { keepScriptArgs } from './sharding/keep-script.js';
export { deferExpiryArgs, slotMoveArgs, takeValuesArgs } from './sharding/moves/commands.js';
export { canStoreKeys } from './sharding/moves/moved-keys.js';
export { SlotCopy } from './sharding/moves/slot-copy.js';
export { holdersOf } from './sharding/moves/slot-holders.js';
export { takeSlotsArgs } from './sharding/take-slots.js';
export { twoPhaseArgs } from './sharding/two-phase-commit/commands.js';
export {
  beyondBatch,
  type DryRun,
  decodePart,
  type PartOutcome,
  tooMuchContent,
} from './sharding/two-phase-commit/dry-run.js';
export { crossGroupArgumentsMax, crossGroupKeysMax } from './sharding/two-phase-commit/limits.js';
export { type LoggedStep, twoPhaseSteps } from './sharding/two-phase-commit/logged-steps.js';
export { SqliteStateMachine } from './state-machine.js';
export { ColdCounts, coldReadBoundsMs } from './storage/cold-counts.js';
export { Database, type WriteStatement } from './storage/database.js';
export { hasWrongName, type WrongName, wrongNameOf } from './storage/disk/key-reader.js';
export { checkMarker } from './storage/disk/marker.js';
export type { Answer, DiskPort, Question } from './storage/disk/messages.js';
export type { RowFetch, RowFetcher } from './storage/disk/row-fetcher.js';
export { sealDatabase, trustedEndOf } from './storage/disk/sealing.js';
export { snapshotPath } from './storage/disk/snapshot.js';
export { ThreadDisk } from './storage/disk/thread-disk.js';
export { isDamage, isRepairable } from './storage/error-kinds.js';
export { trimAllocator } from './storage/malloc-trim.js';
export { ReadAhead } from './storage/read-ahead.js';
export { MemoryBudget } from './storage/value-memory.js';
export { longShareFree, type WriteBackSchedule } from './storage/write-back-pace.js';
export { clampFieldTimes, clampPayload, fieldTimeMax } from './types/hash/field-times.js';
export { depthMax as jsonDepthMax } from './types/json/errors.js';
export { definitionOfModuleValue, modulesAt, typeNames } from './types/registry.js';
export type { RecordCounts } from './types/shared/export.js';
export type { Rebuild } from './types/shared/rebuild.js';
export { idOfFields } from './types/stream/commands/idempotence.js';
export { stringTooLong } from './types/string/commands/values.js';
