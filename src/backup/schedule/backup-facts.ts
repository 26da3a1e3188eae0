// What a server knows of its scheduled backups.

export interface BackupFacts {
  readonly everySeconds: number;
  /** The newest backup that was verified, also by another server in the same directory. */
  readonly last:
    | {
        /** When it began, since 1970. It has every write that was acknowledged by then. */
        readonly begunMs: number;
        readonly bytes: number;
        readonly durationMs: number;
      }
    | undefined;
  /** Since `last` began; while there is none, since the server's start. */
  readonly ageMs: number;
  readonly isInProgress: boolean;
  /** Why the last attempt failed; undefined when it did not. */
  readonly problem: string | undefined;
  /** Attempts that failed since the server's start. */
  readonly failures: number;
  /** Why the last run of the hook failed; undefined when it did not. */
  readonly hookProblem: string | undefined;
}
