// Reads, verifies and replays backups and the directories of stopped servers.

export {
  checkBackup,
  checkDatabase,
  checkListedFiles,
  isBackup,
  isOfKnownFormat,
  NewerDatabaseError,
  slotsIfReadable,
  UncheckedError,
  verifyBackup,
} from './backup-check.js';
export {
  type FoundingContents,
  FoundingData,
  type FoundingJob,
  type FoundingJobMessage,
} from './founding-data.js';
export { endsAfter, type GroupHistory, storedHistories, withBackups } from './history.js';
export { giveSnapshot } from './new-cluster.js';
export { type Bound, stopOf } from './past/bound.js';
export {
  checkWhole,
  endOf,
  endTwoPhaseCommits,
  furthestOfEach,
  type PastGroup,
  warningsOf,
  writeGroup,
  writeGroups,
} from './past/groups.js';
export { type PastMoment, replayHistories } from './past/moment.js';
export { missingSlots } from './past/moves.js';
export { isWithin, parseBound } from './past/state.js';
export { keepUsers, localUsersIn, usersIn } from './past/users.js';
export { ReplayAudit } from './replay-audit.js';
export { isComplete, salvage } from './salvage.js';
export {
  checkOneCluster,
  newestMembership,
  type OpenSource,
  openOwnSources,
  openSources,
} from './source.js';
export { type StepListener, stepsOf, unheard } from './steps.js';
export { type Finding, verifyMetadataReplica, verifyReplica } from './verification.js';
