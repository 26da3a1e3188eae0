// What the rest of Holt imports. The package does not export this file, so new names go here.
// Those of index.ts are public as `holt/sqlite-sm`, and must keep working.
//
// Where index.ts exports a wrapper from compat/, as for the machine and for two-phase commits, the
// export of the same name here takes its place.

export { compareKeysArgs } from './apply/internal-commands/compare-keys.js';
export { isRefusedOnCopies } from './apply/sharding-risks/commands.js';
export type { ShardingReason, ShardingRisk } from './apply/sharding-risks/risk.js';
export { ChurnMap } from './base/churn-map.js';
export { type ColdData, ColdMiss, coldByteLength, coldReadCount } from './base/cold-data.js';
export { conditionKinds, hasValueAsCondition, type KeyCondition } from './base/command-codec.js';
export { keyBytesMax, keyTooLong } from './base/key-limit.js';
export { plainArguments } from './base/lazy-arguments.js';
export { NameMap, NameSet } from './base/name-collections.js';
export { idOfKey } from './base/named-key.js';
export { PrefixTree } from './base/prefix-tree.js';
export { countSlots } from './base/slot-ranges.js';
export { stagedKeyPrefix } from './base/staged-keys.js';
export type { Features } from './base/versions.js';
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
export * from './index.js';
export type { AppliedBulkChange, BulkChange } from './keyspace/bulk-change.js';
export { usablePrefixes } from './keyspace/command-api/permissions.js';
export { ReplyCaps } from './keyspace/command-api/reply-caps.js';
export { parseSignedCursor } from './keyspace/command-api/scan-options.js';
export { unknownKeys } from './keyspace/command-api/table.js';
export type { Feed, FeedDefinition } from './keyspace/group-state/feed-catalog.js';
export {
  applyVersionOfItems,
  type CatalogItem,
  isShared,
} from './keyspace/group-state/index-catalog.js';
export { leftOutReply } from './keyspace/group-state/left-out.js';
export {
  readSnapshotCatalog,
  readSnapshotCommits,
  readSnapshotFeeds,
  type SnapshotCommits,
} from './keyspace/group-state/snapshot-state.js';
export {
  type Decision,
  packRelease,
  type Release,
  readHold,
  readRelease,
  type UnacknowledgedCommit,
} from './keyspace/group-state/two-phase-records.js';
export type { SlotLock } from './keyspace/group-state/two-phase-state.js';
export { isValidTerm, termBytesMax } from './keyspace/group-state/word-lists.js';
export type { QuickSample } from './machine/audit/state-samples.js';
export { searchCommandNames } from './machine/cold-limit.js';
export { convertToSnapshot } from './machine/inspect.js';
export type { TwoPhaseWork } from './machine/two-phase-work.js';
export { openPayload } from './rdb/footer.js';
export {
  type SnapshotKey,
  SnapshotKeys,
  type SnapshotValue,
} from './redis-interop/export/snapshot-keys.js';
export { dependsOnModuleVersion } from './redis-interop/import/replicated-commands.js';
export { payloadOfTextValue, type TextValue, textValueOf } from './redis-interop/text-values.js';
export { argsOfChange, type IndexChange } from './search/log-commands.js';
export { type CursorScope, noPermission } from './search/protocol.js';
export type { WriteLimit } from './search/replica/write-pace.js';
export { featureMarksOf } from './search/schema/definition.js';
export { argumentsOfDefinition, withWordRules } from './search/schema/from-definition.js';
export { lowerCase as lowerCaseOfBytes } from './search/text/case.js';
export { membership, readMembership } from './search/text/synonyms.js';
export type { WordChange } from './search/word-changes.js';
export { deferExpiryArgs, takeValuesArgs } from './sharding/moves/commands.js';
export { twoPhaseArgs } from './sharding/two-phase-commit/commands.js';
export { crossGroupArgumentsMax, crossGroupKeysMax } from './sharding/two-phase-commit/limits.js';
export { type LoggedStep, twoPhaseSteps } from './sharding/two-phase-commit/logged-steps.js';
export { SqliteStateMachine } from './state-machine.js';
export { ColdCounts, coldReadBoundsMs } from './storage/cold-counts.js';
export { Database, type WriteStatement } from './storage/database.js';
export { hasWrongName, type WrongName, wrongNameOf } from './storage/disk/key-reader.js';
export { checkMarker } from './storage/disk/marker.js';
export type { RowFetch, RowFetcher } from './storage/disk/row-fetcher.js';
export { sealDatabase, trustedEndOf } from './storage/disk/sealing.js';
export { snapshotPath } from './storage/disk/snapshot.js';
export { isRepairable } from './storage/error-kinds.js';
export { ReadAhead } from './storage/read-ahead.js';
export { depthMax as jsonDepthMax } from './types/json/errors.js';
export { definitionOfModuleValue } from './types/registry.js';
export type { Rebuild } from './types/shared/rebuild.js';
