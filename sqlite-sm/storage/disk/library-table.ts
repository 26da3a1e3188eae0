// The libraries of functions in live.db. A file has this table once there has been a library.

import { Buffer } from 'node:buffer';
import type { Database } from '../database.js';
import { hasTable } from '../schema.js';
import type { LibraryRow } from './disk.js';

const definition = `CREATE TABLE IF NOT EXISTS libraries (
  name TEXT PRIMARY KEY, -- as in FUNCTION LIST
  source BLOB NOT NULL
)`;

/** There are few, and they change rarely. */
export function saveLibraries(database: Database, libraries: readonly LibraryRow[]): void {
  database.execute(definition);
  database.execute('DELETE FROM libraries');
  const put = database.prepareWrite('INSERT INTO libraries VALUES (?, ?)');
  for (const { name, source } of libraries) put.run(name, Buffer.from(source, 'latin1'));
}

export function readLibraries(database: Database): LibraryRow[] {
  if (!hasTable(database, 'libraries')) return [];
  return database
    .prepareRow<[string, Buffer]>('SELECT name, source FROM libraries ORDER BY name')
    .all()
    .map(([name, source]) => ({ name, source: source.toString('latin1') }));
}
