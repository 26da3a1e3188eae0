// Internals of the server that earlier releases exported from `holt/sqlite-sm`. They keep working,
// but they are not documented, and new programs should not use them. Nothing is added to this list.

export {
  /** @deprecated */
  commandTable,
  /** @deprecated */
  dataCommands,
  /** @deprecated */
  findCommand,
} from '../apply/commands.js';
export {
  /** @deprecated */
  evictArgs,
  /** @deprecated */
  evictCommand,
} from '../apply/internal-commands/evict.js';
export {
  /** @deprecated */
  findSlotMoveCommand,
} from '../apply/internal-commands/index.js';
export {
  /** @deprecated */
  closeSessionArgs,
  /** @deprecated */
  closeSessionCommand,
  /** @deprecated */
  openSessionArgs,
  /** @deprecated */
  openSessionCommand,
} from '../apply/internal-commands/proxy-sessions.js';
export {
  /** @deprecated */
  raiseVersionCommand,
} from '../apply/internal-commands/raise-version.js';
export {
  /** @deprecated */
  mayTakeLong,
} from '../apply/long-commands.js';
export {
  /** @deprecated */
  decodePermissions,
  /** @deprecated */
  encodePermissions,
  /** @deprecated */
  permissionsBytesMax,
} from '../apply/permissions-codec.js';
export {
  /** @deprecated */
  replyTooLong,
  /** @deprecated */
  transactionReplyBytesMax,
} from '../apply/replies.js';
export {
  /** @deprecated */
  scratchReplica,
} from '../apply/scratch-replica.js';
export type {
  /** @deprecated */
  ScratchRunner,
} from '../apply/scratch-runner.js';
export {
  /** @deprecated */
  beyondBudget,
} from '../base/budget.js';
export {
  /** @deprecated */
  addPermissions,
  /** @deprecated */
  type CommandKind,
  /** @deprecated */
  type CommandNumbers,
  /** @deprecated */
  type DecodedCommand,
  /** @deprecated */
  type DecodedNumbered,
  /** @deprecated */
  type DecodedTransaction,
  /** @deprecated */
  databaseCount,
  /** @deprecated */
  decodeCommand,
  /** @deprecated */
  decodeCommands,
  /** @deprecated */
  decodeRecord,
  /** @deprecated */
  encodeNumbered,
  /** @deprecated */
  encodeTransaction,
  /** @deprecated */
  endOfRecord,
  /** @deprecated */
  numberedByteLength,
  /** @deprecated */
  numberedKind,
  /** @deprecated */
  peekRecord,
  /** @deprecated */
  type RecordPlace,
  /** @deprecated */
  type Shortage,
  /** @deprecated */
  setCommandDatabase,
  /** @deprecated */
  setShortage,
  /** @deprecated */
  sharedPermissionsBytes,
  /** @deprecated */
  sharePermissions,
  /** @deprecated */
  shortages,
  /** @deprecated */
  transactionByteLength,
  /** @deprecated */
  transactionKind,
  /** @deprecated */
  type WatchedVersion,
  /** @deprecated */
  watchedByteLength,
} from '../base/command-codec.js';
export type {
  /** @deprecated */
  CopyProgress,
  /** @deprecated */
  FileDone,
  /** @deprecated */
  FileIdentity,
  /** @deprecated */
  MachineClock,
  /** @deprecated */
  MachineFile,
  /** @deprecated */
  MachineFileStat,
  /** @deprecated */
  MachineTimers,
} from '../base/effects.js';
export type {
  /** @deprecated */
  FatalMachineCode,
} from '../base/errors.js';
export {
  /** @deprecated */
  isMatchAll,
  /** @deprecated */
  matchesGlob,
  /** @deprecated */
  matchGlobInSlices,
} from '../base/glob.js';
export type {
  /** @deprecated */
  NamedKey,
} from '../base/named-key.js';
export {
  /** @deprecated */
  redisVersion,
  /** @deprecated */
  redisVersionAt,
} from '../base/redis-version.js';
export {
  /** @deprecated */
  firstSingleShardDatabase,
  /** @deprecated */
  singleShardSlot,
  /** @deprecated */
  slotCount,
  /** @deprecated */
  slotOf,
} from '../base/slot.js';
export {
  /** @deprecated */
  rangesOf,
  /** @deprecated */
  type SlotRange,
  /** @deprecated */
  slotsIn,
} from '../base/slot-ranges.js';
export {
  /** @deprecated */
  featuresAt,
  /** @deprecated */
  featureVersions,
} from '../base/versions.js';
export {
  /** @deprecated */
  DatabaseSums,
  /** @deprecated */
  type PackedSums,
} from '../generic-commands/redis-digest.js';
export {
  /** @deprecated */
  flushNeedsAllGroups,
} from '../generic-commands/server.js';
/** @deprecated */
export * as arg from '../keyspace/command-api/argument-docs.js';
export type {
  /** @deprecated */
  EventClass,
  /** @deprecated */
  KeyEvent,
} from '../keyspace/command-api/event-rules.js';
export type {
  /** @deprecated */
  ExecutedCommand,
} from '../keyspace/command-api/executed-command.js';
export {
  /** @deprecated */
  argumentReply,
  /** @deprecated */
  type CommandKeys,
  /** @deprecated */
  commandQuestions,
  /** @deprecated */
  type DescribedCommand,
  /** @deprecated */
  describeAll,
  /** @deprecated */
  KnownCommands,
} from '../keyspace/command-api/introspection.js';
export {
  /** @deprecated */
  keyEventsOf,
} from '../keyspace/command-api/key-events.js';
export {
  /** @deprecated */
  type ChannelArguments,
  /** @deprecated */
  type CheckedCommand,
  /** @deprecated */
  type Grant,
  /** @deprecated */
  isCheckCostly,
  /** @deprecated */
  type KeyPattern,
  /** @deprecated */
  mayKnowKey,
  /** @deprecated */
  mayUseChannel,
  /** @deprecated */
  mayUsePrefixes,
  /** @deprecated */
  type Permissions,
  /** @deprecated */
  type Refusal,
  /** @deprecated */
  refusalInSteps,
  /** @deprecated */
  refusalOf,
} from '../keyspace/command-api/permissions.js';
export {
  /** @deprecated */
  type AclCategory,
  /** @deprecated */
  type Awaited,
  /** @deprecated */
  type AwaitedStreams,
  /** @deprecated */
  arityFits,
  /** @deprecated */
  type Command,
  /** @deprecated */
  type CommandFlag,
  /** @deprecated */
  type CommandGroup,
  /** @deprecated */
  commandKeys,
  /** @deprecated */
  commandSlots,
  /** @deprecated */
  concernsDatabase,
  /** @deprecated */
  containerRefusal,
  /** @deprecated */
  findSubcommand,
  /** @deprecated */
  type KeyRange,
  /** @deprecated */
  type KeySpec,
  /** @deprecated */
  type KeySpecFlag,
  /** @deprecated */
  keyPlaces,
  /** @deprecated */
  keysInRange,
  /** @deprecated */
  needsSpace,
  /** @deprecated */
  SlicedRead,
  /** @deprecated */
  versionOfCommand,
} from '../keyspace/command-api/table.js';
export {
  /** @deprecated */
  keyInOtherDatabase,
  /** @deprecated */
  movesData,
  /** @deprecated */
  usedKeys,
} from '../keyspace/command-api/used-keys.js';
export type {
  /** @deprecated */
  KeyContents,
} from '../keyspace/databases.js';
export {
  /** @deprecated */
  type EvictionPolicy,
  /** @deprecated */
  evictionPolicies,
  /** @deprecated */
  type Victim,
  /** @deprecated */
  type VictimSearch,
} from '../keyspace/eviction.js';
export {
  /** @deprecated */
  failbackOwner,
  /** @deprecated */
  type ImportState,
  /** @deprecated */
  importRefusal,
} from '../keyspace/group-state/import-mode.js';
export {
  /** @deprecated */
  type CatalogEntry,
  /** @deprecated */
  isInAllGroups,
} from '../keyspace/group-state/index-catalog.js';
export {
  /** @deprecated */
  keptReplyBytesMax,
  /** @deprecated */
  type ProxySession,
} from '../keyspace/group-state/proxy-sessions.js';
export {
  /** @deprecated */
  noScripts,
  /** @deprecated */
  type ScriptCounts,
} from '../keyspace/group-state/script-store.js';
export {
  /** @deprecated */
  isServed,
  /** @deprecated */
  waitNumberBase,
} from '../keyspace/group-state/served-waits.js';
export type {
  /** @deprecated */
  IncomingMove,
  /** @deprecated */
  OutgoingMove,
} from '../keyspace/group-state/slot-moves.js';
export {
  /** @deprecated */
  readSnapshotIndexes,
  /** @deprecated */
  readSnapshotSlots,
  /** @deprecated */
  type SnapshotSlots,
} from '../keyspace/group-state/snapshot-state.js';
export type {
  /** @deprecated */
  ChangedContents,
  /** @deprecated */
  DecidedCommand,
} from '../keyspace/group-state/two-phase-records.js';
export type {
  /** @deprecated */
  ChangeSubscriber,
  /** @deprecated */
  KeyChange,
  /** @deprecated */
  SettledChanges,
} from '../keyspace/key-changes.js';
export {
  /** @deprecated */
  KeyspaceCounts,
} from '../keyspace/keyspace-counts.js';
export type {
  /** @deprecated */
  SampleOptions,
  /** @deprecated */
  StateSample,
} from '../machine/audit/state-samples.js';
export {
  /** @deprecated */
  checkDatabaseCopy,
  /** @deprecated */
  checkSnapshotDatabase,
  /** @deprecated */
  type DatabaseContents,
  /** @deprecated */
  distrustDatabase,
  /** @deprecated */
  inspectMarker,
} from '../machine/inspect.js';
export type {
  /** @deprecated */
  MachineListener,
} from '../machine/listener.js';
export {
  /** @deprecated */
  needsNewerStamp,
} from '../machine/state-reader.js';
export type {
  /** @deprecated */
  UseMeasure,
} from '../memory/access-clock.js';
export {
  /** @deprecated */
  releaseReply,
} from '../memory/copies.js';
export {
  /** @deprecated */
  prefetchedMax,
} from '../memory/prefetch.js';
export {
  /** @deprecated */
  Crc64,
} from '../rdb/crc64.js';
export {
  /** @deprecated */
  isEmptyCollection,
} from '../rdb/empty-value.js';
export {
  /** @deprecated */
  fileEnd,
  /** @deprecated */
  fileHead,
  /** @deprecated */
  fileNote,
  /** @deprecated */
  firstVersions,
  /** @deprecated */
  type RdbFormat,
  /** @deprecated */
  rdbFormats,
} from '../rdb/file-parts.js';
export {
  /** @deprecated */
  sealPayload,
} from '../rdb/footer.js';
export {
  /** @deprecated */
  MalformedRdbError,
} from '../rdb/rdb-errors.js';
export {
  /** @deprecated */
  EffectLog,
  /** @deprecated */
  type EffectMark,
  /** @deprecated */
  type EntryEffects,
  /** @deprecated */
  type FollowerAbilities,
  /** @deprecated */
  needsModuleText,
} from '../redis-interop/effects/effect-log.js';
export {
  /** @deprecated */
  type RecordOptions,
  /** @deprecated */
  type RecordSelection,
  /** @deprecated */
  SnapshotRecords,
  /** @deprecated */
  type SnapshotSurvey,
} from '../redis-interop/export/snapshot-records.js';
export {
  /** @deprecated */
  type RdbKey,
  /** @deprecated */
  type RdbRecord,
  /** @deprecated */
  type RdbString,
  /** @deprecated */
  readRdbBatches,
  /** @deprecated */
  readRdbFile,
} from '../redis-interop/import/file-records.js';
export {
  /** @deprecated */
  LargeValue,
} from '../redis-interop/import/large-value.js';
export {
  /** @deprecated */
  PayloadComparer,
  /** @deprecated */
  stringOfPayload,
} from '../redis-interop/import/payload-comparer.js';
export {
  /** @deprecated */
  changesData,
  /** @deprecated */
  isLexRangeWrite,
  /** @deprecated */
  isOfImporter,
  /** @deprecated */
  undefinedLexRange,
} from '../redis-interop/import/replicated-commands.js';
export {
  /** @deprecated */
  valkeyLibraryText,
} from '../script-compiler/library.js';
export {
  /** @deprecated */
  readFormOf,
} from '../scripts/promised-reads.js';
export type {
  /** @deprecated */
  ScriptMessage,
} from '../scripts/script-calls.js';
export type {
  /** @deprecated */
  ScriptUser,
} from '../scripts/script-users.js';
export {
  /** @deprecated */
  PackedRows,
} from '../search/aggregate/packed-rows.js';
export {
  /** @deprecated */
  aggregateReply,
} from '../search/aggregate/reply.js';
export {
  /** @deprecated */
  Arguments,
} from '../search/base/arguments.js';
export {
  /** @deprecated */
  SearchError,
} from '../search/base/errors.js';
export {
  /** @deprecated */
  awaited,
  /** @deprecated */
  type Guard,
  /** @deprecated */
  Scheduler,
  /** @deprecated */
  type Task,
} from '../search/base/scheduler.js';
export type {
  /** @deprecated */
  SegmentFiles,
} from '../search/base/segment-files.js';
export {
  /** @deprecated */
  type Call,
  /** @deprecated */
  PagedRows,
} from '../search/commands/call.js';
export {
  /** @deprecated */
  bytesOfArguments,
  /** @deprecated */
  entryCallName,
  /** @deprecated */
  parseCall,
} from '../search/commands/calls.js';
export {
  /** @deprecated */
  compileKeyFilter,
} from '../search/expressions/key-filter.js';
export type {
  /** @deprecated */
  LinkThreads,
} from '../search/graph/builder.js';
export {
  /** @deprecated */
  Linker,
  /** @deprecated */
  type LinkJob,
} from '../search/graph/linker.js';
export {
  /** @deprecated */
  type CatalogChange,
  /** @deprecated */
  changeCatalogArgs,
  /** @deprecated */
  changesOnlyCatalog,
  /** @deprecated */
  indexChanged,
  /** @deprecated */
  indexExists,
  /** @deprecated */
  noSuchAlias,
  /** @deprecated */
  searchRequestName,
} from '../search/log-commands.js';
export {
  /** @deprecated */
  askAgain,
  /** @deprecated */
  type CallResult,
  /** @deprecated */
  type IndexLabel,
  /** @deprecated */
  packSearchRequest,
  /** @deprecated */
  type QueryAnswer,
  /** @deprecated */
  type QueryRequest,
  /** @deprecated */
  readQueryAnswer,
  /** @deprecated */
  type SearchRequest,
} from '../search/protocol.js';
export {
  /** @deprecated */
  unknownIndex,
} from '../search/replica/group-query.js';
export type {
  /** @deprecated */
  SearchEngine,
  /** @deprecated */
  SearchEngineOptions,
} from '../search/replica/search-engine.js';
export {
  /** @deprecated */
  noSearchStatistics,
  /** @deprecated */
  type SearchStatistics,
  /** @deprecated */
  searchStatisticNames,
  /** @deprecated */
  sumSearchStatistics,
} from '../search/replica/statistics.js';
export {
  /** @deprecated */
  parseCreate,
  /** @deprecated */
  withFields,
} from '../search/schema/create-arguments.js';
export type {
  /** @deprecated */
  IndexDefinition,
} from '../search/schema/definition.js';
export {
  /** @deprecated */
  createArgumentsOf,
  /** @deprecated */
  isSameIndex,
} from '../search/schema/from-description.js';
export {
  /** @deprecated */
  keepScriptArgs,
} from '../sharding/keep-script.js';
export {
  /** @deprecated */
  slotMoveArgs,
} from '../sharding/moves/commands.js';
export {
  /** @deprecated */
  canStoreKeys,
} from '../sharding/moves/moved-keys.js';
export {
  /** @deprecated */
  SlotCopy,
} from '../sharding/moves/slot-copy.js';
export {
  /** @deprecated */
  holdersOf,
} from '../sharding/moves/slot-holders.js';
export {
  /** @deprecated */
  takeSlotsArgs,
  /** @deprecated */
  takeSlotsCommand,
} from '../sharding/take-slots.js';
export {
  /** @deprecated */
  beyondBatch,
  /** @deprecated */
  type DryRun,
  /** @deprecated */
  decodePart,
  /** @deprecated */
  type PartOutcome,
  /** @deprecated */
  tooMuchContent,
} from '../sharding/two-phase-commit/dry-run.js';
export type {
  /** @deprecated */
  Disk,
} from '../storage/disk/disk.js';
export {
  /** @deprecated */
  serveDisk,
} from '../storage/disk/disk-thread.js';
export type {
  /** @deprecated */
  MarkerVerdict,
} from '../storage/disk/marker.js';
export type {
  /** @deprecated */
  Answer,
  /** @deprecated */
  DiskPort,
  /** @deprecated */
  Question,
} from '../storage/disk/messages.js';
export {
  /** @deprecated */
  insertKind,
  /** @deprecated */
  rowByteLength,
  /** @deprecated */
  updateKind,
} from '../storage/disk/row-codec.js';
export {
  /** @deprecated */
  RowPacker,
} from '../storage/disk/row-packer.js';
export type {
  /** @deprecated */
  FileSum,
  /** @deprecated */
  SnapshotEnd,
  /** @deprecated */
  WrittenSnapshot,
} from '../storage/disk/snapshot.js';
export {
  /** @deprecated */
  type OpenedDisk,
  /** @deprecated */
  SqliteDisk,
} from '../storage/disk/sqlite-disk.js';
export {
  /** @deprecated */
  ThreadDisk,
  /** @deprecated */
  type ThreadDiskOptions,
} from '../storage/disk/thread-disk.js';
export {
  /** @deprecated */
  isDamage,
} from '../storage/error-kinds.js';
export {
  /** @deprecated */
  trimAllocator,
} from '../storage/malloc-trim.js';
export {
  /** @deprecated */
  MemoryBudget,
} from '../storage/value-memory.js';
export {
  /** @deprecated */
  longShareFree,
  /** @deprecated */
  unsavedBytesMax,
  /** @deprecated */
  type WriteBackLimits,
  /** @deprecated */
  type WriteBackSchedule,
  /** @deprecated */
  waitMsMax,
} from '../storage/write-back-pace.js';
export {
  /** @deprecated */
  clampFieldTimes,
  /** @deprecated */
  clampPayload,
  /** @deprecated */
  fieldTimeMax,
} from '../types/hash/field-times.js';
export {
  /** @deprecated */
  modulesAt,
  /** @deprecated */
  typeNames,
} from '../types/registry.js';
export type {
  /** @deprecated */
  RecordCounts,
} from '../types/shared/export.js';
export {
  /** @deprecated */
  idOfFields,
} from '../types/stream/commands/idempotence.js';
export {
  /** @deprecated */
  stringTooLong,
} from '../types/string/commands/values.js';
export type {
  /** @deprecated */
  Features,
} from './features.js';
export type * from './released-members.js';
export {
  /** @deprecated */
  type Decision,
  /** @deprecated */
  type LoggedStep,
  /** @deprecated */
  packRelease,
  /** @deprecated */
  type Release,
  /** @deprecated */
  readRelease,
  /** @deprecated */
  twoPhaseArgs,
  /** @deprecated */
  twoPhaseSteps,
  /** @deprecated */
  type UnacknowledgedCommit,
} from './two-phase-records.js';
export {
  /** @deprecated */
  readSnapshotCommits,
  /** @deprecated */
  type SlotLock,
  /** @deprecated */
  type SnapshotCommits,
  /** @deprecated */
  type TwoPhaseWork,
} from './two-phase-state.js';

// Names that were replaced, and apply versions from before the table of features.

export {
  /** @deprecated Use `closeSessionArgs`. */
  closeSessionArgs as closeDoorArgs,
  /** @deprecated Use `closeSessionCommand`. */
  closeSessionCommand as closeDoorCommand,
  /** @deprecated Use `openSessionArgs`. */
  openSessionArgs as openDoorArgs,
  /** @deprecated Use `openSessionCommand`. */
  openSessionCommand as openDoorCommand,
} from '../apply/internal-commands/proxy-sessions.js';
export type {
  /** @deprecated Use `ScratchRunner`. */
  ScratchRunner as Workbench,
} from '../apply/scratch-runner.js';
export {
  /** @deprecated Use `firstSingleShardDatabase`. */
  firstSingleShardDatabase as firstUndividedDatabase,
  /** @deprecated Use `singleShardSlot`. */
  singleShardSlot as undividedSlot,
} from '../base/slot.js';
export {
  /** @deprecated Use `needsSpace`. */
  needsSpace as needsRoom,
} from '../keyspace/command-api/table.js';
export {
  /** @deprecated Use `importRefusal`. */
  importingReply,
} from '../keyspace/group-state/import-mode.js';
export type {
  /** @deprecated Use `ProxySession`. */
  ProxySession as ClientSession,
  /** @deprecated Use `ProxySession`. */
  ProxySession as Door,
} from '../keyspace/group-state/proxy-sessions.js';
export {
  /** @deprecated Use `needsNewerStamp`. */
  needsNewerStamp as needsTick,
} from '../machine/state-reader.js';
export {
  /** @deprecated Use `beyondBatch`. */
  beyondBatch as beyondRound,
  /** @deprecated Use `DryRun`. */
  type DryRun as Trial,
} from '../sharding/two-phase-commit/dry-run.js';
export type {
  /** @deprecated Use `SnapshotEnd`. */
  SnapshotEnd as SnapshotPoint,
} from '../storage/disk/snapshot.js';
export {
  /** @deprecated Use `unsavedBytesMax`. */
  unsavedBytesMax as transactionBytesMax,
  /** @deprecated Use `waitMsMax`. */
  waitMsMax as transactionMillisecondsMax,
} from '../storage/write-back-pace.js';
export type {
  /** @deprecated Use `UnacknowledgedCommit`. */
  UnacknowledgedCommit as Debt,
} from './two-phase-records.js';
export {
  /** @deprecated Use `twoPhaseArgs`. */
  twoPhaseArgs as roundArgs,
  /** @deprecated Use `twoPhaseSteps`. */
  twoPhaseSteps as stepsOfRounds,
} from './two-phase-records.js';
export type {
  /** @deprecated Use `SlotLock`. */
  SlotLock as Loan,
  /** @deprecated Use `TwoPhaseWork`. */
  TwoPhaseWork as RoundWork,
} from './two-phase-state.js';
export {
  /** @deprecated Use `readSnapshotCommits`. */
  readSnapshotCommits as readSnapshotRounds,
  /** @deprecated Use `SnapshotCommits`. */
  type SnapshotCommits as SnapshotRounds,
} from './two-phase-state.js';

export const undividedApplyVersion = 3;
export const correctedApplyVersion = 4;
export const usersApplyVersion = 5;
export const roundsApplyVersion = 6;
export const recordBudgetApplyVersion = 7;
export const redis88FixesApplyVersion = 13;
