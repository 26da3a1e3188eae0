// How far an import has come. Holt stores it together with each batch.

import { createHash } from 'node:crypto';
import { DirectoryError } from '../../../disk/index.js';
import type { Source } from '../source.js';

export interface ShardPosition {
  readonly replicationId: string;
  /** The bytes of the replication stream that are applied. */
  readonly offset: number;
  /** The selected database there. */
  readonly db: number;
}

/** Its JSON is stored, so the names of its fields stay. */
export interface Position {
  /** The URL without credentials. */
  readonly source: string;
  /** Which database goes where, as in `2 16`. */
  readonly databases: string;
  /**
   * `checking`: Holt may have data of its own. `copying`: what it has is incomplete or outdated,
   * and is deleted for the next copy.
   */
  readonly phase: 'checking' | 'copying' | 'following';
  /** New for each copy. It names the spool that belongs to it. */
  readonly copy: string;
  /** Of `layoutOf`. */
  readonly layout: string;
  readonly shards: readonly ShardPosition[];
}

/** Changes when slots move, and not in a failover. */
export function layoutOf(source: Source): string {
  return createHash('sha256').update(source.shardOfSlots).digest('hex').slice(0, 16);
}

/** Whether a master with this INFO has everything up to the position in its history. */
export function continues(info: ReadonlyMap<string, string>, position?: ShardPosition): boolean {
  if (position === undefined) return false;
  const { replicationId, offset } = position;
  if (replicationId === info.get('master_replid')) return true;
  return (
    replicationId === info.get('master_replid2') && offset < Number(info.get('second_repl_offset'))
  );
}

/** The stream cannot be continued, and a new copy begins at once. */
export class NeedsCopyError extends Error {}

/** The import stops, and needs a new copy when it is run again. */
export class CannotImportError extends DirectoryError {}

export class ImportEndedError extends Error {}
