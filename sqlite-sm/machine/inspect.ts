// Checks a database that is not in use.

import { FatalMachineError, IncompleteDatabaseError } from '../base/errors.js';
import { Database, sqliteErrorCode, withDatabase } from '../storage/database.js';
import { acceptDamagedRanges, verifyColdRanges } from '../storage/disk/cold-range-table.js';
import { findSnapshotDamage } from '../storage/disk/integrity.js';
import { checkMarker, type MarkerVerdict, removeMarker } from '../storage/disk/marker.js';
import type { SnapshotEnd } from '../storage/disk/snapshot.js';
import { acceptDamagedStrings, verifyStrings } from '../storage/disk/string-check.js';
import { isDamage, isOfOtherTables } from '../storage/error-kinds.js';
import { readMeta } from '../storage/schema.js';
import type { StateOptions } from './live-state.js';

/** Whether a machine would go on with the database in this directory, and why. Changes nothing. */
export function inspectMarker(
  options: Pick<StateOptions, 'directory' | 'bootId' | 'files'>,
): MarkerVerdict {
  return checkMarker(options.files, `${options.directory}/live.db`, options.bootId);
}

/** The next start rebuilds the database in this directory. It may still be open. */
export function distrustDatabase(options: Pick<StateOptions, 'directory' | 'files'>): void {
  removeMarker(options.files, `${options.directory}/live.db`);
}

export interface DatabaseContents {
  /** Problems as sentences, by SQLite or this program; empty when there are none. */
  readonly problems: readonly string[];
  /** The last entry applied; undefined when it cannot be read. */
  readonly appliedIndex: number | undefined;
  /** Why the next start rebuilds the database, although it is not damaged. */
  readonly rebuildReason?: string;
}

/**
 * Checks a whole database. Opening one with a WAL writes to it, so `path` must be a copy, with its
 * `-wal` next to it. Throws other errors than those of the database.
 */
export function checkDatabaseCopy(path: string): DatabaseContents {
  try {
    return withDatabase(Database.open(path), (database) => {
      const found = database.prepareColumn<string>('PRAGMA quick_check').all();
      const problems = found.filter((line) => line !== 'ok');
      const appliedIndex = problems.length > 0 ? undefined : readMeta(database).appliedIndex;
      if (problems.length === 0) {
        verifyStrings(database);
        verifyColdRanges(database);
      }
      return { problems, appliedIndex };
    });
  } catch (error) {
    if (error instanceof IncompleteDatabaseError) {
      return { problems: [], appliedIndex: undefined, rebuildReason: error.reason };
    }
    return { problems: [verdictOf(error)], appliedIndex: undefined };
  }
}

function verdictOf(error: unknown): string {
  if (!(error instanceof FatalMachineError) && sqliteErrorCode(error) === undefined) throw error;
  return (error as Error).message;
}

/**
 * Checks the whole database in the directory of a snapshot, and changes nothing. Returns problems
 * as `checkDatabaseCopy` does.
 */
export function checkSnapshotDatabase(directory: string): readonly string[] {
  try {
    const damage = findSnapshotDamage(directory);
    return damage === undefined ? [] : [damage];
  } catch (error) {
    return [verdictOf(error)];
  }
}

/**
 * Turns a copy of live.db and its WAL into the database of a snapshot, which has yet to be checked.
 * Returns its last entry, or why it cannot be read. Throws when the cause is not in the file.
 * With `onDamaged`, keys that do not match their checksums are reported, and kept as they are.
 */
export function convertToSnapshot(
  path: string,
  onDamaged?: (name: string) => void,
): SnapshotEnd | string {
  try {
    return withDatabase(Database.open(path), (database) => {
      const { appliedIndex: index, appliedTerm: term, stamp } = readMeta(database);
      if (onDamaged !== undefined) {
        for (const name of [...acceptDamagedStrings(database), ...acceptDamagedRanges(database)])
          onDamaged(name);
      }
      database.execute('PRAGMA journal_mode = DELETE');
      return { index, term, stamp };
    });
  } catch (error) {
    if (error instanceof IncompleteDatabaseError) return error.reason;
    if (!isDamage(error) && !isOfOtherTables(error)) throw error;
    return (error as Error).message;
  }
}
