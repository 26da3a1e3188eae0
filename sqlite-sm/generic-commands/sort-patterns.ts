// Which BY and GET patterns SORT can follow when the database is sharded among groups.

import type { Buffer } from 'node:buffer';
import { type ErrorReply, errorReply } from '../../resp/internal.js';
import { keySlot } from '../base/slot.js';
import type { Keyspace } from '../keyspace/keyspace.js';

/** Keys of other groups would look missing. `key`: the one that is sorted. */
export function refusalOfPattern(
  keyspace: Keyspace,
  option: 'BY' | 'GET',
  pattern: Buffer,
  key: Buffer,
): ErrorReply | undefined {
  const star = pattern.indexOf('*');
  if (keyspace.isWhole || (option === 'BY' && star < 0)) return undefined;
  const denied = `ERR ${option} option of SORT denied in Cluster mode`;
  if (!keyspace.features.sortPatternsInSlot) return errorReply(`${denied}.`);
  // Without a star it names no key.
  if (star < 0) return undefined;
  if (keyspace.declared !== undefined) {
    return errorReply(
      `${denied} when keys are copied between groups. Give all keys of the command or ` +
        'transaction one hash tag, or use a single-shard database (16 to 31)',
    );
  }
  if (areKeysHere(keyspace, pattern.subarray(0, star), key)) return undefined;
  return errorReply(
    `${denied} when keys formed by the pattern may be in different slots. Put the hash tag of ` +
      'the sorted key before the *, or use a single-shard database (16 to 31)',
  );
}

/** Whether all keys that begin with `prefix` can be read. */
function areKeysHere(keyspace: Keyspace, prefix: Buffer, key: Buffer): boolean {
  if (!hasHashTag(prefix)) return false;
  // A two-phase commit locks only the slots of named keys, and the others may change meanwhile.
  if (keyspace.part !== undefined) return keySlot(prefix) === keySlot(key);
  return keyspace.owns(keyspace.db, prefix);
}

export function hasHashTag(prefix: Buffer): boolean {
  const open = prefix.indexOf('{');
  return open >= 0 && prefix.indexOf('}', open) > open + 1;
}
