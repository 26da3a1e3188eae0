/** A flush, a swap of databases or a dropped index, as `holt history` lists it. */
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
  /** @internal In a two-phase commit: the place of its part among those of the lock. */
  readonly placeInBatch?: number;
}
