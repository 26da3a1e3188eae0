// How strings are stored once a group has the feature `coldStorage`
// (docs/decisions/storage.md#long-strings).
//
//   key_rows      the table `keys` of schema.ts, renamed, with two more columns
//   string_tails  the bytes of a long string that are not in its row of `key_rows`
//   keys          a view that joins both, with the columns of the former table
//   migration     the ids of rows that may still have a whole string (disk/string-migration.ts)
//
// A start reads only `key_rows`.

import type { Database } from './database.js';
import { hasTable } from './schema.js';

/** A shorter string does not justify a second row. */
const splitBytesMin = 256;
/** Joining the parts of a longer string would cost more than the page that it saves. */
const joinedBytesMax = 32 * 1024;
const prefixBytesMax = 64;

/**
 * How many of the first bytes of a string are in the key's row. Sizes are often powers of two,
 * which just miss fitting into their pages with SQLite's headers. Without its first bytes a string
 * of 4 KiB takes one page instead of two, and two strings of 2 KiB share a page.
 */
export function inlineLength(byteLength: number): number {
  if (byteLength < splitBytesMin) return byteLength;
  return byteLength > joinedBytesMax ? 0 : Math.min(byteLength >>> 5, prefixBytesMax);
}

const tail = '(SELECT tail FROM string_tails WHERE string_tails.id = key_rows.id)';

/** The whole value of a row of `key_rows`. */
export const wholeValue = `CASE
    WHEN tail_bytes IS NULL THEN value
    WHEN value = x'' THEN ${tail}
    ELSE CAST(value || ${tail} AS BLOB)
  END`;

export function hasStringTails(database: Database): boolean {
  return hasTable(database, 'string_tails');
}

/** The name of the table that has a row for each key. */
export function keyTableOf(database: Database): string {
  return hasStringTails(database) ? 'key_rows' : 'keys';
}

/** Changes no row, so it takes the same time for any number of keys. */
export function addStringTails(database: Database): void {
  database.execute(`
ALTER TABLE keys RENAME TO key_rows;
ALTER TABLE key_rows ADD checksum /* signed CRC-32 of a whole string from 128 bytes on */ INTEGER;
ALTER TABLE key_rows ADD tail_bytes /* how many more bytes are in string_tails */ INTEGER;
CREATE TABLE string_tails ( -- the view keys has the whole strings
  id INTEGER PRIMARY KEY, -- as in key_rows
  tail BLOB NOT NULL -- the bytes that follow the value there
);
CREATE VIEW keys AS SELECT id, space, slot, name, type, expires_ms, version,
  ${wholeValue} AS value
FROM key_rows`);
  if (database.prepareColumn('SELECT 1 FROM key_rows').get() === undefined) return;
  database.execute(`
CREATE TABLE migration ( -- rows of key_rows that may lack their checksum and tail
  first_id INTEGER NOT NULL, -- of such a row
  last_id INTEGER NOT NULL -- included
);
INSERT INTO migration SELECT 0, max(id) FROM key_rows`);
}
