// How far an import has come. Holt stores it together with each batch.

import { createHash } from 'node:crypto';
import { undefinedLexRange } from '../../../../sqlite-sm/internal.js';
import { DirectoryError } from '../../../disk/index.js';
import { excludeHint } from '../exclusion.js';
import type { Source } from '../source.js';

export interface ShardPosition {
  readonly replicationId: string;
  /** The bytes of the replication stream that are applied. */
  readonly offset: number;
  /** The selected database there. */
  readonly db: number;
  /** Left out when no key is stale. */
  readonly stale?: StaleState;
}

/** The keys whose values must still be read from the source (stale-keys.ts). */
export interface StaleState {
  /** Holt has the results of all writes before this offset. */
  readonly since: number;
  /** Of `idOf`. Left out when there are too many, and then the stream cannot be resumed. */
  readonly keys?: readonly string[];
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
  /** The patterns of `--exclude`. */
  readonly exclude?: readonly string[];
  /** The keys that the copy skipped because their shards do not own their slots. */
  readonly foreignKeyCount?: number;
  /** The source's search indexes have to be read again (index-sync.ts). */
  readonly areIndexesStale?: boolean;
  /** Those that the stream has named, because Redis cannot list them. In latin1. */
  readonly dictionaries?: readonly string[];
}

/** Holt has the results of all writes before this offset. */
export function completeOffset({ offset, stale }: ShardPosition): number {
  return stale?.since ?? offset;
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

/** The stream is resumed, and the results of lexicographical ranges are read from the source. */
export class LexRangeError extends Error {}

/** For an error that Holt gives a replicated command. */
export function refusalOf(reply: string, context: string): Error {
  if (reply.startsWith(undefinedLexRange.text)) return new LexRangeError(reply);
  const hint = reply.includes('(RESTORE ') ? `. ${excludeHint}` : '';
  return new CannotImportError(`${context}: ${reply}${hint}`);
}

export function damagedStream(reason: string): Error {
  return new CannotImportError(`The source's replication stream is damaged: ${reason}`);
}
