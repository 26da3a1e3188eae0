// The longest row that live.db can have: SQLite's driver takes none above 512 MiB less 24 bytes. A
// command that would make a longer one is undone and answers so. Otherwise no replica could save
// its state any more.

import { type ErrorReply, errorReply } from '../../resp/internal.js';

/**
 * The limit for a name and its value, in `keys` or as an element. The other columns take less than
 * 100 bytes.
 */
export const rowBytesMax = 512 * 1024 * 1024 - 128;

export const rowTooLong: ErrorReply = errorReply(
  'ERR a name and its value have more than 512 MiB together: the command was undone',
);

export class RowTooLongError extends Error {
  override readonly name = 'RowTooLongError';
}

export function assertFitsRow(byteLength: number): void {
  if (byteLength > rowBytesMax) throw new RowTooLongError();
}
