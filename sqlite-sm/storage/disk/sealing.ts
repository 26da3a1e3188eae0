// Makes a live.db that is not open fit to be renamed into a snapshot.

import assert from 'node:assert/strict';
import { Database, withDatabase } from '../database.js';
import { removeMarker } from './marker.js';
import type { SnapshotEnd } from './snapshot.js';
import { type DiskOptions, SqliteDisk } from './sqlite-disk.js';

/** The last entry of live.db; undefined if a start would not trust the file. It stays usable. */
export async function trustedEndOf(options: DiskOptions): Promise<SnapshotEnd | undefined> {
  const opened = SqliteDisk.openTrusted(options);
  if (typeof opened === 'string') return undefined;
  const { index, term, stamp } = opened.state;
  await new Promise<void>((resolve) => opened.disk.close(resolve));
  return { index, term, stamp };
}

/**
 * Afterwards live.db has no WAL, and is in rollback mode like any snapshot. It is no longer
 * trusted, so that no start writes to a file that may have become a snapshot. Throws the errors of
 * SQLite.
 */
export function sealDatabase({ directory, files }: Pick<DiskOptions, 'directory' | 'files'>): void {
  const path = `${directory}/live.db`;
  removeMarker(files, path);
  withDatabase(Database.open(path), (database) => {
    // The nonce of the clean stop belongs to the marker.
    database.execute('PRAGMA user_version = 0');
    database.emptyWal();
    database.execute('PRAGMA journal_mode = DELETE');
  });
  assert(files.stat(`${path}-wal`) === undefined, 'A sealed database has no WAL');
}
