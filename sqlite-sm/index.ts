// The replicated state machine of Holt: Redis commands on a keyspace in memory, which SQLite
// follows. See README.md.

export { applyVersionMax, type Features, featuresAt, featureVersions } from './base/versions.js';
export { beyondBudget } from './budget.js';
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
} from './command-codec.js';
export * as arg from './commands/argument-docs.js';
export type { EventClass, KeyEvent } from './commands/event-rules.js';
export { commandTable, dataCommands, findCommand } from './commands/index.js';
export { evictArgs, evictCommand } from './commands/internal/evict.js';
export { expireDueCommand } from './commands/internal/expire-due.js';
export { keepScriptArgs } from './commands/internal/keep-script.js';
export {
  closeSessionArgs,
  /** @deprecated Use `closeSessionArgs`. */
  closeSessionArgs as closeDoorArgs,
  closeSessionCommand,
  /** @deprecated Use `closeSessionCommand`. */
  closeSessionCommand as closeDoorCommand,
  openSessionArgs,
  /** @deprecated Use `openSessionArgs`. */
  openSessionArgs as openDoorArgs,
  openSessionCommand,
  /** @deprecated Use `openSessionCommand`. */
  openSessionCommand as openDoorCommand,
} from './commands/internal/proxy-sessions.js';
export { raiseVersionArgs, raiseVersionCommand } from './commands/internal/raise-version.js';
export { roundArgs } from './commands/internal/rounds.js';
export { findSlotMoveCommand, slotMoveArgs } from './commands/internal/slot-moves.js';
export { takeSlotsArgs, takeSlotsCommand } from './commands/internal/take-slots.js';
export {
  argumentReply,
  type CommandKeys,
  commandQuestions,
  type DescribedCommand,
  describeAll,
  KnownCommands,
} from './commands/introspection.js';
export { idOfFields } from './commands/streams/idempotence.js';
export { stringTooLong } from './commands/strings/values.js';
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
  needsRoom,
  SlicedRead,
  versionOfCommand,
} from './commands/table.js';
export {
  correctedApplyVersion,
  recordBudgetApplyVersion,
  redis88FixesApplyVersion,
  roundsApplyVersion,
  undividedApplyVersion,
  usersApplyVersion,
} from './compat/released-versions.js';
export type { KeyContents } from './databases.js';
export { DatabaseSums, type PackedSums } from './digests/redis-digest.js';
export type { SampleOptions, StateSample } from './digests/state-samples.js';
export type { Disk } from './disk/disk.js';
export { serveDisk } from './disk/disk-thread.js';
export type { MarkerVerdict } from './disk/marker.js';
export type { Answer, DiskPort, Question } from './disk/messages.js';
export { insertKind, rowByteLength, updateKind } from './disk/row-codec.js';
export { RowPacker } from './disk/row-packer.js';
export type {
  FileSum,
  SnapshotEnd,
  /** @deprecated Use `SnapshotEnd`. */
  SnapshotEnd as SnapshotPoint,
  WrittenSnapshot,
} from './disk/snapshot.js';
export { type OpenedDisk, SqliteDisk } from './disk/sqlite-disk.js';
export { ThreadDisk, type ThreadDiskOptions } from './disk/thread-disk.js';
export type {
  CopyProgress,
  FileDone,
  FileIdentity,
  MachineClock,
  MachineFile,
  MachineFileStat,
  MachineFiles,
  MachineTimers,
} from './effects.js';
export {
  type MachineEntry,
  type ReplySink,
  replyTooLong,
  transactionReplyBytesMax,
} from './entry-runner.js';
export { isDamage } from './error-kinds.js';
export { type FatalMachineCode, FatalMachineError } from './errors.js';
export {
  type EvictionPolicy,
  evictionPolicies,
  type Victim,
  type VictimSearch,
} from './eviction.js';
export { clampFieldTimes, clampPayload, fieldTimeMax } from './importing/field-times.js';
export { failbackOwner, type ImportState, importRefusal } from './importing/import-mode.js';
export { LargeValue } from './importing/large-value.js';
export {
  changesData,
  isLexRangeWrite,
  isOfImporter,
  undefinedLexRange,
} from './importing/replicated-commands.js';
export { scratchReplica } from './importing/scratch-replica.js';
export {
  checkDatabaseCopy,
  checkSnapshotDatabase,
  type DatabaseContents,
  distrustDatabase,
  inspectMarker,
  readSnapshotRounds,
  readSnapshotSlots,
  type SnapshotRounds,
  type SnapshotSlots,
} from './inspect.js';
export type { ExecutedCommand } from './key-changes.js';
export { keyEventsOf } from './key-events.js';
export type { KeyChange } from './keyspace.js';
export { KeyspaceCounts } from './keyspace-counts.js';
export type { RecordPlace } from './left-out.js';
export { mayTakeLong } from './long-commands.js';
export {
  needsNewerStamp,
  /** @deprecated Use `needsNewerStamp`. */
  needsNewerStamp as needsTick,
} from './machine/state-reader.js';
export { trimAllocator } from './malloc-trim.js';
export type { UseMeasure } from './memory/access-clock.js';
export { releaseReply } from './memory/copies.js';
export { prefetchedMax } from './memory/prefetch.js';
export { canStoreKeys } from './moves/moved-keys.js';
export type { SlotCopy } from './moves/slot-copy.js';
export { holdersOf } from './moves/slot-holders.js';
export type { IncomingMove, OutgoingMove } from './moves/slot-moves.js';
export { rangesOf, type SlotRange, slotsIn } from './owned-slots.js';
export {
  type ChannelArguments,
  type CheckedCommand,
  type Grant,
  isCheckCostly,
  type KeyPattern,
  mayKnowKey,
  mayUseChannel,
  type Permissions,
  type Refusal,
  refusalInSteps,
  refusalOf,
} from './permissions.js';
export {
  EffectLog,
  type EffectMark,
  type EntryEffects,
  type FollowerAbilities,
} from './propagation/effect-log.js';
export {
  keptReplyBytesMax,
  type ProxySession,
  /** @deprecated Use `ProxySession`. */
  type ProxySession as ClientSession,
  /** @deprecated Use `ProxySession`. */
  type ProxySession as Door,
} from './proxy-sessions.js';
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
export {
  type RdbKey,
  type RdbRecord,
  type RdbString,
  readRdbBatches,
  readRdbFile,
} from './rdb/file-records.js';
export { sealPayload } from './rdb/footer.js';
export { PayloadComparer, stringOfPayload } from './rdb/payload-comparer.js';
export { MalformedRdbError } from './rdb/rdb-errors.js';
export {
  type RecordCounts,
  type RecordOptions,
  type RecordSelection,
  SnapshotRecords,
  type SnapshotSurvey,
} from './rdb/snapshot-records.js';
export { redisVersion, redisVersionAt } from './redis-version.js';
export { type LoggedStep, stepsOfRounds } from './rounds/logged-rounds.js';
export type { NamedKey } from './rounds/named-key.js';
export type { Loan } from './rounds/open-rounds.js';
export {
  type ChangedContents,
  type Debt,
  type DecidedCommand,
  type Decision,
  packRelease,
  type Release,
  readRelease,
} from './rounds/round-records.js';
export type { RoundWork } from './rounds/round-work.js';
export {
  beyondRound,
  decodePart,
  type PartOutcome,
  type Trial,
  tooMuchContent,
} from './rounds/trial.js';
export { keyInOtherDatabase, movesData, usedKeys } from './rounds/used-keys.js';
export type { Workbench } from './rounds/workbench.js';
export { valkeyLibraryText } from './scripts/library.js';
export {
  decodePermissions,
  encodePermissions,
  permissionsBytesMax,
  type ScriptUser,
} from './scripts/permissions-codec.js';
export { readFormOf } from './scripts/promised-reads.js';
export { noScripts, type ScriptCounts } from './scripts/script-store.js';
export { isServed, waitNumberBase } from './served-waits.js';
export { firstUndividedDatabase, keySlot, slotCount, slotOf, undividedSlot } from './slot.js';
export {
  type MachineOptions,
  SqliteStateMachine,
} from './state-machine.js';
export { MemoryBudget } from './value-memory.js';
export { isMatchAll, matchesGlob, matchGlobInSlices } from './values/glob.js';
export {
  longShareFree,
  unsavedBytesMax,
  /** @deprecated Use `unsavedBytesMax`. */
  unsavedBytesMax as transactionBytesMax,
  type WriteBackLimits,
  type WriteBackSchedule,
  waitMsMax,
  /** @deprecated Use `waitMsMax`. */
  waitMsMax as transactionMillisecondsMax,
} from './write-back-pace.js';
