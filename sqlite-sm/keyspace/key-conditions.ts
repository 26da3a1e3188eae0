// The conditions of EXEC, such as `EXEC IFEQ key value`.
//
// A condition travels as a watched key that is judged by its present value instead of its version.
// So it is routed, locked and checked at the same moment as the keys of WATCH, also over several
// groups.

import type { Buffer } from 'node:buffer';
import { type ErrorReply, errors } from '../../resp/internal.js';
import type { KeyCondition } from '../base/command-codec.js';
import type { Keyspace } from './keyspace.js';

/** In the selected database. Returns an error if a value is compared with another type. */
export function meetsCondition(
  keyspace: Keyspace,
  name: Buffer,
  { kind, value }: KeyCondition,
): boolean | ErrorReply {
  const exists = keyspace.readVersion(name) !== 0;
  if (kind === 'nx') return !exists;
  if (kind === 'xx') return exists;
  const isEqual = exists && hasValue(keyspace, name, value);
  if (isEqual === null) return errors.wrongType;
  return isEqual === (kind === 'ifeq');
}

/** Null if the key is not a string. */
function hasValue({ strings }: Keyspace, name: Buffer, value: Uint8Array): boolean | null {
  // A longer string is not read. So the conditions cannot use up the budget of the transaction.
  const length = strings.peekLength(name);
  if (length > 0 && length !== value.length) return false;
  return strings.view(name)?.equals(value) ?? null;
}
