// Exports of earlier releases. Programs may be written with them; Holt itself uses the present
// names, and asks for features instead of apply versions.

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
