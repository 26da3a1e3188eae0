// Writes a value that is too large for one command. It is built under a temporary key of the same
// slot, and renamed when it is complete. Every step is a transaction that leaves this key with an
// expiry time or removes it, so an interruption leaves nothing behind for long.

import { type SnapshotValue, stagedKeyPrefix } from '../../../sqlite-sm/internal.js';
import { AdminReplyError } from '../../cluster/index.js';
import {
  type Endpoint,
  isError,
  type Result,
  type Words,
} from '../../migration/import/endpoint.js';
import { buildValue, temporaryKeyFor } from '../../migration/import/in-pieces.js';
import { transactIfUnchanged } from './conditional-write.js';
import type { Fingerprint } from './present-keys.js';

/** One command for a larger value would delay other clients noticeably. */
const unstagedSizeMax = 4 * 1024 * 1024;

export function needsStaging({ size, isDumpExact }: SnapshotValue): boolean {
  return size > unstagedSizeMax || !isDumpExact;
}

/**
 * Returns null if the condition fails: the key no longer matches `seen`, or it exists although
 * `seen` is undefined. A piece such as an APPEND must not run twice, so after an uncertain reply
 * the caller starts over with the whole value.
 */
export async function writeStaged(
  holt: Endpoint,
  value: SnapshotValue,
  seen: Fingerprint | undefined,
): Promise<Result> {
  const temporary = temporaryKeyFor(value.name, stagedKeyPrefix);
  const send = async (piece: readonly Words[]): Promise<void> => {
    const result = await holt.transact(piece);
    if (isError(result)) throw result;
  };
  try {
    const isComplete = await buildValue(holt, temporary, value.rebuild(), send);
    if (isComplete) return await publish(holt, temporary, value, seen);
    return new AdminReplyError('ERR its temporary key was evicted or deleted. Try again');
  } catch (error) {
    if (error instanceof AdminReplyError) return error;
    throw error;
  } finally {
    await holt.attempt([['UNLINK', temporary]]);
  }
}

/** Gives the temporary key the expiry time and the name of the value. Returns as `writeStaged`. */
async function publish(
  holt: Endpoint,
  temporary: Buffer,
  { name, expiresMs }: SnapshotValue,
  seen: Fingerprint | undefined,
): Promise<Result> {
  const commandsWith = (rename: Words): Words[] => [
    expiresMs === undefined ? ['PERSIST', temporary] : ['PEXPIREAT', temporary, expiresMs],
    rename,
    // If RENAMENX does nothing, the temporary key must not stay: it may now have no expiry time.
    ['UNLINK', temporary],
  ];
  const result = await (seen === undefined
    ? holt.transact(commandsWith(['RENAMENX', temporary, name]))
    : transactIfUnchanged(holt, { name, seen }, commandsWith(['RENAME', temporary, name])));
  const isNameTaken = Array.isArray(result) && result[1] === 0;
  return isNameTaken ? null : result;
}
