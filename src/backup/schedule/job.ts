// What a server, its launcher and the process of a job tell each other.

import type { PeerAddress } from '../../../raft/internal.js';
import type { RecordPlace, SlotRange } from '../../../sqlite-sm/internal.js';
import type { BackupPlace, BackupRecord, HookOutcome } from './kept-backups.js';

/** Its `directory` may be `s3://bucket/path`. */
export interface BackupJob extends BackupPlace {
  /** Identifies the server that holds the lock in a bucket. */
  readonly serverId: string;
  /** Public keys in the age format; none: no encryption. */
  readonly encryptTo: readonly string[];
  readonly everyMs: number;
  readonly keep: number;
  /** The path or name of a program; empty: none. */
  readonly hook: string;
  readonly hookTimeoutMs: number;
  /** The server's own. */
  readonly dataDirectory: string;
  readonly minFreeBytes: number;
  /** The newest backup that the schedule knows, and whether it wants the next one. */
  readonly knownName: string | undefined;
  readonly isDue: boolean;
}

/** It runs until the server ends it. */
export interface ArchiveJob extends Pick<BackupJob, 'clusterId' | 'dataDirectory' | 'encryptTo'> {
  /** A directory, or `s3://bucket/path`. */
  readonly location: string;
  readonly keepMs: number;
  readonly serverNumber: number;
}

export type Job = BackupJob | ArchiveJob;

/** The cluster as the server knows it at present, and how to connect to the other servers. */
export interface BackupLayout {
  readonly groups: readonly {
    readonly group: number;
    readonly slots: readonly SlotRange[];
    readonly leftOut: readonly RecordPlace[];
    /** In the order in which they are asked. */
    readonly replicas: readonly {
      readonly replicaId: string;
      readonly serverNumber: number;
      /** The port of the metadata group at its server. */
      readonly server: PeerAddress;
    }[];
  }[];
  readonly removedGroups: readonly number[];
  /** The port of the metadata group at each server. */
  readonly servers: readonly PeerAddress[];
  /** The free space that an archive leaves on the disk of the data, and on any other. */
  readonly reserveBytes: { readonly own: number; readonly other: number };
  /** As HOLT BACKUP USERS returns them. */
  readonly users: string | undefined;
  /** The server's replica of the metadata group, in whose name connections are made. */
  readonly replicaId: string;
  readonly secret: string;
  readonly isEncrypted: boolean;
}

/** What the schedule hears of a job, in this order. */
export type Report =
  | {
      readonly kind: 'found';
      readonly newest: BackupRecord | undefined;
      readonly hook: HookOutcome | undefined;
    }
  /** Another process works in the directory. */
  | { readonly kind: 'locked' }
  | { readonly kind: 'begun'; readonly pid: number }
  | { readonly kind: 'made'; readonly backup: BackupRecord }
  | { readonly kind: 'removed'; readonly name: string }
  | { readonly kind: 'failed'; readonly reason: string }
  | { readonly kind: 'hookBegun'; readonly name: string }
  | { readonly kind: 'hookEnded'; readonly outcome: HookOutcome; readonly output: string }
  /** Only from the uploader of the archive. */
  | {
      readonly kind: 'log';
      readonly level: 'info' | 'error';
      readonly text: string;
      readonly fields: object;
    };

export type JobMessage =
  | Report
  | { readonly kind: 'askLayout' }
  /** Sent regularly. Checking `bytes` may keep the next one away. */
  | { readonly kind: 'alive'; readonly bytes: number }
  | { readonly kind: 'done' };

export type LauncherMessage =
  | Report
  | { readonly kind: 'askLayout' }
  /** `trouble`: why the job did not finish. */
  | { readonly kind: 'ended'; readonly trouble: string | undefined };

/** From the server, through the launcher. */
export type ParentMessage =
  | { readonly kind: 'job'; readonly job: Job }
  /** Kills the job. */
  | { readonly kind: 'cancel' }
  /** The uploader of the archive ends after one more upload. */
  | { readonly kind: 'finish' }
  | { readonly kind: 'layout'; readonly layout: BackupLayout };
