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
 * Null: the key is not as `seen`, or without that, it exists. Pieces are not idempotent, so after
 * an uncertain one the caller starts over.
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
    if (await buildValue(holt, temporary, value.rebuild(), send)) {
      return await publish(holt, temporary, value, seen);
    }
    return new AdminReplyError('ERR its temporary key was evicted or deleted. Try again');
  } catch (error) {
    if (error instanceof AdminReplyError) return error;
    throw error;
  } finally {
    await holt.attempt([['UNLINK', temporary]]);
  }
}

async function publish(
  holt: Endpoint,
  temporary: Buffer,
  { name, expiresMs }: SnapshotValue,
  seen: Fingerprint | undefined,
): Promise<Result> {
  const commandsWith = (rename: Words): Words[] => [
    expiresMs === undefined ? ['PERSIST', temporary] : ['PEXPIREAT', temporary, expiresMs],
    rename,
    ['UNLINK', temporary],
  ];
  const result = await (seen === undefined
    ? holt.transact(commandsWith(['RENAMENX', temporary, name]))
    : transactIfUnchanged(holt, { name, seen }, commandsWith(['RENAME', temporary, name])));
  return Array.isArray(result) && result[1] === 0 ? null : result;
}
