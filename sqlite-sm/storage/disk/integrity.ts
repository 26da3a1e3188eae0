// Checks a snapshot as a database. Its checksum cannot replace this: it is computed from the copy,
// so it matches a database that was already damaged.
//
// Only values that can leave memory have checksums. machine/audit/ finds damage in the others.

import { storedTypeMax, stringType } from '../../base/type-codes.js';
import { Database } from '../database.js';
import { elementTablesAt } from '../element-schema.js';
import { isDamage, isOfOtherTables } from '../error-kinds.js';
import { readMeta } from '../schema.js';
import { hasStringTails } from '../string-schema.js';
import { verifyColdRanges } from './cold-range-table.js';
import { verifyTails } from './element-tails.js';
import { checkForwards, type ReadableFile } from './forward-check.js';
import { snapshotPath } from './snapshot.js';
import { verifyStrings } from './string-check.js';

/**
 * Reads the whole database in the directory of a snapshot, and returns the first problem, if there
 * is one. Throws when it cannot tell, as when the file cannot be opened or is of a newer release.
 */
export function findSnapshotDamage(directory: string): string | undefined {
  return findDamage(directory, checkWhole);
}

/** As `findSnapshotDamage`, but faster if `file`, the database, is not in the page cache. */
export function findLargeSnapshotDamage(directory: string, file: ReadableFile): string | undefined {
  return findDamage(directory, (database) =>
    hasStringTails(database) ? checkForwards(database, file) : checkWhole(database),
  );
}

/** quick_check would miss an index that disagrees with its table, which fails a later write. */
function checkWhole(database: Database): string {
  return database.prepareColumn<string>('PRAGMA integrity_check(1)').get() ?? '';
}

function findDamage(
  directory: string,
  checkStructure: (database: Database) => string,
): string | undefined {
  const database = Database.openReadOnly(snapshotPath(directory));
  try {
    // Few pages are read twice.
    database.execute('PRAGMA cache_size = -2048');
    const verdict = checkStructure(database);
    if (verdict !== 'ok') return verdict.replace(/^\*\*\*.*\n/, '');
    const tables = elementTablesAt(readMeta(database, 'the snapshot').applyVersion);
    for (const table of tables) verifyTails(database, table);
    verifyColdRanges(database);
    const codes = [stringType, ...tables.map(({ code }) => code)];
    const id = database
      .prepareColumn<number>(`SELECT id FROM keys WHERE type & 7 NOT IN (${codes})
         OR type > ${storedTypeMax}`)
      .get();
    if (id !== undefined) return `key ${id} has an unknown type`;
    verifyStrings(database);
    return undefined;
  } catch (error) {
    if (!isDamage(error) && !isOfOtherTables(error)) throw error;
    return (error as Error).message;
  } finally {
    database.close();
  }
}
