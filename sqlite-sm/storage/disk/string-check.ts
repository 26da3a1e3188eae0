// Verifies the checksums of all strings in a database that is not in use.

import type { Database } from '../database.js';
import { hasStringTails, wholeValue } from '../string-schema.js';
import { checksumMismatch, valueChecksum } from './value-checksum.js';

/** Throws an error like SQLite's at the first damaged string. */
export function verifyStrings(database: Database): void {
  for (const id of damagedStrings(database)) throw checksumMismatch(id);
}

/**
 * For the last copy of the data: gives damaged strings the checksums of their present bytes, so
 * that they do not make all other keys unusable. Returns their names.
 */
export function acceptDamagedStrings(database: Database): string[] {
  return [...damagedStrings(database)].map((id) => {
    const row = database.prepareRow<unknown[]>('SELECT name, value FROM keys WHERE id = ?');
    const update = database.prepareWrite(
      'UPDATE key_rows SET checksum = ?, tail_bytes = nullif(? - length(value), 0) WHERE id = ?',
    );
    const [name, value] = row.get(id) ?? [];
    if (value instanceof Uint8Array) update.run(valueChecksum(value), value.length, id);
    return String(name);
  });
}

function* damagedStrings(database: Database): Generator<number, void, void> {
  if (!hasStringTails(database)) return;
  const rows = database.prepareRow<[id: number, value: unknown, checksum: unknown, length: number]>(
    `SELECT id, ${wholeValue}, checksum, length(value) + coalesce(tail_bytes, 0) FROM key_rows
     WHERE checksum IS NOT NULL OR tail_bytes IS NOT NULL`,
  );
  for (const [id, value, checksum, length] of rows.iterate()) {
    const isWhole = value instanceof Uint8Array && value.length === length;
    if (!isWhole || valueChecksum(value) !== checksum) yield id;
  }
}
