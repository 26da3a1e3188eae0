// Stores a collection that is too large for one command. It is built under a temporary key of the
// same hash slot and then renamed, so clients and later imports never find a part of it.

import { randomBytes } from 'node:crypto';
import { defaultRequestLimits } from '../../../resp/internal.js';
import { keySlot, type LargeValue, type RdbKey } from '../../../sqlite-sm/internal.js';
import { AdminReplyError } from '../../cluster/index.js';
import type { Endpoint, Result, Words } from './endpoint.js';
import { keyOfSlot } from './slot-keys.js';

/** The most bytes of a key and its value. The rest of the command takes less than a KiB. */
export const restoreBytesMax = defaultRequestLimits.commandBytesMax - 1024;
/** What an interrupted import leaves behind expires after this time. */
const temporarySeconds = '600';

/** Null: the key exists, and is kept. */
export async function storeInPieces(
  holt: Endpoint,
  { name, expiresMs }: Pick<RdbKey, 'name' | 'expiresMs'>,
  value: LargeValue,
  replaces: boolean,
): Promise<Result> {
  const tag = keyOfSlot(keySlot(name));
  const temporary = Buffer.from(`holt-import:{${tag}}:${randomBytes(16).toString('hex')}`);
  const send = async (piece: readonly Words[]): Promise<void> => {
    if (piece.some(isTooLong)) {
      throw new AdminReplyError(`ERR one of its elements has over ${restoreBytesMax} bytes`);
    }
    await holt.callAll([...piece, ['EXPIRE', temporary, temporarySeconds]]);
  };
  try {
    if (!replaces && (await holt.call('EXISTS', name)) === 1) return null;
    for (const piece of value.elements(temporary)) await send(piece);
    if ((await holt.call(value.lengthCommand, temporary)) !== value.length) {
      throw new AdminReplyError('ERR it was evicted, or a piece was stored twice. Try again');
    }
    for (const piece of value.fieldTimes(temporary)) await send(piece);
    if (expiresMs === undefined) await holt.call('PERSIST', temporary);
    else await holt.call('PEXPIREAT', temporary, String(expiresMs));
    const reply = await holt.call(replaces ? 'RENAME' : 'RENAMENX', temporary, name);
    return reply === 0 ? null : reply;
  } catch (error) {
    if (!(error instanceof AdminReplyError)) throw error;
    // Other keys do not need these rights, so the import goes on.
    if (error.code !== 'NOPERM') return error;
    return new AdminReplyError(`ERR it must be sent in pieces, which fails: ${error.message}`);
  } finally {
    await holt.attempt([['UNLINK', temporary]]);
  }
}

function isTooLong(words: Words): boolean {
  return words.reduce((sum, { length }) => sum + length, 0) > restoreBytesMax;
}
