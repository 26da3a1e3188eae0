// Stores a collection that is too large for one command. It is built under a temporary key of the
// same hash slot and then renamed, so clients and later imports never find a part of it.

import { randomBytes } from 'node:crypto';
import { defaultRequestLimits } from '../../../resp/internal.js';
import {
  keySlot,
  type LargeValue,
  type RdbKey,
  type Rebuild,
} from '../../../sqlite-sm/internal.js';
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
  const temporary = temporaryKeyFor(name, 'holt-import:');
  try {
    if (!replaces && (await holt.call('EXISTS', name)) === 1) return null;
    if (!(await buildValue(holt, temporary, value, (piece) => holt.callAll(piece)))) {
      throw new AdminReplyError('ERR it was evicted, or a piece was stored twice. Try again');
    }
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

/** A new name in the slot of `name`. */
export function temporaryKeyFor(name: Buffer, prefix: string): Buffer {
  return Buffer.from(`${prefix}{${keyOfSlot(keySlot(name))}}:${randomBytes(16).toString('hex')}`);
}

/** Each piece renews the expiry of the key. Returns false if the result has the wrong length. */
export async function buildValue(
  holt: Endpoint,
  temporary: Buffer,
  value: Rebuild,
  send: (piece: readonly Words[]) => Promise<unknown>,
): Promise<boolean> {
  const sendAll = async (pieces: Iterable<readonly Words[]>): Promise<void> => {
    for (const piece of pieces) {
      if (piece.some(isTooLong)) {
        throw new AdminReplyError(`ERR one of its elements has over ${restoreBytesMax} bytes`);
      }
      await send([...piece, ['EXPIRE', temporary, temporarySeconds]]);
    }
  };
  await sendAll(value.elements(temporary));
  if ((await holt.call(value.lengthCommand, temporary)) !== value.length) return false;
  await sendAll(value.fieldTimes(temporary));
  return true;
}

function isTooLong(words: Words): boolean {
  return words.reduce((sum, { length }) => sum + length, 0) > restoreBytesMax;
}
