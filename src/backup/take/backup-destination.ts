// Where a job of the schedule keeps backups: a directory or a bucket.

import type { BackupRecord, HookOutcome } from '../schedule/index.js';

export interface BackupDestination {
  /** The local directory on whose disk a new backup is assembled. */
  readonly disk: string;
  /** False when another server is working here. */
  lock(): Promise<boolean>;
  close(): Promise<void>;
  /** This cluster's scheduled backups, newest first. */
  list(): Promise<BackupRecord[]>;
  /** Whether its files are there, with their sizes. */
  isWhole(backup: BackupRecord): Promise<boolean>;
  /** Removes what interrupted jobs have left. Returns the errors. */
  removeUnfinished(): Promise<unknown[]>;
  /** An unused path in `disk`. */
  temporaryPath(): string;
  /** The process will be blocked while it verifies so many bytes. */
  beforeVerifying?(byteLength: number): Promise<void>;
  /** Makes a verified backup visible, at once. `record` is called as late as possible. */
  publish(directory: string, record: () => BackupRecord): Promise<BackupRecord>;
  /** False if it was gone already. */
  remove(name: string): Promise<boolean>;
  /** The argument for the hook. */
  locationOf(name: string): string;
  readHookOutcome(): Promise<HookOutcome | undefined>;
  writeHookOutcome(outcome: HookOutcome): Promise<void>;
}
