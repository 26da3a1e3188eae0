// Eviction: the command that the leader proposes while memory is full. Clients cannot send it.
//
// It names the keys, because only the leader knows how they are used. A key that has changed since
// it was chosen stays, because an acknowledged write may have changed it.

import { Buffer } from 'node:buffer';
import type { Reply } from '../../../resp/internal.js';
import { internalCommand } from '../../keyspace/command-api/rows.js';
import type { Victim } from '../../keyspace/eviction.js';
import type { Keyspace } from '../../keyspace/keyspace.js';

/** Id and version, each as a double. */
const victimBytes = 16;

/** Returns how many keys it deleted. */
function evict(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const victims = args[1] as Buffer;
  let count = 0;
  for (let at = 0; at + victimBytes <= victims.length; at += victimBytes) {
    if (keyspace.evict(victims.readDoubleLE(at), victims.readDoubleLE(at + 8))) count++;
  }
  return count;
}

/** The arguments of `evictCommand`, for victims of one database. */
export function evictArgs(victims: readonly Victim[]): Buffer[] {
  const packed = Buffer.allocUnsafe(victims.length * victimBytes);
  for (const [at, { id, version }] of victims.entries()) {
    packed.writeDoubleLE(id, at * victimBytes);
    packed.writeDoubleLE(version, at * victimBytes + 8);
  }
  return [Buffer.from(evictCommand.name), packed];
}

export const evictCommand = internalCommand({
  name: 'holt|evict',
  arity: 2,
  applyVersion: 3,
  since: '7.2.0',
  summary: 'Delete keys to make room.',
  complexity: 'O(N) for N keys',
  run: evict,
  keyEvents: ({ keys }, tell) => {
    for (const key of keys) tell('evicted', key);
  },
});
