// Backups that a server takes by itself (docs/backup.md, decision 36).
//
//   server        launcher        a process for one job (`src/cli/backup-process.ts`)
//   schedule.ts ── job ─▶ ──────▶ copies, verifies, removes old backups, runs the hook
//   says when   ◀─ reports ◀─────      │ snapshot-link.ts
//                                      ▼
//                                 snapshot-port.ts of any server

export type { BackupJob, BackupLayout, JobMessage, ParentMessage, Report } from './job.js';
export {
  type BackupRecord,
  backupName,
  filesOf,
  isWhole,
  listBackups,
  missingFiles,
  newestWhole,
  readHookOutcome,
  workDirectory,
  writeHookOutcome,
  writeRecord,
} from './kept-backups.js';
export { isHookOwed, isWanted, outdated, reserveBytes } from './rules.js';
export { ServerBackups } from './server-backups.js';
export { SnapshotLink } from './snapshot-link.js';
