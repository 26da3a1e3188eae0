// Active expiry: the command that the leader proposes while keys are due. Clients cannot send it.
//
// The keys are chosen where the entry is applied, from the state and the entry's own stamp. So all
// replicas delete the same keys, and a key that was extended before this entry is not due in it.
// https://redis.io/docs/latest/commands/expire/#how-redis-expires-keys

import type { Reply } from '../../../resp/internal.js';
import { internalCommand } from '../../keyspace/command-api/rows.js';
import { removeDue } from '../../keyspace/due-keys.js';
import type { Keyspace } from '../../keyspace/keyspace.js';

/**
 * Keys of one entry, which take about two milliseconds. This is part of the meaning of the entry,
 * and so not an option.
 */
export const dueKeysMax = 200;

/** Returns how many keys it deleted. */
function expireDue(keyspace: Keyspace): Reply {
  return removeDue(keyspace, dueKeysMax);
}

export const expireDueCommand = internalCommand({
  name: 'holt|expire-due',
  arity: 1,
  since: '7.2.0',
  summary: 'Delete some of the keys that are due.',
  complexity: 'O(1)',
  run: expireDue,
  // `removeDue` adds the event of a key that stays, which depends on its type.
  keyEvents: [],
});
