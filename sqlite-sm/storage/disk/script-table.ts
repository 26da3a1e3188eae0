// The scripts of a group in live.db. A file has this table when there has been a script.

import { Buffer } from 'node:buffer';
import type { Database } from '../database.js';
import { hasTable } from '../schema.js';
import type { ScriptRow } from './disk.js';

const definition = `CREATE TABLE scripts (
  number INTEGER PRIMARY KEY, -- in the order in which they came
  sha1 BLOB NOT NULL, -- in hexadecimal, as for EVALSHA
  is_loaded INTEGER NOT NULL, -- 1 by SCRIPT LOAD; 0 by EVAL, which may be forgotten
  source BLOB NOT NULL
)`;

export function saveScripts(
  database: Database,
  scripts: readonly ScriptRow[],
  removed: readonly number[],
): void {
  if (scripts.length === 0 && removed.length === 0) return;
  if (!hasTable(database, 'scripts')) database.execute(definition);
  const remove = database.prepareWrite('DELETE FROM scripts WHERE number = ?');
  for (const number of removed) remove.run(number);
  const put = database.prepareWrite('INSERT OR REPLACE INTO scripts VALUES (?, ?, ?, ?)');
  for (const { number, sha1, isLoaded, source } of scripts) {
    put.run(number, Buffer.from(sha1), Number(isLoaded), Buffer.from(source, 'latin1'));
  }
}

export function readScripts(database: Database): ScriptRow[] {
  if (!hasTable(database, 'scripts')) return [];
  return database
    .prepareRow<[number, Buffer, number, Buffer]>(
      'SELECT number, sha1, is_loaded, source FROM scripts ORDER BY number',
    )
    .all()
    .map(([number, sha1, isLoaded, source]) => ({
      number,
      sha1: sha1.toString('latin1'),
      isLoaded: isLoaded === 1,
      source: source.toString('latin1'),
    }));
}
