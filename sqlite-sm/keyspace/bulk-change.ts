/** A command that has removed or exchanged much at once, and that somebody may want to undo. */
export interface BulkChange {
  readonly command: 'flushall' | 'flushdb' | 'swapdb' | 'ft.dropindex' | 'function flush';
  /** Empty if it concerns all. */
  readonly databases: readonly number[];
  /** The keys that were flushed or swapped in this group. */
  readonly keyCount: number;
  /** The indexes or function libraries that were dropped. */
  readonly names: readonly string[];
}

export interface AppliedBulkChange extends BulkChange {
  /** The stamp of its entry. In a two-phase commit, that of the entry that locked the slots. */
  readonly stamp: number;
  readonly isInScript: boolean;
}
