// The indexes of `keys`.
//
// Nothing looks for a name in live.db, because all names are in memory. A server of release 0.1.0
// does. While such a server may go on with the file, the table has an index of names and one of
// expiries. Names come in no order, so that with millions of keys each row changes another page of
// the index, and that costs several times as much as the row.
//
// One index is always there: that of spaces, which finds the rows of a flushed database. Its
// entries come in the order of the rows.

import type { Database } from '../database.js';
import { keyTableOf } from '../string-schema.js';

/** A table with more rows keeps its indexes, because making another index would take too long. */
const rowsMax = 1000;

/** For a file that no server of release 0.1.0 opens any more. Called in a transaction. */
export function replaceOldIndexes(database: Database): void {
  const old = database
    .prepareColumn<string>(
      `SELECT name FROM sqlite_schema
       WHERE type = 'index' AND tbl_name IN ('keys', 'key_rows') AND name GLOB 'keys_by_name_*'`,
    )
    .get();
  if (old === undefined) return;
  const isLarge = database.prepareColumn(`SELECT id FROM keys LIMIT 1 OFFSET ${rowsMax}`);
  if (isLarge.get() !== undefined) return;
  const generation = old.slice('keys_by_name_'.length);
  database.execute(`
    DROP INDEX keys_by_name_${generation};
    DROP INDEX keys_by_expiry_${generation};
    CREATE INDEX keys_by_space_${generation} ON ${keyTableOf(database)} (space);
  `);
}
