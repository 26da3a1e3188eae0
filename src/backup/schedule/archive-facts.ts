// What a server knows of the cluster's archive. Times are milliseconds since the epoch.

/** What the uploader tells all servers. */
export interface ArchiveStatus {
  /** The number of the server that uploads. */
  readonly uploader: number;
  /** The earliest and the latest restorable time; undefined until there is one. */
  readonly range?: { readonly fromMs: number; readonly untilMs: number } | undefined;
  /** The uploader has not been able to read the archive, so `range` is unknown. */
  readonly isUnread?: boolean;
  /** Groups that can be removed without a gap, because nothing of them is left to archive. */
  readonly idleGroups?: readonly number[];
  /** Periods within the retention that cannot be restored, because log was lost or damaged. */
  readonly gaps: number;
  /** The present cannot be restored until a new base backup is uploaded. */
  readonly needsBase: boolean;
  /** When the chain of objects was last checked. */
  readonly checkedMs?: number | undefined;
  /** Why uploading or the last check has failed; undefined when neither has. */
  readonly problem?: string | undefined;
}

export interface ArchiveFacts {
  /** The last one received; undefined if no uploader has reported since this server's start. */
  readonly status: ArchiveStatus | undefined;
  /**
   * The writes of this long would be lost with all servers. It is below 10 s when all is well, also
   * in an idle cluster. Without a restorable time, it counts from this server's start.
   */
  readonly lagMs: number;
  /** That of `status`, or why no uploader runs. */
  readonly problem: string | undefined;
}

export interface ArchiveReport {
  readonly status: ArchiveStatus;
  /** Undefined without a restorable time. */
  readonly lagMs: number | undefined;
}
