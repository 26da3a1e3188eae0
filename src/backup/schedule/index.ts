// Backups that a server takes by itself (docs/backup.md,
// docs/decisions/backups.md#scheduled-backups).
//
//   server        launcher        a process for one job (`src/backup/take/backup-process.ts`)
//   schedule.ts ── job ─▶ ──────▶ copies, verifies, removes old backups, runs the hook
//   says when   ◀─ reports ◀─────      │ snapshot-link.ts
//                                      ▼
//                                 snapshot-port.ts of any server

export type { ArchiveFacts, ArchiveReport, ArchiveStatus } from './archive-facts.js';
export { ArchiveRole } from './archive-role.js';
export type { BackupFacts } from './backup-facts.js';
export type {
  ArchiveJob,
  BackupJob,
  BackupLayout,
  JobMessage,
  ParentMessage,
  Report,
} from './job.js';
export {
  type BackupPlace,
  type BackupRecord,
  backupName,
  filesOf,
  type HookOutcome,
  hookOutcomeOf,
  isBackupName,
  isRecordOf,
  isWhole,
  listBackups,
  missingFiles,
  newestWhole,
  readHookOutcome,
  workDirectory,
  writeHookOutcome,
  writeRecord,
} from './kept-backups.js';
export { Launcher } from './launcher.js';
export { isHookOwed, isWanted, outdated, reserveBytes, retryMs } from './rules.js';
export { BackupSchedule } from './schedule.js';
export type { ArchiveRequest } from './snapshot-frames.js';
export { SnapshotLink } from './snapshot-link.js';
export { type SnapshotOffer, SnapshotPort } from './snapshot-port.js';
